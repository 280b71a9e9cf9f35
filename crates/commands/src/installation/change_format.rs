//! Ends the format of old logs. The writer holds the event back while a server of release 0.6.0 has a lease.
//!
//! Refusals: `system_only`.

use crate::{CommandEvents, Context, authorize::require_system, command::Decide, refusal::Refusal};
use charter_events::FormatChanged;
use charter_policy::Policy;

/// Changes the format of a log that an earlier release began. Only the system sends it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ChangeFormat {}

impl Decide for ChangeFormat {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        require_system(ctx)?;
        Ok(if policy.has_old_format() {
            CommandEvents::single(FormatChanged {})
        } else {
            CommandEvents::unchanged()
        })
    }
}
