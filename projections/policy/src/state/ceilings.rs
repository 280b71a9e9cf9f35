//! The ceilings, by their id, their scope and the groups that they name.

use crate::{
    containers::index::{GroupIx, KeyIx, ObjectIx},
    work,
};
use charter_events::{CeilingId, Slug, Timestamp, UserId};
use imbl::{OrdMap, OrdSet};
use serde::{Deserialize, Serialize};
use std::{ops::Bound, sync::Arc};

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
    pub(crate) origin: CeilingOrigin,
}

/// When a ceiling got its present terms, and from whom.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct CeilingOrigin {
    /// The time of the event.
    pub set_at: Timestamp,
    /// The administrator, or the service of the integration.
    pub set_by: Option<UserId>,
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
    /// The two lists of groups have separate indexes, because a group such as Support may be excepted by the ceiling of
    /// every customer. Only the ceilings that bind a group are read for each permission that its members hand on.
    by_bound_group: CeilingIndex<GroupIx>,
    by_excepted_group: CeilingIndex<GroupIx>,
    by_integration: CeilingIndex<UserId>,
}

type CeilingIndex<K> = OrdMap<K, OrdSet<CeilingId>>;

fn add_to<K: Ord + Copy>(index: &mut CeilingIndex<K>, keys: &[K], id: CeilingId) {
    for key in keys {
        index.entry(*key).or_default().insert(id);
    }
}

fn remove_from<K: Ord + Copy>(index: &mut CeilingIndex<K>, keys: &[K], id: CeilingId) {
    for key in keys {
        let ids = index.entry(*key).or_default();
        ids.remove(&id);
        if ids.is_empty() {
            index.remove(key);
        }
    }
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

    /// Whether a ceiling on the scope caps every permission of all users but those that it excepts.
    pub(crate) fn closes(&self, scope: ObjectIx) -> bool {
        self.at(scope).any(|ceiling| ceiling.keys.is_none() && ceiling.binds.is_none())
    }

    /// Returns the ceilings that bind or except a group.
    pub(crate) fn naming(&self, group: GroupIx) -> impl Iterator<Item = &Ceiling> {
        self.binding(group).chain(self.excepting(group))
    }

    pub(crate) fn binding(&self, group: GroupIx) -> impl Iterator<Item = &Ceiling> {
        self.by_bound_group.get(&group).into_iter().flatten().filter_map(|id| self.get(*id))
    }

    pub(crate) fn excepting(&self, group: GroupIx) -> impl Iterator<Item = &Ceiling> {
        self.by_excepted_group.get(&group).into_iter().flatten().filter_map(|id| self.get(*id))
    }

    pub(crate) fn count_made_by(&self, service: UserId) -> usize {
        self.by_integration.get(&service).map_or(0, OrdSet::len)
    }

    pub(crate) fn after(&self, last: Option<CeilingId>) -> impl Iterator<Item = &Ceiling> {
        let start = last.map_or(Bound::Unbounded, Bound::Excluded);
        self.by_id.range((start, Bound::Unbounded)).map(|(_, ceiling)| ceiling.as_ref())
    }

    /// Returns the ceilings that another state lacks, or has with other terms.
    pub(crate) fn differing_from<'a>(&'a self, other: &'a Self) -> impl Iterator<Item = &'a Ceiling> {
        let may_differ = !self.by_id.ptr_eq(&other.by_id);
        self.all().take_while(move |_| may_differ).filter(|ceiling| other.get(ceiling.id) != Some(*ceiling))
    }

    pub(crate) fn set(&mut self, ceiling: Ceiling) {
        self.remove(ceiling.id);
        let ceiling = Arc::new(ceiling);
        add_to(&mut self.by_bound_group, ceiling.binds.as_deref().unwrap_or_default(), ceiling.id);
        add_to(&mut self.by_excepted_group, &ceiling.excepts, ceiling.id);
        add_to(&mut self.by_integration, ceiling.integration.as_slice(), ceiling.id);
        let of_scope = self.by_scope.entry(ceiling.scope).or_default();
        of_scope.insert(of_scope.partition_point(|other| other.id < ceiling.id), Arc::clone(&ceiling));
        self.by_id.insert(ceiling.id, ceiling);
    }

    /// Returns the scope of the ceiling, if the ceiling existed.
    pub(crate) fn remove(&mut self, id: CeilingId) -> Option<ObjectIx> {
        let ceiling = self.by_id.remove(&id)?;
        remove_from(&mut self.by_bound_group, ceiling.binds.as_deref().unwrap_or_default(), ceiling.id);
        remove_from(&mut self.by_excepted_group, &ceiling.excepts, ceiling.id);
        remove_from(&mut self.by_integration, ceiling.integration.as_slice(), ceiling.id);
        let of_scope = self.by_scope.entry(ceiling.scope).or_default();
        of_scope.retain(|other| other.id != id);
        if of_scope.is_empty() {
            self.by_scope.remove(&ceiling.scope);
        }
        Some(ceiling.scope)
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
