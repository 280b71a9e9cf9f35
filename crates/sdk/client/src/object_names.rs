//! Names an object by its folder and display name, as `server:eu/lobby`, where it has no external id.
//!
//! The server does not do this. Gateways trust external ids, so those stay reserved for users who may create such
//! objects platform-wide.

use crate::{client::Client, error::Error, request::route};
use charter_api_types::ObjectRow;
use charter_events::ObjectType;
use reqwest::StatusCode;
use serde::de::IgnoredAny;

impl Client {
    /// Turns a name such as `server:eu/lobby` into the reference that the API takes. An external id with a slash in it
    /// comes first. Any other text is returned as it is.
    ///
    /// Users choose display names, so this is for what a person types, and not for the object of a check.
    pub async fn resolve_object(&self, text: &str) -> Result<String, Error> {
        let Some((object_type, path)) = text.split_once(':') else { return Ok(text.to_owned()) };
        let Some((folder, name)) = path.rsplit_once('/') else { return Ok(text.to_owned()) };
        let by_external_id = self.get::<IgnoredAny>(&route(&["objects", object_type, path])?, &[]).await;
        if !by_external_id.is_err_and(|error| error.status() == Some(StatusCode::NOT_FOUND)) {
            return Ok(text.to_owned());
        }
        let parent = Box::pin(self.resolve_object(&format!("folder:{folder}"))).await?;
        let mut references = self.objects_named(object_type, &parent, name).await?;
        // The path may also begin with another container, as in `task:project:7/Launch`.
        if folder
            .split_once(':')
            .is_some_and(|(prefix, key)| prefix.parse::<ObjectType>().is_ok() && !key.is_empty())
        {
            references.extend(self.objects_named(object_type, folder, name).await?);
        }
        if references.len() > 1 {
            return Err(Error::AmbiguousName { name: text.to_owned(), references });
        }
        Ok(references.pop().unwrap_or_else(|| text.to_owned()))
    }

    /// Returns the references of the objects with this display name in a folder, as far as the caller sees them.
    pub async fn objects_named(
        &self,
        object_type: &str,
        folder: &str,
        name: &str,
    ) -> Result<Vec<String>, Error> {
        let query = [("type", object_type.to_owned()), ("parent", folder.to_owned())];
        let objects: Vec<ObjectRow> = match self.list("/objects", &query, usize::MAX).await {
            Ok(found) => found.rows,
            Err(error) if matches!(error.status(), Some(StatusCode::FORBIDDEN | StatusCode::NOT_FOUND)) => {
                Vec::new()
            }
            Err(error) => return Err(error),
        };
        let named = objects.iter().filter(|object| object.name == name);
        Ok(named.map(|object| format!("{}:{}", object.object_type, object.external_id)).collect())
    }
}
