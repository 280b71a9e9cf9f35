//! Access reviews: owners keep or revoke each grant, membership and eligibility of a scope, by a date.

use crate::{
    ceilings::Ceiling,
    common::{GroupRef, RoleRef, ScopeRef, SubjectRef, UserRef},
    decision_log::{DecisionCoverage, LastUse},
    periods::UnknownSpan,
    schema::{AffectsSchema, ChildTypesSchema, EffectSchema},
};
use charter_events::{Affects, ChildTypes, Effect, Hash, PermissionKey, Timestamp};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use uuid::Uuid;

/// A review to start.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct AccessReviewCreate {
    /// What its reviewers know it by. It is kept in the log.
    #[schema(min_length = 1, max_length = 200)]
    pub name: String,
    /// `global`, or an object as `<type>:<id or external id>`.
    #[schema(example = "folder:eu")]
    pub scope: String,
    /// When it closes, at most 366 days from now. The default is in 14 days.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub due_at: Option<Timestamp>,
    /// Leaves out what is granted below the scope.
    #[serde(default)]
    pub only_scope: bool,
    /// Leaves out what its last review kept, if it has not changed since.
    #[serde(default)]
    pub only_changed: bool,
    /// Revokes the allows that have no answer at `due_at`, as far as the caller then may.
    #[serde(default)]
    pub revoke_unanswered: bool,
    /// The users whom items wait for before the owners, as far as these users can answer them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(max_items = 20)]
    pub reviewers: Vec<String>,
    /// Leaves out the memberships of groups.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub without_memberships: bool,
    /// Starts the same review again every 13 weeks.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub repeats: bool,
}

/// A change of an open review. What is absent stays as it is.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct AccessReviewChange {
    /// A later date, at most 366 days after its start.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub due_at: Option<Timestamp>,
    /// Whether it is started again every 13 weeks.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub repeats: Option<bool>,
}

/// How many items of a new review would wait for one user.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ReviewerLoad {
    /// The user. Absent for the items that no user can answer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub reviewer: Option<UserRef>,
    /// The number of items.
    pub items: u64,
}

/// Says that the subject of an ended or revoked item still has some of its access, now or later.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RemainingAccess {
    /// `false` if that could not be found out, so that the access may or may not remain.
    pub known: bool,
    /// Up to ten grants, eligibilities or memberships that give the access, in words.
    pub through: Vec<String>,
    /// For the item of a group: how many members keep some of the access. Absent if that is not known, or if the caller
    /// may not read the group.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub members: Option<u32>,
}

/// Answers to at most 500 items. All of them are accepted, or none.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct AccessReviewAnswers {
    /// The numbers of the items to keep.
    #[serde(default)]
    #[schema(max_items = 500)]
    pub keep: Vec<u32>,
    /// The numbers of the items to revoke, which happens at once.
    #[serde(default)]
    #[schema(max_items = 500)]
    pub revoke: Vec<u32>,
    /// Why. It is kept in the log, and in the evidence.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    #[schema(max_length = 1000)]
    pub note: String,
}

/// How far a review is.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum AccessReviewState {
    /// It takes answers.
    Open,
    /// Its date has passed, and the server is about to close it.
    Closing,
    /// It has its evidence.
    Closed,
}

/// The items of a review that the caller can see, by their state.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AccessReviewCounts {
    /// The sum of the six states.
    pub items: u32,
    /// Those that wait for an answer.
    pub open: u32,
    /// Those that a reviewer kept.
    pub kept: u32,
    /// Those that a reviewer revoked.
    pub revoked: u32,
    /// Those that ended in another way before they had an answer.
    pub ended: u32,
    /// Those that had no answer at the close, and stayed.
    pub unanswered: u32,
    /// Those that had no answer at the date, and were revoked.
    pub revoked_unanswered: u32,
    /// The open items whose reviewer is the caller.
    pub waiting_for_you: u32,
    /// The open items that the caller can answer, also those of other reviewers.
    pub answerable: u32,
    /// The open items for which no owner and no administrator can answer.
    pub without_reviewer: u32,
    /// The ended and revoked items whose access was not known to be gone at the close.
    #[serde(default)]
    pub still_have: u32,
    /// The kept items whose role gained permissions between the start and the close.
    #[serde(default)]
    pub roles_grew: u32,
}

