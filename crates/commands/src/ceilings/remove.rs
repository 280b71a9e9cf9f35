//! Removes a ceiling. The grants that it capped count again.
//!
//! Refusals: `not_held` or `outlives_holder` unless the caller is a permanent administrator or an integration;
//! `not_found`; `integration_boundary` for a ceiling that the integration did not make.

use super::guards::{require_may_change, require_may_set_ceilings};
use crate::{CommandEvents, Context, Refusal, command::Decide};
use charter_events::{CeilingId, CeilingRemoved};
use charter_policy::Policy;

/// Removes a ceiling.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RemoveCeiling {
    /// The ceiling to remove.
    pub ceiling: CeilingId,
}

impl Decide for RemoveCeiling {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        require_may_set_ceilings(policy, ctx)?;
        let ceiling = policy.ceiling(self.ceiling).ok_or_else(|| Refusal::not_found("ceiling"))?;
        require_may_change(policy, ctx, &ceiling)?;
        Ok(CommandEvents::single(CeilingRemoved { ceiling: self.ceiling }))
    }
}
