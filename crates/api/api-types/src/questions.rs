//! Permission checks and searches. Every decision comes from the same evaluation and contains its reason.

use crate::{
    SyncProgress,
    ceilings::Ceiling,
    common::{GroupRef, ObjectRef, ScopeRef, SubjectKind, UserRef},
    grants::Grant,
};
use charter_events::{CeilingId, GrantId, Offset, PermissionKey, Timestamp, UserId};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use utoipa::ToSchema;

/// A check of whether a user has a permission on a scope.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(example = json!({"user": "alice", "permission": "minecraft.server.restart", "object": "server:s1"}))]
#[non_exhaustive]
pub struct CheckRequest {
    /// The id, username or external id of the user. Without it, the request is about the caller.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub user: Option<String>,
    /// The permission key.
    #[schema(value_type = String)]
    pub permission: PermissionKey,
    /// The object, as `<type>:<id or external id>`. Without it, the request is about the whole platform.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub object: Option<String>,
    /// The container that directly holds the object, such as `project:7`. If Charter knows the object, the parent can
    /// only take access away. Otherwise the decision is that for an object without grants in the parent. Take the
    /// parent from the stored row, and never from a user's request.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub parent: Option<String>,
    /// Whether the stored row is private. It is required with `parent`. A private row has nothing from the containers
    /// above it, even if Charter knows the object as inheriting.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub private: Option<bool>,
}

impl CheckRequest {
    /// Creates a check about the caller and the whole platform.
    pub const fn new(permission: PermissionKey) -> Self {
        Self { user: None, permission, object: None, parent: None, private: None }
    }
}

/// Several checks for one user, all evaluated at the same policy version.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct CheckBatchRequest {
    /// The id, username or external id of the user. Without it, the request is about the caller.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub user: Option<String>,
    /// The checks, at most 1,000.
    #[schema(max_items = 1000)]
    pub checks: Vec<CheckItem>,
    /// Whether an object or a parent that does not exist, or that the caller may not know, is denied in its row.
    /// Otherwise it refuses the whole request with 404.
    #[serde(default, skip_serializing_if = "crate::common::is_false")]
    pub deny_unknown_objects: bool,
}

impl CheckBatchRequest {
    /// Creates a batch about the caller.
    pub const fn new(checks: Vec<CheckItem>) -> Self {
        Self { user: None, checks, deny_unknown_objects: false }
    }
}

/// A check in a batch.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct CheckItem {
    /// The permission key.
    #[schema(value_type = String)]
    pub permission: PermissionKey,
    /// The object, as `<type>:<id or external id>`. Without it, the request is about the whole platform.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub object: Option<String>,
    /// The container that directly holds the object, as in a single check.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub parent: Option<String>,
    /// Whether the stored row is private, as in a single check. It is required with `parent`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub private: Option<bool>,
}

impl CheckItem {
    /// Creates a check about the whole platform.
    pub const fn new(permission: PermissionKey) -> Self {
        Self { permission, object: None, parent: None, private: None }
    }
}

/// The result of a check.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum Verdict {
    /// The permission is allowed.
    Allow,
    /// The permission is denied or not set.
    Deny,
}

/// The reason for a decision.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum DecisionReason {
    /// The user has the permission on every scope, through a pattern in a role that is granted platform-wide.
    Administrator,
    /// Grants on the nearest scope that has any for this permission.
    Grant,
    /// No grant allows or denies the permission.
    NotSet,
    /// The user is not active, or does not exist.
    InactiveSubject,
    /// The permission is not in the catalog. In a batch: it is platform-wide, and was asked on an object.
    UnknownPermission,
    /// The caller has the permission, but the token of this request does not allow it.
    TokenTooNarrow,
    /// The object does not exist, or the caller may not know it. Only in a batch with `deny_unknown_objects`.
    UnknownObject,
    /// A ceiling caps the permission for the user, whatever is granted.
    Ceiling,
}

