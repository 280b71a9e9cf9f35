//! A help desk can't get past a second factor. A new password leaves the factors in place, so what remains is to remove
//! them, or to make a credential that is used without them: an identity or a token.

use crate::{
    Code, Context, Guard, Refusal,
    rules::privilege::{is_trusted_caller, not_trusted},
};
use charter_events::{Area, CredentialEvent, Event, FactorEvent, FeatureEvent, UserEvent, UserId};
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
    match event.area() {
        Area::Feature(FeatureEvent::Factor(FactorEvent::Removed(e))) => Some(e.user),
        Area::Credential(CredentialEvent::TokenIssued(e)) => Some(e.user),
        Area::User(UserEvent::ProfileChanged(e)) => {
            let before = policy.user(e.user)?.profile?.identity;
            (e.profile.identity.is_some() && e.profile.identity != before).then_some(e.user)
        }
        Area::User(
            UserEvent::Invited(_)
            | UserEvent::Registered(_)
            | UserEvent::Suspended(_)
            | UserEvent::Reactivated(_)
            | UserEvent::DeletionScheduled(_)
            | UserEvent::DeletionCancelled(_)
            | UserEvent::Erased(_),
        )
        | Area::Credential(
            CredentialEvent::PasswordChanged(_)
            | CredentialEvent::TokenRenewed(_)
            | CredentialEvent::TokenKept(_)
            | CredentialEvent::TokenRevoked(_)
            | CredentialEvent::SessionEnded(_)
            | CredentialEvent::SessionsEnded(_),
        )
        | Area::Installation(_)
        | Area::Catalog(_)
        | Area::Role(_)
        | Area::Group(_)
        | Area::Grant(_)
        | Area::Object(_)
        | Area::Operations(_)
        | Area::History(_)
        | Area::Ceiling(_)
        | Area::Escalation(_)
        | Area::Feature(
            FeatureEvent::Factor(FactorEvent::Added(_))
            | FeatureEvent::Module(_)
            | FeatureEvent::Agent(_)
            | FeatureEvent::App(_)
            | FeatureEvent::Integration(_)
            | FeatureEvent::AccessRequest(_)
            | FeatureEvent::AccessReview(_)
            | FeatureEvent::Home(_)
            | FeatureEvent::Keeper(_),
        ) => None,
    }
}
