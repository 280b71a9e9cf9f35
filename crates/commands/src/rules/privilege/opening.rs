//! Which accounts a command opens to its caller, and who may open a privileged account.

use crate::{
    Code, Context, Guard, Refusal,
    meaning::{AccountChange, Meaning, meaning_of},
};
use charter_events::{CorePermission, Event, ProfileField, Timestamp, UserId, UserKind, UserProfileChanged};
use charter_policy::{Caller, Policy, UserStatus};

/// The control plane is trusted, because access to the host is access to everything. A trusted user's limited token is
/// trusted only if it includes `core.user.vouch`.
pub(crate) fn is_trusted_caller(policy: &Policy, ctx: &Context<'_>) -> bool {
    let is_trusted_user = ctx.caller.user().is_some_and(|user| policy.is_trusted(user, ctx.now));
    *ctx.caller == Caller::System
        || (is_trusted_user && ctx.caller.token_allows(CorePermission::UserVouch.key()))
}

/// Creates the refusal for a caller who is not trusted. The purpose begins its sentence.
pub(crate) fn not_trusted(ctx: &Context<'_>, purpose: &str) -> Refusal {
    let mut detail = format!("{purpose}, you need to be a permanent administrator or have `core.user.vouch`");
    if !ctx.caller.token_allows(CorePermission::UserVouch.key()) {
        detail.push_str(", and your token has to include that permission");
    }
    Refusal::new(Code::NotTrusted, detail)
}

/// Refuses a command that opens a privileged account, unless its caller is trusted.
pub(crate) fn require_trusted_opener(
    policy: &Policy,
    events: &[Event],
    ctx: &Context<'_>,
) -> Result<(), Refusal> {
    ctx.guard(Guard::TrustedToOpen, || {
        let opened = opened_accounts(policy, events, ctx.caller);
        if !opened.iter().any(|user| policy.is_privileged(*user, ctx.now)) || is_trusted_caller(policy, ctx) {
            return Ok(());
        }
        let purpose =
            "this account is privileged: to give it a password, an address, an identity, a link or a token";
        Err(not_trusted(ctx, purpose))
    })
}

/// Returns the accounts of others into which a command makes a way.
pub(crate) fn opened_accounts(policy: &Policy, events: &[Event], caller: &Caller) -> Vec<UserId> {
    let opened = events.iter().filter_map(|event| account_opened_by(policy, event));
    opened.filter(|user| caller.user() != Some(*user)).collect()
}

#[deny(clippy::wildcard_enum_match_arm)]
pub(super) fn account_opened_by(policy: &Policy, event: &Event) -> Option<UserId> {
    let Meaning::Changes(user, change) = meaning_of(event) else { return None };
    let is_way_in = match change {
        AccountChange::NewPassword | AccountChange::NewToken | AccountChange::NewLink => true,
        AccountChange::Profile(e) => sets_way_in(policy, e),
        AccountChange::RemovedPassword
        | AccountChange::RemovedFactor
        | AccountChange::Suspension
        | AccountChange::ScheduledDeletion
        | AccountChange::Erasure
        | AccountChange::Return => false,
    };
    is_way_in.then_some(user)
}

fn sets_way_in(policy: &Policy, change: &UserProfileChanged) -> bool {
    let links_identity =
        change.changed.contains(&ProfileField::Identity) && change.profile.identity.is_some();
    let was_service = policy.user(change.user).is_some_and(|user| user.kind == UserKind::Service);
    links_identity
        || change.changed.contains(&ProfileField::Email)
        || (was_service && change.kind == UserKind::Person)
}

/// Whether a user's pending one-time link may still be used.
///
/// A link that was shown stops working with the account of the user who saw it. A privileged account's reset link
/// must have been shown, and its links work only while all who could have read them are trusted.
pub fn is_link_usable(policy: &Policy, user: UserId, was_shown: bool, now: Timestamp) -> bool {
    let maker = policy.links_made_by(user);
    if !policy.is_privileged(user, now) {
        let is_active = |maker: UserId| policy.user(maker).is_some_and(|maker| maker.is_active());
        return !was_shown || maker.is_none_or(is_active);
    }
    let is_invited = policy.user(user).is_some_and(|user| user.status == UserStatus::Invited);
    let is_trusted = |maker: UserId| policy.is_trusted_keeper(maker, user, now);
    if is_invited {
        maker.is_none_or(is_trusted) && (was_shown || !has_untrusted_address(policy, user, now))
    } else {
        was_shown && maker.is_some_and(is_trusted)
    }
}

/// Whether a keeper who is not trusted set the account's address, and so may read its e-mail.
pub(crate) fn has_untrusted_address(policy: &Policy, user: UserId, now: Timestamp) -> bool {
    let setter = policy.address_set_by(user);
    policy.untrusted_keepers(user, now).any(|keeper| Some(keeper) == setter)
}

/// Refuses the use of a link that [is not usable](is_link_usable).
pub(crate) fn require_usable_link(
    policy: &Policy,
    ctx: &Context<'_>,
    user: UserId,
    was_shown: bool,
) -> Result<(), Refusal> {
    ctx.guard(Guard::LinkStillUsable, || {
        if is_link_usable(policy, user, was_shown, ctx.now) {
            return Ok(());
        }
        Err(Refusal::for_field(Code::InvalidState, "user", "this link no longer works: ask an administrator"))
    })
}
