//! E-mails that notify users of changes to how their account is accessed: who made the change, when, and what to do if
//! they did not expect it.
//!
//! Notices are derived from the events of a command, so they don't depend on the route or protocol it came through. The
//! server that appended the events sends them, and no command waits for them. Fewer notices than requested e-mails fit
//! into the queue; those that don't fit are dropped.

use charter_events::{DisplayName, Event, FactorKind, ProfileField, Sealed, Timestamp, UserId, UserKind};
use charter_policy::{Caller, Policy, UserStatus};
use std::collections::BTreeMap;

/// A change to how a user's account is accessed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum SecurityChange {
    PasswordSet,
    PasswordRemoved,
    Address,
    IdentityLinked,
    IdentityUnlinked,
    TokenIssued(DisplayName),
    TokenRevoked(DisplayName),
    FactorAdded(FactorKind),
    FactorRemoved(FactorKind),
}

/// Who made a change. Without a name, because users may not be allowed to see who administers their account.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ChangedBy {
    User,
    Administrator,
    Host,
}

/// The changes that one command made for one user.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct SecurityNotice {
    pub(crate) user: UserId,
    pub(crate) by: ChangedBy,
    pub(crate) at: Timestamp,
    pub(crate) changes: Vec<SecurityChange>,
    /// The encrypted profile before the e-mail address changed, because the old address is notified too.
    pub(crate) previous_profile: Option<Sealed>,
}

/// The notices for the events of a command. `before` is the policy on which the command was decided.
pub(crate) fn for_events(
    before: &Policy,
    caller: &Caller,
    events: &[Event],
    at: Timestamp,
) -> Vec<SecurityNotice> {
    let mut found: BTreeMap<UserId, Vec<SecurityChange>> = BTreeMap::new();
    for (user, change) in events.iter().flat_map(|event| security_changes(before, event)) {
        let changes = found.entry(user).or_default();
        if change == SecurityChange::PasswordSet {
            // A handover removes the old password first.
            changes.retain(|earlier| *earlier != SecurityChange::PasswordRemoved);
        }
        changes.push(change);
    }
    let notice = |(id, changes): (UserId, Vec<SecurityChange>)| {
        // Services read no e-mail, and an account that the command itself created has no earlier state that could
        // change.
        let user = before.user(id).filter(|user| user.kind == UserKind::Person)?;
        // Tell a stopped user about a new way in too. Otherwise a help desk could suspend the account, take it, and
        // reactivate it unnoticed.
        let ways_in = [SecurityChange::Address, SecurityChange::PasswordSet, SecurityChange::IdentityLinked];
        let is_stopped = matches!(user.status, UserStatus::Suspended | UserStatus::AwaitingDeletion);
        let is_told =
            user.is_active() || (is_stopped && changes.iter().any(|change| ways_in.contains(change)));
        if !is_told {
            return None;
        }
        let by = match caller {
            Caller::User { id: by, .. } if *by == id => ChangedBy::User,
            Caller::User { .. } | Caller::ActingFor { .. } | Caller::Module(_) => ChangedBy::Administrator,
            Caller::System => ChangedBy::Host,
        };
        let address_changed = changes.contains(&SecurityChange::Address);
        let previous_profile = user.profile.filter(|_| address_changed).map(|profile| profile.sealed.clone());
        Some(SecurityNotice { user: id, by, at, changes, previous_profile })
    };
    found.into_iter().filter_map(notice).collect()
}

fn security_changes(before: &Policy, event: &Event) -> Vec<(UserId, SecurityChange)> {
    match event {
        Event::CredentialPasswordChanged(changed) if changed.has_password => {
            vec![(changed.user, SecurityChange::PasswordSet)]
        }
        Event::CredentialPasswordChanged(changed) => vec![(changed.user, SecurityChange::PasswordRemoved)],
        Event::UserProfileChanged(changed) => {
            let linked = changed.profile.identity.is_some();
            let identity =
                if linked { SecurityChange::IdentityLinked } else { SecurityChange::IdentityUnlinked };
            let has = |field| changed.changed.contains(&field);
            let address = has(ProfileField::Email).then_some(SecurityChange::Address);
            let earlier = before.user(changed.user).and_then(|user| user.profile?.identity);
            let is_relinked = has(ProfileField::Identity) && earlier != changed.profile.identity;
            let identity = is_relinked.then_some(identity);
            address.into_iter().chain(identity).map(|change| (changed.user, change)).collect()
        }
        Event::CredentialTokenIssued(issued) => {
            vec![(issued.user, SecurityChange::TokenIssued(issued.name.clone()))]
        }
        Event::CredentialTokenRevoked(revoked) => {
            let token = before.token(revoked.token);
            token
                .map(|token| (token.user, SecurityChange::TokenRevoked(token.name.clone())))
                .into_iter()
                .collect()
        }
        Event::FactorAdded(added) => vec![(added.user, SecurityChange::FactorAdded(added.kind))],
        Event::FactorRemoved(removed) => {
            let factors = before.factors_of(removed.user).iter().filter(|factor| factor.id == removed.factor);
            factors.map(|factor| (removed.user, SecurityChange::FactorRemoved(factor.kind))).collect()
        }
        _ => Vec::new(),
    }
}
