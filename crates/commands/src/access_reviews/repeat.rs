//! Starts a closed review again, a quarter after its start, with the same terms and as much time.
//!
//! Refusals: `system_only`; `not_found`; `limit_exceeded`.

use super::{
    DAY_SECONDS, find,
    start::{PART_MARK, ReviewTerms, StartAccessReview},
};
use crate::{CommandEvents, Context, Refusal, authorize::require_system, command::Decide};
use charter_events::{AccessReviewId, Timestamp};
use charter_policy::{AccessReview, Policy};

/// Thirteen weeks, so that each review begins on the same day of the week.
const QUARTER_SECONDS: u32 = 91 * DAY_SECONDS;

/// Repeats an access review, if that is due.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RepeatAccessReview {
    /// The review.
    pub review: AccessReviewId,
}

/// Returns when a review is to be started again, unless that has happened or its scope is gone.
pub fn next_start(policy: &Policy, review: &AccessReview) -> Option<Timestamp> {
    review.terms.as_ref().filter(|terms| terms.repeats)?;
    let mut all_terms = policy.access_reviews().filter_map(|other| other.terms.as_ref());
    let is_repeated = all_terms.any(|terms| terms.follows == Some(review.id()));
    let has_scope = review.started.scope.object().is_none_or(|object| policy.object(object).is_some());
    (has_scope && !is_repeated).then(|| review.started_at.plus_seconds(QUARTER_SECONDS))
}

/// Whether a review is closed, and its next start has come.
pub fn is_repetition_due(policy: &Policy, review: &AccessReview, now: Timestamp) -> bool {
    review.closed.is_some() && next_start(policy, review).is_some_and(|start| start <= now)
}

impl Decide for RepeatAccessReview {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        require_system(ctx)?;
        let review = find(policy, self.review)?;
        let Some(terms) = review.terms.as_ref().filter(|_| is_repetition_due(policy, review, ctx.now)) else {
            return Ok(CommandEvents::unchanged());
        };
        let started = &review.started;
        let length = review.first_due_at.as_micros() - review.started_at.as_micros();
        let next = StartAccessReview {
            name: started
                .name
                .rsplit_once(PART_MARK)
                .map_or(started.name.as_str(), |(name, _)| name)
                .to_owned(),
            scope: started.scope,
            due_at: Some(ctx.now.saturating_add_micros(length)),
            only_scope: started.only_scope,
            only_changed: started.only_changed,
            revoke_unanswered: started.revoke_unanswered,
            terms: ReviewTerms {
                reviewers: terms.reviewers.clone(),
                without_memberships: terms.without_memberships,
                repeats: true,
            },
        };
        // Start the next review in the name of the user who set the terms, even if that user has left. In that case the
        // review's automatic revocations are refused, and the review records the refusals.
        next.start(policy, terms.by, Some(self.review), ctx)
    }
}
