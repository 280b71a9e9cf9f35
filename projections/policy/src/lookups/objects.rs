//! Queries for objects and the folder tree.

use crate::{
    ObjectView, Policy, Position,
    containers::{
        index::{ObjectIx, UserIx},
        persistent_set::PersistentSet,
    },
    questions::who_can::first_index_after,
    state::ancestry::Ancestry,
    work,
};
use charter_events::{ObjectId, ObjectType, UserId};
use std::hint::black_box;

impl Policy {
    /// Returns an object.
    pub fn object(&self, id: ObjectId) -> Option<ObjectView<'_>> {
        self.object_view(self.objects.find(id)?)
    }

    /// Returns the type of an object. This reads only memory that a check on the object reads too.
    pub fn type_of_object(&self, id: ObjectId) -> Option<&ObjectType> {
        let node = self.objects.node(ObjectIx(self.objects.ids.get(id.as_uuid())?))?;
        Some(&self.catalog.type_facts(node.object_type())?.name)
    }

    /// Brings objects into the processor's cache before each is checked and shown. Every step is taken for all of them
    /// in one short loop, so that the processor waits for their memory once, and not for one after the other.
    pub fn preload_objects(&self, ids: &[ObjectId]) {
        let lookups: Vec<_> = ids.iter().map(|id| self.objects.ids.look_up(id.as_uuid())).collect();
        let found: Vec<_> = lookups.into_iter().filter_map(|lookup| lookup.finish().map(ObjectIx)).collect();
        for ix in &found {
            black_box(self.objects.nodes.get(ix.as_usize()).map(|node| node.parent));
            let facts = self.objects.get(*ix);
            black_box(
                facts.map(|facts| (facts.name.as_str().len(), facts.external_id.is_some(), facts.owner)),
            );
        }
        for node in found.iter().filter_map(|ix| self.objects.node(*ix)) {
            black_box(node.entries.as_short_list().and_then(|entries| entries.first()).copied());
            black_box(self.objects.nodes.get(node.parent.as_usize()).map(|parent| parent.parent));
        }
    }

    /// Does the same for the user and the object of one check.
    pub fn preload_check(&self, user: UserId, object: ObjectId) {
        let user = self.users.ids.look_up(user.as_uuid());
        let object = self.objects.ids.look_up(object.as_uuid());
        let (Some(user), Some(object)) = (user.finish().map(UserIx), object.finish().map(ObjectIx)) else {
            return;
        };
        black_box(self.objects.node(object).map(|node| node.parent));
        black_box(self.objects.get(object).map(|facts| facts.owner));
        black_box(self.users.node(user).map(|node| node.active));
        black_box(self.users.get(user).map(|facts| (facts.status, facts.profile.is_some())));
    }

    /// Returns the object of a type with an external id. An object without an external id is found by its own id.
    pub fn object_by_external_id(&self, object_type: &str, external_id: &str) -> Option<ObjectId> {
        let ix = self.objects.by_external_id(self.catalog.type_ix(object_type)?, external_id)?;
        Some(self.object_id(ix))
    }

    /// Whether an object has this id, or had it before it was deleted.
    pub fn ever_had_object(&self, id: ObjectId) -> bool {
        self.objects.find(id).is_some() || self.objects.was_deleted(id)
    }

    /// Returns how many objects were ever created.
    pub fn object_count(&self) -> usize {
        self.objects.ids.len()
    }

    /// Returns how many objects exist.
    pub const fn existing_object_count(&self) -> usize {
        self.objects.ids.count()
    }

    /// Returns all objects in order of creation.
    pub fn objects(&self) -> impl Iterator<Item = ObjectView<'_>> {
        self.objects_after(None)
    }

    /// Returns the objects after a position.
    pub fn objects_after(&self, after: Option<Position>) -> impl Iterator<Item = ObjectView<'_>> {
        self.objects
            .ids
            .indexes_from(first_index_after(after))
            .filter_map(|ix| self.object_view(ObjectIx(ix)))
    }

    /// Returns the objects of a type after a position.
    pub fn objects_of_type(
        &self,
        object_type: &str,
        after: Option<Position>,
    ) -> impl Iterator<Item = ObjectView<'_>> {
        let from = ObjectIx(first_index_after(after));
        let objects = self.catalog.type_ix(object_type).and_then(|ix| self.objects.of_type(ix));
        objects
            .into_iter()
            .flat_map(move |objects| objects.range_from(&from))
            .filter_map(|ix| self.object_view(ix))
    }

    /// Returns the number of objects of a type.
    pub fn object_count_of_type(&self, object_type: &str) -> usize {
        self.catalog
            .type_ix(object_type)
            .and_then(|ix| self.objects.of_type(ix))
            .map_or(0, PersistentSet::len)
    }

    /// Returns the direct children of a folder, in order of creation.
    pub fn children(&self, folder: ObjectId) -> impl Iterator<Item = ObjectId> {
        let ix = self.objects.find(folder);
        ix.into_iter().flat_map(|ix| self.objects.contents(ix)).map(|child| self.object_id(child))
    }

    /// Returns the direct children of a folder after a position; for `None`, the top-level objects.
    pub fn children_after(
        &self,
        folder: Option<ObjectId>,
        after: Option<Position>,
    ) -> impl Iterator<Item = ObjectView<'_>> {
        let from = ObjectIx(first_index_after(after));
        let ix = folder.map_or(Some(ObjectIx::NONE), |id| self.objects.find(id));
        let children = ix.and_then(|ix| self.objects.children(ix));
        children
            .into_iter()
            .flat_map(move |list| list.range_from(&from))
            .filter_map(|ix| self.object_view(ix))
    }

    /// Returns the top-level objects.
    pub fn roots(&self) -> impl Iterator<Item = ObjectId> {
        self.objects.contents(ObjectIx::NONE).map(|ix| self.object_id(ix))
    }

    /// Returns the number of direct children of a folder.
    pub fn child_count(&self, folder: ObjectId) -> usize {
        self.objects.find(folder).and_then(|ix| self.objects.children(ix)).map_or(0, PersistentSet::len)
    }

    /// Returns the number of folders above an object.
    pub fn depth(&self, object: ObjectId) -> usize {
        self.objects.find(object).map_or(0, |ix| self.objects.depth(ix))
    }

    /// Returns the number of levels below an object, 0 if it has no children. The cost grows with the number of objects
    /// below.
    pub fn subtree_height(&self, object: ObjectId) -> usize {
        self.objects.find(object).map_or(0, |ix| self.objects.height(ix))
    }

    /// Whether an object lies in a folder, at any depth.
    pub fn is_below(&self, object: ObjectId, ancestor: ObjectId) -> bool {
        let both = self.objects.find(object).zip(self.objects.find(ancestor));
        both.is_some_and(|(object, ancestor)| self.objects.is_below(object, ancestor))
    }

    /// Returns the folders above an object, nearest first, whether it inherits from them or not.
    pub fn ancestors(&self, object: ObjectId) -> impl Iterator<Item = ObjectId> {
        let ix = self.objects.find(object);
        ix.into_iter().flat_map(|ix| self.objects.ancestors(ix)).map(|folder| self.object_id(folder))
    }

    /// Whether the grants on a folder reach an object in it: neither the object nor a folder between them has its
    /// inheritance off.
    #[doc(hidden)]
    pub fn inherits_from(&self, object: ObjectId, folder: ObjectId) -> bool {
        let upwards = std::iter::once(object).chain(self.ancestors(object));
        upwards.take_while(|id| *id != folder).all(|id| self.object(id).is_some_and(|it| it.inherits))
    }

    /// Returns everything below a folder, in no particular order, without the folder itself.
    pub fn subtree(&self, folder: ObjectId) -> impl Iterator<Item = ObjectId> {
        let ix = self.objects.find(folder);
        ix.into_iter().flat_map(|ix| self.objects.below(ix)).map(|(object, _)| self.object_id(object))
    }

    /// Returns the objects that a user owns, in order of creation.
    pub fn owned_objects(&self, user: UserId) -> impl Iterator<Item = ObjectId> {
        let owned = self.user_ix(user).and_then(|ix| self.users.owned.get(ix.as_usize()));
        owned.into_iter().flat_map(PersistentSet::iter).map(|ix| self.object_id(ix))
    }

    pub(crate) fn object_view(&self, ix: ObjectIx) -> Option<ObjectView<'_>> {
        work::count(work::STEPS_OF_VIEW);
        let node = self.objects.node(ix)?;
        let facts = self.objects.get(ix)?;
        Some(ObjectView {
            id: self.object_id(ix),
            object_type: &self.catalog.type_facts(node.object_type())?.name,
            external_id: facts.external_id.as_ref(),
            name: &facts.name,
            parent: node.parent.to_option().map(|parent| self.object_id(parent)),
            owner: facts.owner.to_option().map(|owner| self.user_id(owner)),
            inherits: node.inherits,
            is_container: node.is_container(),
            created_at: facts.created_at,
            changed_at: facts.changed_at,
            owner_grant: facts.owner_grant.to_option().map(|grant| self.grant_id(grant)),
            position: Position(u64::from(ix.0)),
        })
    }
}
