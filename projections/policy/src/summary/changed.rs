//! What differs between two states as far as decisions depend on it: users, active grants, rows of the catalog,
//! objects. Pages that both states share are not read.

use super::pair::{PolicyPair, Side};
use crate::{
    containers::index::{GrantIx, KeyIx, ObjectIx, RoleIx, UserIx},
    state::{grants::Grant, keys::KeyRow, objects::Node},
};
use std::collections::BTreeMap;

/// A row of the catalog that differs.
pub(crate) enum ChangedKey {
    /// The key was registered or removed.
    Registration(KeyIx),
    /// These roles gained or lost the key, by a wildcard or literally.
    Roles(KeyIx, Vec<RoleIx>),
}

/// An object whose scope chain differs.
#[derive(Debug, Clone, Copy)]
pub(crate) struct ChangedObject {
    pub(crate) object: ObjectIx,
    /// Whether it exists in only one of the states.
    pub(crate) created_or_deleted: bool,
}

impl<'p> PolicyPair<'p> {
    /// Returns users who are active in only one of the states, or whose groups differ.
    pub(crate) fn changed_users(self) -> impl Iterator<Item = UserIx> {
        let before = &self.before.policy.users.nodes;
        let after = &self.after.policy.users.nodes;
        before.unshared_indexes(after).map(|at| UserIx(at as u32)).filter(move |ix| {
            let groups_in = |side: Side| {
                let node = self.get(side).policy.users.node(*ix).filter(|node| node.active);
                node.map(|node| node.groups.as_slice())
            };
            groups_in(Side::Before) != groups_in(Side::After)
        })
    }

    /// Returns a grant if it exists in a state and is active at that state's time.
    pub(crate) fn active_grant(self, side: Side, ix: GrantIx) -> Option<&'p Grant> {
        let state = self.get(side);
        state.policy.grants.get(ix).filter(|grant| grant.is_active(state.now))
    }

    /// Returns grants that are active in only one of the states, or differ.
    pub(crate) fn changed_grants(self) -> Vec<GrantIx> {
        let [before, after] = PolicyPair::BOTH.map(|side| &self.get(side).policy.grants);
        let mut changed: Vec<GrantIx> =
            before.hot.unshared_indexes(&after.hot).map(|at| GrantIx(at as u32)).collect();
        if self.before.now != self.after.now {
            changed.extend(before.timed.iter().chain(after.timed.iter()).map(|(_, ix)| ix));
        }
        changed.retain(|ix| self.active_grant(Side::Before, *ix) != self.active_grant(Side::After, *ix));
        changed.sort_unstable();
        changed.dedup();
        changed
    }

    /// Returns the rows of the catalog that differ, for keys that are registered in either state.
    pub(crate) fn changed_keys(self) -> Vec<ChangedKey> {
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
    pub(crate) fn changed_objects(self) -> impl Iterator<Item = ChangedObject> {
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
pub(crate) fn by_role(changed: Vec<ChangedKey>) -> (BTreeMap<RoleIx, Vec<KeyIx>>, Vec<KeyIx>) {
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
