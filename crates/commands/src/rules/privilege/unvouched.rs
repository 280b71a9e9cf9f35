//! Records that an account was opened with a token or session that could not have opened a privileged account.
//! Otherwise its holder could take an ordinary account in an administrator's name, and wait for a promotion.

use super::opening::opened_accounts;
use crate::{Command, Context, Guard};
use charter_events::{CorePermission, Event, KeeperDistrusted, ProfileField, UserId, UserKind};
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
        || events.iter().any(|event| matches!(event, Event::CredentialLinkMade(link) if !link.shown))
        || !ctx.is_guard_enabled(Guard::MarkUnvouched)
    {
        return;
    }
    let opened: BTreeSet<UserId> = opened_accounts(policy, events, ctx.caller).into_iter().collect();
    for user in opened {
        let is_way_in = kind_after(policy, events, user)
            .is_some_and(|kind| kind == UserKind::Person || links_identity(events, user));
        if is_way_in && is_unvouched(policy, opener, user, ctx) && !policy.has_opened_unvouched(opener, user)
        {
            events.push(KeeperDistrusted { user, keeper: opener }.into());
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

/// Returns the account's kind as the events leave it, or `None` if the events create the account.
fn kind_after(policy: &Policy, events: &[Event], user: UserId) -> Option<UserKind> {
    let before = policy.user(user)?.kind;
    let last_change = events.iter().rev().find_map(|event| match event {
        Event::UserProfileChanged(change) if change.user == user => Some(change.kind),
        _ => None,
    });
    Some(last_change.unwrap_or(before))
}
