//! Maps AuthZEN names to Charter: subject types, short action names, and the ids that search results contain.

use charter_events::{AliasDefinition, ObjectTypeDefinition, PermissionKey, UserId};
use charter_http_core::{config::HttpConfig, request_context::AuthenticatedRequest, views::UserNames};
use charter_policy::{ObjectTypeView, PermissionView};

/// The subject type that always exists.
const USER: &str = "user";

/// Returns whether a subject type means users.
pub(crate) fn is_user(config: &HttpConfig, subject_type: &str) -> bool {
    subject_type == USER || config.subject_types.iter().any(|alias| alias.as_str() == subject_type)
}

/// Returns the permission key of an action on resources of a type. A name in the form of a permission key is always
/// that key and never an alias. Otherwise the module that registers a type could redefine the keys of other modules.
pub(crate) fn permission(
    request: &AuthenticatedRequest,
    resource_type: &str,
    action: &str,
) -> Option<PermissionKey> {
    if let Ok(key) = action.parse() {
        return Some(key);
    }
    let object_type = request.object_type(resource_type)?;
    object_type
        .definition
        .aliases
        .iter()
        .find(|alias| alias.alias.as_str() == action)
        .map(|alias| alias.key.clone())
}

/// Returns whether a permission is listed as an action of a type: the keys of its aliases, its read and manage keys,
/// and every key that names the type. Keys for objects of any type, such as those of core, can be evaluated but are not
/// listed.
pub(crate) fn is_action_of(object_type: &ObjectTypeView<'_>, key: &PermissionView<'_>) -> bool {
    let definition = object_type.definition;
    let own = [&definition.read, &definition.manage].contains(&key.key);
    let named = key.lists_type(&definition.name);
    own || named || aliases(definition, key.key).next().is_some()
}

/// Returns the names of an action on a type: its aliases, else the permission key.
pub(crate) fn action_names(of: &ObjectTypeDefinition, key: &PermissionKey) -> Vec<String> {
    let mut names: Vec<String> = aliases(of, key).map(|alias| alias.alias.to_string()).collect();
    if names.is_empty() {
        names.push(key.to_string());
    }
    names
}

/// Returns the aliases of a key that can be used in requests. An alias in the form of a key can't.
fn aliases<'a>(
    of: &'a ObjectTypeDefinition,
    key: &'a PermissionKey,
) -> impl Iterator<Item = &'a AliasDefinition> {
    let is_key = |alias: &&AliasDefinition| alias.alias.as_str().parse::<PermissionKey>().is_ok();
    of.aliases.iter().filter(move |alias| alias.key == *key && !is_key(alias))
}

/// Returns the id of a user in search results: the external id, else the username. It is the user id if the profile is
/// erased or can't be read now.
pub(crate) fn subject_id(names: &UserNames, user: UserId) -> String {
    let profile = names.profile(user);
    let external = profile.and_then(|profile| profile.external_id.as_ref()).map(ToString::to_string);
    let username = || profile.map(|profile| profile.username.to_string());
    external.or_else(username).map_or_else(|| user.to_string(), |name| names.as_written(user, &name))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn configured_subject_types_count_as_users() {
        let mut config = HttpConfig::default();
        assert!(is_user(&config, "user") && !is_user(&config, "identity"));
        config.subject_types.push("identity".parse().unwrap());
        assert!(is_user(&config, "user") && is_user(&config, "identity"));
        for other in ["", "User", "identity2", "spaceship"] {
            assert!(!is_user(&config, other), "{other}");
        }
    }
}
