//! What questions answer in addition with `details=true`. It takes more work than the decision.

use crate::{
    common::{RoleRef, ScopeRef, SubjectRef},
    schema::EffectSchema,
};
use charter_events::{Effect, GrantId, Timestamp};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use uuid::Uuid;

/// What comes close to deciding a check, and how callers can get what they lack.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ExplanationDetails {
    /// The grants that would apply, but have not begun or have expired in the last 30 days. The latest comes first.
    pub inactive_grants: Vec<InactiveGrant>,
    /// Whether expired grants may be missing, because there are too many or the audit history can't be read now.
    pub incomplete: bool,
    /// If no grant decides: the time from which a grant that has not begun allows the permission.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub allowed_from: Option<Timestamp>,
    /// If no grant decides and inheritance is off: the scope above, if the user has the permission there.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub allowed_above: Option<ScopeRef>,
    /// If callers ask about themselves: the id of an eligibility by which they would get the permission.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub eligibility: Option<Uuid>,
}

/// A grant that has not begun, or has expired.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct InactiveGrant {
    /// The id of the grant.
    #[schema(value_type = Uuid)]
    pub id: GrantId,
    /// The user or group that the grant is for. Absent for a grant to a group of the caller that they may not read.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub subject: Option<SubjectRef>,
    /// The role that the grant gives. Absent if it names permissions, and if `subject` is absent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub role: Option<RoleRef>,
    /// The scope of the grant.
    pub scope: ScopeRef,
    /// Whether the grant allows or denies.
    #[schema(value_type = EffectSchema)]
    pub effect: Effect,
    /// Whether the grant has expired. Otherwise it has not begun.
    pub expired: bool,
    /// The time at which the grant expired, or begins.
    #[schema(value_type = String, format = DateTime)]
    pub at: Timestamp,
}
