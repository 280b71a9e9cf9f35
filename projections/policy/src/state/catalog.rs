//! The catalog: keys, object types, and the sets of keys that grants give. A key keeps its index for ever, also after
//! it was removed: denies keep removed keys and apply again when they return.

use super::keys::{KeyIndex, KeyRow};
use crate::containers::{
    index::{ITEMS_MAX, KeyIx, KeySetIx, TypeIx},
    persistent_vec::PersistentVec,
};
use charter_events::{
    DisplayName, Namespace, ObjectType, ObjectTypeDefinition, PermissionKey, names::FOLDER,
};
use imbl::{OrdMap, OrdSet};
use std::sync::Arc;

/// The registration of a key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Registration {
    pub(crate) description: DisplayName,
    pub(crate) object_types: Arc<[ObjectType]>,
    pub(crate) deprecated: bool,
}

/// A key that was ever registered.
#[derive(Debug, Clone)]
pub(crate) struct KeyFacts {
    pub(crate) key: PermissionKey,
    pub(crate) registration: Option<Registration>,
}

/// An object type that was ever registered.
#[derive(Debug, Clone)]
pub(crate) struct TypeFacts {
    pub(crate) name: ObjectType,
    pub(crate) definition: Option<(ObjectTypeDefinition, Namespace)>,
}

/// The types whose objects hold other objects.
#[derive(Debug, Clone, Default)]
pub(crate) struct ContainerTypes {
    /// The container types other than `folder`.
    pub(crate) registered: OrdSet<ObjectType>,
}

impl ContainerTypes {
    /// Whether objects of a type hold other objects. Every such question ends here.
    pub(crate) fn contains(&self, name: &str) -> bool {
        name == FOLDER || self.registered.contains(name)
    }
}

/// The maximum number of object types ever registered: an object stores its type in 16 bits.
pub(crate) const TYPES_MAX: usize = 1 << 16;

#[derive(Debug, Clone, Default)]
pub(crate) struct Catalog {
    index: Arc<KeyIndex>,
    pub(crate) facts: PersistentVec<Option<KeyFacts>, 64>,
    pub(crate) rows: PersistentVec<KeyRow, 64>,
    pub(crate) registered: OrdMap<PermissionKey, KeyIx>,
    pub(crate) types: Arc<Vec<TypeFacts>>,
    type_index: OrdMap<ObjectType, TypeIx>,
    pub(crate) container_types: ContainerTypes,
    pub(crate) revisions: OrdMap<Namespace, u32>,
    pub(crate) sets: PersistentVec<Arc<[KeyIx]>, 64>,
    set_index: OrdMap<Arc<[KeyIx]>, KeySetIx>,
}

impl Catalog {
    /// Returns the index of a key that was ever registered.
    #[inline]
    pub(crate) fn key(&self, key: &str) -> Option<KeyIx> {
        self.index.get(key).copied()
    }

    /// Returns the index of a key that is in the catalog.
    pub(crate) fn registered_key(&self, key: &str) -> Option<KeyIx> {
        self.key(key).filter(|ix| self.rows.get(ix.as_usize()).is_some_and(|row| row.registered))
    }

    pub(crate) fn key_text(&self, key: KeyIx) -> Option<&PermissionKey> {
        self.facts.get(key.as_usize())?.as_ref().map(|facts| &facts.key)
    }

    /// Interns a new key with an empty row. Returns `None` if there are too many.
    pub(crate) fn intern(&mut self, key: &PermissionKey) -> Option<KeyIx> {
        if self.facts.len() >= ITEMS_MAX {
            return None;
        }
        let ix = KeyIx(self.facts.push(Some(KeyFacts { key: key.clone(), registration: None })) as u32);
        self.rows.push(KeyRow::default());
        Arc::make_mut(&mut self.index).insert(key.clone(), ix);
        Some(ix)
    }

    /// Registers an interned key or replaces its registration; `None` removes it from the catalog.
    pub(crate) fn set_registration(&mut self, ix: KeyIx, registration: Option<Registration>) {
        if let Some(row) = self.rows.get_mut(ix.as_usize()) {
            row.registered = registration.is_some();
        }
        let Some(Some(facts)) = self.facts.get_mut(ix.as_usize()) else { return };
        if registration.is_some() {
            self.registered.insert(facts.key.clone(), ix);
        } else {
            self.registered.remove(&facts.key);
        }
        facts.registration = registration;
    }

    /// Returns the index of an object type that was ever registered.
    pub(crate) fn type_ix(&self, name: &str) -> Option<TypeIx> {
        self.type_index.get(name).copied()
    }

    pub(crate) fn type_facts(&self, ix: TypeIx) -> Option<&TypeFacts> {
        self.types.get(ix.as_usize())
    }

    /// Registers an object type or replaces its definition; `None` removes it. Returns `None` if there are too many.
    pub(crate) fn set_type(
        &mut self,
        name: &ObjectType,
        definition: Option<(ObjectTypeDefinition, Namespace)>,
    ) -> Option<TypeIx> {
        let types = Arc::make_mut(&mut self.types);
        if let Some(ix) = self.type_index.get(name) {
            types.get_mut(ix.as_usize())?.definition = definition;
            return Some(*ix);
        }
        if types.len() >= TYPES_MAX {
            return None;
        }
        let ix = TypeIx(types.len() as u32);
        types.push(TypeFacts { name: name.clone(), definition });
        self.type_index.insert(name.clone(), ix);
        Some(ix)
    }

    /// Returns the interned set of these keys, which must be sorted by index. Returns `None` if there are too many
    /// sets.
    pub(crate) fn key_set(&mut self, keys: &[KeyIx]) -> Option<KeySetIx> {
        if let Some(set) = self.set_index.get(keys) {
            return Some(*set);
        }
        if self.sets.len() >= ITEMS_MAX {
            return None;
        }
        let keys: Arc<[KeyIx]> = keys.into();
        let set = KeySetIx(self.sets.push(Arc::clone(&keys)) as u32);
        self.set_index.insert(keys, set);
        Some(set)
    }
}
