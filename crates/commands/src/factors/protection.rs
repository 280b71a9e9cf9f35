//! A help desk can't get past a second factor. A new password leaves the factors in place, so what remains is to remove
//! them, or to make a credential that is used without them: an identity or a token.

use crate::{Code, Command, Context, Guard, Refusal, issuer_limit::may_vouch};
use charter_events::{Event, UserId};
use charter_policy::{Caller, Policy};

/// Refuses the events of a command that open an account with a factor to another user, unless that user is trusted with
/// the accounts of administrators.
pub(crate) fn require_no_way_past_factors(
    policy: &Policy,
    command: &Command,
    events: &[Event],
    ctx: &Context<'_>,
) -> Result<(), Refusal> {
    ctx.guard(Guard::NoWayPastFactor, || {
        let caller = ctx.caller.user();
        // Factors also end as a consequence of a gain, which opens nothing.
        let bared = match command {
            Command::RemoveFactors(command) => Some(command.user),
            _ => None,
        };
        let mut opened = events.iter().filter_map(|event| opened_account(policy, event)).chain(bared);
        let opens_one = opened.any(|user| caller != Some(user) && policy.has_factor(user));
        let is_trusted =
            || *ctx.caller == Caller::System || caller.is_some_and(|user| may_vouch(policy, user, ctx.now));
        if !opens_one || is_trusted() {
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
        Event::CredentialTokenIssued(e) => Some(e.user),
        Event::UserProfileChanged(e) => {
            let before = policy.user(e.user)?.profile?.identity;
            (e.profile.identity.is_some() && e.profile.identity != before).then_some(e.user)
        }
        _ => None,
    }
}
