//! Who has access to an object.

use crate::{
    catalog::Permission,
    common::{GroupRef, ObjectRef, ScopeRef, SubjectRef, UserRef},
    grants::Grant,
    questions::{DecisionReason, PermissionState},
    roles::Role,
};
use charter_events::{GrantId, PermissionKey};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The grants that apply to an object, and the permissions that result from them.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ObjectAccess {
    /// The object.
    pub object: ObjectRef,
    /// Whether the object takes the grants of the folders above it.
    pub inherits: bool,
    /// The scopes whose grants apply: the object, its folders, the platform. They end early where inheritance is off.
    /// Hidden folders in a row are one entry.
    #[serde(default)]
    pub scopes: Vec<ScopeRef>,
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
    /// How many inherited grants are left out, over all pages.
    #[serde(default)]
    pub hidden_grants: u64,
    /// Who may escalate to a role on the object. Only on the first page, and absent if no one may.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub eligibilities: Option<crate::EligibleAccess>,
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
    /// Where the state comes from. Present if the request names one `subject`, and the caller may know it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub source: Option<PermissionSource>,
}

/// The grants behind the state of a permission.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PermissionSource {
    /// Why the permission has its state.
    pub reason_code: DecisionReason,
    /// The scope of the deciding grants. Absent if none decides, or a platform-wide wildcard does.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub scope: Option<ScopeRef>,
    /// The ids of the grants that decide.
    #[schema(value_type = Vec<Uuid>)]
    pub grants: Vec<GrantId>,
    /// The ids of the grants that the caller may see, that apply too, and that did not decide.
    #[schema(value_type = Vec<Uuid>)]
    pub overruled: Vec<GrantId>,
}

/// What the caller can grant on an object, and to whom.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SharingOptions {
    /// The roles that give something on the object, and whose permissions the caller has there: at most 500.
    pub roles: Vec<Role>,
    /// The permissions that apply to the object, and that the caller has there.
    pub permissions: Vec<Permission>,
    /// At most 20 users with `q` in their username or display name. Empty without `q`.
    pub users: Vec<UserRef>,
    /// At most 20 groups with `q` in their slug or display name. Empty without `q`.
    pub groups: Vec<GroupRef>,
    /// Whether more roles, users or groups match than are listed.
    pub more: bool,
}
