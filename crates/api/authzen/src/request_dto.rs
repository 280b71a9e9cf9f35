//! The bodies of the Access Request and Approval Profile, draft 1. Unknown members are ignored.

use crate::dto::{Action, Entity};
use charter_events::Timestamp;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// A request for what was denied.
#[derive(Debug, Clone, PartialEq, Deserialize, ToSchema)]
#[schema(as = AuthzenSubmission)]
pub struct Submission {
    /// The subject of the denial, who must be the caller.
    pub(crate) subject: Entity,
    /// The action of the denial.
    pub(crate) action: Action,
    /// The resource of the denial.
    pub(crate) resource: Entity,
    /// What the denial said.
    pub(crate) denial: Denial,
    /// Why the access is needed.
    pub(crate) context: Option<Justification>,
    /// For how long.
    pub(crate) requested_access: Option<RequestedAccess>,
}

/// The members of `context.access_request` of a denial, unchanged.
#[derive(Debug, Clone, PartialEq, Deserialize, ToSchema)]
#[schema(as = AuthzenDenial)]
pub struct Denial {
    /// Until when it can be requested.
    #[schema(value_type = String, format = DateTime)]
    pub(crate) expires_at: Timestamp,
    /// What binds the request to the denial.
    pub(crate) binding_token: Option<String>,
}

/// Why access is needed.
#[derive(Debug, Clone, PartialEq, Deserialize, ToSchema)]
#[schema(as = AuthzenJustification)]
pub struct Justification {
    /// The reason.
    pub(crate) business_justification: Option<String>,
    /// A reference to another system.
    pub(crate) ticket: Option<String>,
}

/// The access that is asked for.
#[derive(Debug, Clone, PartialEq, Deserialize, ToSchema)]
#[schema(as = AuthzenRequestedAccess)]
pub struct RequestedAccess {
    /// The time from now until then is the length; by default an hour.
    #[schema(value_type = Option<String>, format = DateTime)]
    pub(crate) requested_until: Option<Timestamp>,
    /// Whether the break-glass eligibility for the same role is meant.
    #[serde(default)]
    pub(crate) emergency: bool,
}

/// The state of an access request.
#[derive(Debug, Clone, PartialEq, Serialize, ToSchema)]
#[schema(as = AuthzenTaskResponse)]
pub struct TaskResponse {
    /// The request.
    pub(crate) task: Task,
    /// What to do, once it is approved.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) result: Option<TaskResult>,
}

/// An access request.
#[derive(Debug, Clone, PartialEq, Serialize, ToSchema)]
#[schema(as = AuthzenTask)]
pub struct Task {
    /// The id of its escalation.
    pub(crate) id: String,
    /// `pending`, `approved`, `denied`, `expired` or `cancelled`.
    pub(crate) status: &'static str,
    /// Where its state can be read.
    pub(crate) status_endpoint: String,
    /// When it lapses, while it is pending.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub(crate) expires_at: Option<Timestamp>,
}

/// The result of an approved request.
#[derive(Debug, Clone, PartialEq, Serialize, ToSchema)]
#[schema(as = AuthzenTaskResult)]
pub struct TaskResult {
    /// Always `reevaluate`.
    pub(crate) mode: &'static str,
    /// The approval.
    pub(crate) approval: Approval,
}

/// An approval. It allows nothing by itself: the next evaluation finds its grant.
#[derive(Debug, Clone, PartialEq, Serialize, ToSchema)]
#[schema(as = AuthzenApproval)]
pub struct Approval {
    /// The id of the grant.
    pub(crate) id: String,
    /// When it began.
    #[schema(value_type = String, format = DateTime)]
    pub(crate) approved_at: Timestamp,
    /// When it ends, or ended.
    #[schema(value_type = String, format = DateTime)]
    pub(crate) approved_until: Timestamp,
}
