//! The decision log: what was asked and answered, and for which time that is known.

use crate::{
    common::{ScopeRef, UserRef},
    questions::{DecisionReason, Explanation},
};
use charter_events::{GrantId, Hash, LogId, ObjectId, Offset, Pattern, PermissionKey, Timestamp};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use uuid::Uuid;

/// What the decision log knows of the time that a response is about. It never has the decisions of followers, nor the
/// single rows of filters and lists.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct DecisionCoverage {
    /// For how many days this server keeps decisions. With 0, it records none.
    pub kept_days: u16,
    /// Nothing is known before this time. Absent if nothing is recorded at all.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime, nullable = false)]
    pub from: Option<Timestamp>,
    /// Later decisions may not be stored yet.
    #[schema(value_type = String, format = DateTime)]
    pub until: Timestamp,
    /// From this time on there is no gap. Absent if nothing is recorded, or a gap has not ended.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime, nullable = false)]
    pub complete_since: Option<Timestamp>,
    /// The times in which decisions may be missing, newest first, at most 20.
    pub gaps: Vec<DecisionGap>,
    /// The number of all gaps.
    pub gap_count: u64,
    /// What is never recorded, whatever the gaps are.
    pub not_seen: Vec<UnseenDecisions>,
}

/// Decisions that no server sees.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum UnseenDecisions {
    /// Followers decide on their own copy of the policy.
    Followers,
    /// A filter or a list is recorded as one question, without its rows.
    RowsOfLists,
}

/// A time in which decisions may be missing.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct DecisionGap {
    /// When it began.
    #[schema(value_type = String, format = DateTime)]
    pub from: Timestamp,
    /// When it ended, or the present time.
    #[schema(value_type = String, format = DateTime)]
    pub until: Timestamp,
    /// Why they are missing.
    pub cause: DecisionGapCause,
    /// How many are missing, if that is known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub dropped: Option<u64>,
}

/// Why decisions may be missing.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum DecisionGapCause {
    /// A server had no room for them.
    Dropped,
    /// A server ran that does not record.
    NotRecording,
    /// A server was killed, or could not store what it recorded.
    NotStored,
    /// For more than an hour no server is known to have run.
    NoServer,
}

/// One page of recorded decisions, newest period first.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RecordedDecisionList {
    /// What is known of the time that was asked for.
    pub coverage: DecisionCoverage,
    /// The names in the filters that others have had too. The decisions are not about those others.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub reused_names: Vec<crate::ReusedName>,
    /// The decisions of this page. With filters, a page can be short or empty, and still have a `next`.
    pub items: Vec<RecordedDecision>,
    /// The cursor of the next page, to be sent as `cursor`. Absent on the last page.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub next: Option<String>,
    /// The log that the versions belong to.
    #[schema(value_type = Uuid)]
    pub log_id: LogId,
}

/// Equal questions that one server gave an equal answer within one period, of at most an hour.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RecordedDecision {
    /// Its id. It stays the same while `count` grows.
    pub id: Uuid,
    /// What kind of question it was.
    pub kind: QuestionKind,
    /// Where it was asked.
    pub via: QuestionSource,
    /// Who asked. Absent if they are erased.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub caller: Option<UserRef>,
    /// The user for whom the caller, an integration, acted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub acting_for: Option<UserRef>,
    /// The user that it is about.
    pub user: UserRef,
    /// The permission. Absent for the kind `effective`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, nullable = false)]
    pub permission: Option<PermissionKey>,
    /// The object, which may be deleted by now. Absent for the platform, and for the kind `list`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Uuid>, nullable = false)]
    pub object_id: Option<ObjectId>,
    /// The platform or the object, with its present names. Absent for a deleted object, and for the kind `list`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub scope: Option<ScopeRef>,
    /// The object of a check that Charter did not know, as `<type>:<external id>`. `object_id` and `scope` then name
    /// its parent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub unregistered_object: Option<String>,
    /// Whether it was allowed. Only a `check` has that.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub allowed: Option<bool>,
    /// The reason that was given. Only a `check` has that.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub reason_code: Option<DecisionReason>,
    /// The ids of the grants that decided.
    #[schema(value_type = Vec<Uuid>)]
    pub grants: Vec<GrantId>,
    /// The policy version that gave the first answer.
    #[schema(value_type = u64)]
    pub policy_version: Offset,
    /// The hash of that version's last event.
    #[schema(value_type = String)]
    pub policy_hash: Hash,
    /// The time for which the first answer was evaluated.
    #[schema(value_type = String, format = DateTime)]
    pub at: Timestamp,
    /// When it was last asked.
    #[schema(value_type = String, format = DateTime)]
    pub last_at: Timestamp,
    /// How often it was asked.
    pub count: u64,
}

