//! Keeps all indexes of grants consistent: the entries of the scope, the lists of the subject and the role, begins and
//! ends, and the administrators' entries. Both the fold and the snapshot use it.

use crate::{
    Policy,
    containers::index::{GrantIx, ObjectIx, RoleIx, RoleOrKeys, UserOrGroup},
    state::grants::{End, Grant},
};
use charter_events::Timestamp;

impl Policy {
    /// Adds an existing grant to every index.
    pub(crate) fn add_to_indexes(&mut self, ix: GrantIx, grant: &Grant) {
        if let Some(object) = grant.scope.to_option()
            && let Some(node) = self.objects.nodes.get_mut(object.as_usize())
        {
            node.entries.insert(grant.entry(ix));
        }
        match grant.subject.unpack() {
            UserOrGroup::User(user) => self
                .users
                .grants
                .get_mut(user.as_usize())
                .map(|grants| grants.insert(grant.subject_grant(ix))),
            UserOrGroup::Group(group) => self
                .groups
                .grants
                .get_mut(group.as_usize())
                .map(|grants| grants.insert(grant.subject_grant(ix))),
        };
        if let RoleOrKeys::Role(role) = grant.content.unpack()
            && let Some(grants) = self.roles.grants.get_mut(role.as_usize())
        {
            grants.insert(ix);
        }
        self.add_to_shared_indexes(ix, grant);
    }

    /// Adds an existing grant to the indexes that are not lists of one object, subject or role.
    pub(crate) fn add_to_shared_indexes(&mut self, ix: GrantIx, grant: &Grant) {
        if grant.scope == ObjectIx::NONE {
            self.global.insert(grant.entry(ix));
            if self.is_administrator_grant(grant) {
                self.administrators.insert(grant.entry(ix));
            }
        }
        if grant.flags.is_timed() {
            self.grants.timed.insert((grant.subject, ix));
        }
        if grant.flags.is_administrators_deny() {
            self.grants.administrators_denies.insert((grant.subject, ix));
        }
        if grant.expires_at != End::NEVER {
            self.grants.ending.insert((grant.expires_at, ix));
        }
    }

    /// Removes a grant from every index.
    pub(crate) fn remove_from_indexes(&mut self, ix: GrantIx, grant: &Grant) {
        let entry = grant.entry(ix);
        match grant.scope.to_option() {
            Some(object) => {
                if let Some(node) = self.objects.nodes.get_mut(object.as_usize()) {
                    node.entries.remove(&entry);
                }
            }
            None => {
                self.global.remove(&entry);
                self.administrators.remove(&entry);
            }
        }
        match grant.subject.unpack() {
            UserOrGroup::User(user) => self
                .users
                .grants
                .get_mut(user.as_usize())
                .map(|grants| grants.remove(&grant.subject_grant(ix))),
            UserOrGroup::Group(group) => self
                .groups
                .grants
                .get_mut(group.as_usize())
                .map(|grants| grants.remove(&grant.subject_grant(ix))),
        };
        if let RoleOrKeys::Role(role) = grant.content.unpack()
            && let Some(grants) = self.roles.grants.get_mut(role.as_usize())
        {
            grants.remove(&ix);
        }
        if grant.flags.is_timed() {
            self.grants.timed.remove(&(grant.subject, ix));
        }
        if grant.flags.is_administrators_deny() {
            self.grants.administrators_denies.remove(&(grant.subject, ix));
        }
        if grant.expires_at != End::NEVER {
            self.grants.ending.remove(&(grant.expires_at, ix));
        }
    }

    /// Updates the administrators' entries after a role gained its first wildcard or lost its last one. Its global
    /// grants become administrators' grants, or cease to be.
    pub(crate) fn update_administrator_entries(&mut self, role: RoleIx, has_wildcard: bool) {
        let Some(grants) = self.roles.grants(role).cloned() else { return };
        for ix in grants.iter() {
            let Some(grant) = self.grants.get(ix).filter(|grant| grant.scope == ObjectIx::NONE) else {
                continue;
            };
            let entry = grant.entry(ix);
            if has_wildcard {
                self.administrators.insert(entry);
            } else {
                self.administrators.remove(&entry);
            }
        }
    }

    fn is_administrator_grant(&self, grant: &Grant) -> bool {
        let RoleOrKeys::Role(role) = grant.content.unpack() else { return false };
        !grant.flags.is_deny() && self.roles.get(role).is_some_and(|facts| facts.has_wildcard())
    }

    /// Returns the begin of a grant, if it has one.
    pub(crate) fn begin(grant: &Grant) -> Option<Timestamp> {
        (grant.not_before > Timestamp::MIN).then_some(grant.not_before)
    }
}
