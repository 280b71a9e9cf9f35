//! The catalog of the control plane itself: its permissions, its object types, and the roles of new installations.
//!
//! The permissions come from [`CorePermission`]. The catalog enters the log when an installation is created, and at
//! start when the revision of this build is higher than the logged one.

use crate::refusal::{Code, Refusal};
use charter_events::{
    AliasDefinition, CorePermission, GrantableOn, ObjectType, ObjectTypeDefinition, Pattern,
    PermissionDefinition, RoleScope, SeededRole,
};
use std::str::FromStr;

pub use charter_policy::PRIVILEGED_KEYS;

/// The revision of this catalog. Raise it by one with every change below or in [`CorePermission`], so that an older
/// build never overwrites a newer catalog.
pub const REVISION: u32 = 9;

/// The permissions of the operator besides those to read.
const OPERATOR_PERMISSIONS: &[CorePermission] = &[
    CorePermission::FolderCreate,
    CorePermission::FolderManage,
    CorePermission::ObjectMove,
    CorePermission::ObjectTransfer,
    CorePermission::ProjectionRebuild,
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
/// Returns no error while the table of [`CorePermission`] is well-formed, which a test checks.
pub fn permissions() -> Result<Vec<PermissionDefinition>, Refusal> {
    CorePermission::ALL
        .iter()
        .map(|permission| {
            let object_types = match permission.grantable_on() {
                GrantableOn::Platform => Vec::new(),
                GrantableOn::Any => vec![parse_constant(charter_events::names::ANY_TYPE)?],
                GrantableOn::Folder => vec![ObjectType::folder()],
                GrantableOn::App => vec![parse_constant(charter_events::names::APP)?],
                GrantableOn::AclSet => vec![parse_constant(charter_events::names::ACL_SET)?],
            };
            Ok(PermissionDefinition {
                key: permission.key().clone(),
                description: parse_constant(permission.description())?,
                object_types,
            })
        })
        .collect()
}

/// Returns the type of apps. The first deploy of an installation registers it.
pub(crate) fn app_type() -> Result<ObjectTypeDefinition, Refusal> {
    Ok(ObjectTypeDefinition {
        name: parse_constant(charter_events::names::APP)?,
        read: CorePermission::AppRead.key().clone(),
        create: CorePermission::AppCreate.key().clone(),
        manage: CorePermission::AppManage.key().clone(),
        aliases: Vec::new(),
    })
}

/// Returns the type of sets of access control lists. The first such object of an installation registers it.
pub(crate) fn acl_set_type() -> Result<ObjectTypeDefinition, Refusal> {
    Ok(ObjectTypeDefinition {
        name: parse_constant(charter_events::names::ACL_SET)?,
        read: CorePermission::AclRead.key().clone(),
        create: CorePermission::AclManage.key().clone(),
        manage: CorePermission::AclManage.key().clone(),
        aliases: Vec::new(),
    })
}

/// Returns the type of folders.
///
/// # Errors
/// Returns no error while its keys are well-formed.
pub fn folder_type() -> Result<ObjectTypeDefinition, Refusal> {
    let alias = |alias: &str, permission: CorePermission| {
        Ok(AliasDefinition { alias: parse_constant(alias)?, key: permission.key().clone() })
    };
    Ok(ObjectTypeDefinition {
        name: ObjectType::folder(),
        read: CorePermission::FolderRead.key().clone(),
        create: CorePermission::FolderCreate.key().clone(),
        manage: CorePermission::FolderManage.key().clone(),
        aliases: vec![
            alias("edit", CorePermission::FolderManage)?,
            alias("view", CorePermission::FolderRead)?,
        ],
    })
}

/// Returns the roles of every new installation.
///
/// # Errors
/// Returns no error.
pub fn seeded_roles() -> Result<Vec<SeededDefinition>, Refusal> {
    let all_permissions = CorePermission::ALL.iter().copied();
    let reads = |permission: &CorePermission| permission.key().action() == "read";
    let operates =
        |permission: &CorePermission| reads(permission) || OPERATOR_PERMISSIONS.contains(permission);
    let viewer = all_permissions.clone().filter(reads).map(Pattern::from).collect();
    let operator = all_permissions.filter(operates).map(Pattern::from).collect();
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
        let expected: Vec<&str> =
            CorePermission::ALL.iter().map(|it| it.as_str()).filter(changes_one).collect();
        assert_eq!(PRIVILEGED_KEYS, expected);
    }

    #[test]
    fn each_core_permission_has_a_valid_key_that_matches_its_name() {
        for permission in CorePermission::ALL {
            let key: charter_events::PermissionKey = permission.as_str().parse().unwrap();
            assert_eq!(&key, permission.key());
            assert_eq!(format!("{permission:?}").to_lowercase(), [key.resource(), key.action()].concat());
        }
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
