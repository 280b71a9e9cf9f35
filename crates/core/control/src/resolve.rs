//! Resolves references: the texts with which callers name resources. A reference is looked up as a UUID, then as a
//! name, then as an external id. No name parses as a UUID, and no external id is the id of an object, so no text has
//! two meanings.

use crate::control::ControlPlane;
use charter_accounts::{REFERENCE_BYTES_MAX, parse_id};
use charter_events::{ExternalId, GroupId, ObjectId, RoleId, UserId};
use charter_policy::Policy;

impl ControlPlane {
    /// Finds a role by id or slug.
    pub fn resolve_role(&self, policy: &Policy, text: &str) -> Option<RoleId> {
        match parse_id(text).map(RoleId::new) {
            Some(id) => policy.role(id).map(|_| id),
            None => policy.role_by_slug(text),
        }
    }

    /// Finds a group by id or slug.
    pub fn resolve_group(&self, policy: &Policy, text: &str) -> Option<GroupId> {
        match parse_id(text).map(GroupId::new) {
            Some(id) => (policy.group(id).is_some() || policy.built_in_group(id).is_some()).then_some(id),
            None => policy.group_by_slug(text),
        }
    }

    /// Finds an object by `type:id` or `type:external_id`.
    pub fn resolve_object(&self, policy: &Policy, text: &str) -> Option<ObjectId> {
        let (object_type, name) = text.split_once(':')?;
        self.resolve_object_of(policy, object_type, name)
    }

    /// Prepares for resolving and checking many objects, which is then faster for those that are named by id.
    pub fn preload_objects<'a>(&self, policy: &Policy, references: impl Iterator<Item = &'a str>) {
        let ids: Vec<ObjectId> =
            references.filter_map(|text| parse_id(text.split_once(':')?.1)).map(ObjectId::new).collect();
        policy.preload_objects(&ids);
    }

    /// Does the same for the user and the object of one check.
    pub fn preload_check(&self, policy: &Policy, user: &str, object: &str) {
        if let Some(user) = parse_id(user)
            && let Some(object) = object.split_once(':').and_then(|(_, name)| parse_id(name))
        {
            policy.preload_check(UserId::new(user), ObjectId::new(object));
        }
    }

    /// Finds an object of a type by id or external id. An object without an external id is found by id only.
    pub fn resolve_object_of(&self, policy: &Policy, object_type: &str, name: &str) -> Option<ObjectId> {
        if object_type.len() + 1 + name.len() > REFERENCE_BYTES_MAX {
            return None;
        }
        let is_of_type =
            |id: &ObjectId| policy.type_of_object(*id).is_some_and(|of| of.as_str() == object_type);
        parse_id(name).map(ObjectId::new).filter(is_of_type).or_else(|| {
            name.parse::<ExternalId>().ok()?;
            policy.object_by_external_id(object_type, name)
        })
    }
}
