//! Access reviews: starting, answering, reminding and closing.
//!
//! A review gives no user a power. To keep an item takes what revoking it takes, and each revocation is the ordinary
//! command.

mod answer;
mod change;
mod close;
mod remind;
mod repeat;
mod reviewers;
mod start;

pub use answer::{AnswerAccessReview, REVIEW_ANSWERS_MAX};
pub use change::ChangeAccessReview;
pub use close::{CloseAccessReview, SettleAccessReview};
pub use remind::{RemindReviewers, is_reminder_due};
pub use repeat::{RepeatAccessReview, is_repetition_due, next_start};
pub use reviewers::{Assignment, Reviewer};
pub use start::{OPEN_REVIEWS_MAX, REVIEW_ITEMS_MAX, REVIEW_PARTS_MAX, ReviewTerms, StartAccessReview};

use crate::{
    Code, Command, Context, Guard, Refusal, RemoveMember, RevokeGrant, WithdrawEligibility,
    delegation::require_administrator,
};
use charter_events::{AccessReviewId, ReviewedAccess, UserId};
use charter_policy::{AccessReview, Policy, RequiredDuration};

const DAY_SECONDS: u32 = 86_400;

fn find(policy: &Policy, id: AccessReviewId) -> Result<&AccessReview, Refusal> {
    policy.access_review(id).ok_or_else(|| Refusal::not_found("review"))
}

fn calling_user(ctx: &Context<'_>) -> Result<UserId, Refusal> {
    ctx.caller.user().ok_or_else(|| Refusal::new(Code::Forbidden, "only a user can do this"))
}

fn calling_administrator(policy: &Policy, ctx: &Context<'_>) -> Result<UserId, Refusal> {
    ctx.guard(Guard::AdministratorForReview, || require_administrator(policy, ctx, RequiredDuration::Now))?;
    calling_user(ctx)
}

fn require_open(review: &AccessReview, ctx: &Context<'_>) -> Result<(), Refusal> {
    if review.is_open(ctx.now) {
        return Ok(());
    }
    let end = review.closed.map_or(review.started.due_at, |closed| closed.at);
    Err(Refusal::new(Code::InvalidState, format!("the review ended at {end}")))
}

/// Returns the ordinary command that ends an access.
fn revocation(access: &ReviewedAccess) -> Command {
    match access {
        ReviewedAccess::Grant(it) => RevokeGrant { grant: it.grant }.into(),
        ReviewedAccess::Eligibility(it) => WithdrawEligibility { eligibility: it.eligibility }.into(),
        ReviewedAccess::Membership(it) => RemoveMember { group: it.group, user: it.user }.into(),
    }
}
