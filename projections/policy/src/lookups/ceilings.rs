//! Reads the ceilings.

use crate::{
    Policy,
    containers::index::{GroupIx, KeyIx, ObjectIx},
    state::ceilings::{Ceiling, CeilingOrigin},
    work,
};
use charter_events::{CeilingId, CeilingSet, GroupId, ObjectId, Scope, Slug, UserId};
use std::collections::BTreeSet;

impl Policy {
    /// Returns the terms of a ceiling, as the event that would set them again. Its lists are sorted.
    pub fn ceiling(&self, id: CeilingId) -> Option<CeilingSet> {
        self.ceilings.get(id).map(|ceiling| self.terms_of_ceiling(ceiling))
    }

    /// Returns all ceilings, in the order of their ids.
    pub fn ceilings(&self) -> impl Iterator<Item = CeilingSet> {
        self.ceilings.all().map(|ceiling| self.terms_of_ceiling(ceiling))
    }

    /// Returns the ceilings whose ids come after an id, in the order of their ids.
    pub fn ceilings_after(&self, last: Option<CeilingId>) -> impl Iterator<Item = CeilingSet> {
        self.ceilings.after(last).map(|ceiling| self.terms_of_ceiling(ceiling))
    }

    /// Whether the installation has any ceiling.
    pub fn has_ceilings(&self) -> bool {
        !self.ceilings.is_empty()
    }

    /// Returns when a ceiling got its present terms, and from whom.
    pub fn ceiling_origin(&self, id: CeilingId) -> Option<CeilingOrigin> {
        self.ceilings.get(id).map(|ceiling| ceiling.origin)
    }

    /// Returns the ceilings on exactly this scope, in the order of their ids.
    pub fn ceilings_at(&self, scope: Scope) -> impl Iterator<Item = CeilingSet> {
        let here = self.target(scope).into_iter().flat_map(|target| self.ceilings.at(target.object));
        here.map(|ceiling| self.terms_of_ceiling(ceiling))
    }

    /// Finds a ceiling by its scope and its slug.
    pub fn ceiling_by_slug(&self, scope: Scope, slug: &Slug) -> Option<CeilingSet> {
        let found = self.ceilings.at(self.target(scope)?.object).find(|ceiling| ceiling.slug == *slug)?;
        Some(self.terms_of_ceiling(found))
    }

    /// Returns the ceilings on a scope, on the folders above it and on the platform, the nearest first.
    pub fn ceilings_reaching(&self, scope: Scope) -> impl Iterator<Item = CeilingSet> {
        let over = self.target(scope).into_iter().flat_map(|target| self.ceilings_over(target.object));
        over.map(|ceiling| self.terms_of_ceiling(ceiling))
    }

    /// Returns the ceilings that name a group among those that they bind.
    pub fn ceilings_binding(&self, group: GroupId) -> impl Iterator<Item = CeilingSet> {
        let group = self.group_ix(group);
        group.into_iter().flat_map(|group| self.ceilings.binding(group)).map(|it| self.terms_of_ceiling(it))
    }

    /// Returns the ceilings that except a group.
    pub fn ceilings_excepting(&self, group: GroupId) -> impl Iterator<Item = CeilingSet> {
        let group = self.group_ix(group);
        group.into_iter().flat_map(|group| self.ceilings.excepting(group)).map(|it| self.terms_of_ceiling(it))
    }

    /// Whether a ceiling trusts the managers of a group that it names, because an application made the ceiling, and the
    /// group is not that application's own.
    #[doc(hidden)]
    pub fn ceiling_trusts_managers(&self, ceiling: &CeilingSet, group: GroupId) -> bool {
        self.is_foreign_to_maker(ceiling.integration, group)
    }

    /// Whether a ceiling binds a group and does not [trust its managers](Self::ceiling_trusts_managers). A leaver stays
    /// in such a group, so that they are still capped if they return.
    #[doc(hidden)]
    pub fn ceiling_keeps_members(&self, group: GroupId) -> bool {
        let mut binding = self.group_ix(group).into_iter().flat_map(|group| self.ceilings.binding(group));
        binding.any(|ceiling| !self.is_foreign_to_maker(ceiling.integration, group))
    }

    fn is_foreign_to_maker(&self, maker: Option<UserId>, group: GroupId) -> bool {
        maker.is_some() && maker != self.integration_of_group(group).map(|owner| owner.service)
    }

    /// Whether any ceiling binds a group.
    pub fn is_bound_by_ceiling(&self, group: GroupId) -> bool {
        self.group_ix(group).is_some_and(|group| self.ceilings.binding(group).next().is_some())
    }

    /// Returns the home of a group that holds a customer's members: a ceiling on that home caps all permissions for
    /// everyone, and excepts the group.
    pub fn customer_with_members(&self, group: GroupId) -> Option<ObjectId> {
        let home = self.home_of_group(group)?;
        let group = self.group_ix(group)?;
        let mut on_home = self.ceilings.at(self.target(Scope::Object(home))?.object);
        on_home
            .any(|it| it.keys.is_none() && it.binds.is_none() && it.excepts.contains(&group))
            .then_some(home)
    }

    /// Whether a ceiling on an object, or on a folder above it, binds a user and excepts none of their groups.
    pub fn is_under_folder_ceiling(&self, user: UserId, object: ObjectId) -> bool {
        self.known_principal(user).zip(self.target(Scope::Object(object))).is_some_and(
            |(principal, target)| {
                self.ceilings_over(target.object)
                    .any(|it| it.scope != ObjectIx::NONE && it.applies_to(principal.groups))
            },
        )
    }

    /// Counts the ceilings that an integration has made.
    pub fn ceiling_count_of_integration(&self, service: UserId) -> usize {
        self.ceilings.count_made_by(service)
    }

    fn terms_of_ceiling(&self, ceiling: &Ceiling) -> CeilingSet {
        let entries = ceiling.named_groups().count() + ceiling.keys.as_ref().map_or(0, Vec::len);
        work::count(work::STEPS_OF_VIEW * (1 + entries as u64));
        let groups =
            |all: &Vec<GroupIx>| sorted(all.iter().map(|group| GroupId::new(self.groups.ids.id(group.0))));
        let keys =
            |all: &Vec<KeyIx>| sorted(all.iter().filter_map(|key| self.catalog.key_text(*key)).cloned());
        CeilingSet {
            ceiling: ceiling.id,
            slug: ceiling.slug.clone(),
            scope: self.scope_of(ceiling.scope),
            permissions: ceiling.keys.as_ref().map(keys),
            binds: ceiling.binds.as_ref().map(groups),
            excepts: groups(&ceiling.excepts),
            integration: ceiling.integration,
        }
    }
}

fn sorted<T: Ord>(items: impl Iterator<Item = T>) -> Vec<T> {
    items.collect::<BTreeSet<T>>().into_iter().collect()
}
