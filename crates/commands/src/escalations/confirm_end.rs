//! Records that a cluster has no binding of an escalation.
//!
//! Refusals: `not_found`; `forbidden` without `core.escalation.report`; `token_too_narrow`; `invalid_state`.

use super::{REASON_CHARS_MAX, cut_to_line, visible};
use crate::{
    Code, CommandEvents, Context, Refusal, authorize::require_permission, command::Decide,
    consequences::escalations::early_end,
};
use charter_events::{CorePermission, EscalationEndConfirmed, EscalationId, Scope, Timestamp};
use charter_policy::{AccessControl, Caller, Escalation, EscalationState as State, Policy};

/// Confirms the end of an escalation in a cluster, and revokes it if it is still active.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ConfirmEscalationEnd {
    pub escalation: EscalationId,
    /// Why it ended, if it is still active.
    pub reason: String,
}

/// Whether a caller speaks for the cluster of an escalation. Then they may also see it.
pub fn may_report_on(policy: &Policy, caller: &Caller, escalation: &Escalation, now: Timestamp) -> bool {
    policy.reporting_object(escalation).is_some_and(|object| {
        policy.at(now).require(caller, CorePermission::EscalationReport.key(), Scope::Object(object)).is_ok()
    })
}

impl Decide for ConfirmEscalationEnd {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        let known = match policy.escalation(self.escalation) {
            Some(known) if may_report_on(policy, ctx.caller, known, ctx.now) => known,
            _ => visible(policy, ctx, self.escalation)?,
        };
        let Some(object) = policy.reporting_object(known) else {
            return Err(Refusal::new(Code::InvalidState, "the escalation is not in a cluster"));
        };
        require_permission(policy, ctx, CorePermission::EscalationReport.key(), Scope::Object(object))?;
        if known.direct.is_some() {
            return Err(Refusal::new(
                Code::InvalidState,
                "the escalation is direct: report it with its `ended_at`",
            ));
        }
        let confirmed = EscalationEndConfirmed { escalation: known.id };
        match known.state(ctx.now) {
            State::Pending | State::Approved => {
                Err(Refusal::new(Code::InvalidState, "the escalation has not begun"))
            }
            State::Active => {
                let revoked = early_end(known, ctx, cut_to_line(&self.reason, REASON_CHARS_MAX));
                Ok(CommandEvents::new(vec![revoked, confirmed.into()]))
            }
            _ if known.end_confirmed() == Some(false) => Ok(CommandEvents::single(confirmed)),
            _ => Ok(CommandEvents::unchanged()),
        }
    }
}
