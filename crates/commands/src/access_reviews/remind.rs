//! Records that reviewers are reminded. The server that writes the event sends the e-mails, so no other repeats them.
//!
//! Refusals: `system_only`; `not_found`.

use super::{DAY_SECONDS, find};
use crate::{CommandEvents, Context, Refusal, authorize::require_system, command::Decide};
use charter_events::{AccessReviewId, AccessReviewReminded, Timestamp};
use charter_policy::{AccessReview, Policy};

const DAYS_BEFORE_THE_DATE: [u32; 2] = [7, 1];

/// Reminds the reviewers of a review, if that is due.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RemindReviewers {
    /// The review.
    pub review: AccessReviewId,
}

/// Whether items are open, and the time of a reminder has come since the reviewers were last told.
pub fn is_reminder_due(policy: &Policy, review: &AccessReview, now: Timestamp) -> bool {
    let told_at = review.reminded_at.unwrap_or(review.started_at);
    let is_within =
        |time: Timestamp, days: u32| review.started.due_at <= time.plus_seconds(days * DAY_SECONDS);
    review.is_open(now)
        && DAYS_BEFORE_THE_DATE.into_iter().any(|days| is_within(now, days) && !is_within(told_at, days))
        && review.unanswered().any(|item| policy.still_has(&item.access, now))
}

impl Decide for RemindReviewers {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        require_system(ctx)?;
        let review = find(policy, self.review)?;
        if !is_reminder_due(policy, review, ctx.now) {
            return Ok(CommandEvents::unchanged());
        }
        Ok(CommandEvents::single(AccessReviewReminded { review: self.review, step: review.next_step() }))
    }
}
