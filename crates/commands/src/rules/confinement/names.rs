//! Puts the names that an integration chooses into its own space.

use crate::{Command, CreateGroup, CreateObject, CreateRole, Refusal, RenameObject};
use charter_events::{ExternalId, Slug, SlugInHome};
use charter_policy::{Caller, Integration, Policy};

const EXTERNAL_ID_CHARS_MAX: usize = 256;
const SLUG_CHARS_MAX: usize = 128;

/// Returns the command with its names as they are stored; `None` if it has none that differ.
pub(super) fn with_stored_names(
    policy: &Policy,
    integration: &Integration,
    command: &Command,
    caller: &Caller,
) -> Result<Option<Command>, Refusal> {
    Ok(Some(match command {
        Command::CreateObject(create @ CreateObject { external_id: Some(key), .. })
            if create.object_type.is_folder() =>
        {
            CreateObject { external_id: Some(folder_key(integration, key)?), ..create.clone() }.into()
        }
        Command::RenameObject(rename @ RenameObject { external_id: Some(Some(key)), .. }) => {
            let Some(folder) = policy.object(rename.object).filter(|object| object.object_type.is_folder())
            else {
                return Ok(None);
            };
            let external_id = match policy.key_of(caller, &folder) {
                Some(present) if present == key.as_str() => None,
                _ if key.as_str() == folder.id.to_string() => Some(None),
                _ => Some(Some(folder_key(integration, key)?)),
            };
            RenameObject { external_id, ..rename.clone() }.into()
        }
        Command::CreateGroup(create) => {
            CreateGroup { slug: slug(integration, &create.slug)?, ..create.clone() }.into()
        }
        Command::CreateRole(create) => {
            CreateRole { slug: slug(integration, &create.slug)?, ..create.clone() }.into()
        }
        _ => return Ok(None),
    }))
}

fn folder_key(integration: &Integration, key: &ExternalId) -> Result<ExternalId, Refusal> {
    let stored = integration.stored_folder_key(key.as_str());
    stored.parse().map_err(|_| too_long(integration, "external_id", EXTERNAL_ID_CHARS_MAX))
}

fn slug(integration: &Integration, slug: &Slug) -> Result<Slug, Refusal> {
    if SlugInHome::parse(slug.as_str()).is_some() {
        return Ok(slug.clone());
    }
    integration.stored_slug(slug.as_str()).parse().map_err(|_| too_long(integration, "slug", SLUG_CHARS_MAX))
}

fn too_long(integration: &Integration, field: &str, chars_max: usize) -> Refusal {
    let left = chars_max.saturating_sub(integration.name.as_str().len() + 1);
    Refusal::limit(field, "characters, because the name of the integration is stored before them", left)
}
