//! Finds a user's grants from the side of a small container.
//!
//! All users of an application share the grants to its built-in group. So one customer who shares much with that group
//! would slow down the filters of all other customers, if those always began at the user's grants.

use crate::{
    Policy,
    containers::{index::ObjectIx, persistent_set::PersistentSet},
    questions::evaluator::{Principal, subjects_of},
    state::{ancestry::Ancestry, entries::Entry},
    work,
};
use charter_events::Timestamp;

/// Up to this many grants are read without looking for a shorter way.
const FEW_GRANTS: usize = 64;

/// A grant to a user or to a group of theirs, with its scope.
pub(super) struct NearbyGrant {
    pub(super) scope: ObjectIx,
    pub(super) entry: Entry,
}

impl Policy {
    /// Returns the grants of a user on a container, above it and below it. Returns `None` if the user has fewer grants
    /// than the container has objects, so that reading all of their grants is quicker.
    pub(super) fn nearby_grants(&self, principal: Principal<'_>, root: ObjectIx) -> Option<Vec<NearbyGrant>> {
        let lists = subjects_of(principal).filter_map(|subject| self.grant_list_of(subject));
        let grant_count: usize = lists.map(PersistentSet::len).sum();
        if root == ObjectIx::NONE || grant_count <= FEW_GRANTS {
            return None;
        }
        let objects = self.small_subtree(root, grant_count)?.into_iter().chain(self.objects.ancestors(root));
        let on_objects = objects.filter_map(|object| Some((object, &self.objects.node(object)?.entries)));
        let mut grants = Vec::new();
        for (scope, entries) in on_objects.chain([(ObjectIx::NONE, &self.global)]) {
            for subject in subjects_of(principal).take_while(|_| !entries.is_empty()) {
                work::count(1);
                grants.extend(entries.addressed_to(subject).map(|entry| NearbyGrant { scope, entry }));
            }
        }
        Some(grants)
    }

    /// Returns a container with all that it holds, unless that is more than `objects_max`.
    fn small_subtree(&self, root: ObjectIx, objects_max: usize) -> Option<Vec<ObjectIx>> {
        let mut found = vec![root];
        let mut next = 0;
        while let Some(&object) = found.get(next) {
            if found.len() + self.objects.children(object).map_or(0, PersistentSet::len) > objects_max {
                return None;
            }
            found.extend(self.objects.contents(object));
            next += 1;
        }
        Some(found)
    }

    /// Returns the first time after `now` at which one of these grants begins or ends.
    pub(super) fn next_boundary_of(&self, grants: &[NearbyGrant], now: Timestamp) -> Option<Timestamp> {
        let timed = grants.iter().filter(|it| it.entry.flags.is_timed());
        let stored = timed.filter_map(|it| self.grants.get(it.entry.grant));
        let times = stored.flat_map(|grant| [Some(grant.not_before), grant.expires_at.time()]).flatten();
        times.filter(|time| *time > now).min()
    }
}
