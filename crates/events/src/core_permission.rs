//! The permissions of the control plane itself. The core catalog is derived from the table in this file, so raise
//! `core_catalog::REVISION` in `charter-commands` with every change of the table.

use crate::key::{Pattern, PermissionKey};

/// The scopes besides the platform where a key can be granted directly.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum GrantableOn {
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

macro_rules! core_permissions {
    ($($name:ident = $key:literal, $on:ident, $description:literal;)+) => {
        /// A permission of the namespace `core`.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
        #[non_exhaustive]
        pub enum CorePermission {
            $(#[doc = concat!("`", $key, "`: ", $description, ".")] $name),+
        }

        impl CorePermission {
            /// All core permissions, sorted by key.
            pub const ALL: &'static [Self] = &[$(Self::$name),+];

            /// Returns the key as text, such as `core.audit.read`.
            pub const fn as_str(self) -> &'static str {
                match self { $(Self::$name => $key),+ }
            }

            /// Returns the key.
            pub fn key(self) -> &'static PermissionKey {
                match self {
                    $(Self::$name => {
                        static KEY: PermissionKey = PermissionKey::from_static($key);
                        &KEY
                    })+
                }
            }

            /// Returns where the permission can be granted.
            pub const fn grantable_on(self) -> GrantableOn {
                match self { $(Self::$name => GrantableOn::$on),+ }
            }

            /// Returns the description that the catalog shows.
            pub const fn description(self) -> &'static str {
                match self { $(Self::$name => $description),+ }
            }
        }
    };
}

core_permissions! {
    AclApply = "core.acl.apply", AclSet, "Apply sets of access control lists";
    AclManage = "core.acl.manage", AclSet, "Create, rename and delete the objects of sets";
    AclRead = "core.acl.read", AclSet, "See the objects of sets";
    AgentEnroll = "core.agent.enroll", Platform, "Enroll agents";
    AgentRead = "core.agent.read", Platform, "See agents";
    AgentRevoke = "core.agent.revoke", Platform, "Revoke agents' credentials";
    AppCreate = "core.app.create", Platform, "Create apps by deploying them";
    AppDeploy = "core.app.deploy", App, "Deploy and roll back apps, and collect their old versions";
    AppManage = "core.app.manage", App, "Rename and delete the objects of apps";
    AppRead = "core.app.read", App, "See apps, their versions and their nodes";
    AuditRead = "core.audit.read", Any, "Read the recorded history";
    BackupCreate = "core.backup.create", Platform, "Take backups";
    ClockConfirm = "core.clock.confirm", Platform, "Confirm that the clock is right";
    DecisionRead = "core.decision.read", Any, "Check what other users may do";
    EscalationApprove = "core.escalation.approve", Any, "Approve escalations";
    EscalationConfigure = "core.escalation.configure", Any, "Set who may escalate to what";
    EscalationRead = "core.escalation.read", Any, "See escalations";
    EscalationReport = "core.escalation.report", Any, "Report what a cluster has of escalations";
    EscalationRevoke = "core.escalation.revoke", Any, "End escalations early";
    FolderCreate = "core.folder.create", Folder, "Create folders";
    FolderManage = "core.folder.manage", Folder, "Rename and delete folders";
    FolderRead = "core.folder.read", Folder, "See folders";
    GrantManage = "core.grant.manage", Any, "Grant and revoke access, up to your own";
    GrantRead = "core.grant.read", Any, "See who has which access";
    GroupCreate = "core.group.create", Folder, "Create groups";
    GroupDelete = "core.group.delete", Folder, "Delete groups";
    GroupEdit = "core.group.edit", Folder, "Rename groups";
    GroupManage = "core.group.manage", Folder, "Add and remove members of groups";
    GroupRead = "core.group.read", Folder, "See groups and their members";
    ModuleInstall = "core.module.install", Platform, "Install modules and register their permissions";
    ModuleRead = "core.module.read", Platform, "See modules";
    ModuleUninstall = "core.module.uninstall", Platform, "Uninstall modules and remove their permissions";
    ObjectMove = "core.object.move", Any, "Move objects to other folders";
    ObjectTransfer = "core.object.transfer", Any, "Give objects to other owners";
    PermissionRead = "core.permission.read", Platform, "See the catalog of permissions";
    ProjectionRead = "core.projection.read", Platform, "See the state of projections";
    ProjectionRebuild = "core.projection.rebuild", Platform, "Rebuild projections";
    RoleCreate = "core.role.create", Folder, "Create roles";
    RoleDelete = "core.role.delete", Folder, "Delete roles";
    RoleEdit = "core.role.edit", Folder, "Rename roles and change their permissions";
    RoleRead = "core.role.read", Folder, "See roles";
    UserCreate = "core.user.create", Platform, "Create and invite users";
    UserDelete = "core.user.delete", Platform, "Delete and restore users";
    UserEdit = "core.user.edit", Platform, "Edit users and reset their credentials";
    UserProtected = "core.user.protected", Platform, "Count as a privileged account. It allows nothing";
    UserRead = "core.user.read", Platform, "See users";
    UserRecover = "core.user.recover", Platform, "Change the address and password of any unprivileged person";
    UserSuspend = "core.user.suspend", Platform, "Suspend and reactivate users";
    UserVouch = "core.user.vouch", Platform, "Open privileged accounts and hand them over, as an administrator can";
}

impl From<CorePermission> for Pattern {
    fn from(permission: CorePermission) -> Self {
        permission.key().clone().into()
    }
}

impl std::fmt::Display for CorePermission {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(self.as_str())
    }
}
