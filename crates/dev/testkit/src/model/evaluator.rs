//! Evaluates checks as `docs/concepts/decisions.md` describes them, and answers lists by checking every candidate.

use super::{Grant, Mutation, World};
use charter_events::{
    Affects, ChildTypes, Content, Effect, GrantId, ObjectId, Pattern, PermissionKey, Scope, Subject,
    Timestamp, UserId,
};
use std::collections::BTreeSet;

/// The target of a check.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Target {
    /// The whole platform.
    Global,
    /// An object.
    At(ObjectId),
    /// A hypothetical object below a folder, without grants on itself.
    Below {
        /// The folder that contains it.
        folder: ObjectId,
        /// Its distance from the folder: 1 or 2 levels.
        levels: usize,
        /// Whether the hypothetical object is a folder.
        is_container: bool,
    },
}

impl From<Scope> for Target {
    fn from(scope: Scope) -> Self {
        match scope {
            Scope::Global => Self::Global,
            Scope::Object(id) => Self::At(id),
        }
    }
}

/// The reason for an answer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Reason {
    Administrator,
    Ceiling,
    Grant,
    NotSet,
    InactiveSubject,
    UnknownPermission,
}

/// An answer with its explanation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Answer {
    /// Whether the user has the permission.
    pub allowed: bool,
    /// The reason for the answer.
    pub reason: Reason,
    /// For the reason `grant`: the scope that decided, and whether direct grants of the user decided.
    pub winner: Option<(Scope, bool)>,
    /// All grants that decided.
    pub grants: BTreeSet<GrantId>,
}

/// The state of a key on a scope.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum State {
    Allowed,
    Denied,
    NotSet,
}

impl World {
    /// Checks whether a user has a permission on a target at this time.
    pub fn check(
        &self,
        user: UserId,
        key: &PermissionKey,
        target: impl Into<Target>,
        now: Timestamp,
    ) -> Answer {
        let target = target.into();
        let no = |reason| Answer { allowed: false, reason, winner: None, grants: BTreeSet::new() };
        let active = self
            .users
            .iter()
            .any(|u| u.id == user && (u.active || self.breaks(Mutation::InactiveUsersAllowed)));
        if !active {
            return no(Reason::InactiveSubject);
        }
        if !self.keys.contains(key) && !self.breaks(Mutation::UnknownKeysAllowed) {
            return no(Reason::UnknownPermission);
        }
        if !self.ceilings_capping(user, key, target).is_empty() && !self.is_above_ceilings(user, now) {
            return no(Reason::Ceiling);
        }
        let stopped = self.breaks(Mutation::InheritanceOffStopsAdministrators)
            && !self.scope_chain(target).iter().any(|(scope, _)| *scope == Scope::Global);
        let administrator: BTreeSet<_> = self
            .grants
            .iter()
            .filter(|grant| self.is_administrators(grant, user, key, now))
            .map(|g| g.id)
            .collect();
        if !administrator.is_empty() && !stopped {
            return Answer {
                allowed: true,
                reason: Reason::Administrator,
                winner: None,
                grants: administrator,
            };
        }
        self.evaluate_scopes(user, key, target, now).unwrap_or_else(|| no(Reason::NotSet))
    }

    pub(super) fn is_administrators(
        &self,
        grant: &Grant,
        user: UserId,
        key: &PermissionKey,
        now: Timestamp,
    ) -> bool {
        let Content::Role(id) = &grant.content else { return false };
        let wildcard = |pattern: &Pattern| {
            pattern.as_str().ends_with('*') || self.breaks(Mutation::LiteralGlobalKeyIsAdministrator)
        };
        let addressed = self.addressed_to_user(grant, user)
            || (self.addressed_to_group_of(grant, user) && !self.breaks(Mutation::GroupIsNeverAdministrator));
        let global = grant.scope == Scope::Global || self.breaks(Mutation::WildcardOnObjectIsAdministrator);
        global
            && self.is_grant_active(grant, now)
            && addressed
            && self
                .roles
                .iter()
                .filter(|role| role.id == *id)
                .any(|role| role.permissions.iter().any(|p| wildcard(p) && self.matches(p, key)))
    }

