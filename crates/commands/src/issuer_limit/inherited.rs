//! The rules for credentials that may as well be their user's alone: an identity, an address, a password that was
//! chosen by way of another user, and the tokens that were issued with these. They can't end with every gain, because
//! any owner of an object could then lock their user out.

use super::{EndedCredential, gains::Gain, may_vouch};
use crate::{
    factor_removals::removals,
    refusal::{Code, Refusal},
};
use charter_events::{Event, FactorId, Subject, Timestamp, UserId};
use charter_policy::{AccountCredential, CredentialMadeByOther, CredentialMaker, MakerLimit, Policy};
use std::collections::{BTreeMap, BTreeSet};

/// Returns the users who may know a credential, unless they are permanent administrators or were at the time.
pub(crate) fn makers_other_than_administrators(
    policy: &Policy,
    user: UserId,
    credential: AccountCredential,
    now: Timestamp,
) -> impl Iterator<Item = UserId> {
    policy
        .credential_makers(user)
        .filter(move |known| known.credential == credential && known.limit > MakerLimit::Approvals)
        .map(|known| known.maker)
        .filter(move |maker| !policy.holds_everything(*maker, now))
}

/// Returns the users who may know a credential, and are not trusted with those of administrators.
pub(crate) fn untrusted_makers(
    policy: &Policy,
    user: UserId,
    credential: AccountCredential,
    now: Timestamp,
) -> impl Iterator<Item = UserId> {
    makers_other_than_administrators(policy, user, credential, now)
        .filter(move |maker| !may_vouch(policy, *maker, now))
}

/// A credential by which another user could come to administer Charter.
pub(super) struct Exposure {
    user: UserId,
    known: CredentialMaker,
}

/// Returns the credentials of the users who come to administer Charter, with makers who don't.
pub(super) fn exposures(policy: &Policy, gains: &[Gain], now: Timestamp) -> Vec<Exposure> {
    let mut exposures = Vec::new();
    for gain in gains.iter().filter_map(Gain::of_administration) {
        for user in users_of(policy, gain.to) {
            let is_exposed = |known: &CredentialMaker| {
                known.limit == MakerLimit::Administration
                    && exceeds_maker(policy, &gain, user, known.maker, now)
            };
            exposures.extend(
                policy.credential_makers(user).filter(is_exposed).map(|known| Exposure { user, known }),
            );
        }
    }
    exposures
}

fn users_of(policy: &Policy, subject: Subject) -> Vec<UserId> {
    match subject {
        Subject::User(user) => vec![user],
        Subject::Group(group) => policy.members(group).collect(),
    }
}

/// Whether a gain gives a user something that a maker lacks and is not trusted with.
fn exceeds_maker(policy: &Policy, gain: &Gain, user: UserId, maker: UserId, now: Timestamp) -> bool {
    !may_vouch(policy, maker, now)
        && gain.any_is_new_to(policy, user, &gain.items_missing_for(policy, maker, now), now)
}

/// Returns the events that remove the factors which another user may have added to the accounts that come to administer
/// Charter, unless the command removes them anyway. A later factor inherits the makers of the earlier ones, but not the
/// other way round.
pub(super) fn exposed_factors(
    policy: &Policy,
    gains: &[Gain],
    events: &[Event],
    now: Timestamp,
) -> Vec<Event> {
    let mut exposed: BTreeMap<UserId, BTreeSet<FactorId>> = BTreeMap::new();
    for gain in gains.iter().filter_map(Gain::of_administration) {
        for user in users_of(policy, gain.to) {
            for factor in policy.factors_of(user) {
                if factor.makers.iter().any(|maker| exceeds_maker(policy, &gain, user, *maker, now)) {
                    exposed.entry(user).or_default().insert(factor.id);
                }
            }
        }
    }
    let of_users =
        exposed.iter().flat_map(|(user, ids)| removals(policy, *user, |factor| ids.contains(&factor.id)));
    of_users.filter(|removal| !events.contains(removal)).collect()
}

/// An identity can't end, because its user would lose their way in.
pub(super) fn require_identities_confirmed(exposures: &[Exposure]) -> Result<(), Refusal> {
    let Some(exposure) =
        exposures.iter().find(|exposure| exposure.known.credential == AccountCredential::Identity)
    else {
        return Ok(());
    };
    let detail = format!(
        "user {} can't become an administrator yet: another user linked the identity that they sign in with. They or \
         an administrator must confirm it first, or grant `{}` to the directory that linked it",
        exposure.user,
        super::VOUCH
    );
    Err(Refusal::for_field(Code::IdentityNotConfirmed, "user", detail))
}

/// Returns the exposed passwords and tokens that the command leaves as they are.
pub(super) fn exposed_secrets(exposures: &[Exposure], events: &[Event]) -> Vec<EndedCredential> {
    let secrets = exposures.iter().filter_map(|exposure| {
        Some(EndedCredential { user: exposure.user, secret: exposure.known.secret()? })
    });
    secrets.filter(|secret| !events.iter().any(|event| secret.is_ended_by(event))).collect()
}

/// Returns the tokens that another user may have issued with a password or an identity that the events replace. They
/// would keep for that user what the replacement takes away.
pub(super) fn tokens_left_behind(
    policy: &Policy,
    events: &[Event],
    now: Timestamp,
) -> BTreeSet<EndedCredential> {
    let mut tokens = BTreeSet::new();
    for Replaced { user, credential } in events.iter().filter_map(|event| replaced(policy, event)) {
        let makers: Vec<UserId> = untrusted_makers(policy, user, credential, now).collect();
        // A maker of the identity who has also known the password has the stricter limit on the same token.
        let is_left_behind = |limit: MakerLimit| match credential {
            AccountCredential::Identity => limit >= MakerLimit::Administration,
            _ => limit == MakerLimit::Administration,
        };
        let inherited = policy
            .credential_makers(user)
            .filter(|known| is_left_behind(known.limit) && makers.contains(&known.maker));
        let secrets = inherited.filter_map(|known| known.secret());
        let of_user = secrets.filter(|secret| *secret != CredentialMadeByOther::Password);
        tokens.extend(of_user.map(|secret| EndedCredential { user, secret }));
    }
    tokens.retain(|token| !events.iter().any(|event| token.is_ended_by(event)));
    tokens
}

struct Replaced {
    user: UserId,
    credential: AccountCredential,
}

fn replaced(policy: &Policy, event: &Event) -> Option<Replaced> {
    match event {
        Event::CredentialPasswordChanged(e) => {
            Some(Replaced { user: e.user, credential: AccountCredential::Password })
        }
        Event::UserProfileChanged(e) => {
            let before = policy.user(e.user)?.profile?.identity;
            (before != e.profile.identity)
                .then_some(Replaced { user: e.user, credential: AccountCredential::Identity })
        }
        _ => None,
    }
}
