//! The tables of the core permissions and of the roles that an installation begins with.

use charter_commands::core_catalog::{self, SeededDefinition};
use charter_events::{PermissionDefinition, RoleScope, names::ANY_TYPE};

pub(super) fn roles() -> anyhow::Result<String> {
    let mut text = "| role | can be granted | permissions |\n|---|---|---|\n".to_owned();
    for role in core_catalog::seeded_roles()? {
        let scope = match role.scope {
            RoleScope::Global => "platform-wide",
            RoleScope::Object => "on objects",
            RoleScope::Both => "platform-wide and on objects",
        };
        let content = match role.permissions.as_slice() {
            [only] => format!("`{}`", only.as_str()),
            several => format!("the {} that name it below", several.len()),
        };
        text += &format!("| `{}` | {scope} | {content} |\n", role.slug);
    }
    Ok(text)
}

pub(super) fn core() -> anyhow::Result<String> {
    let roles = core_catalog::seeded_roles()?;
    let mut text =
        "| permission | allows to | applies to | in the roles | privileged |\n|---|---|---|---|---|\n"
            .to_owned();
    for permission in core_catalog::permissions()? {
        let key = permission.key.as_str();
        let description = permission.description.as_str();
        let object_types = object_types(&permission);
        let privileged = if core_catalog::PRIVILEGED_KEYS.contains(&key) { "yes" } else { "" };
        text += &format!(
            "| `{key}` | {description} | {object_types} | {} | {privileged} |\n",
            roles_with(&roles, key)
        );
    }
    Ok(text)
}

fn object_types(permission: &PermissionDefinition) -> String {
    if permission.object_types.is_empty() {
        return "the platform only".to_owned();
    }
    let names = permission.object_types.iter().map(|object_type| match object_type.as_str() {
        ANY_TYPE => "any object".to_owned(),
        name => format!("`{name}`"),
    });
    names.collect::<Vec<_>>().join(", ")
}

/// Returns the roles that list the key itself. Those with `*` have every key.
fn roles_with(roles: &[SeededDefinition], key: &str) -> String {
    let listing = roles.iter().filter(|role| role.permissions.iter().any(|item| item.as_str() == key));
    listing.map(|role| format!("`{}`", role.slug)).collect::<Vec<_>>().join(", ")
}