    fn evaluate_scopes(
        &self,
        user: UserId,
        key: &PermissionKey,
        target: Target,
        now: Timestamp,
    ) -> Option<Answer> {
        let is_container = self.is_container_target(target);
        let mut scope_chain = self.scope_chain(target);
        if self.breaks(Mutation::FarthestScopeFirst) {
            scope_chain.reverse();
        }
        let counts = |grant: &&Grant, scope: Scope, distance: usize| {
            grant.scope == scope
                && self.is_grant_active(grant, now)
                && self.contains_key(grant, key)
                && self.reaches(grant, distance, is_container)
        };
        if self.breaks(Mutation::DenyAnywhereWins) {
            for (scope, distance) in &scope_chain {
                let denies: Vec<_> = self
                    .grants
                    .iter()
                    .filter(|g| counts(g, *scope, *distance) && g.effect == Effect::Deny)
                    .filter(|g| self.addressed_to_user(g, user) || self.addressed_to_group_of(g, user))
                    .collect();
                if !denies.is_empty() {
                    return Some(self.decided(*scope, true, &denies));
                }
            }
        }
        for (scope, distance) in scope_chain {
            let mut own = vec![true, false];
            if self.breaks(Mutation::GroupBeforeUser) {
                own.reverse();
            }
            for own in own {
                let together = self.breaks(Mutation::UserAndGroupTogether);
                let entries: Vec<&Grant> = self
                    .grants
                    .iter()
                    .filter(|grant| counts(grant, scope, distance))
                    .filter(|grant| {
                        (own || together) && self.addressed_to_user(grant, user)
                            || (!own || together) && self.addressed_to_group_of(grant, user)
                    })
                    .collect();
                if !entries.is_empty() {
                    return Some(self.decided(scope, own, &entries));
                }
            }
        }
        None
    }

    fn decided(&self, scope: Scope, own: bool, entries: &[&Grant]) -> Answer {
        let any = |effect| entries.iter().any(|grant| grant.effect == effect);
        let allowed =
            if self.breaks(Mutation::AllowBeatsDeny) { any(Effect::Allow) } else { !any(Effect::Deny) };
        let deciding = if allowed { Effect::Allow } else { Effect::Deny };
        let most = if self.breaks(Mutation::ExplainOneGrant) { 1 } else { usize::MAX };
        let grants = entries
            .iter()
            .filter(|grant| grant.effect == deciding)
            .take(most)
            .map(|grant| grant.id)
            .collect();
        Answer { allowed, reason: Reason::Grant, winner: Some((scope, own)), grants }
    }

    /// Returns every key of the catalog in byte order, with its state and the answer behind it.
    pub fn effective(
        &self,
        user: UserId,
        scope: Scope,
        now: Timestamp,
    ) -> Vec<(PermissionKey, State, Answer)> {
        let mut keys = self.keys.clone();
        keys.sort_by(|a, b| a.as_str().cmp(b.as_str()));
        keys.into_iter()
            .map(|key| {
                let answer = self.check(user, &key, scope, now);
                let state = match (answer.allowed, answer.reason) {
                    (true, _) => State::Allowed,
                    (false, Reason::Grant | Reason::Ceiling) => State::Denied,
                    (false, _) => State::NotSet,
                };
                (key, state, answer)
            })
            .collect()
    }

    /// Returns every active user who has the permission, with the answer.
    pub fn who_can(&self, key: &PermissionKey, scope: Scope, now: Timestamp) -> Vec<(UserId, Answer)> {
        self.users
            .iter()
            .map(|user| (user.id, self.check(user.id, key, scope, now)))
            .filter(|(_, answer)| answer.allowed)
            .collect()
    }

    /// Returns every object of the type on which the user has the permission.
    pub fn allowed_objects(
        &self,
        user: UserId,
        key: &PermissionKey,
        object_type: &str,
        now: Timestamp,
    ) -> BTreeSet<ObjectId> {
        self.objects
            .iter()
            .filter(|object| object.object_type.as_str() == object_type)
            .map(|object| object.id)
            .filter(|object| self.check(user, key, Target::At(*object), now).allowed)
            .collect()
    }

    /// Whether the user has the permission on at least one scope, through an active allow of their own or of their
    /// groups. Denies are ignored.
    pub fn allows_anywhere(&self, user: UserId, key: &PermissionKey, now: Timestamp) -> bool {
        self.users.iter().any(|u| u.id == user && u.active)
            && self.keys.contains(key)
            && self.grants.iter().any(|grant| {
                (self.addressed_to_user(grant, user) || self.addressed_to_group_of(grant, user))
                    && grant.effect == Effect::Allow
                    && self.is_grant_active(grant, now)
                    && self.contains_key(grant, key)
            })
    }

