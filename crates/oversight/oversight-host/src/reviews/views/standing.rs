//! Where each item of a review stands for the caller.

use charter_api_types::ReviewItemState;
use charter_commands::access_reviews::{Assignment, Reviewer};
use charter_events::{ReviewItem, UserId};
use charter_http_core::request_context::AuthenticatedRequest;
use charter_policy::{AccessReview, ReviewOutcome};

/// Returns the caller as a reviewer.
pub(crate) fn reviewer<'a>(request: &'a AuthenticatedRequest, review: &'a AccessReview) -> Reviewer<'a> {
    Reviewer::new(&request.policy, review, request.caller.clone(), request.now)
}

pub(super) struct Standing {
    pub(super) state: ReviewItemState,
    /// The user whom an open item waits for.
    pub(super) reviewer: Option<UserId>,
    pub(super) is_own: bool,
    pub(super) can_answer: bool,
    pub(super) has_answered: bool,
}

impl Standing {
    pub(super) fn waits_for(&self, caller: UserId) -> bool {
        self.can_answer && self.reviewer == Some(caller)
    }

    pub(super) fn is_answerable(&self) -> bool {
        self.state == ReviewItemState::Open && self.can_answer
    }

    pub(super) fn is_without_reviewer(&self) -> bool {
        self.state == ReviewItemState::Open && self.reviewer.is_none()
    }
}

pub(super) struct Standings<'a> {
    request: &'a AuthenticatedRequest,
    review: &'a AccessReview,
    caller: Reviewer<'a>,
    assignment: Assignment<'a>,
}

impl<'a> Standings<'a> {
    pub(super) fn new(request: &'a AuthenticatedRequest, review: &'a AccessReview) -> Self {
        let assignment = Assignment::new(&request.policy, review, request.now);
        Self { request, review, caller: reviewer(request, review), assignment }
    }

    /// Returns `None` for an item that the caller may not see.
    pub(super) fn of(&mut self, item: &ReviewItem) -> Option<Standing> {
        if !self.caller.sees(item) {
            return None;
        }
        let now = self.request.now;
        let state = match self.review.outcome(item.number) {
            None if self.request.policy.still_has(&item.access, now) => ReviewItemState::Open,
            None | Some(ReviewOutcome::Ended) => ReviewItemState::Ended,
            Some(ReviewOutcome::Kept(_)) => ReviewItemState::Kept,
            Some(ReviewOutcome::Revoked(_)) => ReviewItemState::Revoked,
            Some(ReviewOutcome::Unanswered(_)) => ReviewItemState::Unanswered,
            Some(ReviewOutcome::RevokedUnanswered) => ReviewItemState::RevokedUnanswered,
        };
        let takes_answer =
            self.review.is_open(now) && matches!(state, ReviewItemState::Open | ReviewItemState::Kept);
        Some(Standing {
            state,
            reviewer: if state == ReviewItemState::Open { self.assignment.reviewer_of(item) } else { None },
            is_own: self.caller.is_own(item),
            can_answer: takes_answer && self.caller.can_answer(item),
            has_answered: self.caller.has_answered(item),
        })
    }
}
