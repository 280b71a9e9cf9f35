//! Holding: which permissions a user lacks over the whole reach of a grant, now and until it expires.

use super::{Mutation, Target, World, evaluator::includes};
use charter_events::{
    Affects, ChildTypes, Content, Effect, Pattern, PermissionKey, Scope, Timestamp, UserId,
};
use std::collections::BTreeSet;

/// A scope, and how far a grant on it reaches.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Coverage {
    pub scope: Scope,
    pub affects: Affects,
    pub child_types: ChildTypes,
}

impl Coverage {
    /// Returns a scope with everything below it.
    pub const fn whole(scope: Scope) -> Self {
        Self { scope, affects: Affects::All, child_types: ChildTypes::All }
    }
}

/// The missing permissions.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Missing {
    /// The user holds everything.
    Nothing,
    /// The user lacks these permissions now.
    Now(BTreeSet<Pattern>),
    /// The user holds everything now, but lacks these permissions at some later time.
    Later(BTreeSet<Pattern>),
}

impl World {
    /// Returns the permissions of `content` that the user lacks over this reach at this time.
    pub fn missing(
        &self,
        user: UserId,
        content: &[Pattern],
        coverage: Coverage,
        now: Timestamp,
    ) -> BTreeSet<Pattern> {
        if self.holds_everything(user, now) {
            return BTreeSet::new();
        }
        let targets = self.targets(coverage.scope, coverage.affects, coverage.child_types);
        content
            .iter()
            .filter(|item| !targets.iter().all(|target| self.holds(user, item, *target, now)))
            .cloned()
            .collect()
    }

    /// Also checks every later change before the end. Without an end, it checks all later changes.
    pub fn missing_until(
        &self,
        user: UserId,
        content: &[Pattern],
        coverage: Coverage,
        end: Option<Timestamp>,
        now: Timestamp,
    ) -> Missing {
        let missing = self.missing(user, content, coverage, now);
        if !missing.is_empty() {
            return Missing::Now(missing);
        }
        if self.holds_everything(user, now) || self.breaks(Mutation::HoldingIgnoresLaterChanges) {
            return Missing::Nothing;
        }
        let later: BTreeSet<Pattern> = self
            .changes(user)
            .into_iter()
            .filter(|time| *time > now && end.is_none_or(|end| *time < end))
            .flat_map(|time| self.missing(user, content, coverage, time))
            .collect();
        if later.is_empty() { Missing::Nothing } else { Missing::Later(later) }
    }

    /// Returns every time at which a grant of the user or their groups starts or expires.
    fn changes(&self, user: UserId) -> BTreeSet<Timestamp> {
        self.grants
            .iter()
            .filter(|grant| self.addressed_to_user(grant, user) || self.addressed_to_group_of(grant, user))
            .flat_map(|grant| {
                let begin = grant.not_before.filter(|_| !self.breaks(Mutation::HoldingIgnoresBeginnings));
                [begin, grant.expires_at]
            })
            .flatten()
            .collect()
    }

    fn holds_everything(&self, user: UserId, now: Timestamp) -> bool {
        let active = self.users.iter().any(|u| u.id == user && u.active);
        active
            && self.grants.iter().any(|grant| {
                (self.addressed_to_user(grant, user) || self.addressed_to_group_of(grant, user))
                    && grant.scope == Scope::Global
                    && grant.expires_at.is_none()
                    && self.is_grant_active(grant, now)
                    && self.wildcard_covers(&grant.content, "*")
            })
    }

    /// Returns the targets on which a grant must be held.
    fn targets(&self, scope: Scope, affects: Affects, child_types: ChildTypes) -> Vec<Target> {
        let Scope::Object(id) = scope else { return vec![Target::Global] };
        let is_container = self.is_container(id);
        if !is_container || self.breaks(Mutation::HoldingChecksFolderOnly) {
            return vec![Target::At(id)];
        }
        let mut targets = Vec::new();
        if matches!(affects, Affects::All | Affects::SelfOnly | Affects::SelfAndDirectChildren) {
            targets.push(Target::At(id));
        }
        let levels: &[usize] = match affects {
            Affects::All | Affects::ChildrenOnly => &[1, 2],
            Affects::SelfAndDirectChildren | Affects::DirectChildrenOnly => &[1],
            Affects::SelfOnly => &[],
        };
        for levels in levels {
            if child_types != ChildTypes::Objects {
                targets.push(Target::Below { folder: id, levels: *levels, is_container: true });
            }
            if child_types != ChildTypes::Containers {
                targets.push(Target::Below { folder: id, levels: *levels, is_container: false });
            }
        }
        targets
    }

    fn holds(&self, user: UserId, item: &Pattern, target: Target, now: Timestamp) -> bool {
        if let Some(key) = item.as_key() {
            return self.holds_key(user, &key, target, now);
        }
        let active = self.users.iter().any(|u| u.id == user && u.active);
        let keys = self.keys.iter().filter(|key| self.matches(item, key));
        let mut keys = keys.map(|key| self.holds_key(user, key, target, now));
        active
            && (self.breaks(Mutation::HoldingNeedsNoWildcard) || self.has_wildcard(user, item, target, now))
            && (self.breaks(Mutation::HoldingNeedsWildcardOnly) || keys.all(|held| held))
    }

    fn holds_key(&self, user: UserId, key: &PermissionKey, target: Target, now: Timestamp) -> bool {
        self.check(user, key, target, now).allowed
            && (!self.is_capped_inside(user, key, target) || self.is_above_ceilings(user, now))
    }

    /// Whether an active allow of the user gives a wildcard that covers the item. The allow must be global, or apply to
    /// the target from a scope above it.
    fn has_wildcard(&self, user: UserId, item: &Pattern, target: Target, now: Timestamp) -> bool {
        let scope_chain = self.scope_chain(target);
        let is_container = match target {
            Target::Global => false,
            Target::At(id) => self.is_container(id),
            Target::Below { is_container, .. } => is_container,
        };
        self.grants.iter().any(|grant| {
            let applies = grant.scope == Scope::Global
                || scope_chain.iter().any(|(scope, distance)| {
                    *scope == grant.scope && self.reaches(grant, *distance, is_container)
                });
            applies
                && grant.effect == Effect::Allow
                && (self.addressed_to_user(grant, user) || self.addressed_to_group_of(grant, user))
                && self.is_grant_active(grant, now)
                && self.wildcard_covers(&grant.content, item.as_str())
        })
    }

    pub(super) fn wildcard_covers(&self, content: &Content, item: &str) -> bool {
        let Content::Role(id) = content else { return false };
        self.roles
            .iter()
            .filter(|role| role.id == *id)
            .flat_map(|role| &role.permissions)
            .any(|pattern| pattern.as_str().ends_with('*') && includes(pattern.as_str(), item))
    }
}
