//! Objects and the folder tree.

use super::{
    ancestry::Ancestry,
    entries::Entries,
    keys::IndexHasher,
    name_index::NameIndex,
    open_children::{Children, OpenChildren},
};
use crate::{
    containers::{
        index::{GrantIx, ObjectIx, TypeIx, UserIx},
        intern::Interner,
        persistent_set::PersistentSet,
        sparse_vec::SparseVec,
    },
    work,
};
use charter_events::{DisplayName, ExternalId, ObjectId, Offset, Timestamp};
use imbl::OrdMap;
use std::{collections::HashMap, hash::BuildHasherDefault, sync::Arc};
use uuid::{Uuid, fmt::Urn};

/// What a node stands for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum NodeKind {
    Deleted,
    Container,
    /// An object that can't contain others.
    Leaf,
}

impl NodeKind {
    /// Returns the kind of an object that exists.
    pub(crate) const fn existing(is_container: bool) -> Self {
        if is_container { Self::Container } else { Self::Leaf }
    }
}

/// The data of an object that the evaluator reads, in one cache line: its parent, whether it inherits, and the grants
/// on it.
#[derive(Debug, Clone)]
#[repr(align(64))]
pub(crate) struct Node {
    pub(crate) parent: ObjectIx,
    pub(crate) type_ix: u16,
    pub(crate) kind: NodeKind,
    pub(crate) inherits: bool,
    pub(crate) entries: Entries,
}

impl Default for Node {
    fn default() -> Self {
        Self {
            parent: ObjectIx::NONE,
            type_ix: 0,
            kind: NodeKind::Deleted,
            inherits: true,
            entries: Entries::default(),
        }
    }
}

impl Node {
    #[inline]
    pub(crate) fn exists(&self) -> bool {
        self.kind != NodeKind::Deleted
    }

    #[inline]
    pub(crate) fn is_container(&self) -> bool {
        self.kind == NodeKind::Container
    }

    pub(crate) fn object_type(&self) -> TypeIx {
        TypeIx(u32::from(self.type_ix))
    }
}

/// The data of an object that is only displayed.
#[derive(Debug, Clone)]
pub(crate) struct ObjectFacts {
    pub(crate) name: DisplayName,
    pub(crate) external_id: Option<ExternalId>,
    pub(crate) owner: UserIx,
    pub(crate) owner_grant: GrantIx,
    pub(crate) created_at: Timestamp,
    pub(crate) changed_at: Offset,
}

pub(crate) type NodeList = SparseVec<Node, 62>;
pub(crate) type ObjectFactsList = SparseVec<Option<ObjectFacts>, 56>;

#[derive(Debug, Clone, Default)]
pub(crate) struct Objects {
    pub(crate) ids: Interner,
    /// All that remains of deleted objects. Their ids must never come to mean another object.
    pub(crate) deleted_ids: PersistentSet<u128>,
    pub(crate) nodes: NodeList,
    pub(crate) facts: ObjectFactsList,
    pub(crate) names: NameIndex,
    /// The direct children of each folder that has any; top-level objects are under [`ObjectIx::NONE`].
    children: Children,
    open_children: OpenChildren,
    of_type: Arc<Vec<PersistentSet<ObjectIx>>>,
    external: OrdMap<TypeIx, OrdMap<ExternalId, ObjectIx>>,
}

impl Objects {
    /// Returns an object that exists.
    #[inline]
    pub(crate) fn node(&self, ix: ObjectIx) -> Option<&Node> {
        self.nodes.get(ix.as_usize()).filter(|node| node.exists())
    }

    pub(crate) fn get(&self, ix: ObjectIx) -> Option<&ObjectFacts> {
        self.facts.get(ix.as_usize())?.as_ref()
    }

    pub(crate) fn get_mut(&mut self, ix: ObjectIx) -> Option<&mut ObjectFacts> {
        self.facts.get_mut(ix.as_usize())?.as_mut()
    }

    /// Returns an object that exists, by its id.
    #[inline]
    pub(crate) fn find(&self, id: ObjectId) -> Option<ObjectIx> {
        self.ids.get(id.as_uuid()).map(ObjectIx).filter(|ix| self.node(*ix).is_some())
    }

    pub(crate) fn was_deleted(&self, id: ObjectId) -> bool {
        self.deleted_ids.contains(&id.as_uuid().as_u128())
    }

