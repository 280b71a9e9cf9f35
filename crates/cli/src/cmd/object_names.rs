//! Names an object by its folder and display name, as `server:eu/lobby`, where it has no external id.
//!
//! Only the command line does this. Gateways trust external ids, so those stay reserved for users who may create such
//! objects platform-wide.

use crate::{
    client::{Client, route},
    cmd::table_layouts::OBJECT_REF,
    exit::{Failure, Outcome},
};
use serde_json::Value;

/// Returns the reference that the API takes. An external id with a slash in it comes first.
pub(crate) async fn resolve(client: &Client, text: &str) -> Outcome<String> {
    let Some((object_type, path)) = text.split_once(':') else { return Ok(text.to_owned()) };
    let Some((folder, name)) = path.rsplit_once('/') else { return Ok(text.to_owned()) };
    let by_external_id = client.get(&route(&["objects", object_type, path])?, &[]).await;
    if !by_external_id.is_err_and(|failure| failure.status == Some(404)) {
        return Ok(text.to_owned());
    }
    let folder = Box::pin(resolve(client, &format!("folder:{folder}"))).await?;
    match named_in(client, object_type, &folder, name).await?.as_slice() {
        [] => Ok(text.to_owned()),
        [only] => Ok(only.clone()),
        several => Err(Failure::usage(format!("several objects are called `{text}`"))
            .hint(format!("use one of {}", several.join(", ")))),
    }
}

pub(crate) async fn resolve_optional(client: &Client, text: Option<String>) -> Outcome<Option<String>> {
    match text {
        Some(text) => resolve(client, &text).await.map(Some),
        None => Ok(None),
    }
}

/// Returns the references of the objects with this display name in a folder.
pub(crate) async fn named_in(
    client: &Client,
    object_type: &str,
    folder: &str,
    name: &str,
) -> Outcome<Vec<String>> {
    let query = [("type", object_type.to_owned()), ("parent", folder.to_owned())];
    let rows = match client.list("/objects", &query, usize::MAX).await {
        Ok(found) => found.rows,
        Err(failure) if matches!(failure.status, Some(403 | 404)) => Vec::new(),
        Err(failure) => return Err(failure),
    };
    Ok(rows
        .iter()
        .filter(|row| row.get("name").and_then(Value::as_str) == Some(name))
        .map(|row| OBJECT_REF.name_of(row))
        .collect())
}
