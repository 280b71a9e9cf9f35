//! The record of an escalation. Finished escalations stay for ever, so what many of them share is written only once.

use crate::{DirectUse, Escalation, EscalationNote, EscalationState, state::escalations::ClusterEnd};
use charter_events::{
    EligibilityId, EscalationId, EscalationRequest, EscalationRules, GrantId, ObjectId, RoleId, Scope,
    Timestamp, UserId,
};
use serde::{Deserialize, Serialize};

/// What the escalations of one eligibility usually share. The terms are written as JSON.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Terms {
    eligibility: EligibilityId,
    eligible_on: Scope,
    role: RoleId,
    role_name: String,
    rules: EscalationRules,
}

impl Terms {
    pub(super) fn of(escalation: &Escalation) -> Self {
        Self {
            eligibility: escalation.request.eligibility,
            eligible_on: escalation.eligible_on,
            role: escalation.request.role,
            role_name: escalation.role_name.clone(),
            rules: escalation.request.rules.clone(),
        }
    }
}

#[derive(Serialize, Deserialize)]
pub(super) struct EscalationRecord {
    id: EscalationId,
    /// The position of the escalation's terms in the list of all terms.
    terms: usize,
    user: UserId,
    object: Option<ObjectId>,
    scope_name: String,
    seconds: u32,
    requested_seconds: u32,
    reason: String,
    ticket: Option<String>,
    extends: Option<EscalationId>,
    requested_at: Timestamp,
    extension: u32,
    ends_at: Timestamp,
    activation: Option<(Timestamp, GrantId)>,
    approvals: Vec<EscalationNote>,
    denials: Vec<EscalationNote>,
    early_end: Option<EscalationNote>,
    review: Option<EscalationNote>,
    direct: Option<DirectUse>,
    is_in_cluster: bool,
    cluster_end: Option<ClusterEnd>,
    recorded: EscalationState,
}

impl EscalationRecord {
    pub(super) fn of(escalation: Escalation, terms: usize) -> Self {
        let request = escalation.request;
        Self {
            id: escalation.id,
            terms,
            object: request.scope.object(),
            user: request.user,
            seconds: request.seconds,
            requested_seconds: request.requested_seconds,
            reason: request.reason,
            ticket: request.ticket,
            extends: request.extends,
            scope_name: escalation.scope_name,
            requested_at: escalation.requested_at,
            extension: escalation.extension,
            ends_at: escalation.ends_at,
            activation: escalation.activation,
            approvals: escalation.approvals,
            denials: escalation.denials,
            early_end: escalation.early_end,
            review: escalation.review,
            direct: escalation.direct,
            is_in_cluster: escalation.is_in_cluster,
            cluster_end: escalation.cluster_end,
            recorded: escalation.recorded,
        }
    }

    /// Returns `None` if the record's terms are not in the list.
    pub(super) fn into_escalation(self, all_terms: &[Terms]) -> Option<Escalation> {
        let Terms { eligibility, eligible_on, role, role_name, rules } = all_terms.get(self.terms)?.clone();
        let request = EscalationRequest {
            eligibility,
            role,
            rules,
            scope: self.object.map_or(Scope::Global, Scope::Object),
            user: self.user,
            seconds: self.seconds,
            requested_seconds: self.requested_seconds,
            reason: self.reason,
            ticket: self.ticket,
            extends: self.extends,
        };
        Some(Escalation {
            id: self.id,
            request,
            role_name,
            eligible_on,
            scope_name: self.scope_name,
            requested_at: self.requested_at,
            extension: self.extension,
            ends_at: self.ends_at,
            activation: self.activation,
            approvals: self.approvals,
            denials: self.denials,
            early_end: self.early_end,
            review: self.review,
            direct: self.direct,
            is_in_cluster: self.is_in_cluster,
            cluster_end: self.cluster_end,
            recorded: self.recorded,
        })
    }
}
