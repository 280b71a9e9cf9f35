//! Changes of access between two versions, and previews of commands.

use crate::{
    AccessSummary,
    common::{Change, ObjectRef, UserRef},
    questions::Decision,
};
use charter_events::{Hash, Offset, PermissionKey, Timestamp};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use uuid::Uuid;

/// The scope on which a user gained or lost a permission.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case", tag = "kind")]
pub enum ChangeScope {
    /// Every scope: the user became an administrator for the permission, or is no longer one. The decisions are those
    /// for the whole platform.
    Everywhere,
    /// The whole platform.
    Global,
    /// An object.
    Object {
        /// The object.
        object: ObjectRef,
    },
}

/// A permission that a user gained or lost.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AccessChange {
    /// The user.
    pub user: UserRef,
    /// The permission key.
    #[schema(value_type = String)]
    pub permission: PermissionKey,
    /// The scope of the change.
    pub scope: ChangeScope,
    /// Whether the user gained or lost the permission.
    pub change: Change,
    /// The decision before the change.
    pub before: Decision,
    /// The decision after the change.
    pub after: Decision,
    /// Present if the catalog does not list the permission for this type of object. A wildcard may match it all the
    /// same, but that means nothing.
    #[serde(default, skip_serializing_if = "crate::common::is_false")]
    pub does_not_apply: bool,
}

/// One of the two versions that are compared.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct DiffVersion {
    /// The policy version.
    #[schema(value_type = u64)]
    pub policy_version: Offset,
    /// The time at which the policy was evaluated. It decides which temporary grants apply.
    #[schema(value_type = String, format = DateTime)]
    pub at: Timestamp,
    /// The hash of the last event of the version.
    #[schema(value_type = String)]
    pub hash: Hash,
}

/// All permissions that users gained or lost between two versions.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct DiffResponse {
    /// The earlier version.
    pub from: DiffVersion,
    /// The later version.
    pub to: DiffVersion,
    /// Who gained and who lost.
    pub summary: AccessSummary,
    /// The single changes, ordered by the users' creation, then by scope, then by permission key. Empty with `rows=0`.
    pub changes: Vec<AccessChange>,
    /// The names in the question that others have had too. The answer is not about those others.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub reused_names: Vec<crate::ReusedName>,
}

/// A command to preview, described as the request that would send it.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(example = json!({"method": "POST", "path": "/api/v1/grants",
    "body": {"subject": "group:ops", "role": "operator", "scope": "folder:eu"}}))]
pub struct PreviewRequest {
    /// The method of the request: `POST`, `PUT`, `PATCH` or `DELETE`.
    pub method: String,
    /// The path of the request, beginning with `/api/v1`.
    pub path: String,
    /// The body of the request, if it has one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub body: Option<serde_json::Value>,
    /// The header `If-Match` of the request. Without it, `*` is used.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub if_match: Option<String>,
    /// The most `changes` of the response, up to 10,000. The default is 1,000. With 0, only the summary says who gains
    /// and loses.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(maximum = 10000)]
    pub rows: Option<u32>,
    /// The most lines of the summary, up to 500. The default is 50.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(maximum = 500)]
    pub lines: Option<u32>,
    /// The value of the summary's `next` from the previous page.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(maximum = 100_000_000)]
    pub lines_from: Option<u32>,
    /// The most items of each list in a line. The default is 20. `lines` times `names` is at most 10,000.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 1, maximum = 1000)]
    pub names: Option<u32>,
    /// Whether the response has `map`.
    #[serde(default, skip_serializing_if = "crate::common::is_false")]
    pub map: bool,
    /// Limits `summary` and `changes` to this permission of the caller. That shows whether they would lock themselves
    /// out.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub own_permission: Option<PermissionKey>,
}

/// An event that the command would append. The ids of new resources are placeholders: the command creates other ones.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct PreviewEvent {
    /// The type of the event, such as `grant.issued`.
    #[serde(rename = "type")]
    pub type_name: String,
    /// The version of the event's schema.
    pub schema: u16,
    /// The content of the event. The encrypted names of a user are replaced by `[sealed]`.
    pub payload: serde_json::Value,
}

/// What a command would do. Nothing was changed.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct PreviewResponse {
    /// The policy version that the command was decided at.
    #[schema(value_type = u64)]
    pub policy_version: Offset,
    /// The time at which the command was decided.
    #[schema(value_type = String, format = DateTime)]
    pub at: Timestamp,
    /// A placeholder for the id of the resource that the command would create.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub created: Option<Uuid>,
    /// The events that the command would append, at most 1,000. Events that the caller may not see are left out. The
    /// list is empty if the command would change nothing.
    pub events: Vec<PreviewEvent>,
    /// The number of all events that the caller may see, including those beyond the first 1,000.
    pub event_count: u64,
    /// Who would gain and who would lose, also later.
    pub summary: AccessSummary,
    /// What may not work as the caller expects: the warnings that the command would give, and more.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
    /// The permissions that users would gain or lose, at most `rows`, as far as the caller may read them.
    pub changes: Vec<AccessChange>,
    /// Whether `events` and `changes` hold everything that the caller may read. `false` means that there are more than
    /// fit into a response, or that there was more to compare than a preview may.
    pub complete: bool,
    /// Whether the changes of other users are left out, because they would reveal the members of a group. That happens
    /// if the command issues a grant to a group, and the caller lacks `core.group.read`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub others_hidden: bool,
    /// What users would gain later, beyond `changes`. Absent if there is nothing, and with `own_permission`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub later: Option<LaterGains>,
    /// The eligibilities by which users could get more, or less. Absent if there is none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub eligibilities: Option<EligibilityChanges>,
    /// If it was asked for: the cells of the map of access that would change, and the rows above them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub map: Option<crate::map::AccessMap>,
    /// For the start of an access review: whom its items would wait for, those with the most items first.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub reviewers: Option<Vec<crate::ReviewerLoad>>,
}

/// The gains of a command that begin later: when an allow begins, or a deny ends.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct LaterGains {
    /// `false` if gains may begin at more than 8 instants, or if there are more than `rows` at one.
    pub complete: bool,
    /// The gains, earliest first.
    pub items: Vec<LaterGain>,
}

/// The gains that begin at one instant.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct LaterGain {
    /// When they begin.
    #[schema(value_type = String, format = DateTime)]
    pub from: Timestamp,
    /// The permissions that users would have then, and would not have without the command.
    pub changes: Vec<AccessChange>,
}

/// The eligibilities that a command concerns.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct EligibilityChanges {
    /// How many the caller may not see.
    pub hidden: u64,
    /// How many follow after the first 500.
    pub more: u64,
    /// The changes.
    pub items: Vec<EligibilityChange>,
}

/// An eligibility that is given or withdrawn, or that comes to cover another user, permission or object.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct EligibilityChange {
    /// Whether it gives more than before, or less.
    pub change: Change,
    /// The user who joins or leaves its group. Absent if it changes for its whole subject.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub member: Option<UserRef>,
    /// The eligibility.
    pub eligibility: crate::Eligibility,
}
