//! Administrators: active users with an active global grant, to them or a group of theirs, of a role with `*`.

use super::evaluator::{Principal, subjects_of};
use crate::{
    Policy,
    containers::index::{GrantIx, RoleOrKeys, UserIx, UserOrGroup},
    state::{
        entries::Entry,
        grants::{End, Grant},
    },
};
use charter_events::{Pattern, Scope, Timestamp, UserId, UserKind};
use std::collections::BTreeSet;

impl Policy {
    /// Whether a user is an administrator at a time.
    pub fn is_administrator(&self, user: UserId, now: Timestamp) -> bool {
        self.active_principal(user)
            .is_some_and(|principal| self.has_grant_of_everything(principal, |grant| grant.is_active(now)))
    }

    /// Whether a user [has or will have](Self::has_or_will_have_administrators_grant) an administrator's grant, or is
    /// eligible for such a grant.
    pub fn is_or_will_be_administrator(&self, user: UserId, now: Timestamp) -> bool {
        let has_everything =
            |role| self.role(role).is_some_and(|role| role.permissions.contains(&Pattern::all()));
        let is_eligible = self
            .eligibilities_of(user)
            .any(|eligibility| eligibility.scope == Scope::Global && has_everything(eligibility.role));
        is_eligible || self.has_or_will_have_administrators_grant(user, now)
    }

    /// Whether a user has, or will have, an administrator's grant, directly or through a group, whatever the status of
    /// their account.
    pub fn has_or_will_have_administrators_grant(&self, user: UserId, now: Timestamp) -> bool {
        self.known_principal(user).is_some_and(|principal| {
            self.has_grant_of_everything(principal, |grant| grant.expires_at.is_after(now))
        })
    }

    /// Whether a user is an administrator by a grant without end. They hold every permission, so nothing more needs to
    /// be checked.
    pub fn holds_everything(&self, user: UserId, now: Timestamp) -> bool {
        self.active_principal(user).is_some_and(|principal| {
            self.has_grant_of_everything(principal, |grant| is_permanent(grant, now))
        })
    }

    /// Returns all administrators at a time, in order of creation.
    pub fn administrators(&self, now: Timestamp) -> Vec<UserId> {
        let users = self.holders_of_everything(|grant| grant.is_active(now)).into_iter();
        users
            .filter(|user| self.active_principal_by_ix(*user).is_some())
            .map(|user| self.user_id(user))
            .collect()
    }

    /// Returns the administrators of whom at least one must remain: persons with an active account and a way to sign
    /// in, whose grant has begun and has no end.
    pub fn permanent_administrators(&self, now: Timestamp) -> Vec<UserId> {
        let users = self.holders_of_everything(|grant| is_permanent(grant, now)).into_iter();
        let can_sign_in = |user: &UserIx| {
            self.users.get(*user).is_some_and(|facts| {
                let has_identity = facts.profile.as_ref().is_some_and(|profile| profile.identity.is_some());
                facts.kind == UserKind::Person && (facts.has_password || has_identity)
            })
        };
        users
            .filter(|user| self.active_principal_by_ix(*user).is_some())
            .filter(can_sign_in)
            .map(|user| self.user_id(user))
            .collect()
    }

    /// No ceiling caps an administrator. A narrower platform-wide wildcard than `*` is capped like any other grant.
    pub(crate) fn is_above_ceilings(&self, principal: Principal<'_>, now: Timestamp) -> bool {
        self.has_grant_of_everything(principal, |grant| grant.is_active(now))
    }

    fn has_grant_of_everything(&self, principal: Principal<'_>, counts: impl Fn(&Grant) -> bool) -> bool {
        let mut entries =
            subjects_of(principal).flat_map(|subject| self.administrators.addressed_to(subject));
        entries
            .any(|entry| self.gives_everything(entry) && self.grant_by_ix(entry.grant).is_some_and(&counts))
    }

    fn holders_of_everything(&self, counts: impl Fn(&Grant) -> bool) -> BTreeSet<UserIx> {
        let mut users = BTreeSet::new();
        for entry in self.administrators.iter() {
            if !self.gives_everything(entry) || !self.grant_by_ix(entry.grant).is_some_and(&counts) {
                continue;
            }
            match entry.subject.unpack() {
                UserOrGroup::User(user) => {
                    users.insert(user);
                }
                UserOrGroup::Group(group) => {
                    users.extend(self.groups.members(group).into_iter().flat_map(|members| members.iter()));
                }
            }
        }
        users
    }

    fn gives_everything(&self, entry: Entry) -> bool {
        let RoleOrKeys::Role(role) = entry.content.unpack() else { return false };
        self.roles.get(role).is_some_and(|facts| facts.holds_everything())
    }

    fn grant_by_ix(&self, ix: GrantIx) -> Option<&Grant> {
        self.grants.get(ix)
    }
}

fn is_permanent(grant: &Grant, now: Timestamp) -> bool {
    grant.is_active(now) && grant.expires_at == End::NEVER
}
