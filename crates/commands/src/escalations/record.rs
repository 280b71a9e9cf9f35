//! What a server records of escalations. Neither command changes a decision.
//!
//! Refusals: `system_only`.

use crate::{CommandEvents, Context, Refusal, authorize::require_system, command::Decide};
use charter_events::{EscalationExpired, EscalationNotified, Offset};
use charter_policy::Policy;

/// Records the escalations and requests whose time has passed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ExpireEscalations {}

/// Records how far the webhook has come.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RecordNotified {
    /// The last event that it got.
    pub through: Offset,
}

impl Decide for ExpireEscalations {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        require_system(ctx)?;
        let ended = policy
            .unfinished_escalations()
            .filter(|escalation| escalation.ends_at <= ctx.now)
            .take(ctx.limits.expired_grants);
        Ok(CommandEvents::new(
            ended.map(|escalation| EscalationExpired { escalation: escalation.id }.into()).collect(),
        ))
    }
}

impl Decide for RecordNotified {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        require_system(ctx)?;
        Ok(match policy.unnotified_escalation_events() {
            Some((after, _)) if after < self.through => {
                CommandEvents::single(EscalationNotified { through: self.through })
            }
            _ => CommandEvents::unchanged(),
        })
    }
}
