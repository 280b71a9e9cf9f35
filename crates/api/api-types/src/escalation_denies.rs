//! The denies that an escalation does not lift.

use crate::common::SubjectKind;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use uuid::Uuid;

/// The denies that keep permissions of a role from its requester, as far as the requester may see them.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct EscalationDenies {
    /// `false` if the search ended early, so that denies or some of their permissions may be missing.
    pub complete: bool,
    /// At most 20 denies. Those on the scope of the escalation come first.
    pub items: Vec<EscalationDeny>,
}

/// A deny that beats the grant of an escalation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct EscalationDeny {
    /// The id of the denying grant.
    pub grant: Uuid,
    /// Whether it is for the requester, or for a group of theirs.
    pub subject: SubjectKind,
    /// `global`, or its object as `TYPE:ID`. Absent if the caller can't see the object.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub scope: Option<String>,
    /// The permissions of the role that it denies, there or below.
    pub permissions: Vec<String>,
}