/// A decision: whether a user has a permission on a scope, and why.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Decision {
    /// Whether the user has the permission.
    pub allowed: bool,
    /// The same as a word: `allow` or `deny`.
    pub verdict: Verdict,
    /// The reason for the decision.
    pub reason_code: DecisionReason,
    /// The scope of the deciding grants.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub scope: Option<ScopeRef>,
    /// Whether the deciding grants are for the user or for a group.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub subject: Option<SubjectKind>,
    /// The ids of the grants that decide.
    #[schema(value_type = Vec<Uuid>)]
    pub grants: Vec<GrantId>,
    /// The policy version that was evaluated.
    #[schema(value_type = u64)]
    pub policy_version: Offset,
    /// The time at which the policy was evaluated.
    #[schema(value_type = String, format = DateTime)]
    pub at: Timestamp,
    /// Present if the catalog does not list the permission for this type of object. A wildcard may match it all the
    /// same, but that means nothing.
    #[serde(default, skip_serializing_if = "crate::common::is_false")]
    pub does_not_apply: bool,
    /// If the reason is `ceiling`: the ids of all ceilings that cap the user, the nearest first. A list of changes
    /// leaves them out.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(value_type = Vec<Uuid>)]
    pub ceilings: Vec<CeilingId>,
    /// Present if Charter does not know the object. The decision is that for an object without grants in `parent`.
    #[serde(default, skip_serializing_if = "crate::common::is_false")]
    pub unregistered: bool,
    /// Present if Charter has the object in another parent than the named `parent`. The named parent can then take
    /// access away, and never gives any. Move the object in Charter.
    #[serde(default, skip_serializing_if = "crate::common::is_false")]
    pub parent_differs: bool,
}

/// The decisions of a batch.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct CheckBatchResponse {
    /// The decisions, in the order of the checks.
    pub results: Vec<Decision>,
    /// The policy version that all checks were evaluated at.
    #[schema(value_type = u64)]
    pub policy_version: Offset,
}

/// The decisions of a batch, without their reasons.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ShortCheckBatchResponse {
    /// Whether the user has each permission, in the order of the checks.
    pub allowed: Vec<bool>,
    /// The places, from 0, of the checks that are denied because their object is unknown.
    pub unknown_objects: Vec<u64>,
    /// The places of the checks that were decided by their `parent`, because Charter does not know their object.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unregistered_objects: Vec<u64>,
    /// The places of the checks whose `parent` is not the parent that Charter has for their object.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub differing_parents: Vec<u64>,
    /// The places of the checks that are denied because they ask a platform-wide permission on an object.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub does_not_apply: Vec<u64>,
    /// The policy version that all checks were evaluated at.
    #[schema(value_type = u64)]
    pub policy_version: Offset,
}

/// A decision with the names and grants that explain it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Explanation {
    /// The user. Absent if the caller may not read users.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub user: Option<UserRef>,
    /// The permission key.
    #[schema(value_type = String)]
    pub permission: PermissionKey,
    /// The object. Absent for the whole platform, and for an unregistered object.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub object: Option<ObjectRef>,
    /// The parent of an unregistered object, if the caller may see the parent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub parent: Option<ObjectRef>,
    /// The decision.
    pub decision: Decision,
    /// The deciding grants that the caller may see. `decision` has the ids of all of them.
    pub grants: Vec<Grant>,
    /// The grants that the caller may see, that apply to the user and the permission too, and that did not decide.
    /// The nearest scope comes first.
    #[serde(default)]
    pub overruled: Vec<Grant>,
    /// The scopes in the order of their evaluation: the object, its folders, the platform. They end early where
    /// inheritance is off. Hidden folders in a row are one entry.
    #[serde(default)]
    pub scopes: Vec<ScopeRef>,
    /// The decision as a sentence.
    pub summary: String,
    /// If no grant decides: why those that come close don't apply, as clauses for people.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub causes: Vec<String>,
    /// What the caller should know beside a yes, as text for people: that the permission's application does not serve
    /// the user, and so gets a no.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
    /// Whether the token of this request allows the permission. Present if callers ask about themselves with a token
    /// that is limited to some permissions.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub token_allows: Option<bool>,
    /// The decision without the limits of the token. Present if only the token denies the permission; `grants` then
    /// explains this decision.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub decision_without_token: Option<Decision>,
    /// What comes close to deciding. Present with `details=true`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub details: Option<crate::ExplanationDetails>,
    /// The capping ceilings that the caller may see. `decision` has the ids of all of them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub ceilings: Vec<Ceiling>,
    /// If a ceiling decides: what the grants alone would decide. `grants` and `overruled` then explain this decision.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub decision_without_ceilings: Option<Decision>,
}

