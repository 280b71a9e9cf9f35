//! The catalog of the control plane itself: its permissions, its object types, and the roles of new installations.
//!
//! It is declared only here. It enters the log when an installation is created, and at start when the revision of this
//! build is higher than the logged one.

use crate::refusal::{Code, Refusal};
use charter_events::{
    AliasDefinition, ObjectType, ObjectTypeDefinition, Pattern, PermissionDefinition, PermissionKey,
    RoleScope, SeededRole,
};
use std::str::FromStr;

pub use charter_policy::PRIVILEGED_KEYS;

/// The revision of this catalog. Raise it by one with every change below, so that an older build never overwrites a
/// newer catalog.
pub const REVISION: u32 = 8;

/// The scopes besides the platform where a key can be granted directly.
#[derive(Clone, Copy)]
enum On {
    /// The key can be granted on the platform only.
    Platform,
    /// The key can be granted on objects of every type.
    Any,
    /// The key can be granted on folders.
    Folder,
    /// The key can be granted on apps, and so on folders.
    App,
    /// The key can be granted on sets of access control lists, and so on folders.
    AclSet,
}

#[rustfmt::skip]
const PERMISSIONS: &[(&str, On, &str)] = &[
    ("core.acl.apply", On::AclSet, "Apply sets of access control lists"),
    ("core.acl.manage", On::AclSet, "Create, rename and delete the objects of sets"),
    ("core.acl.read", On::AclSet, "See the objects of sets"),
    ("core.agent.enroll", On::Platform, "Enroll agents"),
    ("core.agent.read", On::Platform, "See agents"),
    ("core.agent.revoke", On::Platform, "Revoke agents' credentials"),
    ("core.app.create", On::Platform, "Create apps by deploying them"),
    ("core.app.deploy", On::App, "Deploy and roll back apps, and collect their old versions"),
    ("core.app.manage", On::App, "Rename and delete the objects of apps"),
    ("core.app.read", On::App, "See apps, their versions and their nodes"),
    ("core.audit.read", On::Any, "Read the recorded history"),
    ("core.backup.create", On::Platform, "Take backups"),
    ("core.clock.confirm", On::Platform, "Confirm that the clock is right"),
    ("core.decision.read", On::Any, "Check what other users may do"),
    ("core.escalation.approve", On::Any, "Approve escalations"),
    ("core.escalation.configure", On::Any, "Set who may escalate to what"),
    ("core.escalation.read", On::Any, "See escalations"),
    ("core.escalation.report", On::Any, "Report what a cluster has of escalations"),
    ("core.escalation.revoke", On::Any, "End escalations early"),
    ("core.folder.create", On::Folder, "Create folders"),
    ("core.folder.manage", On::Folder, "Rename and delete folders"),
    ("core.folder.read", On::Folder, "See folders"),
    ("core.grant.manage", On::Any, "Grant and revoke access, up to your own"),
    ("core.grant.read", On::Any, "See who has which access"),
    ("core.group.create", On::Folder, "Create groups"),
    ("core.group.delete", On::Folder, "Delete groups"),
    ("core.group.edit", On::Folder, "Rename groups"),
    ("core.group.manage", On::Folder, "Add and remove members of groups"),
    ("core.group.read", On::Folder, "See groups and their members"),
    ("core.module.install", On::Platform, "Install modules and register their permissions"),
    ("core.module.read", On::Platform, "See modules"),
    ("core.module.uninstall", On::Platform, "Uninstall modules and remove their permissions"),
    ("core.object.move", On::Any, "Move objects to other folders"),
    ("core.object.transfer", On::Any, "Give objects to other owners"),
    ("core.permission.read", On::Platform, "See the catalog of permissions"),
    ("core.projection.read", On::Platform, "See the state of projections"),
    ("core.projection.rebuild", On::Platform, "Rebuild projections"),
    ("core.role.create", On::Folder, "Create roles"),
    ("core.role.delete", On::Folder, "Delete roles"),
    ("core.role.edit", On::Folder, "Rename roles and change their permissions"),
    ("core.role.read", On::Folder, "See roles"),
    ("core.user.create", On::Platform, "Create and invite users"),
    ("core.user.delete", On::Platform, "Delete and restore users"),
    ("core.user.edit", On::Platform, "Edit users and reset their credentials"),
    ("core.user.protected", On::Platform, "Count as a privileged account. It allows nothing"),
    ("core.user.read", On::Platform, "See users"),
    ("core.user.suspend", On::Platform, "Suspend and reactivate users"),
    ("core.user.vouch", On::Platform, "Open privileged accounts and hand them over, as an administrator can"),
];

/// The permissions of the operator besides those to read.
const OPERATOR_PERMISSIONS: &[&str] = &[
    "core.folder.create",
    "core.folder.manage",
    "core.object.move",
    "core.object.transfer",
    "core.projection.rebuild",
];

/// The initial definition of a built-in role.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SeededDefinition {
    /// The built-in role that this definition creates.
    pub seeded: SeededRole,
    /// The unique slug of the role.
    pub slug: &'static str,
    /// The display name of the role.
    pub name: &'static str,
    /// The scopes on which the role can be assigned.
    pub scope: RoleScope,
    /// The permissions of the role, sorted.
    pub permissions: Vec<Pattern>,
}

