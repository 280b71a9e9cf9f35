//! Ceilings, as `docs/administer/ceilings.md` describes them. The model knows no ceilings of integrations.

use super::{Target, World};
use charter_events::{CeilingId, CeilingSet, GroupId, ObjectId, PermissionKey, Scope, Timestamp, UserId};
use std::collections::BTreeSet;

impl World {
    /// Returns the ceilings that cap a permission on a target, unless the user is an administrator.
    pub fn ceilings_capping(&self, user: UserId, key: &PermissionKey, target: Target) -> BTreeSet<CeilingId> {
        let capping = self.ceilings.iter().filter(|ceiling| {
            self.is_about(ceiling, user, key) && self.is_at_or_above(ceiling.scope, object_of(target))
        });
        capping.map(|ceiling| ceiling.ceiling).collect()
    }

    /// Whether a ceiling that binds groups caps a permission anywhere in the scope of a target.
    pub(super) fn is_capped_inside(&self, user: UserId, key: &PermissionKey, target: Target) -> bool {
        let scope = object_of(target).map_or(Scope::Global, Scope::Object);
        self.ceilings.iter().any(|ceiling| {
            ceiling.binds.is_some()
                && self.is_about(ceiling, user, key)
                && self.is_at_or_above(scope, ceiling.scope.object())
        })
    }

    /// Whether the user has a permission by a platform-wide wildcard, and a ceiling caps it somewhere.
    pub fn has_capped_wildcard(&self, user: UserId, key: &PermissionKey, now: Timestamp) -> bool {
        self.ceilings.iter().any(|ceiling| self.is_about(ceiling, user, key))
            && self.is_active(user)
            && self.keys.contains(key)
            && self.grants.iter().any(|grant| self.is_administrators(grant, user, key, now))
            && !self.is_above_ceilings(user, now)
    }

    /// Whether the user has the grant of an administrator.
    pub fn is_above_ceilings(&self, user: UserId, now: Timestamp) -> bool {
        self.grants.iter().any(|grant| {
            (self.addressed_to_user(grant, user) || self.addressed_to_group_of(grant, user))
                && grant.scope == Scope::Global
                && self.is_grant_active(grant, now)
                && self.wildcard_covers(&grant.content, "*")
        })
    }

    fn is_about(&self, ceiling: &CeilingSet, user: UserId, key: &PermissionKey) -> bool {
        let is_in = |named: &Vec<GroupId>| {
            self.groups.iter().any(|group| named.contains(&group.id) && group.members.contains(&user))
        };
        ceiling.permissions.as_ref().is_none_or(|keys| keys.contains(key))
            && ceiling.binds.as_ref().is_none_or(is_in)
            && !is_in(&ceiling.excepts)
    }

    /// Whether a scope is the platform, an object, or a folder above the object.
    pub fn is_at_or_above(&self, scope: Scope, object: Option<ObjectId>) -> bool {
        let found = self.objects.iter().find(|known| Some(known.id) == object);
        scope.object() == object || found.is_some_and(|known| self.is_at_or_above(scope, known.parent))
    }
}

const fn object_of(target: Target) -> Option<ObjectId> {
    match target {
        Target::Global => None,
        Target::At(object) | Target::Below { folder: object, .. } => Some(object),
    }
}
