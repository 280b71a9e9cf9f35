//! Names an object by its folder and display name, as `server:eu/lobby`, where it has no external id.

use crate::{client::Client, exit::Outcome};

/// Returns the reference that the API takes. An external id with a slash in it comes first.
pub(crate) async fn resolve(client: &Client, text: &str) -> Outcome<String> {
    client.outcome_of(client.api().resolve_object(text).await).await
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
    client.outcome_of(client.api().objects_named(object_type, folder, name).await).await
}
