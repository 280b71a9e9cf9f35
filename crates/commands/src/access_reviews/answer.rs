//! Keeps and revokes items of a review: all of them, or none. An item that already is as requested is passed over.
//!
//! Refusals: `not_found`; `empty`; `duplicate`; `limit_exceeded`; `invalid_state` after the review's end, and for
//! keeping what has ended; `separation_of_duties`; every refusal of revoking an item, also for keeping it.

use super::{calling_user, find, require_open, reviewers::Reviewer, revocation};
use crate::{
    Code, CommandEvents, Context, Guard, Refusal, batch::StagedPolicy, command::Decide,
    free_text::single_line,
};
use charter_events::{AccessReviewAnswered, AccessReviewId, Event, ReviewItem};
use charter_policy::{AccessReview, Policy, ReviewOutcome};
use std::collections::BTreeSet;

/// The most items that one command answers.
pub const REVIEW_ANSWERS_MAX: usize = 500;
const NOTE_CHARS_MAX: usize = 1_000;

/// Answers items of an access review.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AnswerAccessReview {
    /// The review.
    pub review: AccessReviewId,
    /// The numbers of the items to keep.
    pub keep: Vec<u32>,
    /// The numbers of the items to revoke.
    pub revoke: Vec<u32>,
    /// Why.
    pub note: String,
}

impl Decide for AnswerAccessReview {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        let by = calling_user(ctx)?;
        self.require_valid_numbers()?;
        let note = single_line("note", &self.note, NOTE_CHARS_MAX)?;
        let review = find(policy, self.review)?;
        let reviewer = Reviewer::new(policy, review, ctx.caller.clone(), ctx.now);
        if !reviewer.sees_review() {
            return Err(Refusal::not_found("review"));
        }
        require_open(review, ctx)?;

        let mut answering = Answering { policy, review, reviewer };
        let kept = answering.items_to_change(&self.keep, Answer::Keep, ctx)?;
        let revoked = answering.items_to_change(&self.revoke, Answer::Revoke, ctx)?;
        if kept.is_empty() && revoked.is_empty() {
            return Ok(CommandEvents::unchanged());
        }
        let answered = AccessReviewAnswered {
            review: self.review,
            step: review.next_step(),
            by,
            kept: kept.iter().map(|item| item.number).collect(),
            revoked: revoked.iter().map(|item| item.number).collect(),
            note,
        };
        let mut events = vec![answered.into()];
        events.extend(revoke_all(policy, &revoked, ctx)?);
        Ok(CommandEvents::new(events))
    }
}

impl AnswerAccessReview {
    fn require_valid_numbers(&self) -> Result<(), Refusal> {
        let count = self.keep.len() + self.revoke.len();
        if count == 0 {
            return Err(Refusal::new(Code::Empty, "name at least one item to keep or to revoke"));
        }
        if count > REVIEW_ANSWERS_MAX {
            let detail = format!("one request can answer at most {REVIEW_ANSWERS_MAX} items");
            return Err(Refusal::new(Code::LimitExceeded, detail));
        }
        let mut seen = BTreeSet::new();
        match self.keep.iter().chain(&self.revoke).find(|number| !seen.insert(**number)) {
            Some(number) => Err(Refusal::new(Code::Duplicate, format!("item {number} is named twice"))),
            None => Ok(()),
        }
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Answer {
    Keep,
    Revoke,
}

impl Answer {
    /// Adds to a refusal which item was refused.
    fn refused(self, number: u32, refusal: Refusal) -> Refusal {
        let field = match self {
            Self::Keep => "keep",
            Self::Revoke => "revoke",
        };
        Refusal {
            detail: format!("item {number}: {}", refusal.detail),
            field: Some(field.to_owned()),
            ..refusal
        }
    }
}

struct Answering<'a> {
    policy: &'a Policy,
    review: &'a AccessReview,
    reviewer: Reviewer<'a>,
}

impl<'a> Answering<'a> {
    fn items_to_change(
        &mut self,
        numbers: &[u32],
        answer: Answer,
        ctx: &Context<'_>,
    ) -> Result<Vec<&'a ReviewItem>, Refusal> {
        let mut items = Vec::new();
        for number in numbers {
            items.extend(
                self.check(*number, answer, ctx).map_err(|refusal| answer.refused(*number, refusal))?,
            );
        }
        Ok(items)
    }

    /// Returns the item, unless the answer changes nothing.
    fn check(
        &mut self,
        number: u32,
        answer: Answer,
        ctx: &Context<'_>,
    ) -> Result<Option<&'a ReviewItem>, Refusal> {
        let item = self.review.item(number).filter(|item| self.reviewer.sees(item));
        let item = item.ok_or_else(|| Refusal::not_found("item"))?;
        ctx.guard(Guard::IndependentReviewer, || self.reviewer.require_independent(item))?;
        if !self.policy.still_has(&item.access, ctx.now) {
            return match answer {
                Answer::Keep => Err(Refusal::new(Code::InvalidState, "it has ended meanwhile")),
                Answer::Revoke => Ok(None),
            };
        }
        ctx.guard(Guard::HoldToReview, || self.reviewer.require_could_revoke(item))?;
        match (self.review.outcome(number), answer) {
            (None, _) | (Some(ReviewOutcome::Kept(_)), Answer::Revoke) => Ok(Some(item)),
            (Some(ReviewOutcome::Kept(_)), Answer::Keep) => Ok(None),
            (Some(_), _) => Err(Refusal::new(Code::InvalidState, "it already has a final outcome")),
        }
    }
}

fn revoke_all(policy: &Policy, items: &[&ReviewItem], ctx: &mut Context<'_>) -> Result<Vec<Event>, Refusal> {
    let mut staged = StagedPolicy::new(policy);
    for item in items {
        // Skip access that is already gone. Revoking an eligibility earlier in this loop also ends its escalations and
        // the grants that depend on them.
        if staged.policy().still_has(&item.access, ctx.now) {
            let decided = staged.decide_next(&revocation(&item.access), ctx);
            decided.map_err(|refusal| Answer::Revoke.refused(item.number, refusal))?;
        }
    }
    Ok(staged.events)
}