/// A search for the users who have a permission on a scope.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct WhoCanRequest {
    /// The permission key.
    #[schema(value_type = String)]
    pub permission: PermissionKey,
    /// The object, as `<type>:<id or external id>`. Without it, the request is about the whole platform.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub object: Option<String>,
    /// The most users on a page: 1 to 500. The default is 100.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 1, maximum = 500)]
    pub limit: Option<u16>,
    /// The value of `next` from the previous page.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cursor: Option<String>,
}

/// A user who has a permission, and how they have it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct UserAccess {
    /// The user.
    pub user: UserRef,
    /// Why the user has the permission.
    pub reason_code: DecisionReason,
    /// The kind of subject that the deciding grants are for.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub subject: Option<SubjectKind>,
    /// The scope of the deciding grants. Absent if a platform-wide wildcard decides.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub scope: Option<ScopeRef>,
    /// The groups through which the user has the permission.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub through: Vec<GroupRef>,
    /// The ids of the grants that decide.
    #[schema(value_type = Vec<Uuid>)]
    pub grants: Vec<GrantId>,
    /// `false` for the caller, if the token of this request does not allow the permission. Otherwise absent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub token_allows: Option<bool>,
    /// Present if a wildcard in a platform-wide role gives the permission to a user who is not an administrator.
    #[serde(default, skip_serializing_if = "crate::common::is_false")]
    pub by_wildcard: bool,
    /// With `details=true`: the time at which the deciding grants end, unless others then decide the same.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub until: Option<Timestamp>,
    /// Present if only escalations decide, or with `until` if one is among the deciding grants.
    #[serde(default, skip_serializing_if = "crate::common::is_false")]
    pub by_escalation: bool,
}

/// One page of the users who have a permission.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct WhoCanResponse {
    /// Present if an integration asks for a member of a home's group. The response then leaves out the accounts of the
    /// installation's own staff, such as its administrators.
    #[serde(default, skip_serializing_if = "crate::common::is_false")]
    pub without_staff: bool,
    /// The users on this page.
    pub users: Vec<UserAccess>,
    /// Who may escalate to a role with the permission. Only on the first page, and absent if no one may.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub eligibilities: Option<crate::EligibleAccess>,
    /// The total, and the users that the list leaves out. Only on the first page, with `details=true`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub details: Option<WhoCanDetails>,
    /// The cursor of the next page, to be sent as `cursor`. Absent on the last page.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next: Option<String>,
    /// The policy version that this page was evaluated at.
    #[schema(value_type = u64)]
    pub policy_version: Offset,
    /// Present if the catalog does not list the permission for this type of object. A wildcard may match it all the
    /// same, but that means nothing.
    #[serde(default, skip_serializing_if = "crate::common::is_false")]
    pub does_not_apply: bool,
}

/// A search for the objects of a type on which a user has a permission.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct AllowedObjectsRequest {
    /// The id, username or external id of the user. Without it, the request is about the caller.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub user: Option<String>,
    /// The permission key.
    #[schema(value_type = String)]
    pub permission: PermissionKey,
    /// The type of the objects.
    #[serde(rename = "type")]
    #[schema(example = "server")]
    pub object_type: String,
    /// The most objects on a page: 1 to 500. The default is 100.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 1, maximum = 500)]
    pub limit: Option<u16>,
    /// The value of `next` from the previous page.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cursor: Option<String>,
}

/// One page of the objects on which a user has a permission.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AllowedObjectsResponse {
    /// `false` if objects were left out of this page, because the caller may not read decisions on them. The list is
    /// complete if each of its pages is.
    pub complete: bool,
    /// Whether the user has the permission on every object of the type, also on later ones.
    pub all: bool,
    /// The objects on this page. For another user, only objects on which the caller may read decisions. Empty if
    /// callers ask about themselves with a token that does not allow the permission.
    pub objects: Vec<ObjectRef>,
    /// The cursor of the next page, to be sent as `cursor`. Absent on the last page.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next: Option<String>,
    /// The policy version that this page was evaluated at.
    #[schema(value_type = u64)]
    pub policy_version: Offset,
    /// Present if the catalog does not list the permission for this type of object. A wildcard may match it all the
    /// same, but that means nothing.
    #[serde(default, skip_serializing_if = "crate::common::is_false")]
    pub does_not_apply: bool,
}

/// A request for all permissions of a user on a scope.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct EffectiveRequest {
    /// The id, username or external id of the user. Without it, the request is about the caller.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub user: Option<String>,
    /// The object, as `<type>:<id or external id>`. Without it, the request is about the whole platform.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub object: Option<String>,
}