/// Returns the permissions of `core`, sorted by key.
///
/// # Errors
/// Returns no error while the table above is well-formed, which a test checks.
pub fn permissions() -> Result<Vec<PermissionDefinition>, Refusal> {
    PERMISSIONS
        .iter()
        .map(|(key, on, description)| {
            let object_types = match on {
                On::Platform => Vec::new(),
                On::Any => vec![parse_constant(charter_events::names::ANY_TYPE)?],
                On::Folder => vec![ObjectType::folder()],
                On::App => vec![parse_constant(charter_events::names::APP)?],
                On::AclSet => vec![parse_constant(charter_events::names::ACL_SET)?],
            };
            Ok(PermissionDefinition {
                key: parse_constant(key)?,
                description: parse_constant(description)?,
                object_types,
            })
        })
        .collect()
}

/// Returns the type of apps. The first deploy of an installation registers it.
pub(crate) fn app_type() -> Result<ObjectTypeDefinition, Refusal> {
    Ok(ObjectTypeDefinition {
        name: parse_constant(charter_events::names::APP)?,
        read: parse_constant("core.app.read")?,
        create: parse_constant("core.app.create")?,
        manage: parse_constant("core.app.manage")?,
        aliases: Vec::new(),
    })
}

/// Returns the type of sets of access control lists. The first such object of an installation registers it.
pub(crate) fn acl_set_type() -> Result<ObjectTypeDefinition, Refusal> {
    Ok(ObjectTypeDefinition {
        name: parse_constant(charter_events::names::ACL_SET)?,
        read: parse_constant("core.acl.read")?,
        create: parse_constant("core.acl.manage")?,
        manage: parse_constant("core.acl.manage")?,
        aliases: Vec::new(),
    })
}

/// Returns the type of folders.
///
/// # Errors
/// Returns no error while its keys are well-formed.
pub fn folder_type() -> Result<ObjectTypeDefinition, Refusal> {
    let key = |action: &str| parse_constant::<PermissionKey>(&format!("core.folder.{action}"));
    let alias =
        |alias: &str, action: &str| Ok(AliasDefinition { alias: parse_constant(alias)?, key: key(action)? });
    Ok(ObjectTypeDefinition {
        name: ObjectType::folder(),
        read: key("read")?,
        create: key("create")?,
        manage: key("manage")?,
        aliases: vec![alias("edit", "manage")?, alias("view", "read")?],
    })
}

/// Returns the roles of every new installation.
///
/// # Errors
/// Returns no error while the table above is well-formed.
pub fn seeded_roles() -> Result<Vec<SeededDefinition>, Refusal> {
    let reads = |key: &&str| key.ends_with(".read");
    let keys = || PERMISSIONS.iter().map(|(key, ..)| *key);
    let patterns = |wanted: &dyn Fn(&&str) -> bool| {
        keys().filter(wanted).map(parse_constant).collect::<Result<Vec<_>, _>>()
    };
    let viewer = patterns(&|key| reads(key))?;
    let operator = patterns(&|key| reads(key) || OPERATOR_PERMISSIONS.contains(key))?;
    let role =
        |seeded, slug, name, scope, permissions| SeededDefinition { seeded, slug, name, scope, permissions };
    let all = || vec![Pattern::all()];
    Ok(vec![
        role(SeededRole::Administrator, "administrator", "Administrator", RoleScope::Global, all()),
        role(SeededRole::Owner, "owner", "Owner", RoleScope::Object, all()),
        role(SeededRole::Viewer, "viewer", "Viewer", RoleScope::Both, viewer),
        role(SeededRole::Operator, "operator", "Operator", RoleScope::Both, operator),
    ])
}

pub(crate) fn parse_constant<T: FromStr<Err: std::fmt::Display>>(text: &str) -> Result<T, Refusal> {
    text.parse()
        .map_err(|fault| Refusal::new(Code::InvalidState, format!("the core catalog is invalid: {fault}")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn core_keys_are_sorted_and_unique() {
        let all = permissions().unwrap();
        assert!(all.is_sorted_by(|a, b| a.key < b.key));
        assert!(all.iter().all(|permission| permission.key.namespace() == "core"));
    }

    #[test]
    fn permissions_that_change_who_may_do_what_are_privileged() {
        let resources =
            ["agent", "backup", "clock", "escalation", "grant", "group", "module", "role", "user"];
        let changes_one =
            |key: &&str| resources.contains(&key.split('.').nth(1).unwrap()) && !key.ends_with(".read");
        let expected: Vec<&str> = PERMISSIONS.iter().map(|(key, ..)| *key).filter(changes_one).collect();
        assert_eq!(PRIVILEGED_KEYS, expected);
    }

    #[test]
    fn folder_type_uses_registered_keys() {
        let keys: Vec<_> = permissions().unwrap().into_iter().map(|permission| permission.key).collect();
        let folder = folder_type().unwrap();
        for key in [&folder.read, &folder.create, &folder.manage] {
            assert!(keys.contains(key), "{key}");
        }
        assert!(folder.aliases.iter().all(|alias| keys.contains(&alias.key)));
    }

    #[test]
    fn operator_role_extends_viewer_role() {
        let roles = seeded_roles().unwrap();
        let [administrator, owner, viewer, operator] = roles.as_slice() else { panic!("four roles") };
        assert_eq!((administrator.scope, owner.scope), (RoleScope::Global, RoleScope::Object));
        assert!(viewer.permissions.iter().all(|item| item.as_str().ends_with(".read")));
        assert!(viewer.permissions.iter().all(|item| operator.permissions.contains(item)));
        assert_eq!(operator.permissions.len(), viewer.permissions.len() + OPERATOR_PERMISSIONS.len());
        for role in &roles {
            assert!(role.permissions.is_sorted());
        }
    }
}
