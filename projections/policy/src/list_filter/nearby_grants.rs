//! Finds a user's grants from the side of the objects: a small container, or the user's own customers.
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
use std::collections::BTreeSet;

/// Up to this many grants are read without looking for a shorter way.
const FEW_GRANTS: usize = 64;

/// A grant to a user or to a group of theirs, with its scope.
pub(super) struct NearbyGrant {
    pub(super) scope: ObjectIx,
    pub(super) entry: Entry,
}

impl Policy {
    /// Returns the grants of a user on a container, above it and below it, except in the customers that are closed to
    /// the user. Returns `None` if the user has fewer grants than there are such objects, so that reading all of their
    /// grants is quicker.
    pub(super) fn nearby_grants(
        &self,
        principal: Principal<'_>,
        root: ObjectIx,
        now: Timestamp,
    ) -> Option<Vec<NearbyGrant>> {
        let lists = subjects_of(principal).filter_map(|subject| self.grant_list_of(subject));
        let grant_count: usize = lists.map(PersistentSet::len).sum();
        if root == ObjectIx::NONE || grant_count <= FEW_GRANTS {
            return None;
        }
        let subtree = self.reachable_subtree(principal, root, grant_count, now)?;
        let objects = subtree.into_iter().chain(self.objects.ancestors(root));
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

    /// Returns a container with all that it holds, apart from the containers that are closed to the user. Returns
    /// `None` if that takes more than `objects_max` objects.
    fn reachable_subtree(
        &self,
        principal: Principal<'_>,
        root: ObjectIx,
        objects_max: usize,
        now: Timestamp,
    ) -> Option<Vec<ObjectIx>> {
        let is_capped = !self.is_above_ceilings(principal, now);
        let mut found = vec![root];
        let mut next = 0;
        let mut has_met_closed = false;
        while let Some(&object) = found.get(next) {
            next += 1;
            let Some(all) = self.objects.children(object) else { continue };
            let open = self.objects.open_children(object).filter(|_| is_capped).unwrap_or(all);
            // A supporter may be excepted by every customer's ceiling, so those are read only if they can matter.
            if open.len() < all.len() && !has_met_closed {
                has_met_closed = true;
                found.extend(self.closed_containers_excepting(principal, root, objects_max)?);
            }
            if found.len() + open.len() > objects_max {
                return None;
            }
            found.extend(open.iter().inspect(|_| work::count(2)));
        }
        Some(found)
    }

    /// Returns the closed containers below `root` on which a ceiling excepts the user. Returns `None` if more than
    /// `ceilings_max` ceilings except the user.
    fn closed_containers_excepting(
        &self,
        principal: Principal<'_>,
        root: ObjectIx,
        ceilings_max: usize,
    ) -> Option<BTreeSet<ObjectIx>> {
        let mut containers = BTreeSet::new();
        let excepting = principal.groups.iter().flat_map(|group| self.ceilings.excepting(*group));
        for (count, ceiling) in excepting.enumerate() {
            if count == ceilings_max {
                return None;
            }
            work::count(1);
            if self.objects.is_closed(ceiling.scope) && self.objects.is_below(ceiling.scope, root) {
                containers.insert(ceiling.scope);
            }
        }
        Some(containers)
    }

    /// Returns the first time after `now` at which one of these grants begins or ends.
    pub(super) fn next_boundary_of(&self, grants: &[NearbyGrant], now: Timestamp) -> Option<Timestamp> {
        let timed = grants.iter().filter(|it| it.entry.flags.is_timed());
        let stored = timed.filter_map(|it| self.grants.get(it.entry.grant));
        let times = stored.flat_map(|grant| [Some(grant.not_before), grant.expires_at.time()]).flatten();
        times.filter(|time| *time > now).min()
    }
}
