//! Which children of a container a user may reach without an exception from a ceiling.
//!
//! A container is **closed** if a ceiling on it caps every permission of all users but those that it excepts, as the
//! ceiling of a customer does. With this index, a filter passes over thousands of other customers without reading them.

use super::keys::IndexHasher;
use crate::containers::{index::ObjectIx, persistent_set::PersistentSet};
use imbl::{GenericHashMap, shared_ptr::DefaultSharedPtr};
use std::hash::BuildHasherDefault;

/// Objects, by their parent.
pub(super) type Children =
    GenericHashMap<ObjectIx, PersistentSet<ObjectIx>, BuildHasherDefault<IndexHasher>, DefaultSharedPtr>;

#[derive(Debug, Clone, Default)]
pub(crate) struct OpenChildren {
    closed: PersistentSet<ObjectIx>,
    /// Has only the parents with a closed child, so that other parents cost no memory.
    by_parent: Children,
}

impl OpenChildren {
    pub(crate) fn is_closed(&self, container: ObjectIx) -> bool {
        self.closed.contains(&container)
    }

    /// Returns `None` if all children of the parent are open.
    pub(super) fn of(&self, parent: ObjectIx) -> Option<&PersistentSet<ObjectIx>> {
        self.by_parent.get(&parent)
    }

    pub(super) fn set_closed(&mut self, container: ObjectIx, is_closed: bool) {
        if is_closed {
            self.closed.insert(container);
        } else {
            self.closed.remove(&container);
        }
    }

    /// Follows a change of one object: it has entered or left the parent, or has been closed or opened.
    pub(super) fn update(&mut self, object: ObjectIx, parent: ObjectIx, children: &Children) {
        let is_closed = self.is_closed(object);
        if !is_closed && !self.by_parent.contains_key(&parent) {
            return;
        }
        let Some(all) = children.get(&parent) else {
            self.by_parent.remove(&parent);
            return;
        };
        let open = self.by_parent.entry(parent).or_insert_with(|| all.clone());
        if all.contains(&object) && !is_closed {
            open.insert(object);
        } else {
            open.remove(&object);
        }
        if open.len() == all.len() {
            self.by_parent.remove(&parent);
        }
    }
}