/// An access review.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AccessReview {
    /// Its id.
    pub id: Uuid,
    /// Its name.
    pub name: String,
    /// What it covers.
    pub scope: ScopeRef,
    /// How far it is.
    pub state: AccessReviewState,
    /// The administrator who started it.
    pub started_by: UserRef,
    /// When it was started. Its items are the access of that time.
    #[schema(value_type = String, format = DateTime)]
    pub started_at: Timestamp,
    /// From this time on it takes no answers.
    #[schema(value_type = String, format = DateTime)]
    pub due_at: Timestamp,
    /// When it was closed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime, nullable = false)]
    pub closed_at: Option<Timestamp>,
    /// The administrator who closed it. Absent if the server did, at its date.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub closed_by: Option<UserRef>,
    /// When its reviewers were last reminded.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime, nullable = false)]
    pub reminded_at: Option<Timestamp>,
    /// Whether it leaves out what is granted below the scope.
    pub only_scope: bool,
    /// Whether it leaves out what was kept before and has not changed.
    pub only_changed: bool,
    /// Whether allows without an answer are revoked at `due_at`.
    pub revoke_unanswered: bool,
    /// Whether the caller sees all its items, and can get its evidence. That takes `core.audit.read` platform-wide.
    pub complete: bool,
    /// How many items `only_changed` left out. Only with `complete`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub left_out: Option<u32>,
    /// Whether counting the items took too much work. `counts` has only zeros then, and the items can still be listed.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub uncounted: bool,
    /// The items that the caller can see.
    pub counts: AccessReviewCounts,
    /// Whether the caller can close it now.
    pub can_close: bool,
    /// Whether this server sends e-mail. If not, its starter has to tell the reviewers.
    pub sends_reminders: bool,
    /// Whether it leaves out the memberships of groups.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub without_memberships: bool,
    /// The date that it was started with, if it was extended.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime, nullable = false)]
    pub first_due_at: Option<Timestamp>,
    /// When the server starts it again, if it repeats.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime, nullable = false)]
    pub next_start: Option<Timestamp>,
    /// In the response to an answer: the revoked items whose access remains.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
    /// How many ceilings were in force in its scope at its close. Absent if there were none, and unless `complete`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub ceiling_count: Option<u64>,
    /// The first 100 of those ceilings. The evidence has all of them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub ceilings: Vec<Ceiling>,
    /// Whether an earlier release closed it, whose `still_has` ignored the members of groups and edits of roles.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub members_unchecked: bool,
    /// The times during the review whose events may be lost, with any answers among them. Lists of reviews omit this.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unknown: Vec<UnknownSpan>,
}

/// What an item is.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum ReviewItemKind {
    /// An allow or a deny.
    Grant,
    /// A user's membership of a group.
    Membership,
    /// The right to escalate to a role.
    Eligibility,
}

/// What has become of an item.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum ReviewItemState {
    /// It waits for an answer.
    Open,
    /// A reviewer kept it. It can still be revoked while the review is open.
    Kept,
    /// A reviewer revoked it.
    Revoked,
    /// It ended in another way before it had an answer.
    Ended,
    /// It had no answer at the close, and stayed.
    Unanswered,
    /// It had no answer at the date, and was revoked.
    RevokedUnanswered,
}

/// How an item compared with its last review, when this one started.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum ReviewItemChange {
    /// It had no review, or its last review did not keep it.
    New,
    /// It was kept, and has given other permissions or reached other users since.
    Changed,
    /// It is as it was kept.
    Unchanged,
}

/// A reviewer's answer to an item.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ReviewItemAnswer {
    /// The user who answered.
    pub by: UserRef,
    /// When they answered.
    #[schema(value_type = String, format = DateTime)]
    pub at: Timestamp,
    /// What they wrote. It may be empty.
    pub note: String,
    /// Whether a user who is not trusted keeps both their account and that of the subject.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub shares_keeper: bool,
}

