//! Gives an open review a later date, or changes whether it repeats.
//!
//! Refusals: `not_held` for a caller who is no administrator or owner who started it; `not_found`; `invalid_state`
//! after the review's end; `invalid_time`.

use super::{DAY_SECONDS, require_open, review_to_manage, start::DAYS_MAX};
use crate::{Code, CommandEvents, Context, Refusal, command::Decide};
use charter_events::{AccessReviewId, AccessReviewTermsSet, Timestamp};
use charter_policy::Policy;

/// Changes the terms of an access review. What is `None` stays as it is.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ChangeAccessReview {
    /// The review.
    pub review: AccessReviewId,
    /// A later date.
    pub due_at: Option<Timestamp>,
    /// Whether the review is started again every quarter.
    pub repeats: Option<bool>,
}

impl Decide for ChangeAccessReview {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        let (by, review) = review_to_manage(policy, ctx, self.review)?;
        require_open(review, ctx)?;
        // The due date can only be postponed. An earlier date could revoke unanswered items before the reviewers have
        // had the time that they were promised.
        let earliest = review.started.due_at;
        let latest = review.started_at.plus_seconds(DAYS_MAX * DAY_SECONDS).max(earliest);
        let due_at = self.due_at.unwrap_or(earliest);
        if !(earliest..=latest).contains(&due_at) {
            let detail =
                format!("the review is due at {earliest}, and can be extended until {latest} at most");
            return Err(Refusal::for_field(Code::InvalidTime, "due_at", detail));
        }
        let terms = review.terms.as_ref();
        let repeated_so_far = terms.is_some_and(|terms| terms.repeats);
        let repeats = self.repeats.unwrap_or(repeated_so_far);
        if due_at == earliest && repeats == repeated_so_far {
            return Ok(CommandEvents::unchanged());
        }
        Ok(CommandEvents::single(AccessReviewTermsSet {
            review: self.review,
            step: review.next_step(),
            by,
            due_at,
            reviewers: terms.map(|terms| terms.reviewers.clone()).unwrap_or_default(),
            without_memberships: terms.is_some_and(|terms| terms.without_memberships),
            repeats,
            follows: terms.and_then(|terms| terms.follows),
        }))
    }
}