/// A kind of question.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum QuestionKind {
    /// One permission on one scope.
    Check,
    /// A filter or a list of the objects on which a user has a permission.
    List,
    /// All permissions of a user on one scope.
    Effective,
}

/// Where a question was asked.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum QuestionSource {
    /// In the API, also by AuthZEN.
    Api,
    /// At a gateway.
    Gateway,
    /// In a module.
    Module,
}

/// A recorded decision, explained as it was decided.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct RecordedExplanation {
    /// What was recorded, with the names that its object had then.
    pub recorded: RecordedDecision,
    /// The explanation at the recorded version and time. Only a `check` has one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub explanation: Option<Explanation>,
    /// For the other kinds: the grants that could decide a list, or that decided the permissions, as they were then.
    /// There are at most 100.
    pub grants: Vec<crate::grants::Grant>,
    /// The number of all such grants.
    pub grant_count: u64,
}

/// The checks of the last seven days that were allowed, still are, and would be refused after a change.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RefusedRequests {
    /// What is known of these days. Absent if the decision log could not be read in time: nothing is known then.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub coverage: Option<DecisionCoverage>,
    /// Whether every recorded check was tried. If not, the numbers are lower bounds.
    pub complete: bool,
    /// Whether only the caller's own checks were tried, because those of others would reveal the members of a group.
    pub only_own: bool,
    /// How many requests would be refused.
    pub requests: u64,
    /// How many users they were about.
    pub users: u64,
    /// How many different questions they asked.
    pub questions: u64,
    /// The 100 questions that were asked most. Absent unless the caller has `core.audit.read` platform-wide.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub items: Option<Vec<RefusedRequest>>,
}

/// A question that would be refused.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RefusedRequest {
    /// The id of its latest recorded decision.
    pub decision: Uuid,
    /// The user that it is about.
    pub user: UserRef,
    /// The permission.
    #[schema(value_type = String)]
    pub permission: PermissionKey,
    /// The platform or the object.
    pub scope: ScopeRef,
    /// How often it was allowed.
    pub count: u64,
    /// When it was last allowed.
    #[schema(value_type = String, format = DateTime)]
    pub last_at: Timestamp,
}

/// What is known about the use of a grant, a membership or an eligibility.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct LastUse {
    /// Whether it was used.
    pub state: UseState,
    /// With `used`: the last recorded use. For a deny, that is a refusal.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime, nullable = false)]
    pub at: Option<Timestamp>,
    /// With `unused`: since when that is known. Absent for an eligibility, which was never used then.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime, nullable = false)]
    pub since: Option<Timestamp>,
    /// With `not_known`: why.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub cause: Option<UnknownUseCause>,
}

/// Whether access was used.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum UseState {
    /// A use is recorded.
    Used,
    /// It was not used in a time that was recorded without gaps.
    Unused,
    /// No use is recorded, but there may have been one.
    NotKnown,
}

/// Why it is not known whether access was used.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum UnknownUseCause {
    /// Decisions are not recorded, or have not been for a whole day without a gap.
    NotRecorded,
    /// The decision log could not be read.
    Unavailable,
    /// Followers may decide one of its permissions.
    Followers,
    /// It has a permission that Charter itself checks, and one of its users has used Charter.
    CheckedByCharter,
}

/// What followers may decide. The use of those permissions is not known.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct FollowerReach {
    /// The permissions: those that the operator has named, or else `*` if there are `log_readers`.
    #[schema(value_type = Vec<String>)]
    pub permissions: Vec<Pattern>,
    /// The users who read the log with a token in these days, as a follower does. There are at most 20.
    pub log_readers: Vec<UserRef>,
    /// The number of all of them.
    pub log_reader_count: u64,
}
