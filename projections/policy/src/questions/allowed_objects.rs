//! The objects of a type on which a user has a permission. Candidates come from the grants to the user and their
//! groups, and from what these reach. Each is then evaluated.
//!
//! Collecting the candidates costs the same for every page. So where they are many, a scan of the type's objects from
//! the start of the page takes turns with it, and the one that ends first gives the page.

use super::{
    evaluator::{Evaluator, Principal, RequestedPermission},
    who_can::{first_index_after, object_at, object_position},
};
use crate::{
    AllowedObjects, Page, Policy, Position,
    containers::{
        index::{ObjectIx, TypeIx},
        persistent_set::PersistentSet,
    },
    state::{ancestry::Ancestry, entries::GrantFlags},
};
use charter_events::{Affects, ObjectId, PermissionKey, Timestamp, UserId};
use std::ops::ControlFlow;

/// A collection of at most this many grants and objects ends before the scan begins.
const VISITS_BEFORE_SCAN: u64 = 512;
/// How many grants and objects the collection visits in about the time of one evaluation.
const VISITS_PER_EVALUATION: u64 = 8;

/// A page of [`AllowedObjects`] by their positions, which [`Policy::listed_objects`] reads without a search.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct AllowedPositions {
    /// Whether the user has the permission on all objects of the type.
    pub all: bool,
    /// The objects of this page, in order of creation.
    pub positions: Vec<Position>,
    /// Where the next page continues, if there is one.
    pub next: Option<Position>,
}

/// Evaluates objects in order, until it has a page.
struct Scan<I> {
    /// For each further object: itself, if it is allowed.
    evaluations: I,
    allowed: Vec<ObjectIx>,
    limit: usize,
    /// The value of `collection_visits` at which the next object is evaluated.
    next_turn: u64,
    collection_visits: u64,
}

impl<I: Iterator<Item = Option<ObjectIx>>> Scan<I> {
    /// Counts a grant or object that the collection visits. Breaks once the scan knows the page, and whether another
    /// page follows.
    #[inline]
    fn count_visit(&mut self) -> ControlFlow<()> {
        self.collection_visits += 1;
        if self.collection_visits < self.next_turn { ControlFlow::Continue(()) } else { self.take_turn() }
    }

    /// Inlined, the evaluator would slow the short loops of the collection.
    #[inline(never)]
    fn take_turn(&mut self) -> ControlFlow<()> {
        self.next_turn += VISITS_PER_EVALUATION;
        let Some(evaluated) = self.evaluations.next() else { return ControlFlow::Break(()) };
        self.allowed.extend(evaluated);
        if self.allowed.len() > self.limit { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    }
}

impl Policy {
    /// Returns the objects of a type on which a user has a permission. For an administrator `all` is set, and all
    /// objects of the type are returned page by page.
    pub fn allowed_objects(
        &self,
        user: UserId,
        key: &PermissionKey,
        object_type: &str,
        now: Timestamp,
        page: Page,
    ) -> AllowedObjects {
        self.allowed_objects_counted(user, key, object_type, now, page).0
    }

    /// Does the same as [`Policy::allowed_objects`] and counts the entries and candidates visited.
    pub fn allowed_objects_counted(
        &self,
        user: UserId,
        key: &PermissionKey,
        object_type: &str,
        now: Timestamp,
        page: Page,
    ) -> (AllowedObjects, u64) {
        let (found, visits) = self.find_allowed(user, key, object_type, now, page);
        (self.with_ids(found), visits)
    }

    /// Does the same as [`Policy::allowed_objects`], and returns positions.
    pub fn allowed_positions(
        &self,
        user: UserId,
        key: &PermissionKey,
        object_type: &str,
        now: Timestamp,
        page: Page,
    ) -> AllowedPositions {
        self.find_allowed(user, key, object_type, now, page).0
    }

    fn find_allowed(
        &self,
        user: UserId,
        key: &PermissionKey,
        object_type: &str,
        now: Timestamp,
        page: Page,
    ) -> (AllowedPositions, u64) {
        let mut evaluator = Evaluator::new(self, now);
        let (Some(principal), Some(requested)) =
            (self.active_principal(user), self.registered_permission(key))
        else {
            return (AllowedPositions::default(), evaluator.visited);
        };
        if evaluator.allows_everywhere(principal, requested) {
            return (self.all_positions(object_type, page), evaluator.visited);
        }
        let Some(type_ix) = self.catalog.type_ix(object_type) else {
            return (AllowedPositions::default(), evaluator.visited);
        };
        let from = ObjectIx(first_index_after(page.after));
        let of_type = self.objects.of_type(type_ix);
        let mut is_allowed = |object: &ObjectIx| {
            evaluator.visited += 1;
            self.target_of_object(*object)
                .is_some_and(|target| evaluator.evaluate(principal, requested, target).allowed())
        };
        let in_order = of_type.into_iter().flat_map(|objects| objects.range_from(&from));
        // Interleave the scan with the collection only if the page is too small for all objects of the type. Otherwise
        // the scan could never stop early.
        let takes_turns = page.limit < of_type.map_or(0, PersistentSet::len);
        let mut scan = Scan {
            evaluations: in_order.map(|object| is_allowed(&object).then_some(object)),
            allowed: Vec::new(),
            limit: page.limit,
            next_turn: if takes_turns { VISITS_BEFORE_SCAN + VISITS_PER_EVALUATION } else { u64::MAX },
            collection_visits: 0,
        };
        let reached = self.reached_objects(principal, requested, type_ix, now, &mut || scan.count_visit());
        let collection_visits = scan.collection_visits;
        let result = match reached {
            ControlFlow::Break(()) => {
                page_of(scan.allowed.into_iter().chain(scan.evaluations.flatten()), page.limit)
            }
            ControlFlow::Continue(mut objects) => {
                objects.retain(|object| *object >= from);
                objects.sort_unstable();
                objects.dedup();
                page_of(objects.into_iter().filter(is_allowed), page.limit)
            }
        };
        (result, evaluator.visited + collection_visits)
    }

