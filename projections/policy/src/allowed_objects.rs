//! The objects of a type on which a user has a permission. Candidates come from the grants to the user and their
//! groups, and from what these reach. Each is then evaluated. Never looks at all objects, unless a global grant reaches
//! them all.

use crate::{
    AllowedObjects, Page, Policy,
    ancestry::Ancestry,
    entries::GrantFlags,
    evaluator::{Evaluator, Principal, RequestedPermission},
    index::{ObjectIx, TypeIx},
    persistent_set::PersistentSet,
    who_can::{first_index_after, object_position},
};
use charter_events::{Affects, ObjectId, PermissionKey, Timestamp, UserId};

/// The objects of one type that the grants to a principal reach.
enum ReachedObjects {
    /// All objects: one of the grants is global.
    All,
    /// These objects, in no particular order; an object may occur twice.
    Some(Vec<ObjectIx>),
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
        let mut evaluator = Evaluator::new(self, now);
        let (Some(principal), Some(requested)) =
            (self.active_principal(user), self.registered_permission(key))
        else {
            return (AllowedObjects::default(), evaluator.visited);
        };
        if evaluator.is_administrator(principal, requested) {
            return (self.all_objects(object_type, page), evaluator.visited);
        }
        let Some(type_ix) = self.catalog.type_ix(object_type) else {
            return (AllowedObjects::default(), evaluator.visited);
        };
        let from = ObjectIx(first_index_after(page.after));
        let result = match self.reached_objects(&mut evaluator, principal, requested, type_ix) {
            ReachedObjects::All => {
                let objects = self.objects.of_type(type_ix).into_iter();
                let candidates = objects.flat_map(|objects| objects.range_from(&from));
                self.filter_allowed(&mut evaluator, principal, requested, candidates, page.limit)
            }
            ReachedObjects::Some(mut objects) => {
                objects.retain(|object| *object >= from);
                objects.sort_unstable();
                objects.dedup();
                self.filter_allowed(&mut evaluator, principal, requested, objects.into_iter(), page.limit)
            }
        };
        (result, evaluator.visited)
    }

    fn filter_allowed<'p>(
        &'p self,
        evaluator: &mut Evaluator<'p>,
        principal: Principal<'p>,
        requested: RequestedPermission<'p>,
        candidates: impl Iterator<Item = ObjectIx>,
        limit: usize,
    ) -> AllowedObjects {
        let allowed = candidates.filter(|object| {
            evaluator.visited += 1;
            self.target_of_object(*object)
                .is_some_and(|target| evaluator.evaluate(principal, requested, target).allowed())
        });
        self.page_of_objects(allowed, limit)
    }

    /// Returns the first objects of a list, and where to continue if there are more.
    fn page_of_objects(&self, mut objects: impl Iterator<Item = ObjectIx>, limit: usize) -> AllowedObjects {
        let rows: Vec<ObjectIx> = objects.by_ref().take(limit).collect();
        let more = rows.len() == limit && objects.next().is_some();
        AllowedObjects {
            all: false,
            next: rows.last().filter(|_| more).map(|last| object_position(*last)),
            objects: rows.into_iter().map(|ix| self.object_id(ix)).collect(),
        }
    }

    /// Returns what the active allow grants of the key, to the user and their groups, reach.
    fn reached_objects(
        &self,
        evaluator: &mut Evaluator<'_>,
        principal: Principal<'_>,
        requested: RequestedPermission<'_>,
        type_ix: TypeIx,
    ) -> ReachedObjects {
        let mut scopes = Vec::new();
        for (subject, grant) in self.grants_of_principal(principal) {
            evaluator.visited += 1;
            if evaluator.might_allow(grant.entry(subject), requested) {
                let Some(scope) = grant.scope.to_option() else { return ReachedObjects::All };
                scopes.push((scope, grant.flags));
            }
        }
        // In a short loop of their own, the nodes of many scopes are loaded at the same time.
        let mut objects = Vec::new();
        for (scope, flags) in scopes {
            let Some(node) = self.objects.node(scope) else { continue };
            if node.object_type() == type_ix {
                objects.push(scope);
            }
            if node.is_folder() {
                self.collect_below(evaluator, scope, flags, type_ix, &mut objects);
            }
        }
        ReachedObjects::Some(objects)
    }

    /// Collects the objects of a type below a folder that a grant on it can reach. It can't reach an object that does
    /// not inherit, nor what lies in that object.
    fn collect_below(
        &self,
        evaluator: &mut Evaluator<'_>,
        folder: ObjectIx,
        flags: GrantFlags,
        type_ix: TypeIx,
        objects: &mut Vec<ObjectIx>,
    ) {
        let is_recursive = matches!(flags.reach().affects, Affects::All | Affects::ChildrenOnly);
        if flags.reach().affects == Affects::SelfOnly {
            return;
        }
        let mut pending = vec![folder];
        while let Some(folder) = pending.pop() {
            for child in self.objects.contents(folder) {
                evaluator.visited += 1;
                let Some(node) = self.objects.node(child).filter(|node| node.inherits) else { continue };
                if node.object_type() == type_ix {
                    objects.push(child);
                }
                if is_recursive && node.is_folder() {
                    pending.push(child);
                }
            }
        }
    }

    /// Returns the first objects of a list that is in the order of creation.
    pub(crate) fn page_of_ids(&self, ids: impl Iterator<Item = ObjectId>, limit: usize) -> AllowedObjects {
        self.page_of_objects(ids.filter_map(|id| self.objects.find(id)), limit)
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
        self.page_of_objects(rest.filter(|ix| condition(self.object_id(*ix))), page.limit)
    }

    /// Returns a page of all objects of a type, as for an administrator.
    pub(crate) fn all_objects(&self, object_type: &str, page: Page) -> AllowedObjects {
        let of_type = self.catalog.type_ix(object_type).and_then(|ix| self.objects.of_type(ix));
        let from = ObjectIx(first_index_after(page.after));
        let rest =
            of_type.into_iter().flat_map(|objects: &PersistentSet<ObjectIx>| objects.range_from(&from));
        AllowedObjects { all: true, ..self.page_of_objects(rest, page.limit) }
    }
}
