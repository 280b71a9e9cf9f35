//! Turns the names of objects that people type into references of the API: `eu` for a folder, `project:7` for another
//! container, and `server:eu/lobby` for an object without an external id.

use crate::{
    client::{Client, route},
    exit::{Failure, Outcome},
};
use charter_api_types::{CurrentUser, ObjectRow};
use charter_events::ObjectType;

/// The container types of the server's catalog, without `folder`.
pub(crate) struct ContainerTypes(Vec<ObjectType>);

impl ContainerTypes {
    /// Asks the server only if one of the names could begin with a container type.
    pub(crate) async fn for_names(client: &Client, names: &[&str]) -> Outcome<Self> {
        if !names.iter().any(|name| name.contains(':') && !name.starts_with("folder:")) {
            return Ok(Self(Vec::new()));
        }
        let caller: CurrentUser = client.get("/user/me", &[]).await?.parse()?;
        let containers = caller.object_types.into_iter().filter(|known| known.container);
        Ok(Self(containers.map(|known| known.name).collect()))
    }

    /// Returns a container as the API names it. A name that begins with no container type means a folder.
    pub(crate) fn reference(&self, name: &str) -> String {
        let prefix = name.split_once(':').map(|(prefix, _)| prefix);
        if self.0.iter().any(|known| Some(known.as_str()) == prefix) {
            name.to_owned()
        } else {
            folder_ref(name)
        }
    }
}

/// Returns a folder as the API names it. The prefix `folder:` may be left out.
pub(crate) fn folder_ref(text: &str) -> String {
    if text.starts_with("folder:") { text.to_owned() } else { format!("folder:{text}") }
}

/// Returns a folder, or a container such as `project:7`, as the API names it. A folder's external id may contain a
/// colon, so a name that fits both is refused.
pub(crate) async fn container_ref(client: &Client, name: &str) -> Outcome<String> {
    let reference = ContainerTypes::for_names(client, &[name]).await?.reference(name);
    let folder = folder_ref(name);
    if reference == folder || find(client, &folder).await?.is_none() {
        return Ok(reference);
    }
    let Some(container) = find(client, &reference).await? else { return Ok(folder) };
    Err(Failure::usage(format!("`{name}` names both a folder and another container"))
        .hint(format!("write `{folder}` or `{}:{}`", container.object_type, container.id)))
}

pub(crate) async fn optional_container_ref(client: &Client, name: Option<&str>) -> Outcome<Option<String>> {
    match name {
        Some(name) => container_ref(client, name).await.map(Some),
        None => Ok(None),
    }
}

async fn find(client: &Client, reference: &str) -> Outcome<Option<ObjectRow>> {
    let reference = resolve(client, reference).await?;
    let (object_type, id) = reference.split_once(':').unwrap_or_default();
    match client.get(&route(&["objects", object_type, id])?, &[]).await {
        Ok(response) => Ok(Some(response.parse()?)),
        Err(failure) if matches!(failure.code.as_deref(), Some("not_found" | "forbidden")) => Ok(None),
        Err(failure) => Err(failure),
    }
}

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
