//! The names of a scenario and their ids.

use crate::references::{GrantName, ObjectRef};
use charter_events::{GrantId, GroupId, ObjectId, ObjectType, RoleId, Scope, Slug, UserId};
use std::collections::{BTreeMap, BTreeSet};
use uuid::Uuid;

/// Maps the names of a scenario to ids and back.
#[derive(Debug, Clone, Default)]
pub struct Names {
    pub(crate) users: BTreeMap<Slug, UserId>,
    pub(crate) groups: BTreeMap<Slug, GroupId>,
    pub(crate) roles: BTreeMap<Slug, RoleId>,
    pub(crate) objects: BTreeMap<ObjectRef, ObjectId>,
    pub(crate) grants: BTreeMap<GrantName, GrantId>,
    pub(crate) ceilings: BTreeSet<Slug>,
    pub(crate) container_types: BTreeSet<ObjectType>,
    names: BTreeMap<Uuid, String>,
}

impl Names {
    /// Whether an object's type lets it hold other objects.
    pub(crate) fn is_container(&self, object: &ObjectRef) -> bool {
        object.object_type.is_folder() || self.container_types.contains(&object.object_type)
    }

    /// Returns the id of the user with this name.
    pub fn user(&self, name: &str) -> Option<UserId> {
        self.users.get(name).copied()
    }

    /// Returns the id of the object with this type and name.
    pub fn object(&self, object: &ObjectRef) -> Option<ObjectId> {
        self.objects.get(object).copied()
    }

    /// Returns the id of the grant with this name.
    pub fn grant(&self, name: &GrantName) -> Option<GrantId> {
        self.grants.get(name).copied()
    }

    /// Returns the name of an id. The name of an object is `<type>:<name>`.
    pub fn name_of(&self, id: Uuid) -> &str {
        self.names.get(&id).map_or("(unnamed)", String::as_str)
    }

    /// Returns the scope that a reference names. `None` is the platform.
    pub(crate) fn scope(&self, on: Option<&ObjectRef>) -> Option<Scope> {
        match on {
            None => Some(Scope::Global),
            Some(object) => self.object(object).map(Scope::Object),
        }
    }

    /// Sets the name that reports show for an id.
    pub(crate) fn set_name(&mut self, id: Uuid, name: String) {
        self.names.insert(id, name);
    }
}
