//! The one tree in which a summary names places: that of the second state, with the objects that it lacks in the
//! folders that they had in the first. [`ObjectIx::NONE`] is the global scope, and its root.

use super::{
    pair::{PolicyPair, Side},
    states::{IndexMap, States},
};
use crate::{containers::index::ObjectIx, state::ancestry::Ancestry};
use std::collections::BTreeSet;

pub(super) struct Tree<'s, 'p> {
    states: &'s States<'p>,
    /// The objects that don't follow their folder: they were moved, sealed or unsealed, or only one state has them.
    pub(super) displaced: BTreeSet<ObjectIx>,
    /// The objects that only the first state has, by their folder.
    removed: IndexMap<ObjectIx, Vec<ObjectIx>>,
}

impl<'s, 'p> Tree<'s, 'p> {
    pub(super) fn new(states: &'s States<'p>) -> Self {
        let mut tree = Self { states, displaced: BTreeSet::new(), removed: IndexMap::default() };
        let exists_in =
            |object| PolicyPair::BOTH.map(|side| states.policy(side).objects.node(object).is_some());
        for changed in states.pair.changed_objects() {
            let folder = tree.parent(changed.object);
            if states.policy(Side::After).objects.node(changed.object).is_none() {
                tree.removed.entry(folder).or_default().push(changed.object);
            }
            let comes_with_folder =
                changed.created_or_deleted && exists_in(folder) == exists_in(changed.object);
            if !comes_with_folder {
                tree.displaced.insert(changed.object);
            }
        }
        tree
    }

    pub(super) fn parent(&self, object: ObjectIx) -> ObjectIx {
        self.states.node(object).map_or(ObjectIx::NONE, |node| node.parent)
    }

    pub(super) fn children(&self, folder: ObjectIx) -> Vec<ObjectIx> {
        let existing = self.states.policy(Side::After).objects.contents(folder);
        existing.chain(self.removed.get(&folder).into_iter().flatten().copied()).collect()
    }

    /// Returns a scope and all above it, nearest first.
    pub(super) fn path(&self, scope: ObjectIx) -> impl Iterator<Item = ObjectIx> {
        std::iter::successors(Some(scope), |object| object.to_option().map(|object| self.parent(object)))
    }

    /// Returns for each folder the children on the way to some scopes.
    pub(super) fn ways_to(
        &self,
        scopes: impl Iterator<Item = ObjectIx>,
    ) -> IndexMap<ObjectIx, BTreeSet<ObjectIx>> {
        let mut ways = IndexMap::<ObjectIx, BTreeSet<ObjectIx>>::default();
        for scope in scopes {
            for object in self.path(scope).filter_map(ObjectIx::to_option) {
                if !ways.entry(self.parent(object)).or_default().insert(object) {
                    break;
                }
            }
        }
        ways
    }
}
