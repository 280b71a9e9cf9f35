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
    authorize::{require_permission, require_unrestricted_token},
    delegation::require_administrator,
};
use charter_events::{AccessReviewId, CorePermission, ReviewedAccess, Scope, UserId};
use charter_policy::{AccessReview, Policy, RequiredDuration};

const DAY_SECONDS: u32 = 86_400;

fn find(policy: &Policy, id: AccessReviewId) -> Result<&AccessReview, Refusal> {
    policy.access_review(id).ok_or_else(|| Refusal::not_found("review"))
}

fn calling_user(ctx: &Context<'_>) -> Result<UserId, Refusal> {
    ctx.caller.user().ok_or_else(|| Refusal::new(Code::Forbidden, "only a user can do this"))
}

/// Returns the caller, if they may start a review of a scope.
fn calling_starter(policy: &Policy, ctx: &Context<'_>, scope: Scope) -> Result<UserId, Refusal> {
    let user = calling_user(ctx)?;
    ctx.guard(Guard::AdministratorForReview, || {
        if owns_home_around(policy, user, scope) {
            require_unrestricted_token(ctx)?;
            return require_permission(policy, ctx, CorePermission::GrantManage.key(), scope);
        }
        require_administrator(policy, ctx, RequiredDuration::Now).map_err(|refusal| {
            let detail = "only an administrator can start a review, or the owner of a home within that home: ask one \
                          of them";
            Refusal { detail: detail.to_owned(), missing: Vec::new(), ..refusal }
        })
    })?;
    Ok(user)
}

/// Returns the caller and a review that they may extend or close. An owner may do that only with their own reviews.
fn review_to_manage<'p>(
    policy: &'p Policy,
    ctx: &Context<'_>,
    id: AccessReviewId,
) -> Result<(UserId, &'p AccessReview), Refusal> {
    let own = policy.access_review(id).filter(|review| ctx.caller.user() == Some(review.started.by));
    if let Some(review) = own {
        return Ok((calling_starter(policy, ctx, review.started.scope)?, review));
    }
    ctx.guard(Guard::AdministratorForReview, || {
        require_administrator(policy, ctx, RequiredDuration::Now).map_err(|refusal| {
            let detail = "only an administrator, or the owner who started the review, can do this";
            Refusal { detail: detail.to_owned(), missing: Vec::new(), ..refusal }
        })
    })?;
    Ok((calling_user(ctx)?, find(policy, id)?))
}

/// Whether a user owns a home that is a scope or lies above it.
pub fn owns_home_around(policy: &Policy, user: UserId, scope: Scope) -> bool {
    let mut homes = scope.object().into_iter().flat_map(|object| policy.homes_around(object));
    homes.any(|home| policy.object(home).is_some_and(|home| home.owner == Some(user)))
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
