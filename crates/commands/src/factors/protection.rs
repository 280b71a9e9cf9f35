//! A help desk can't get past a second factor. A new password leaves the factors in place, so what remains is to remove
//! them, or to make a credential that is used without them: an identity or a token.

use crate::{Code, Context, Guard, Refusal, privilege::is_trusted_caller};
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
        Err(Refusal::new(
            Code::ProtectedByFactor,
            "this user has a second factor: to remove it, or to give them an identity or a token, you need to be a \
             permanent administrator or have `core.user.vouch`",
        ))
    })
}

fn opened_account(policy: &Policy, event: &Event) -> Option<UserId> {
    match event {
        Event::FactorRemoved(e) => Some(e.user),
        Event::CredentialTokenIssued(e) => Some(e.user),
        Event::UserProfileChanged(e) => {
            let before = policy.user(e.user)?.profile?.identity;
            (e.profile.identity.is_some() && e.profile.identity != before).then_some(e.user)
        }
        _ => None,
    }
}
