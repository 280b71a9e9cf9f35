//! A help desk can't get past a second factor. A new password leaves the factors in place, so what remains is to remove
//! them, or to make a credential that is used without them: an identity or a token.

use crate::{
    Code, Context, Guard, Refusal,
    meaning::{AccountChange, Meaning, meaning_of},
    rules::privilege::{is_trusted_caller, not_trusted},
};
use charter_events::{Event, UserId};
use charter_policy::Policy;

/// Refuses the events of a command that open an account with a factor to another user, unless that user is trusted.
pub(crate) fn require_no_way_past_factors(
    policy: &Policy,
    events: &[Event],
    ctx: &Context<'_>,
) -> Result<(), Refusal> {
    ctx.guard(Guard::NoWayPastFactor, || {
        let caller = ctx.caller.user();
        let mut opened = events.iter().filter_map(|event| opened_account(policy, event));
        let opens_one = opened.any(|user| caller != Some(user) && policy.has_factor(user));
        if !opens_one || is_trusted_caller(policy, ctx) {
            return Ok(());
        }
        let purpose = "this user has a second factor: to remove it, or to give them an identity or a token";
        let detail = format!(
            "{}. You also need all of the user's permissions, so ask an administrator to do it",
            not_trusted(ctx, purpose).detail
        );
        Err(Refusal::new(Code::ProtectedByFactor, detail))
    })
}

#[deny(clippy::wildcard_enum_match_arm)]
fn opened_account(policy: &Policy, event: &Event) -> Option<UserId> {
    let Meaning::Changes(user, change) = meaning_of(event) else { return None };
    let is_way_past = match change {
        AccountChange::RemovedFactor | AccountChange::NewToken => true,
        AccountChange::Profile(e) => {
            e.profile.identity.is_some() && e.profile.identity != policy.user(user)?.profile?.identity
        }
        AccountChange::NewPassword
        | AccountChange::NewLink
        | AccountChange::RemovedPassword
        | AccountChange::Suspension
        | AccountChange::ScheduledDeletion
        | AccountChange::Erasure
        | AccountChange::Return => false,
    };
    is_way_past.then_some(user)
}