    /// Returns the scopes from a target upwards, each with its distance from the target.
    pub fn scope_chain(&self, target: Target) -> Vec<(Scope, usize)> {
        let (mut at, mut distance) = match target {
            Target::Global => (None, 0),
            Target::At(object) => (Some(object), 0),
            Target::Below { folder, levels, .. } => (Some(folder), levels),
        };
        let mut scope_chain = Vec::new();
        while let Some(id) = at {
            scope_chain.push((Scope::Object(id), distance));
            let Some(object) = self.objects.iter().find(|object| object.id == id) else { break };
            if !object.inherits && !self.breaks(Mutation::IgnoreInherits) {
                if self.breaks(Mutation::InheritanceOffKeepsGlobal) {
                    break;
                }
                return scope_chain;
            }
            at = object.parent;
            distance += 1;
        }
        scope_chain.push((Scope::Global, 0));
        scope_chain
    }

    pub(super) fn is_container_target(&self, target: Target) -> bool {
        match target {
            Target::Global => false,
            Target::At(id) => self.is_container(id),
            Target::Below { is_container, .. } => is_container,
        }
    }

    pub(super) fn addressed_to_user(&self, grant: &Grant, user: UserId) -> bool {
        grant.subject == Subject::User(user)
    }

    pub(super) fn addressed_to_group_of(&self, grant: &Grant, user: UserId) -> bool {
        let of_integration = self.users_of_integrations.iter().find(|(known, _)| *known == user);
        let built_in = of_integration.map_or(charter_events::GroupId::ALL_PEOPLE, |(_, group)| *group);
        if grant.subject == Subject::Group(built_in) {
            return self.users.iter().any(|known| known.id == user && known.is_person);
        }
        self.groups
            .iter()
            .any(|group| grant.subject == Subject::Group(group.id) && group.members.contains(&user))
    }

    pub fn is_grant_active(&self, grant: &Grant, now: Timestamp) -> bool {
        let begun = match grant.not_before {
            None => true,
            Some(_) if self.breaks(Mutation::IgnoreNotBefore) => true,
            Some(begin) if self.breaks(Mutation::NotYetAtBeginning) => begin < now,
            Some(begin) => begin <= now,
        };
        let lasting = match grant.expires_at {
            None => true,
            Some(_) if self.breaks(Mutation::IgnoreExpiry) => true,
            Some(end) if self.breaks(Mutation::AllowAtExpiry) => now <= end,
            Some(end) => now < end,
        };
        begun && lasting
    }

    /// Whether the role or the keys of a grant match a permission.
    pub fn contains_key(&self, grant: &Grant, key: &PermissionKey) -> bool {
        match &grant.content {
            Content::Keys(keys) => keys.contains(key),
            Content::Role(id) => self
                .roles
                .iter()
                .filter(|role| role.id == *id)
                .any(|role| role.permissions.iter().any(|pattern| self.matches(pattern, key))),
        }
    }

    pub(super) fn matches(&self, pattern: &Pattern, key: &PermissionKey) -> bool {
        if self.breaks(Mutation::WildcardByBytes) && pattern.as_str().ends_with(".*") {
            return key.as_str().starts_with(pattern.as_str().trim_end_matches(".*"));
        }
        includes(pattern.as_str(), key.as_str())
    }

    pub fn reaches(&self, grant: &Grant, distance: usize, is_container: bool) -> bool {
        if grant.scope == Scope::Global || self.breaks(Mutation::IgnoreReach) {
            return true;
        }
        let fits = match grant.child_types {
            _ if self.breaks(Mutation::IgnoreChildType) => true,
            ChildTypes::All => true,
            ChildTypes::Containers => is_container,
            ChildTypes::Objects => !is_container,
        };
        let fits_here = !self.breaks(Mutation::ChildTypeCheckedAtFolder) || fits;
        let deeper = self.breaks(Mutation::DirectChildrenReachDeeper);
        match grant.affects {
            Affects::All => (distance == 0 && fits_here) || (distance > 0 && fits),
            Affects::SelfOnly => distance == 0,
            Affects::ChildrenOnly => distance > 0 && fits,
            Affects::SelfAndDirectChildren => {
                (distance == 0 && fits_here) || ((distance == 1 || deeper && distance > 1) && fits)
            }
            Affects::DirectChildrenOnly => (distance == 1 || deeper && distance > 1) && fits,
        }
    }
}

/// Whether a pattern equals the other text or is a wildcard that covers it.
pub(super) fn includes(pattern: &str, other: &str) -> bool {
    let pattern: Vec<&str> = pattern.split('.').collect();
    let other: Vec<&str> = other.split('.').collect();
    match pattern.as_slice() {
        ["*"] => true,
        [namespace, "*"] => other.len() > 1 && other[0] == *namespace,
        [namespace, resource, "*"] => other.len() > 2 && other[0] == *namespace && other[1] == *resource,
        _ => pattern == other,
    }
}
