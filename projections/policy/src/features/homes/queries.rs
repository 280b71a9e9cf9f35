//! What belongs to a home.

use crate::{Policy, work};
use charter_events::{GroupId, ObjectId, Offset, RoleId, Scope, Slug, SlugInHome};
use imbl::OrdMap;
use std::ops::Bound;

impl Policy {
    /// Whether any folder was ever made a home.
    #[inline]
    pub fn has_homes(&self) -> bool {
        !self.features.homes.declared_at.is_empty()
    }

    /// Whether a folder was made a home.
    pub fn is_home(&self, folder: ObjectId) -> bool {
        self.features.homes.declared_at.contains_key(&folder)
    }

    /// Returns the homes among an object and the folders above it, the nearest first.
    pub fn homes_around(&self, object: ObjectId) -> impl Iterator<Item = ObjectId> {
        let upwards = self.has_homes().then(|| std::iter::once(object).chain(self.ancestors(object)));
        upwards.into_iter().flatten().filter(|folder| self.is_home(*folder))
    }

    /// Returns the homes among an object and all that lies below it.
    pub fn homes_within(&self, object: ObjectId) -> impl Iterator<Item = ObjectId> {
        let downwards = self.has_homes().then(|| std::iter::once(object).chain(self.subtree(object)));
        downwards.into_iter().flatten().filter(|folder| self.is_home(*folder))
    }

    /// Returns the home of the group or role with this stored slug.
    pub fn home_of_slug(&self, stored: &str) -> Option<ObjectId> {
        SlugInHome::parse(stored).map(|slug| slug.home).filter(|folder| self.is_home(*folder))
    }

    /// Returns the folder that a group belongs to.
    pub fn home_of_group(&self, group: GroupId) -> Option<ObjectId> {
        self.home_of_slug(self.has_homes().then(|| self.group(group))??.slug.as_str())
    }

    /// Returns the folder that a role belongs to.
    pub fn home_of_role(&self, role: RoleId) -> Option<ObjectId> {
        self.home_of_slug(self.has_homes().then(|| self.role(role))??.slug.as_str())
    }

    /// Returns where `core.group.*` is asked for a group: on its home, or else platform-wide.
    pub fn scope_of_group(&self, group: GroupId) -> Scope {
        self.home_of_group(group).map_or(Scope::Global, Scope::Object)
    }

    /// Returns where `core.role.*` is asked for a role: on its home, or else platform-wide.
    pub fn scope_of_role(&self, role: RoleId) -> Scope {
        self.home_of_role(role).map_or(Scope::Global, Scope::Object)
    }

    /// Returns the groups of a home, in the order of their slugs.
    pub fn groups_of_home(&self, home: ObjectId) -> impl Iterator<Item = GroupId> {
        named_after(&self.groups.slugs, home).into_iter().map(|ix| self.group_id(ix))
    }

    /// Returns the roles of a home, in the order of their slugs.
    pub fn roles_of_home(&self, home: ObjectId) -> impl Iterator<Item = RoleId> {
        named_after(&self.roles.slugs, home).into_iter().map(|ix| self.role_id(ix))
    }

    /// Returns the homes that exist, in the order of their ids.
    pub fn homes(&self) -> impl Iterator<Item = ObjectId> {
        let declared = self.features.homes.declared_at.keys().copied().inspect(|_| work::count(1));
        declared.filter(|home| self.type_of_object(*home).is_some())
    }

    /// Whether a command for a user must leave a customer a permanent holder of `core.grant.manage`.
    pub fn keeps_administrator(&self, home: ObjectId) -> bool {
        self.features.homes.rules.get(&home).is_some_and(|rule| rule.keeps_administrator)
    }

    /// Returns the last event that said whether a customer keeps an administrator.
    pub fn home_rule_set_at(&self, home: ObjectId) -> Option<Offset> {
        self.features.homes.rules.get(&home).map(|rule| rule.set_at)
    }

    /// Whether any customer was ever told to keep an administrator.
    pub fn has_home_rules(&self) -> bool {
        !self.features.homes.rules.is_empty()
    }

    /// Whether a folder has any group or role.
    pub fn has_groups_or_roles(&self, home: ObjectId) -> bool {
        self.groups_of_home(home).next().is_some() || self.roles_of_home(home).next().is_some()
    }
}

fn named_after<Ix: Copy>(slugs: &OrdMap<Slug, Ix>, home: ObjectId) -> Vec<Ix> {
    let prefix = SlugInHome { home, local: "" }.to_string();
    let from_prefix = slugs.range::<_, str>((Bound::Included(prefix.as_str()), Bound::Unbounded));
    let found = from_prefix.take_while(|(slug, _)| slug.as_str().starts_with(&prefix));
    found.inspect(|_| work::count(1)).map(|(_, ix)| *ix).collect()
}