    fn with_ids(&self, page: AllowedPositions) -> AllowedObjects {
        let objects =
            page.positions.into_iter().map(|position| self.object_id(object_at(position))).collect();
        AllowedObjects { all: page.all, objects, next: page.next }
    }

    /// Returns what the active allow grants of the key, to the user and their groups, reach: in no particular order,
    /// and maybe twice. Breaks if `on_visit` does, and at a global grant, which reaches all objects.
    fn reached_objects(
        &self,
        principal: Principal<'_>,
        requested: RequestedPermission<'_>,
        type_ix: TypeIx,
        now: Timestamp,
        on_visit: &mut impl FnMut() -> ControlFlow<()>,
    ) -> ControlFlow<(), Vec<ObjectIx>> {
        let evaluator = Evaluator::new(self, now);
        let mut scopes = Vec::new();
        self.grants_of_principal(principal).try_for_each(|(subject, grant)| {
            on_visit()?;
            if evaluator.might_allow(grant.entry(subject), requested) {
                let Some(scope) = grant.scope.to_option() else { return ControlFlow::Break(()) };
                scopes.push((scope, grant.flags));
            }
            ControlFlow::Continue(())
        })?;
        // Load the scopes' nodes in a separate, tight loop, so that the processor can overlap their cache misses.
        let mut objects = Vec::new();
        for (scope, flags) in scopes {
            let Some(node) = self.objects.node(scope) else { continue };
            if node.object_type() == type_ix {
                objects.push(scope);
            }
            if node.is_container() {
                self.collect_below(scope, flags, type_ix, &mut objects, on_visit)?;
            }
        }
        ControlFlow::Continue(objects)
    }

    /// Collects the objects of a type below a folder that a grant on it can reach. It can't reach an object that does
    /// not inherit, nor what lies in that object.
    fn collect_below(
        &self,
        folder: ObjectIx,
        flags: GrantFlags,
        type_ix: TypeIx,
        objects: &mut Vec<ObjectIx>,
        on_visit: &mut impl FnMut() -> ControlFlow<()>,
    ) -> ControlFlow<()> {
        let is_recursive = matches!(flags.reach().affects, Affects::All | Affects::ChildrenOnly);
        if flags.reach().affects == Affects::SelfOnly {
            return ControlFlow::Continue(());
        }
        let mut pending = vec![folder];
        while let Some(folder) = pending.pop() {
            for child in self.objects.contents(folder) {
                on_visit()?;
                let Some(node) = self.objects.node(child).filter(|node| node.inherits) else { continue };
                if node.object_type() == type_ix {
                    objects.push(child);
                }
                if is_recursive && node.is_container() {
                    pending.push(child);
                }
            }
        }
        ControlFlow::Continue(())
    }

    /// Returns the first objects of a list that is in the order of creation.
    pub(crate) fn page_of_ids(&self, ids: impl Iterator<Item = ObjectId>, limit: usize) -> AllowedObjects {
        self.with_ids(page_of(ids.filter_map(|id| self.objects.find(id)), limit))
    }

    /// Returns a page of the objects of a type that meet a condition. The cost follows the number of all of them.
    pub(crate) fn objects_where(
        &self,
        object_type: &str,
        page: Page,
        condition: impl Fn(ObjectId) -> bool,
    ) -> AllowedObjects {
        let of_type = self.catalog.type_ix(object_type).and_then(|ix| self.objects.of_type(ix));
        let from = ObjectIx(first_index_after(page.after));
        let rest = of_type.into_iter().flat_map(|objects| objects.range_from(&from));
        self.with_ids(page_of(rest.filter(|ix| condition(self.object_id(*ix))), page.limit))
    }

    /// Returns a page of all objects of a type, as for an administrator.
    pub(crate) fn all_objects(&self, object_type: &str, page: Page) -> AllowedObjects {
        self.with_ids(self.all_positions(object_type, page))
    }

    fn all_positions(&self, object_type: &str, page: Page) -> AllowedPositions {
        let of_type = self.catalog.type_ix(object_type).and_then(|ix| self.objects.of_type(ix));
        let from = ObjectIx(first_index_after(page.after));
        let rest =
            of_type.into_iter().flat_map(|objects: &PersistentSet<ObjectIx>| objects.range_from(&from));
        AllowedPositions { all: true, ..page_of(rest, page.limit) }
    }
}

/// Returns the first objects of a list, and where to continue if there are more.
fn page_of(mut objects: impl Iterator<Item = ObjectIx>, limit: usize) -> AllowedPositions {
    let positions: Vec<Position> = objects.by_ref().take(limit).map(object_position).collect();
    let more = positions.len() == limit && objects.next().is_some();
    AllowedPositions { all: false, next: positions.last().copied().filter(|_| more), positions }
}
