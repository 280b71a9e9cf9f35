//! Finds the permissions that users gained and lost between two states, by comparing every user, key and target.

use super::{Answer, Reason, World};
use charter_events::{PermissionKey, Scope, Timestamp, UserId};
use std::collections::BTreeSet;

/// One answer that changed.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Difference {
    /// The user whose permission changed.
    pub user: UserId,
    /// The scope of the change. `None` means everywhere, because the user is an administrator in one of the states.
    pub scope: Option<Scope>,
    /// The permission that changed.
    pub key: PermissionKey,
    /// Whether the user gained the permission. Otherwise they lost it.
    pub gained: bool,
}

impl World {
    /// Returns the answers that differ between two states, each at its own time. With `every_place` the result contains
    /// one entry for each target. Without it, a key that a user has as an administrator in one state appears once, and
    /// a key that they have as an administrator in both states does not appear.
    pub fn diff(
        &self,
        at: Timestamp,
        after: &Self,
        at_after: Timestamp,
        every_place: bool,
    ) -> BTreeSet<Difference> {
        let users = self.users.iter().chain(&after.users).map(|user| user.id).collect::<BTreeSet<_>>();
        let keys = self.keys.iter().chain(&after.keys).collect::<BTreeSet<_>>();
        let objects = self.objects.iter().chain(&after.objects).map(|object| Scope::Object(object.id));
        let targets = std::iter::once(Scope::Global).chain(objects).collect::<BTreeSet<_>>();
        let mut found = BTreeSet::new();
        for user in users {
            for key in &keys {
                let administers = |world: &Self, now| {
                    world.check(user, key, Scope::Global, now).reason == Reason::Administrator
                };
                let every_place = every_place
                    || self.has_capped_wildcard(user, key, at)
                    || after.has_capped_wildcard(user, key, at_after);
                let key = (*key).clone();
                match (administers(self, at), administers(after, at_after)) {
                    (true, true) if !every_place => {}
                    (before, gained) if before != gained && !every_place => {
                        found.insert(Difference { user, scope: None, key, gained });
                    }
                    _ => found.extend(targets.iter().filter_map(|scope| {
                        let before = self.check_existing(user, &key, *scope, at);
                        let gained = after.check_existing(user, &key, *scope, at_after);
                        let key = key.clone();
                        (before != gained).then_some(Difference { user, scope: Some(*scope), key, gained })
                    })),
                }
            }
        }
        found
    }

    /// Whether the user has the permission. The answer is no on a missing object.
    fn check_existing(&self, user: UserId, key: &PermissionKey, scope: Scope, now: Timestamp) -> bool {
        let exists = match scope {
            Scope::Global => true,
            Scope::Object(id) => self.objects.iter().any(|object| object.id == id),
        };
        let answer: Answer = self.check(user, key, scope, now);
        exists && answer.allowed
    }
}
