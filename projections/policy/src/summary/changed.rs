//! The rows of the catalog and the objects that differ between two states. Pages that both states share are not read.

use super::pair::PolicyPair;
use crate::{
    containers::index::{KeyIx, ObjectIx, RoleIx},
    state::{keys::KeyRow, objects::Node},
};
use std::collections::BTreeMap;

/// A row of the catalog that differs.
pub(super) enum ChangedKey {
    /// The key was registered or removed.
    Registration(KeyIx),
    /// These roles gained or lost the key, by a wildcard or literally.
    Roles(KeyIx, Vec<RoleIx>),
}

/// An object whose scope chain differs.
#[derive(Debug, Clone, Copy)]
pub(super) struct ChangedObject {
    pub(super) object: ObjectIx,
    /// Whether it exists in only one of the states.
    pub(super) created_or_deleted: bool,
}

impl PolicyPair<'_> {
    /// Returns the rows of the catalog that differ, for keys that are registered in either state.
    pub(super) fn changed_keys(self) -> Vec<ChangedKey> {
        let nothing = KeyRow::default();
        let before = &self.before.policy.catalog.rows;
        let after = &self.after.policy.catalog.rows;
        let mut changed = Vec::new();
        for at in before.unshared_indexes(after) {
            let one = before.get(at).unwrap_or(&nothing);
            let two = after.get(at).unwrap_or(&nothing);
            let key = KeyIx(at as u32);
            if one.registered != two.registered {
                changed.push(ChangedKey::Registration(key));
            } else if one.registered {
                let mut roles: Vec<RoleIx> = one.roles.differing(&two.roles).collect();
                roles.extend(one.wildcard_roles.differing(&two.wildcard_roles));
                roles.sort_unstable();
                roles.dedup();
                if !roles.is_empty() {
                    changed.push(ChangedKey::Roles(key, roles));
                }
            }
        }
        changed
    }

    /// Returns objects that were created, deleted or moved, or whose inheritance changed.
    pub(super) fn changed_objects(self) -> impl Iterator<Item = ChangedObject> {
        let before = &self.before.policy.objects.nodes;
        let after = &self.after.policy.objects.nodes;
        let links = |node: &Node| (node.parent, node.inherits);
        before.unshared_indexes(after).map(|at| ObjectIx(at as u32)).filter_map(move |object| {
            let one = self.before.policy.objects.node(object).map(links);
            let two = self.after.policy.objects.node(object).map(links);
            (one != two)
                .then_some(ChangedObject { object, created_or_deleted: one.is_some() != two.is_some() })
        })
    }
}

/// Returns the keys that each role gained or lost, and the keys that were registered or removed.
pub(super) fn by_role(changed: Vec<ChangedKey>) -> (BTreeMap<RoleIx, Vec<KeyIx>>, Vec<KeyIx>) {
    let mut of_roles = BTreeMap::<RoleIx, Vec<KeyIx>>::new();
    let mut registrations = Vec::new();
    for key in changed {
        match key {
            ChangedKey::Registration(key) => registrations.push(key),
            ChangedKey::Roles(key, roles) => {
                for role in roles {
                    of_roles.entry(role).or_default().push(key);
                }
            }
        }
    }
    (of_roles, registrations)
}