    /// Interns the id of a new object. Returns `None` if an object has or had the id.
    pub(crate) fn intern(&mut self, id: ObjectId) -> Option<u32> {
        if self.was_deleted(id) { None } else { self.ids.insert(id.as_uuid()) }
    }

    pub(crate) fn children(&self, folder: ObjectIx) -> Option<&PersistentSet<ObjectIx>> {
        self.children.get(&folder)
    }

    /// Returns the direct children that are not [closed](super::open_children).
    pub(crate) fn open_children(&self, folder: ObjectIx) -> Option<&PersistentSet<ObjectIx>> {
        self.open_children.of(folder).or_else(|| self.children(folder))
    }

    pub(crate) fn is_closed(&self, container: ObjectIx) -> bool {
        self.open_children.is_closed(container)
    }

    pub(crate) fn set_closed(&mut self, container: ObjectIx, is_closed: bool) {
        let Some(parent) = self.node(container).map(|node| node.parent) else { return };
        self.open_children.set_closed(container, is_closed);
        self.open_children.update(container, parent, &self.children);
    }

    /// Lets the existing objects of a type hold other objects.
    pub(crate) fn make_containers(&mut self, object_type: TypeIx) {
        let Some(objects) = self.of_type.get(object_type.as_usize()) else { return };
        for object in objects.iter() {
            if let Some(node) = self.nodes.get_mut(object.as_usize()) {
                node.kind = NodeKind::Container;
            }
        }
    }

    pub(crate) fn of_type(&self, object_type: TypeIx) -> Option<&PersistentSet<ObjectIx>> {
        self.of_type.get(object_type.as_usize())
    }

    /// Builds the data of all objects from lists.
    pub(crate) fn from_lists(
        ids: Interner,
        deleted_ids: PersistentSet<u128>,
        nodes: NodeList,
        facts: ObjectFactsList,
    ) -> Self {
        // Count the objects first to preallocate the collections, because growing them would fragment the heap.
        let counts = ObjectCounts::of(&nodes);
        let hasher = BuildHasherDefault::<IndexHasher>::default();
        let mut children = HashMap::<_, Vec<ObjectIx>, _>::with_capacity_and_hasher(counts.folders, hasher);
        let mut of_type: Vec<Vec<ObjectIx>> = counts.of_type.into_iter().map(Vec::with_capacity).collect();
        let mut external = OrdMap::<TypeIx, OrdMap<ExternalId, ObjectIx>>::new();
        for (index, node) in nodes.entries() {
            let ix = ObjectIx(index);
            let Some(Some(facts)) = facts.get(ix.as_usize()) else { continue };
            let object_type = node.object_type();
            children.entry(node.parent).or_default().push(ix);
            if let Some(list) = of_type.get_mut(object_type.as_usize()) {
                list.push(ix);
            }
            if let Some(name) = &facts.external_id {
                external.entry(object_type).or_default().insert(name.clone(), ix);
            }
        }
        let children = children.into_iter().map(|(folder, list)| (folder, PersistentSet::from_sorted(list)));
        let mut names = NameIndex::default();
        names.grow_to(facts.end());
        Self {
            ids,
            deleted_ids,
            names,
            nodes,
            facts,
            children: children.collect(),
            open_children: OpenChildren::default(),
            of_type: Arc::new(of_type.into_iter().map(PersistentSet::from_sorted).collect()),
            external,
        }
    }

    /// Adds an object whose id has just been interned.
    pub(crate) fn push(&mut self, node: Node, facts: Option<ObjectFacts>) {
        let ix = ObjectIx(self.nodes.end() as u32);
        let exists = node.exists();
        let parent = node.parent;
        let object_type = node.object_type();
        self.nodes.push(node);
        let external = facts.as_ref().and_then(|facts| facts.external_id.clone());
        self.facts.push(facts);
        self.names.grow_to(self.facts.end());
        if exists {
            self.add_child(ix, parent);
            self.update_type_index(ix, object_type, true);
            if let Some(external) = external {
                self.external.entry(object_type).or_default().insert(external, ix);
            }
        }
    }

