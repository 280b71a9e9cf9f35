//! The ceilings, by their id, their scope and the groups that they name.

use crate::{
    containers::index::{GroupIx, KeyIx, ObjectIx},
    work,
};
use charter_events::{CeilingId, Slug, UserId};
use imbl::{OrdMap, OrdSet};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// A ceiling in dense indexes. Its lists are sorted.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Ceiling {
    pub(crate) id: CeilingId,
    pub(crate) slug: Slug,
    /// [`ObjectIx::NONE`] is the platform.
    pub(crate) scope: ObjectIx,
    /// `None` for all permissions. A key stays here while the catalog lacks it, as it does in a deny.
    pub(crate) keys: Option<Vec<KeyIx>>,
    /// `None` for everyone.
    pub(crate) binds: Option<Vec<GroupIx>>,
    pub(crate) excepts: Vec<GroupIx>,
    pub(crate) integration: Option<UserId>,
}

impl Ceiling {
    pub(crate) fn has_key(&self, key: KeyIx) -> bool {
        self.keys.as_ref().is_none_or(|keys| keys.binary_search(&key).is_ok())
    }

    /// Whether a member of exactly these sorted groups is bound and not excepted.
    pub(crate) fn applies_to(&self, groups: &[GroupIx]) -> bool {
        let is_in = |named: &Vec<GroupIx>| named.iter().any(|group| groups.binary_search(group).is_ok());
        self.binds.as_ref().is_none_or(is_in) && !is_in(&self.excepts)
    }

    pub(crate) fn caps(&self, groups: &[GroupIx], key: KeyIx) -> bool {
        work::count(1 + self.named_groups().count() as u64);
        self.has_key(key) && self.applies_to(groups)
    }

    pub(crate) fn named_groups(&self) -> impl Iterator<Item = GroupIx> {
        self.binds.iter().flatten().chain(&self.excepts).copied()
    }
}

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(from = "Vec<Ceiling>", into = "Vec<Ceiling>")]
pub(crate) struct Ceilings {
    by_id: OrdMap<CeilingId, Arc<Ceiling>>,
    /// Each list is in the order of the ids.
    by_scope: OrdMap<ObjectIx, Vec<Arc<Ceiling>>>,
    by_group: OrdMap<GroupIx, OrdSet<CeilingId>>,
}

impl Ceilings {
    #[inline]
    pub(crate) fn is_empty(&self) -> bool {
        self.by_id.is_empty()
    }

    pub(crate) fn get(&self, id: CeilingId) -> Option<&Ceiling> {
        self.by_id.get(&id).map(Arc::as_ref)
    }

    pub(crate) fn all(&self) -> impl Iterator<Item = &Ceiling> {
        self.by_id.values().map(Arc::as_ref)
    }

    pub(crate) fn at(&self, scope: ObjectIx) -> impl Iterator<Item = &Ceiling> {
        self.by_scope.get(&scope).into_iter().flatten().map(Arc::as_ref)
    }

    pub(crate) fn has_any_at(&self, scope: ObjectIx) -> bool {
        self.by_scope.contains_key(&scope)
    }

    /// Returns the ceilings that bind or except a group.
    pub(crate) fn naming(&self, group: GroupIx) -> impl Iterator<Item = &Ceiling> {
        self.by_group.get(&group).into_iter().flatten().filter_map(|id| self.get(*id))
    }

    /// Returns the ceilings that another state lacks, or has with other terms.
    pub(crate) fn differing_from<'a>(&'a self, other: &'a Self) -> impl Iterator<Item = &'a Ceiling> {
        let may_differ = !self.by_id.ptr_eq(&other.by_id);
        self.all().take_while(move |_| may_differ).filter(|ceiling| other.get(ceiling.id) != Some(*ceiling))
    }

    pub(crate) fn set(&mut self, ceiling: Ceiling) {
        self.remove(ceiling.id);
        let ceiling = Arc::new(ceiling);
        for group in ceiling.named_groups() {
            self.by_group.entry(group).or_default().insert(ceiling.id);
        }
        let of_scope = self.by_scope.entry(ceiling.scope).or_default();
        of_scope.insert(of_scope.partition_point(|other| other.id < ceiling.id), Arc::clone(&ceiling));
        self.by_id.insert(ceiling.id, ceiling);
    }

    /// Returns whether the ceiling existed.
    pub(crate) fn remove(&mut self, id: CeilingId) -> bool {
        let Some(ceiling) = self.by_id.remove(&id) else { return false };
        for group in ceiling.named_groups() {
            let of_group = self.by_group.entry(group).or_default();
            of_group.remove(&id);
            if of_group.is_empty() {
                self.by_group.remove(&group);
            }
        }
        let of_scope = self.by_scope.entry(ceiling.scope).or_default();
        of_scope.retain(|other| other.id != id);
        if of_scope.is_empty() {
            self.by_scope.remove(&ceiling.scope);
        }
        true
    }
}

impl From<Vec<Ceiling>> for Ceilings {
    fn from(list: Vec<Ceiling>) -> Self {
        let mut ceilings = Self::default();
        list.into_iter().for_each(|ceiling| ceilings.set(ceiling));
        ceilings
    }
}

impl From<Ceilings> for Vec<Ceiling> {
    fn from(ceilings: Ceilings) -> Self {
        ceilings.all().cloned().collect()
    }
}
