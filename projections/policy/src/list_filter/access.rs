//! One permission of one user, asked of the evaluator for objects and for what a folder says about its contents.

use crate::{
    Policy,
    containers::index::ObjectIx,
    questions::evaluator::{Evaluator, Principal, RequestedPermission, Target},
    state::entries::Entry,
};
use charter_events::{Effect, Timestamp};
use std::collections::BTreeSet;

/// A registered permission of an active user, at one time.
#[derive(Debug, Clone, Copy)]
pub(super) struct Access<'p> {
    pub(super) policy: &'p Policy,
    pub(super) principal: Principal<'p>,
    pub(super) requested: RequestedPermission<'p>,
    pub(super) now: Timestamp,
}

impl Access<'_> {
    /// Whether the user has the permission everywhere, whatever denies it.
    pub(super) fn allows_everywhere(&self) -> bool {
        Evaluator::new(self.policy, self.now).allows_everywhere(self.principal, self.requested)
    }

    /// Whether the user has the permission on a target.
    pub(super) fn allows(&self, target: Target) -> bool {
        Evaluator::new(self.policy, self.now).evaluate(self.principal, self.requested, target).allowed()
    }

    /// Whether the user has the permission on an object.
    pub(super) fn allows_object(&self, object: ObjectIx) -> bool {
        self.policy.target_of_object(object).is_some_and(|target| self.allows(target))
    }

    /// Returns the objects with a grant of the permission to the user or a group of theirs, active or not. These are
    /// candidates: only the evaluator says whether such a grant counts. Objects outside `root` may be left out,
    /// and so may those on which a ceiling caps all of the user's permissions.
    pub(super) fn objects_with(&self, effect: Effect, root: ObjectIx) -> BTreeSet<ObjectIx> {
        let evaluator = Evaluator::new(self.policy, self.now);
        let candidate = |scope: ObjectIx, entry: Entry| {
            let counts =
                entry.flags.effect() == effect && evaluator.content_includes(entry.content, self.requested);
            scope.to_option().filter(|_| counts)
        };
        if let Some(nearby) = self.policy.nearby_grants(self.principal, root, self.now) {
            return nearby.into_iter().filter_map(|grant| candidate(grant.scope, grant.entry)).collect();
        }
        let all = self.policy.grants_of_principal(self.principal);
        all.filter_map(|(subject, grant)| candidate(grant.scope, grant.entry(subject))).collect()
    }
}
