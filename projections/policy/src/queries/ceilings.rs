//! Reads the ceilings.

use crate::{
    Policy,
    containers::index::{GroupIx, KeyIx},
    state::ceilings::Ceiling,
};
use charter_events::{CeilingId, CeilingSet, GroupId};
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

    fn terms_of_ceiling(&self, ceiling: &Ceiling) -> CeilingSet {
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
