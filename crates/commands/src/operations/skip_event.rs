//! Lets a projection continue without an event that it can't apply. The event still counts for every decision; only the
//! rows of the projection lack it.
//!
//! Refusals: `forbidden` without `core.projection.rebuild` on the platform; `not_found` for an event that does not
//! exist.

use crate::{CommandEvents, Context, authorize::require_global, command::Decide, refusal::Refusal};
use charter_events::{CorePermission, Offset, ProjectionSkipped, Slug};
use charter_policy::Policy;

/// Lets a projection continue without an event. The reason of the request says why.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SkipEvent {
    /// The projection that skips the event.
    pub projection: Slug,
    /// The offset of the skipped event.
    pub offset: Offset,
}

impl Decide for SkipEvent {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        require_global(policy, ctx, CorePermission::ProjectionRebuild)?;
        if self.offset == Offset::ZERO || self.offset > policy.version() {
            return Err(Refusal::not_found("offset"));
        }
        if policy.is_skipped(self.projection.as_str(), self.offset) {
            return Ok(CommandEvents::unchanged());
        }
        Ok(CommandEvents::single(ProjectionSkipped {
            projection: self.projection.clone(),
            skipped: self.offset,
        }))
    }
}
