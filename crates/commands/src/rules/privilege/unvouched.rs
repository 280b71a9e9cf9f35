//! Records that an account was opened with a token or session that could not have opened a privileged account.
//! Otherwise its holder could take an ordinary account in an administrator's name, and wait for a promotion.
//!
//! The log names only the actor. So the record is a change
//! of the profile that changes nothing, which [`Policy::marks_unvouched_opening`] recognises.

use super::opening::opened_accounts;
use crate::{Command, Context, Guard};
use charter_events::{CorePermission, Event, ProfileField, UserId, UserKind, UserProfileChanged};
use charter_policy::Policy;
use std::collections::BTreeSet;

/// Adds the record for each existing account that the command opens unvouched. A service gets the record only for an
/// identity, because its address is no way in, and the issuer of its token is a keeper only while the token is valid.
pub(crate) fn mark_unvouched_openings(
    policy: &Policy,
    command: &Command,
    events: &mut Vec<Event>,
    ctx: &Context<'_>,
) {
    let Some(opener) = ctx.caller.user() else { return };
    if command.consists_of_subcommands()
        || only_mails_link(command)
        || !ctx.is_guard_enabled(Guard::MarkUnvouched)
    {
        return;
    }
    let opened: BTreeSet<UserId> = opened_accounts(policy, command, events, ctx.caller).into_iter().collect();
    for account in opened {
        if is_unvouched(policy, opener, account, ctx) && !policy.has_opened_unvouched(opener, account) {
            let mark = restated_profile(policy, events, account)
                .filter(|it| it.kind == UserKind::Person || links_identity(events, account));
            events.extend(mark.map(Event::from));
        }
    }
}

fn is_unvouched(policy: &Policy, opener: UserId, account: UserId, ctx: &Context<'_>) -> bool {
    // Creating an account needs only a recent sign-in, and so does giving that account its first way in.
    let continues_creation = ctx.caller.token().is_none() && policy.is_unused_creation_of(opener, account);
    let lacks_proof = !continues_creation && !ctx.has_fresh_proof && !ctx.limits.proof_demands.is_empty();
    !ctx.caller.token_allows(CorePermission::UserVouch.key())
        || (lacks_proof && policy.is_trusted(opener, ctx.now))
}

fn links_identity(events: &[Event], account: UserId) -> bool {
    events.iter().any(|event| {
        matches!(event, Event::UserProfileChanged(change) if change.user == account
            && change.changed.contains(&ProfileField::Identity)
            && change.profile.identity.is_some())
    })
}

fn only_mails_link(command: &Command) -> bool {
    match command {
        Command::SendResetLink(it) => !it.show_link,
        Command::RenewInvitation(it) => !it.show_link,
        _ => false,
    }
}

/// Returns the profile as the events leave it, or `None` if the events create the account.
fn restated_profile(policy: &Policy, events: &[Event], user: UserId) -> Option<UserProfileChanged> {
    let before = policy.user(user)?;
    let last_change = events.iter().rev().find_map(|event| match event {
        Event::UserProfileChanged(change) if change.user == user => Some(change),
        _ => None,
    });
    let kind = last_change.map_or(before.kind, |change| change.kind);
    let profile = last_change.map(|change| &change.profile).or(before.profile)?.clone();
    Some(UserProfileChanged { user, kind, profile, changed: Vec::new() })
}
