//! One integration, and the permissions that follow from being one.

use charter_events::{
    CorePermission, GroupId, IntegrationCounts, Namespace, ObjectId, Offset, Pattern, Timestamp, UserId,
};
use serde::{Deserialize, Serialize};

/// The permissions of `core` that sharing and homes need. An integration has them in its folder, and can grant them
/// there.
pub const FOLDER_PERMISSIONS: &[&str] = &[
    CorePermission::DecisionRead.as_str(),
    CorePermission::FolderCreate.as_str(),
    CorePermission::FolderManage.as_str(),
    CorePermission::FolderRead.as_str(),
    CorePermission::GrantManage.as_str(),
    CorePermission::GrantRead.as_str(),
    CorePermission::GroupCreate.as_str(),
    CorePermission::GroupDelete.as_str(),
    CorePermission::GroupEdit.as_str(),
    CorePermission::GroupManage.as_str(),
    CorePermission::GroupRead.as_str(),
    CorePermission::ObjectMove.as_str(),
    CorePermission::ObjectTransfer.as_str(),
    CorePermission::RoleCreate.as_str(),
    CorePermission::RoleDelete.as_str(),
    CorePermission::RoleEdit.as_str(),
    CorePermission::RoleRead.as_str(),
];

/// The platform-wide permissions that commands ask for when an integration manages its catalog, users, groups and
/// roles.
const MANAGEMENT_PERMISSIONS: &[&str] = &[
    CorePermission::GroupCreate.as_str(),
    CorePermission::GroupDelete.as_str(),
    CorePermission::GroupEdit.as_str(),
    CorePermission::GroupManage.as_str(),
    CorePermission::ModuleInstall.as_str(),
    CorePermission::RoleCreate.as_str(),
    CorePermission::RoleDelete.as_str(),
    CorePermission::RoleEdit.as_str(),
    CorePermission::UserCreate.as_str(),
    CorePermission::UserDelete.as_str(),
    CorePermission::UserEdit.as_str(),
    CorePermission::UserSuspend.as_str(),
];

/// An application that runs elsewhere. It is a record and no permission, because an owner's `*` would match that.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Integration {
    /// Its name, which is also that of its namespace.
    pub name: Namespace,
    /// The service that its tokens authenticate. This id identifies the integration.
    pub service: UserId,
    /// The folder that it is confined to.
    pub folder: ObjectId,
    /// The groups whose members it may act for besides its own users. A group may have been deleted since.
    pub acts_for: Vec<GroupId>,
    /// How much it may create.
    pub quota: IntegrationCounts,
    /// How much it has.
    pub usage: IntegrationCounts,
    /// When it was created.
    pub created_at: Timestamp,
    /// The last event that changed its settings.
    pub changed_at: Offset,
    /// The last event that added to what it has.
    pub grew_at: Offset,
    /// Whether its removal has begun.
    pub is_being_removed: bool,
}

impl Integration {
    /// Whether a key or wildcard is one of its namespace, or one of [`FOLDER_PERMISSIONS`].
    pub fn covers(&self, item: &str) -> bool {
        item.split_once('.').is_some_and(|(namespace, _)| namespace == self.name.as_str())
            || FOLDER_PERMISSIONS.contains(&item)
    }

    /// Whether it may put all of this into a role or a grant.
    pub fn may_grant(&self, content: &[Pattern]) -> bool {
        content.iter().all(|item| self.covers(item.as_str()))
    }

    /// Whether a command on its own catalog, users, groups or roles may ask for this platform-wide permission. It does
    /// not have the permission: no query sees it, and no command on anything else.
    pub fn manages_with(key: &str) -> bool {
        MANAGEMENT_PERMISSIONS.contains(&key)
    }
}
