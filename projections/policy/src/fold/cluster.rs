//! Applies what Kubernetes clusters and their users report.

use super::{Fold, FoldResult};
use crate::{DirectUse, Escalation, EscalationState as State, state::escalations::ClusterEnd};
use charter_events::{
    ClusterLinked, DirectEscalationEnded, DirectEscalationReported, EligibilityId, EscalationId,
    EscalationRequest, EscalationRules, RoleId, Scope, Timestamp, UserId,
};
use std::sync::Arc;

/// A cluster counts in whole seconds, so a binding that ran to its end may be gone a little before it.
const ROUNDING_SECONDS: u32 = 2;

impl Fold<'_> {
    pub(super) fn direct_escalation_reported(&mut self, e: &DirectEscalationReported) -> FoldResult {
        if self.policy.escalation(e.escalation).is_some() {
            return Err(self.already_exists("escalation", &e.escalation));
        }
        let direct = DirectUse {
            record: e.record,
            cluster_user: e.cluster_user.clone(),
            began_at: e.began_at,
            expires_at: e.expires_at,
            ended_at: None,
        };
        let escalation = Escalation {
            id: e.escalation,
            request: as_break_glass(e),
            role_name: e.role.clone(),
            scope_name: e.place.clone(),
            requested_at: self.meta.recorded_at,
            extension: 0,
            ends_at: e.expires_at,
            activation: None,
            approvals: Vec::new(),
            denials: Vec::new(),
            early_end: None,
            review: None,
            eligible_on: Scope::Object(e.object),
            direct: Some(direct),
            is_in_cluster: true,
            cluster_end: None,
            recorded: State::Active,
        };
        self.policy.escalations.put(Arc::new(escalation));
        Ok(())
    }

    pub(super) fn direct_escalation_ended(&mut self, e: &DirectEscalationEnded) -> FoldResult {
        self.change_escalation(e.escalation, |escalation| {
            let Some(direct) = &mut escalation.direct else { return };
            direct.ended_at = Some(e.ended_at);
            if escalation.recorded == State::Active {
                let is_early = e.ended_at.plus_seconds(ROUNDING_SECONDS) < direct.expires_at;
                escalation.recorded = if is_early { State::Revoked } else { State::Expired };
                escalation.ends_at = e.ended_at;
            }
            escalation.cluster_end = (escalation.recorded == State::Revoked).then_some(ClusterEnd::Confirmed);
        })
    }

    pub(super) fn end_confirmed(&mut self, id: EscalationId) -> FoldResult {
        self.change_escalation(id, |escalation| escalation.cluster_end = Some(ClusterEnd::Confirmed))
    }

    pub(super) fn cluster_linked(&mut self, e: &ClusterLinked) -> FoldResult {
        self.user(e.user)?;
        self.policy.escalations.link(e);
        Ok(())
    }
}

/// Returns what a cluster has to confirm if an escalation is revoked now.
pub(super) fn awaited_end(escalation: &Escalation, now: Timestamp) -> Option<ClusterEnd> {
    let original_end = match escalation.direct {
        // Compute a direct escalation's end from its duration, which is correct even if the cluster's clock is wrong.
        Some(_) => escalation.requested_at.plus_seconds(escalation.request.seconds).max(now),
        None => escalation.ends_at,
    };
    escalation.is_in_cluster.then_some(ClusterEnd::Awaited { original_end })
}

/// As a break-glass request, a direct escalation gets the same alarm, visibility and review.
fn as_break_glass(e: &DirectEscalationReported) -> EscalationRequest {
    let micros = e.expires_at.as_micros().saturating_sub(e.began_at.as_micros()).max(0);
    let seconds = u32::try_from(micros / 1_000_000).unwrap_or(u32::MAX);
    let rules = EscalationRules {
        max_seconds: seconds,
        reason_pattern: None,
        ticket_required: false,
        approvers: None,
        approvals: 0,
        denials: 1,
        pending_seconds: 0,
        activation_seconds: 0,
        cooldown_seconds: 0,
        extensions: 0,
        break_glass: true,
        requires_proof: false,
    };
    EscalationRequest {
        user: e.user.unwrap_or(UserId::UNKNOWN),
        eligibility: EligibilityId::UNKNOWN,
        role: RoleId::UNKNOWN,
        scope: Scope::Object(e.object),
        seconds,
        requested_seconds: seconds,
        reason: e.reason.clone(),
        ticket: None,
        extends: None,
        rules,
    }
}
