//! A credential never gives its issuer more permissions than they hold. A user who created another user's token,
//! password or link may know its secret and could use everything that this account gains. When a command gives an
//! account permissions that the issuer does not hold, the same command ends the credential.
//!
//! An identity at a provider can't be ended in this way, because its owner would lose access. It matters when the
//! account would become an administrator: this is refused until the identity was confirmed.
//!
//! Objects that users create themselves are no gain, because the owner's grant on a new object affects no other user.

mod gains;

use crate::{
    Context, Guard,
    delegation::{content, reachable_grants},
    last_administrator::apply_events,
    refusal::{Code, Refusal},
};
use charter_events::{
    CredentialPasswordChanged, CredentialSessionsEnded, CredentialTokenRevoked, Effect, Event, Pattern,
    PermissionKey, Reach, Scope, Subject, Timestamp, UserId,
};
use charter_policy::{Caller, CredentialMadeByOther, Policy, RequiredDuration};
use gains::{Gain, gains};
use std::collections::{BTreeMap, BTreeSet};

pub(crate) use gains::may_widen_access;

/// The identities and addresses that a user with this global permission sets need no confirmation.
const VOUCH: &str = "core.user.vouch";

/// Adds the end of each credential that would give its issuer more than they hold, and returns their number. Refuses a
/// new administrator whose identity was not confirmed.
pub(crate) fn end_exceeding_credentials(
    policy: &Policy,
    events: &mut Vec<Event>,
    ctx: &Context<'_>,
) -> Result<usize, Refusal> {
    if !events.iter().any(may_widen_access) {
        return Ok(0);
    }
    let gains = gains(policy, events, ctx.now);
    ctx.guard(Guard::IdentityConfirmed, || require_identities_confirmed(policy, &gains, ctx.now))?;
    if !ctx.is_guard_enabled(Guard::CredentialWithinIssuer) {
        return Ok(0);
    }
    let ended = exceeding_credentials(policy, events, &gains, ctx)?;
    events.extend(ended.iter().flat_map(|(user, credential)| end_credential(*user, *credential)));
    Ok(ended.len())
}

/// Returns the credentials that would give their issuers more than they hold, with their users.
fn exceeding_credentials(
    policy: &Policy,
    events: &[Event],
    gains: &[Gain],
    ctx: &Context<'_>,
) -> Result<BTreeSet<(UserId, CredentialMadeByOther)>, Refusal> {
    let affected: Vec<(&Gain, Vec<UserId>)> = gains
        .iter()
        .map(|gain| (gain, policy.users_with_credentials_made_by_others(gain.to)))
        .filter(|(_, users)| !users.is_empty())
        .collect();
    if affected.is_empty() {
        return Ok(BTreeSet::new());
    }
    // The same command may give the issuer the same permissions, or end the credential anyway.
    let mut after = policy.clone();
    apply_events(&mut after, events, ctx)?;
    let mut ended = BTreeSet::new();
    for (gain, users) in affected {
        let mut missing = BTreeMap::new();
        for user in users {
            for (credential, issuer) in after.credentials_made_by_others(user) {
                let end = gain.until(end_of(&after, credential));
                let missing_items = missing
                    .entry((issuer, end))
                    .or_insert_with(|| gain.items_missing_for(&after, issuer, end, ctx.now));
                if gain.any_is_new_to(policy, user, missing_items, end, ctx.now) {
                    ended.insert((user, credential));
                }
            }
        }
    }
    Ok(ended)
}

fn end_of(policy: &Policy, credential: CredentialMadeByOther) -> Option<Timestamp> {
    match credential {
        CredentialMadeByOther::Password => None,
        CredentialMadeByOther::Token(token) => policy.token(token).and_then(|token| token.expires_at),
    }
}

fn end_credential(user: UserId, credential: CredentialMadeByOther) -> Vec<Event> {
    match credential {
        CredentialMadeByOther::Token(token) => vec![CredentialTokenRevoked { token }.into()],
        // The sessions that were opened with the password end as well.
        CredentialMadeByOther::Password => vec![
            CredentialPasswordChanged { user, has_password: false }.into(),
            CredentialSessionsEnded { user }.into(),
        ],
    }
}

fn require_identities_confirmed(policy: &Policy, gains: &[Gain], now: Timestamp) -> Result<(), Refusal> {
    for gain in gains.iter().filter(|gain| gain.makes_administrators()) {
        let users: Vec<UserId> = match gain.to {
            Subject::User(user) => vec![user],
            Subject::Group(group) => policy.members(group).collect(),
        };
        for user in users.into_iter().filter(|user| !policy.is_or_will_be_administrator(*user, now)) {
            if policy.identity_set_by(user).is_some_and(|issuer| !may_vouch(policy, issuer, now)) {
                let detail = format!(
                    "user {user} can't become an administrator yet: another user linked the identity that they sign in \
                     with. They or an administrator must confirm it first, or grant `{VOUCH}` to the directory that \
                     linked it"
                );
                return Err(Refusal::for_field(Code::IdentityNotConfirmed, "user", detail));
            }
        }
    }
    Ok(())
}

/// Whether the identities and addresses that a user sets for administrators are trusted. The user must be a permanent
/// administrator or have the permission to vouch.
pub(crate) fn may_vouch(policy: &Policy, issuer: UserId, now: Timestamp) -> bool {
    policy.holds_everything(issuer, now)
        || VOUCH.parse::<PermissionKey>().is_ok_and(|key| {
            let wanted = [Pattern::from(key)];
            let duration = RequiredDuration::Until(None);
            policy
                .require_held(&Caller::of(issuer), &wanted, Scope::Global, Reach::ALL, duration, now)
                .is_ok()
        })
}

/// Whether a pending link would give its issuer more than they hold. A caller who saw the link could sign in as the
/// user. A caller who set the address of a future administrator can read the e-mail.
pub fn link_exceeds_issuer(policy: &Policy, user: UserId, show_link: bool, now: Timestamp) -> bool {
    if !show_link {
        return policy.is_or_will_be_administrator(user, now)
            && policy.address_set_by(user).is_some_and(|issuer| !may_vouch(policy, issuer, now));
    }
    let Some(issuer) = policy.links_made_by(user) else { return false };
    let issuer = Caller::of(issuer);
    reachable_grants(policy, user).filter(|grant| grant.effect == Effect::Allow && !grant.has_ended(now)).any(
        |grant| {
            let (items, duration) = (content(policy, &grant), RequiredDuration::Until(grant.expires_at));
            policy.require_held(&issuer, &items, grant.scope, grant.reach, duration, now).is_err()
        },
    )
}
