//! Resolves references: the texts with which callers name resources. A reference is looked up as a UUID, then as a
//! name, then as an external id. No name parses as a UUID, and no external id is the id of an object, so no text has
//! two meanings.

use crate::{Caller, Policy};
use charter_events::{
    ExternalId, GroupId, ObjectId, ObjectReference, RoleId, UserId,
    reference::{REFERENCE_BYTES_MAX, parse_id},
};

impl Policy {
    /// Finds a role by id or slug.
    pub fn resolve_role(&self, text: &str) -> Option<RoleId> {
        match parse_id(text).map(RoleId::new) {
            Some(id) => self.role(id).map(|_| id),
            None => self.role_by_slug(&self.slug_to_look_up(&Caller::System, text)),
        }
    }

    /// Finds a group by id or slug.
    pub fn resolve_group(&self, text: &str) -> Option<GroupId> {
        match parse_id(text).map(GroupId::new) {
            Some(id) => (self.group(id).is_some() || self.built_in_group(id).is_some()).then_some(id),
            None => self.group_by_slug(&self.slug_to_look_up(&Caller::System, text)),
        }
    }

    /// Finds an object by `type:id` or `type:external_id`.
    pub fn resolve_object(&self, text: &str) -> Option<ObjectId> {
        let ObjectReference { object_type, name } = ObjectReference::parse(text)?;
        self.resolve_object_of(object_type, name)
    }

    /// Prepares for resolving and checking many objects, which is then faster for those that are named by id.
    pub fn preload_references<'a>(&self, references: impl Iterator<Item = &'a str>) {
        let ids: Vec<ObjectId> = references.filter_map(object_id_in).collect();
        self.preload_objects(&ids);
    }

    /// Does the same for the user and the object of one check.
    pub fn preload_references_of_check(&self, user: &str, object: &str) {
        if let Some(user) = parse_id(user)
            && let Some(object) = object_id_in(object)
        {
            self.preload_check(UserId::new(user), object);
        }
    }

    /// Finds an object of a type by id or external id. An object without an external id is found by id only.
    pub fn resolve_object_of(&self, object_type: &str, name: &str) -> Option<ObjectId> {
        if object_type.len() + 1 + name.len() > REFERENCE_BYTES_MAX {
            return None;
        }
        let is_of_type =
            |id: &ObjectId| self.type_of_object(*id).is_some_and(|of| of.as_str() == object_type);
        parse_id(name).map(ObjectId::new).filter(is_of_type).or_else(|| {
            name.parse::<ExternalId>().ok()?;
            self.object_by_external_id(object_type, name)
        })
    }
}

fn object_id_in(text: &str) -> Option<ObjectId> {
    parse_id(ObjectReference::parse(text)?.name).map(ObjectId::new)
}
