//! Records that access requests have lapsed because their time has passed.
//!
//! Refusals: `system_only`.

use crate::{
    CommandEvents, Context, Refusal, authorize::require_system, command::Decide,
    consequences::access_requests::lapsed,
};
use charter_events::LapseCause;
use charter_policy::Policy;

/// Records the requests whose time has passed. They can't be granted since then, whether or not that is recorded.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LapseAccessRequests {}

impl Decide for LapseAccessRequests {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        require_system(ctx)?;
        let due = policy.unfinished_access_requests().filter(|request| request.asked.lapses_at <= ctx.now);
        let events = due.take(ctx.limits.expired_grants).map(|request| lapsed(request, LapseCause::Time));
        Ok(CommandEvents::new(events.collect()))
    }
}