/// The state of a permission.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum PermissionState {
    /// The user has the permission.
    Allowed,
    /// A deny decides: the user does not have the permission.
    Denied,
    /// No grant decides, or the caller's token does not allow the permission: the user does not have it.
    NotSet,
}

/// The state of a permission, and the reason for it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct EffectivePermission {
    /// The permission key.
    #[schema(value_type = String)]
    pub permission: PermissionKey,
    /// Whether the permission is allowed, denied, or not set.
    pub state: PermissionState,
    /// The reason for the decision.
    pub reason_code: DecisionReason,
    /// The scope of the deciding grants.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub scope: Option<ScopeRef>,
    /// Whether the deciding grants are for the user or for a group.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub subject: Option<SubjectKind>,
    /// The ids of the grants that decide.
    #[schema(value_type = Vec<Uuid>)]
    pub grants: Vec<GrantId>,
    /// Present if the catalog does not list the permission for this type of object. A wildcard may match it all the
    /// same, but that means nothing.
    #[serde(default, skip_serializing_if = "crate::common::is_false")]
    pub does_not_apply: bool,
    /// With `details=true`: the description, if the caller has the permission, sees an object that it applies to, or
    /// may read the catalog.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub description: Option<String>,
    /// With `details=true`, if callers ask about themselves: the id of an eligibility by which they would get the
    /// permission.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub eligibility: Option<uuid::Uuid>,
    /// Present if only escalations decide.
    #[serde(default, skip_serializing_if = "crate::common::is_false")]
    pub by_escalation: bool,
}

/// All permissions of the catalog, each with its state for one user on one scope.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct EffectiveResponse {
    /// The id of the user. Absent if the caller may not read users.
    #[schema(value_type = Option<Uuid>)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub user: Option<UserId>,
    /// The permissions, in byte order of their keys.
    pub permissions: Vec<EffectivePermission>,
    /// The policy version that was evaluated.
    #[schema(value_type = u64)]
    pub policy_version: Offset,
    /// The time at which the policy was evaluated.
    #[schema(value_type = String, format = DateTime)]
    pub at: Timestamp,
}

/// The id and the head of the log.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct LogInfo {
    /// The id of the log.
    #[schema(value_type = Uuid)]
    pub log_id: charter_events::LogId,
    /// The offset of the last event.
    #[schema(value_type = u64)]
    pub head: Offset,
    /// The hash of the last event. A copy that is kept elsewhere shows later whether the log was rewritten.
    #[schema(value_type = String)]
    pub head_hash: charter_events::Hash,
    /// When the last event was recorded.
    #[schema(value_type = String, format = DateTime)]
    pub recorded_at: Timestamp,
    /// The public key that verifies the checkpoints of the log, as `<name>+<id>+<base64>`. Keep a copy elsewhere,
    /// together with a checkpoint.
    #[serde(default)]
    pub verifier_key: String,
    /// A digest of the policy at the version in the header `Policy-Version`. Servers and followers at the same version
    /// have the same digest. Present with `digest=true`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub state_digest: Option<charter_events::Hash>,
    /// The losses of events that operators have accepted. No event records them, so an export names them separately.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub lost_times: Vec<LostTime>,
    /// The last report of each application whose tables are synchronized, by the id of its service.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schema(value_type = BTreeMap<String, SyncProgress>)]
    pub sync: BTreeMap<charter_events::UserId, SyncProgress>,
}

/// A time whose events were lost.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct LostTime {
    /// The last event before the loss.
    #[schema(value_type = u64)]
    pub version: Offset,
    /// The time of that event.
    #[schema(value_type = String, format = DateTime)]
    pub from: Timestamp,
    /// The time from which the log continues.
    #[schema(value_type = String, format = DateTime)]
    pub to: Timestamp,
}

/// The users that a list of who has a permission on a scope leaves out.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct WhoCanDetails {
    /// The number of users who have the permission, over all pages.
    pub total: u64,
    /// The active users to whom a grant denies the permission: at most 5,000.
    pub denied: Vec<UserAccess>,
    /// How many denied users are not named, because the caller may not read the deny or the members of its group.
    pub denied_hidden: u64,
    /// The users who lack the permission on a folder and have it on something in it, once for each grant that allows
    /// it: at most 5,000. Only objects count on which the caller may read decisions.
    pub inside: Vec<UserAccess>,
    /// Whether `denied` or `inside` reached a limit, so that users may be missing.
    pub incomplete: bool,
}
