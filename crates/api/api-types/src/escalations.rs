//! Eligibilities and escalations.

use crate::{
    clusters::DirectEscalation,
    common::{SubjectRef, UserRef},
    escalation_denies::EscalationDenies,
};
use charter_events::Timestamp;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use uuid::Uuid;

/// The conditions of an eligibility. Responses have every default filled in.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct EscalationRules {
    /// The longest time of one escalation; by default an hour.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub max_seconds: Option<u32>,
    /// A regular expression that has to be found in the reason.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason_pattern: Option<String>,
    /// Whether a request has to name a ticket.
    #[serde(default)]
    pub ticket_required: bool,
    /// The group whose members approve, deny, end and review.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub approvers: Option<String>,
    /// How many approvals a request needs; by default 1 if there are approvers, except for break-glass. With 0 and no
    /// break-glass, users take the role without an approval or an alarm.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub approvals: Option<u32>,
    /// How many denials end a request; by default 1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub denials: Option<u32>,
    /// How long a request waits for its approvals; by default an hour.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pending_seconds: Option<u32>,
    /// How long the requester has to activate an approved request. With 0 the last approval activates it.
    #[serde(default)]
    pub activation_seconds: u32,
    /// How long a user has to wait after an escalation.
    #[serde(default)]
    pub cooldown_seconds: u32,
    /// How often an escalation can be extended.
    #[serde(default)]
    pub extensions: u32,
    /// Whether it is for emergencies: no approval, a longer reason, an alarm, and a review.
    #[serde(default)]
    pub break_glass: bool,
    /// Whether the requester and the approvers need a fresh proof of who they are, which a token can't give.
    #[serde(default, skip_serializing_if = "super::common::is_false")]
    pub requires_proof: bool,
}

/// An eligibility to give, or new rules for one.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct EligibilityCreate {
    /// `user:NAME` or `group:NAME`.
    pub subject: String,
    /// The slug of the role.
    pub role: String,
    /// `global`, or the object as `TYPE:ID`.
    pub scope: String,
    /// Its conditions.
    #[serde(default)]
    pub rules: EscalationRules,
}

/// The right to ask for a role for a time.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Eligibility {
    /// Its id.
    pub id: Uuid,
    /// Who may ask.
    pub subject: SubjectRef,
    /// The slug of the role.
    pub role: String,
    /// `global`, or the object as `TYPE:ID`.
    pub scope: String,
    /// The name of the role for people. Absent if the role is deleted or hidden.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub role_display_name: Option<String>,
    /// The name of the object for people. Absent for the platform, and if the object is deleted or hidden.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub scope_display_name: Option<String>,
    /// The folders above that object, as in the `path` of an object.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub scope_path: Vec<Option<String>>,
    /// Its conditions, with the maximum that counts.
    pub rules: EscalationRules,
    /// The user who gave it, if it no longer counts for them: it needs no approval, and they have lost its role.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ended_for: Option<UserRef>,
    /// In what a group gives: who gave the eligibility, when and why.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub origin: Option<crate::Origin>,
}

/// The eligibilities by which users could get the access that a response is about. A deny may still stop them.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct EligibleAccess {
    /// How many the caller may not see. That takes `core.escalation.read` or `core.escalation.configure` there.
    pub hidden: u64,
    /// How many follow after the first 500.
    pub more: u64,
    /// The eligibilities, nearest scope first.
    pub items: Vec<Eligibility>,
}

/// A request of the caller, with either `role` or `extends`.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct EscalationCreate {
    /// The role.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub role: Option<String>,
    /// `global` or `TYPE:ID`. It can be left out if the caller is eligible for the role in one place. With an
    /// eligibility on a folder, it can be a Kubernetes namespace below that folder.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub scope: Option<String>,
    /// Whether the eligibility for emergencies is meant.
    #[serde(default)]
    pub break_glass: bool,
    /// The active escalation that is to last longer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub extends: Option<Uuid>,
    /// How long, or how much longer. More than the maximum is shortened.
    pub seconds: u32,
    /// Why, in at most 1,000 characters.
    #[serde(default)]
    pub reason: String,
    /// A reference to another system, of at most 200 characters.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ticket: Option<String>,
}

/// What a request would result in.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct EscalationDryRun {
    /// The slug of the role.
    pub role: String,
    /// `global`, or the object as `TYPE:ID`.
    pub scope: String,
    /// The length that would count.
    pub seconds: u32,
    /// The end, if it were activated now.
    #[schema(value_type = String, format = DateTime)]
    pub expires_at: Timestamp,
    /// The rules that apply.
    pub rules: EscalationRules,
    /// Every reason for which it would be refused.
    pub unmet: Vec<String>,
    /// The denies that it would not lift. Absent if the caller sees none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub denies: Option<EscalationDenies>,
}

