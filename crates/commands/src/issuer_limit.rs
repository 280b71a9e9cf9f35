//! A credential never gives its makers more permissions than they hold. The policy records who may know each one;
//! they could use everything that its account gains. When a command gives an account permissions that a user who has
//! seen its token or password does not hold, the same command ends that credential.
//!
//! What another user only may have taken for themselves counts when the account comes to administer Charter: see
//! [`inherited`].
//!
//! Objects that users create themselves are no gain, because the owner's grant on a new object affects no other user.

mod gains;
mod inherited;

use crate::{
    Context, Guard,
    delegation::{content, reachable_grants},
    last_administrator::apply_events,
    refusal::Refusal,
};
use charter_events::{
    CredentialPasswordChanged, CredentialSessionsEnded, CredentialTokenRevoked, Effect, Event, Pattern,
    PermissionKey, Reach, Scope, Timestamp, UserId,
};
use charter_policy::{
    AccountCredential, Caller, CredentialMadeByOther, MakerLimit, Policy, RequiredDuration,
};
use gains::{Gain, gains};
use std::collections::{BTreeMap, BTreeSet};

pub(crate) use gains::{administers, gains_platform_wide, may_widen_access};
pub(crate) use inherited::{makers_other_than_administrators, untrusted_makers};

/// A user with this global permission is trusted with the identities, addresses and first passwords of administrators.
const VOUCH: &str = "core.user.vouch";

/// A password or a token that a command ends.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct EndedCredential {
    user: UserId,
    secret: CredentialMadeByOther,
}

impl EndedCredential {
    fn events(&self) -> Vec<Event> {
        let user = self.user;
        match self.secret {
            CredentialMadeByOther::Token(token) => vec![CredentialTokenRevoked { token }.into()],
            // The sessions that were opened with the password end as well.
            CredentialMadeByOther::Password => vec![
                CredentialPasswordChanged { user, has_password: false }.into(),
                CredentialSessionsEnded { user }.into(),
            ],
        }
    }

    fn is_ended_by(&self, event: &Event) -> bool {
        match (self.secret, event) {
            (CredentialMadeByOther::Token(token), Event::CredentialTokenRevoked(e)) => e.token == token,
            (CredentialMadeByOther::Password, Event::CredentialPasswordChanged(e)) => e.user == self.user,
            _ => false,
        }
    }
}

/// Adds the end of each credential that would give a maker more than they hold, and returns their number. Refuses a
/// new administrator whose identity was not confirmed.
pub(crate) fn end_exceeding_credentials(
    policy: &Policy,
    events: &mut Vec<Event>,
    ctx: &Context<'_>,
) -> Result<usize, Refusal> {
    let mut ended = BTreeSet::new();
    if events.iter().any(may_widen_access) {
        let gains = gains(policy, events, ctx.now);
        let exposures = inherited::exposures(policy, &gains, ctx.now);
        ctx.guard(Guard::IdentityConfirmed, || inherited::require_identities_confirmed(&exposures))?;
        if ctx.is_guard_enabled(Guard::InheritedCredentialEnds) {
            ended.extend(inherited::exposed_secrets(&exposures, events));
        }
        if ctx.is_guard_enabled(Guard::CredentialWithinIssuer) {
            ended.extend(exceeding_credentials(policy, events, &gains, ctx)?);
        }
        if ctx.is_guard_enabled(Guard::InheritedFactorEnds) {
            let removals = inherited::exposed_factors(policy, &gains, events, ctx.now);
            events.extend(removals);
        }
    }
    events.extend(ended.iter().flat_map(EndedCredential::events));
    if !ctx.is_guard_enabled(Guard::TokenEndsWithItsSignIn) {
        return Ok(ended.len());
    }
    let left_behind = inherited::tokens_left_behind(policy, events, ctx.now);
    events.extend(left_behind.iter().flat_map(EndedCredential::events));
    Ok(ended.len() + left_behind.len())
}

/// Returns the credentials that would give a user who has seen them more than they hold.
///
/// The maker has to hold a gain for as long as it lasts, even if their token ends sooner: within its time, a token can
/// give away for good all that its user has.
fn exceeding_credentials(
    policy: &Policy,
    events: &[Event],
    gains: &[Gain],
    ctx: &Context<'_>,
) -> Result<BTreeSet<EndedCredential>, Refusal> {
    let affected: Vec<(&Gain, Vec<UserId>)> = gains
        .iter()
        .map(|gain| (gain, policy.users_with_credentials_made_by_others(gain.to)))
        .filter(|(_, users)| !users.is_empty())
        .collect();
    if affected.is_empty() {
        return Ok(BTreeSet::new());
    }
    // The same command may give the maker the same permissions, or end the credential anyway.
    let mut after = policy.clone();
    apply_events(&mut after, events, ctx)?;
    let mut ended = BTreeSet::new();
    for (gain, users) in affected {
        let mut missing = BTreeMap::new();
        for user in users {
            for (secret, maker) in after.credentials_made_by_others(user) {
                let missing_items =
                    missing.entry(maker).or_insert_with(|| gain.items_missing_for(&after, maker, ctx.now));
                if gain.any_is_new_to(policy, user, missing_items, ctx.now) {
                    ended.insert(EndedCredential { user, secret });
                }
            }
        }
    }
    Ok(ended)
}

/// Whether a user is trusted with the credentials of administrators. They must be a permanent administrator or have the
/// permission to vouch.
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

/// Whether a pending link would give a maker more than they hold. A caller who saw the link could sign in as the user.
/// A caller who set the address of a future administrator can read the e-mail.
pub fn link_exceeds_issuer(policy: &Policy, user: UserId, show_link: bool, now: Timestamp) -> bool {
    let is_administrator = policy.is_or_will_be_administrator(user, now);
    if !show_link {
        return is_administrator
            && untrusted_makers(policy, user, AccountCredential::Address, now).next().is_some();
    }
    let mut makers =
        policy.credential_makers(user).filter(|known| known.credential == AccountCredential::Link);
    makers.any(|known| match known.limit {
        MakerLimit::EveryGain => !holds_all_of(policy, known.maker, user, now),
        MakerLimit::Administration => is_administrator && !may_vouch(policy, known.maker, now),
        MakerLimit::Approvals => false,
    })
}

fn holds_all_of(policy: &Policy, maker: UserId, user: UserId, now: Timestamp) -> bool {
    let maker = Caller::of(maker);
    let mut allows =
        reachable_grants(policy, user).filter(|grant| grant.effect == Effect::Allow && !grant.has_ended(now));
    allows.all(|grant| {
        let duration = RequiredDuration::Until(grant.expires_at);
        policy.require_held(&maker, &content(policy, &grant), grant.scope, grant.reach, duration, now).is_ok()
    })
}
