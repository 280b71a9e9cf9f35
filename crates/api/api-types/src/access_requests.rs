//! Access requests: a user asks for a grant on an object, and a user who may issue that grant answers.

use crate::{
    catalog::Permission,
    common::{ObjectRef, RoleRef, UserRef, is_false},
};
use charter_events::{PermissionKey, Timestamp};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use uuid::Uuid;

/// What the caller asks for: a `role` or `permissions`, on one object.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct AccessRequestCreate {
    /// The object, as `TYPE:ID` or `TYPE:EXTERNAL_ID`. The caller need not be able to see it.
    #[schema(example = "server:s1")]
    pub object: String,
    /// The id or slug of a role.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub role: Option<String>,
    /// Permission keys.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Vec<String>>)]
    pub permissions: Option<Vec<PermissionKey>>,
    /// How long the grant is to last, from the answer on. Without it the grant has no end.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 1, maximum = 316_224_000)]
    pub seconds: Option<u32>,
    /// Why the caller needs it. It is kept in the log.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    #[schema(max_length = 1000)]
    pub reason: String,
}

/// A yes to an access request.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct AccessRequestGrant {
    /// The longest that the grant is to last. It never lasts longer than was asked for.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 1, maximum = 316_224_000)]
    pub seconds: Option<u32>,
    /// A note for the requester.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    #[schema(max_length = 1000)]
    pub reason: String,
}

/// A no to an access request.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct AccessRequestDecline {
    /// Why. A requester who can't see the object is told neither this nor the no.
    #[schema(min_length = 1, max_length = 1000)]
    pub reason: String,
}

/// What has become of an access request.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum AccessRequestState {
    /// It waits for an answer.
    Pending,
    /// The answer was a grant.
    Granted,
    /// The answer was no.
    Declined,
    /// Its requester withdrew it.
    Withdrawn,
    /// It can no longer be granted.
    Lapsed,
}

/// The answer to an access request.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AccessRequestAnswer {
    /// The user who answered.
    pub by: UserRef,
    /// When they answered.
    #[schema(value_type = String, format = DateTime)]
    pub at: Timestamp,
    /// What they wrote. It may be empty.
    pub reason: String,
    /// The id of the grant, after a yes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub grant: Option<Uuid>,
    /// Whether that grant still exists and has not expired.
    #[serde(default, skip_serializing_if = "is_false")]
    pub grant_active: bool,
    /// When that grant ends, while it exists.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime, nullable = false)]
    pub expires_at: Option<Timestamp>,
}

/// A user's request for a grant on an object.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AccessRequest {
    /// Its id.
    pub id: Uuid,
    /// The requester.
    pub user: UserRef,
    /// The object as the requester named it.
    pub reference: String,
    /// The object. Absent if it does not exist, or the caller may not see it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub object: Option<ObjectRef>,
    /// The owner of `object`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub owner: Option<UserRef>,
    /// Present if the requester could not see the object. They are then told only of a yes.
    #[serde(default, skip_serializing_if = "is_false")]
    pub hidden: bool,
    /// The role that is asked for. Absent for single permissions, and if the role was deleted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub role: Option<RoleRef>,
    /// The permissions that are asked for. Those of a role are listed while the request is pending.
    pub permissions: Vec<Permission>,
    /// How long the grant is to last. Absent for no end.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub seconds: Option<u32>,
    /// Why the requester needs it.
    pub reason: String,
    /// What has become of it.
    pub state: AccessRequestState,
    /// When it was opened.
    #[schema(value_type = String, format = DateTime)]
    pub opened_at: Timestamp,
    /// When it lapses without an answer.
    #[schema(value_type = String, format = DateTime)]
    pub lapses_at: Timestamp,
    /// Why it has lapsed: `time`, `role_grew`, `role_deleted`, `object_deleted`, `requester_inactive` or
    /// `clock_corrected`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub lapse_cause: Option<String>,
    /// The yes or the no.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub answer: Option<AccessRequestAnswer>,
    /// Present if it is pending, and the caller could grant it.
    #[serde(default, skip_serializing_if = "is_false")]
    pub can_answer: bool,
    /// Whether the request waits, and a yes would overrule a deny on its object.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub overrules_deny: bool,
    /// What the caller should know about the change, such as that it overrules a deny.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
    /// While it is pending: those of its permissions that a ceiling caps for the requester, on the object or below.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub capped_permissions: Vec<String>,
    /// Present if it is pending and can't be granted, because ceilings cap all of its permissions.
    #[serde(default, skip_serializing_if = "crate::common::is_false")]
    pub above_ceiling: bool,
}

/// A role that can be asked for.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RequestableRole {
    /// The role.
    pub role: RoleRef,
    /// The keys of its permissions that apply to the object's type.
    #[schema(value_type = Vec<String>)]
    pub permissions: Vec<PermissionKey>,
}

/// What the caller can ask for on an object. It is the same for one that they can't see and one that does not exist.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AccessRequestOptions {
    /// `false` if this installation takes no requests.
    pub enabled: bool,
    /// The object, if the caller can see it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub object: Option<ObjectRef>,
    /// The owner of `object`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub owner: Option<UserRef>,
    /// Whether there are more roles than are listed.
    pub more: bool,
    /// At most 100 roles. Those that let their holders see the object come first, the smallest first.
    pub roles: Vec<RequestableRole>,
    /// The permissions that apply to the object's type.
    pub permissions: Vec<Permission>,
    /// The permission that lets a user see the object.
    #[schema(value_type = String)]
    pub read_permission: PermissionKey,
    /// Whether this installation refuses a request without a reason.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub needs_reason: bool,
}
