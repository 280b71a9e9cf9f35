//! Periods of access: who had a permission during a span of time, and what began and ended that access.

use crate::{AuditActor, AuditCommand, GroupRef, RoleRef, ScopeRef, UserRef};
use charter_events::{GrantId, Offset, PermissionKey, Timestamp};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// One page of the periods of access that overlap a span of time.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct AccessPeriods {
    /// The start of the span.
    pub from: SpanEnd,
    /// The end of the span. It is never in the future.
    pub to: SpanEnd,
    /// The hash of the event at the policy version of `to`. An export with that hash gives the same periods.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub hash: Option<charter_events::Hash>,
    /// For a question about a role: the role's permissions and wildcards that were asked about.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub role_permissions: Vec<String>,
    /// Present on an empty page while the server is still reading the log: the offset that it has reached.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<u64>)]
    pub read_to: Option<Offset>,
    /// The times that the log does not cover. Other users may have had access then.
    pub unknown: Vec<UnknownSpan>,
    /// The names in the question that others have had too. The answer is not about those others.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub reused_names: Vec<crate::ReusedName>,
    /// The periods. All periods of one user on one scope are on the same page, in the order of the log.
    pub items: Vec<AccessPeriod>,
    /// With `commands`: the newest 300 commands that began or ended these periods, as the audit history has them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub commands: Vec<AuditCommand>,
    /// The cursor of the next page, to be sent as `cursor`. Absent on the last page. An earlier page may be empty.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next: Option<String>,
}

/// The start or the end of a span.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SpanEnd {
    /// The time.
    #[schema(value_type = String, format = DateTime)]
    pub at: Timestamp,
    /// The policy version. It is 0 before the installation was created.
    #[schema(value_type = u64)]
    pub policy_version: Offset,
}

/// A time about which the log says nothing.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct UnknownSpan {
    /// The time of the last event before the gap.
    #[schema(value_type = String, format = DateTime)]
    pub from: Timestamp,
    /// The end of the gap.
    #[schema(value_type = String, format = DateTime)]
    pub to: Timestamp,
    /// The offset of the event that records the restore of a backup, if that caused the gap.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<u64>)]
    pub restore: Option<Offset>,
    /// Whether the log is a file that ends at `from`. A server never sends it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub file_ends: bool,
}

/// A longest time in which a user was allowed.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct AccessPeriod {
    /// The user.
    pub user: UserRef,
    /// The scope, under the last name that it had during the period and the span.
    pub scope: ScopeRef,
    /// The permissions that have exactly this period.
    #[schema(value_type = Vec<String>)]
    pub permissions: Vec<PermissionKey>,
    /// What began the period, which may precede the span. Absent if that is not known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub began: Option<PeriodCause>,
    /// What ended the period. Absent if the period did not end in the span.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ended: Option<PeriodCause>,
    /// Why the user was no longer allowed: `deny`, `ceiling`, `inactive_subject` or `not_set`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ended_because: Option<String>,
    /// The first 20 grants that gave the access during the span.
    pub through: Vec<PeriodGrant>,
    /// Whether further grants gave the access.
    pub through_more: bool,
    /// The first 20 memberships by which those grants reached the user. A built-in group has none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub memberships: Vec<PeriodMembership>,
    /// With `contents`: whether the user was allowed on only a part of the folder at some time.
    pub partial: bool,
    /// Whether the access existed under a clock that was later corrected. Its times are then uncertain.
    pub clock_corrected: bool,
    /// Present if the period is not one of access, but one in which the user could escalate to the permissions, or
    /// approve that. `through` is empty then.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub eligibility: Option<PeriodEligibility>,
}

/// An eligibility, with the names that applied at the time.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PeriodEligibility {
    /// The id of the eligibility.
    pub id: uuid::Uuid,
    /// What the user could do: `request` the role from approvers, `escalate` without an approval, use `break_glass`, or
    /// `approve` and oversee the escalations of others.
    pub lets: String,
    /// The group by which the eligibility reached the user.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub group: Option<GroupRef>,
    /// The role.
    pub role: RoleRef,
    /// Who gave the eligibility its rules, when and why.
    pub origin: crate::Origin,
}

/// What began or ended a period: a command, or grants whose time came.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct PeriodCause {
    /// The time. Under a clock that was later corrected, it is the latest possible time.
    #[schema(value_type = String, format = DateTime)]
    pub at: Timestamp,
    /// The policy version from then on.
    #[schema(value_type = u64)]
    pub policy_version: Offset,
    /// The command. Absent if grants began or expired.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub command: Option<PeriodCommand>,
    /// The first 20 grants that began or expired.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub grants: Vec<PeriodGrant>,
    /// The reason that was given for the command, or for issuing the first of the grants.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
}

/// A command that began or ended a period.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PeriodCommand {
    /// The id of the command.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Uuid>)]
    pub id: Option<charter_events::CommandId>,
    /// The offset of the command's first event.
    #[schema(value_type = u64)]
    pub first_offset: Offset,
    /// The offset of the event that decided the change.
    #[schema(value_type = u64)]
    pub offset: Offset,
    /// The type of that event.
    #[serde(rename = "type")]
    pub type_name: String,
    /// Who issued the command.
    pub actor: AuditActor,
}

/// A grant, with the names that applied at the time.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct PeriodGrant {
    /// The id of the grant.
    #[schema(value_type = Uuid)]
    pub id: GrantId,
    /// What the grant is: `allow`, `deny`, `owner`, `access_request`, `escalation` or `break_glass`.
    pub kind: String,
    /// The group that has the grant. Absent for the user's own grant.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub group: Option<GroupRef>,
    /// The role. Absent for a grant of single permissions.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub role: Option<RoleRef>,
    /// The scope of the grant.
    pub scope: ScopeRef,
    /// When the grant was due to end.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub expires_at: Option<Timestamp>,
    /// When the grant was issued.
    #[schema(value_type = String, format = DateTime)]
    pub issued_at: Timestamp,
    /// Who issued the grant.
    pub issued_by: AuditActor,
    /// The request from which the grant resulted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub approval: Option<crate::Approval>,
    /// The reason that was given for issuing the grant, or else the reason of the request that the grant answered.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
}

/// A membership by which a group's grant reached the user of a period.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PeriodMembership {
    /// The id of the group.
    #[schema(value_type = Uuid)]
    pub group: charter_events::GroupId,
    /// Who added the user, when and why.
    pub origin: crate::Origin,
}