/// Why a caller acts on an escalation.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct EscalationReason {
    /// At most 1,000 characters. A review needs it, and so does the end of another user's escalation.
    #[serde(default)]
    pub reason: String,
}

/// An approval of a request.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct EscalationApproval {
    /// At most 1,000 characters.
    #[serde(default)]
    pub reason: String,
    /// Shortens the escalation to this length. An approval never makes one longer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 1, format = Int64)]
    pub seconds: Option<u32>,
}

/// Who did something to an escalation, and why.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct EscalationNote {
    /// The user, unless it was the server or a module.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub by: Option<UserRef>,
    /// When.
    #[schema(value_type = String, format = DateTime)]
    pub at: Timestamp,
    /// Why.
    pub reason: String,
}

/// A request for a role, and what became of it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct Escalation {
    /// Its id.
    pub id: Uuid,
    /// The requester.
    pub user: UserRef,
    /// The slug of the role.
    pub role: String,
    /// `global`, or the object as `TYPE:ID`.
    pub scope: String,
    /// The name of the role for people. Absent if the role is deleted or hidden.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub role_display_name: Option<String>,
    /// The name of the object for people. Absent for the platform, and if the object is deleted or hidden.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub scope_display_name: Option<String>,
    /// The folders above that object, as in the `path` of an object.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub scope_path: Vec<Option<String>>,
    /// The permissions and wildcards that the role has now, so that an approver knows what they give. After the
    /// end, this and the display names need the permissions to read the role and the object.
    #[serde(default)]
    pub role_permissions: Vec<String>,
    /// `pending`, `approved`, `active`, `denied`, `cancelled`, `lapsed`, `expired`, `revoked` or `extended`.
    pub state: String,
    /// When it ended, or ends if nothing else happens. Before its activation, that is when it lapses.
    #[schema(value_type = String, format = DateTime)]
    pub ends_at: Timestamp,
    /// The length that counts.
    pub seconds: u32,
    /// The length that was asked for.
    pub requested_seconds: u32,
    /// Why it was requested.
    pub reason: String,
    /// A reference to another system.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ticket: Option<String>,
    /// When it was requested.
    #[schema(value_type = String, format = DateTime)]
    pub requested_at: Timestamp,
    /// When it began.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub activated_at: Option<Timestamp>,
    /// Its grant.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub grant: Option<Uuid>,
    /// The escalation that it continues.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub extends: Option<Uuid>,
    /// The rules as they were when it was requested.
    pub rules: EscalationRules,
    /// Its approvals.
    pub approvals: Vec<EscalationNote>,
    /// Its denials.
    pub denials: Vec<EscalationNote>,
    /// Its revocation or cancellation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub early_end: Option<EscalationNote>,
    /// Whether the caller is one of its approvers.
    #[serde(default)]
    pub approver: bool,
    /// Whether it is a break-glass escalation without a review.
    pub needs_review: bool,
    /// Its review.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub review: Option<EscalationNote>,
    /// What an approval would give. Only its approvers get this, when they read one pending request.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub requested_access: Option<RequestedAccess>,
    /// The denying grants that it does not lift. Only its requester gets this, while it is open, and not in lists.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub denies: Option<EscalationDenies>,
    /// Present if the user took the role in a cluster, without Charter. It has no grant, `role` is the cluster's, and
    /// `requested_at` is when Charter heard of it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub direct: Option<DirectEscalation>,
    /// Present if it was revoked on a cluster or a namespace: whether the cluster has confirmed the end.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub end_confirmed: Option<bool>,
    /// What the caller should know about the change, such as that it overrules a deny.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
    /// While it is open: the permissions of the role that a ceiling caps for its user, on its scope or below.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub capped_permissions: Vec<String>,
}

/// What a requester could do if their request began now.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RequestedAccess {
    /// Whether all objects were counted. In a scope with more than 20,000, the numbers are lower bounds.
    pub complete: bool,
    /// The permissions of the role that can apply in the scope, with wildcards expanded.
    pub permissions: Vec<RequestedPermission>,
    /// Whether the escalation would overrule a deny.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub overrules_deny: bool,
}

/// One permission of a requested role.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RequestedPermission {
    /// The permission key.
    pub key: String,
    /// What the permission allows.
    pub description: String,
    /// On how many objects of the scope the requester would have it. Only objects of its types count.
    pub objects: usize,
    /// On how many of those they don't have it now.
    pub new_objects: usize,
    /// Whether they would gain it on the scope itself, and so on objects that are created there.
    pub new_on_scope: bool,
}