/// One grant, membership or eligibility in a review.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct ReviewItem {
    /// Its number in the review, from 1.
    pub number: u32,
    /// What it is.
    pub kind: ReviewItemKind,
    /// The id of the grant or the eligibility, or that of the group of a membership.
    pub id: Uuid,
    /// Who has it. It is empty for a group that was deleted.
    pub subject: SubjectRef,
    /// Whether the subject is a user who is not active. Absent if the caller may not know, and for a group.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub subject_inactive: Option<bool>,
    /// The number of members, if the subject is a group and the caller may read groups.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub members: Option<u64>,
    /// The group of a membership, unless it was deleted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub group: Option<GroupRef>,
    /// The role of a grant or an eligibility, unless it was deleted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub role: Option<RoleRef>,
    /// The permissions of a grant without a role.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Vec<String>>, nullable = false)]
    pub permissions: Option<Vec<PermissionKey>>,
    /// The scope of a grant or an eligibility.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub scope: Option<ScopeRef>,
    /// `deny` for a grant that denies.
    #[schema(value_type = EffectSchema)]
    pub effect: Effect,
    /// The levels of a folder that a grant applies to.
    #[schema(value_type = AffectsSchema)]
    pub affects: Affects,
    /// The kinds of objects below a folder that a grant applies to.
    #[schema(value_type = ChildTypesSchema)]
    pub child_types: ChildTypes,
    /// When a grant begins.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime, nullable = false)]
    pub not_before: Option<Timestamp>,
    /// When a grant ends.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime, nullable = false)]
    pub expires_at: Option<Timestamp>,
    /// Whether revoking it lifts a deny: it is one, or a membership of a group that has one which the caller can see.
    pub lifts_deny: bool,
    /// Who gave it, when and why. Absent if the log can't be read now.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub origin: Option<crate::Origin>,
    /// How it compared with its last review.
    pub since_last: ReviewItemChange,
    /// Its last use, as known now. Absent once it has ended.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub last_use: Option<LastUse>,
    /// What has become of it.
    pub state: ReviewItemState,
    /// Who kept or revoked it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub answer: Option<ReviewItemAnswer>,
    /// Why a review that revokes what is unanswered left it: `closed_early`, `closed_late`, `lifts_deny`,
    /// `no_reviewer`, or the error code with which its starter was refused.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub stayed_because: Option<String>,
    /// The user whom an open item waits for. Other users are named only to callers who see the whole review.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub reviewer: Option<UserRef>,
    /// Whether it is open, and no owner and no administrator can answer.
    pub without_reviewer: bool,
    /// Whether it is the caller's own access, so that another user has to answer.
    pub own: bool,
    /// Whether the caller can answer now.
    pub can_answer: bool,
    /// Whether the subject is not active only because they have not accepted their invitation.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub subject_invited: bool,
    /// Whether it is an eligibility that needs no approval.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub without_approval: bool,
    /// For an ended or revoked item: what its subject still has. In a closed review, what they had at the close.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub still_has: Option<RemainingAccess>,
    /// For a kept grant or eligibility: whether its role gained permissions while the review was open.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub role_grew: bool,
}

/// One page of the items of a review.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct ReviewItemList {
    /// Whether the caller sees all items of the review.
    pub complete: bool,
    /// What the decision log has seen, which `last_use` rests on. Absent if it is off.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub coverage: Option<DecisionCoverage>,
    /// The items, in the order of their numbers.
    pub items: Vec<ReviewItem>,
    /// The `cursor` of the next page. Absent on the last.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub next: Option<String>,
}

/// The evidence of a closed review. `charter review verify` checks it without a server.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ReviewEvidence {
    /// `charter-access-review/1`.
    pub format: String,
    /// The key that signed the checkpoint. Trust it only if it equals one that you kept.
    pub key: String,
    /// The signed checkpoint.
    pub checkpoint: String,
    /// All events of the review in their order, and that of each restore between them.
    pub steps: Vec<ReviewEvidenceStep>,
    /// The losses of events that operators accepted during the review. No event records them, so they have no proof.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unknown: Vec<UnknownSpan>,
}

impl ReviewEvidence {
    /// The value of `format`.
    pub const FORMAT: &'static str = "charter-access-review/1";
}

/// One event of a review, and the proof that the checkpoint covers it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ReviewEvidenceStep {
    /// The event as a line of `GET /api/v1/events`. It is text, because its hash covers the bytes of its payload.
    pub event: String,
    /// The hashes from the event to the root of the checkpoint, in hexadecimal.
    #[schema(value_type = Vec<String>)]
    pub proof: Vec<Hash>,
}
