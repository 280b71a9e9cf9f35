//! Who has access to an object.

use crate::{
    common::{ObjectRef, SubjectRef},
    grants::Grant,
    questions::PermissionState,
};
use charter_events::PermissionKey;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The grants that apply to an object, and the permissions that result from them.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ObjectAccess {
    /// The object.
    pub object: ObjectRef,
    /// Whether the object takes the grants of the folders above it.
    pub inherits: bool,
    /// The grants on the object itself, oldest first: one page.
    pub own: Vec<Grant>,
    /// The grants that the object inherits, nearest scope first: one page. Grants on scopes where the caller may not
    /// read grants are left out.
    pub inherited: Vec<Grant>,
    /// The subjects of the grants on this page, each with its permissions on the object.
    pub subjects: Vec<SubjectAccess>,
    /// The cursor of the next page, to be sent as `cursor`. Absent on the last page.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next: Option<String>,
}

/// The permissions of one subject on an object.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SubjectAccess {
    /// The user or group.
    pub subject: SubjectRef,
    /// The state of each permission that applies to objects of this type. For a group, this is what a member has
    /// through the group alone.
    pub permissions: Vec<PermissionEntry>,
}

/// A permission and its state.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PermissionEntry {
    /// The permission key.
    #[schema(value_type = String)]
    pub permission: PermissionKey,
    /// Whether the permission is allowed, denied, or not set.
    pub state: PermissionState,
}