    /// Removes an object from every list, and frees all but its id. It must have no children and no grants.
    pub(crate) fn delete(&mut self, ix: ObjectIx) {
        let Some(node) = self.node(ix) else { return };
        let parent = node.parent;
        let object_type = node.object_type();
        self.remove_child(ix, parent);
        self.update_type_index(ix, object_type, false);
        self.set_external_id(ix, object_type, None);
        self.names.forget(ix);
        self.deleted_ids.insert(self.ids.id(ix.0).as_u128());
        self.ids.remove(ix.0);
        self.nodes.remove(ix.as_usize());
        self.facts.remove(ix.as_usize());
    }

    pub(crate) fn move_to(&mut self, ix: ObjectIx, parent: ObjectIx) {
        let Some(node) = self.nodes.get_mut(ix.as_usize()) else { return };
        let from = std::mem::replace(&mut node.parent, parent);
        self.remove_child(ix, from);
        self.add_child(ix, parent);
    }

    pub(crate) fn set_external_id(
        &mut self,
        ix: ObjectIx,
        object_type: TypeIx,
        external: Option<ExternalId>,
    ) {
        let Some(Some(facts)) = self.facts.get_mut(ix.as_usize()) else { return };
        if let Some(old) = std::mem::replace(&mut facts.external_id, external.clone()) {
            self.external.entry(object_type).or_default().remove(&old);
        }
        if let Some(new) = external {
            self.external.entry(object_type).or_default().insert(new, ix);
        }
    }

    /// Returns the object of a type with an external id. An object without one is found by its own id.
    pub(crate) fn by_external_id(&self, object_type: TypeIx, external: &str) -> Option<ObjectIx> {
        if let Some(ix) = self.external.get(&object_type).and_then(|names| names.get(external)) {
            return Some(*ix);
        }
        let is_implied = |id: &ObjectId| implied_external_id(*id, &mut Uuid::encode_buffer()) == external;
        let id = external.parse::<ObjectId>().ok().filter(is_implied)?;
        let ix = self.find(id)?;
        let of_type = self.node(ix)?.object_type() == object_type;
        (of_type && self.get(ix)?.external_id.is_none()).then_some(ix)
    }

    fn add_child(&mut self, ix: ObjectIx, parent: ObjectIx) {
        self.children.entry(parent).or_default().insert(ix);
        self.open_children.update(ix, parent, &self.children);
    }

    fn remove_child(&mut self, ix: ObjectIx, parent: ObjectIx) {
        if let Some(children) = self.children.get_mut(&parent) {
            children.remove(&ix);
            if children.is_empty() {
                self.children.remove(&parent);
            }
        }
        self.open_children.update(ix, parent, &self.children);
    }

    fn update_type_index(&mut self, ix: ObjectIx, object_type: TypeIx, is_in: bool) {
        let lists = Arc::make_mut(&mut self.of_type);
        if lists.len() <= object_type.as_usize() {
            lists.resize(object_type.as_usize() + 1, PersistentSet::default());
        }
        if let Some(list) = lists.get_mut(object_type.as_usize()) {
            if is_in {
                list.insert(ix)
            } else {
                list.remove(&ix)
            };
        }
    }
}

/// How many objects exist.
#[derive(Default)]
struct ObjectCounts {
    folders: usize,
    of_type: Vec<usize>,
}

impl ObjectCounts {
    fn of(nodes: &NodeList) -> Self {
        let mut counts = Self::default();
        for node in nodes.iter() {
            let object_type = node.object_type().as_usize();
            if counts.of_type.len() <= object_type {
                counts.of_type.resize(object_type + 1, 0);
            }
            if let Some(count) = counts.of_type.get_mut(object_type) {
                *count += 1;
            }
            counts.folders += usize::from(node.is_container());
        }
        counts
    }
}

/// Returns the external id of an object that was given none.
pub(crate) fn implied_external_id(id: ObjectId, buffer: &mut [u8; Urn::LENGTH]) -> &str {
    id.as_uuid().hyphenated().encode_lower(buffer)
}

impl Ancestry for Objects {
    fn parent(&self, object: ObjectIx) -> Option<ObjectIx> {
        self.node(object)?.parent.to_option()
    }

    fn contents(&self, folder: ObjectIx) -> impl Iterator<Item = ObjectIx> {
        self.children(folder).into_iter().flat_map(PersistentSet::iter).inspect(|_| work::count(2))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::state::users::UserNode;

    #[test]
    fn nodes_fit_into_one_cache_line() {
        assert_eq!((size_of::<Node>(), size_of::<UserNode>()), (64, 64));
    }
}
