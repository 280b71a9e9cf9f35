//! Records that an application's tables are followed, so that its maximum age applies.
//!
//! Refusals: `integration_boundary` unless the caller is an integration that acts as itself.

use crate::{Code, CommandEvents, Context, Refusal, authorize::require_unrestricted_token, command::Decide};
use charter_events::IntegrationSyncStarted;
use charter_policy::Policy;

/// Records the first complete pass of the caller's application.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StartSync {}

impl Decide for StartSync {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        let Some(integration) = policy.integration_served_by(ctx.caller).map(|it| it.service) else {
            return Err(Refusal::new(Code::IntegrationBoundary, "only an integration has tables to follow"));
        };
        require_unrestricted_token(ctx)?;
        if policy.sync_settings(integration).start.is_some() {
            return Ok(CommandEvents::unchanged());
        }
        Ok(CommandEvents::single(IntegrationSyncStarted { integration }))
    }
}
