//! The rows of a long list of objects. An [`ObjectView`](crate::ObjectView) takes a search by id, and reads the owner
//! and the owner's grant. That would cost more than to find out that the object is allowed.

use crate::{
    Caller, Policy, Position, containers::index::ObjectIx, questions::who_can::object_at,
    state::ancestry::Ancestry, work,
};
use charter_events::{DisplayName, ExternalId, ObjectId, ObjectType};
use std::{borrow::Cow, hint::black_box};

/// What a list shows of an object to one caller.
#[derive(Debug, Clone, Copy)]
#[non_exhaustive]
pub struct ListedObject<'a> {
    /// Its id.
    pub id: ObjectId,
    /// Its type as it is stored.
    pub object_type: &'a ObjectType,
    /// Its external id as the caller writes it.
    pub key: Option<&'a str>,
    /// Its display name.
    pub name: &'a DisplayName,
    /// The folder that holds it.
    pub parent: Option<ObjectId>,
    /// Whether it holds other objects, and is no folder.
    pub has_container_type: bool,
    /// `false` if the caller belongs to an integration, and the object lies outside that integration's folder.
    pub is_reached: bool,
    /// Its position in the order of creation.
    pub position: Position,
}

impl<'a> ListedObject<'a> {
    /// Returns the external id as the caller writes it or, without an external id, the object's id.
    pub fn key_or_id(&self) -> Cow<'a, str> {
        self.key.map_or_else(|| self.id.to_string().into(), Cow::Borrowed)
    }
}

impl Policy {
    /// Returns the objects at these positions, as far as they exist.
    pub fn listed_objects(&self, caller: &Caller, positions: &[Position]) -> Vec<ListedObject<'_>> {
        // Load the objects in a short loop first, so that the processor waits for their memory only once.
        for ix in positions.iter().copied().map(object_at) {
            black_box((self.object_id(ix), self.objects.get(ix).map(|facts| facts.external_id.is_some())));
        }
        let integration = self.integration_of_caller(caller);
        let root = integration.map(|it| self.objects.find(it.folder).unwrap_or(ObjectIx::DELETED));
        let listed = |position: &Position| {
            work::count(work::STEPS_OF_VIEW);
            let ix = object_at(*position);
            let node = self.objects.node(ix)?;
            let facts = self.objects.get(ix)?;
            let object_type = &self.catalog.type_facts(node.object_type())?.name;
            let stored_key = facts.external_id.as_ref().map(ExternalId::as_str);
            Some(ListedObject {
                id: self.object_id(ix),
                object_type,
                key: stored_key.map(|key| self.written_key(caller, object_type, key)),
                name: &facts.name,
                parent: node.parent.to_option().map(|parent| self.object_id(parent)),
                has_container_type: node.is_container() && !object_type.is_folder(),
                is_reached: root.is_none_or(|root| ix == root || self.objects.is_below(ix, root)),
                position: *position,
            })
        };
        let mut rows = Vec::with_capacity(positions.len());
        rows.extend(positions.iter().filter_map(listed));
        rows
    }
}
