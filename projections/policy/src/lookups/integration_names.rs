//! The names that an integration chooses. Those of its folders, groups and roles are stored with its own name in front,
//! so it can't take one that others trust. It writes them without that, and finds nothing that it may not name.

use super::built_in_groups::OWN_USERS;
use crate::{Caller, Integration, ObjectView, Policy};
use charter_events::{GroupId, ObjectId, ObjectType, RoleId, Subject, names::FOLDER, reference::parse_id};

impl Integration {
    /// Returns the external id under which one of its folders is stored: `docs:acme` for `acme`.
    pub fn stored_folder_key(&self, key: &str) -> String {
        format!("{}:{key}", self.name)
    }

    /// Returns the key that it gave a folder; `None` if the external id is not in its space.
    pub fn own_folder_key<'a>(&self, external_id: &'a str) -> Option<&'a str> {
        external_id.strip_prefix(self.name.as_str())?.strip_prefix(':')
    }

    /// Returns the slug of one of its groups or roles: `docs.team` for `team`, and for `docs.team`.
    pub fn stored_slug(&self, slug: &str) -> String {
        if self.reserves_slug(slug) { slug.to_owned() } else { format!("{}.{slug}", self.name) }
    }

    /// Whether a slug is in its space.
    pub fn reserves_slug(&self, slug: &str) -> bool {
        slug.split_once('.').is_some_and(|(space, _)| space == self.name.as_str())
    }
}

impl Policy {
    /// Finds an object of a type by its id, or else by its external id, each as the caller writes it. The callers of
    /// an integration find only what lies in its folder.
    pub fn object_by_key(&self, caller: &Caller, object_type: &str, key: &str) -> Option<ObjectId> {
        let object_type = self.object_type_for(caller, object_type)?.definition.name.as_str();
        let has_type = |id: &ObjectId| self.type_of_object(*id).is_some_and(|it| it.as_str() == object_type);
        let by_id = parse_id(key).map(ObjectId::new).filter(has_type);
        let Some(integration) = self.integration_of_caller(caller) else {
            return by_id.or_else(|| self.object_by_external_id(object_type, key));
        };
        let is_inside = |id: &ObjectId| self.lies_in(integration, *id);
        by_id.filter(is_inside).or_else(|| match object_type {
            FOLDER => self.folder_by_key(integration, key),
            _ => self.object_by_external_id(object_type, key).filter(is_inside),
        })
    }

    /// Finds a folder of an integration by its key. Those that an administrator named, such as its own folder, have no
    /// name in front.
    pub fn folder_by_key(&self, integration: &Integration, key: &str) -> Option<ObjectId> {
        let find = |external_id: &str| {
            self.object_by_external_id(FOLDER, external_id).filter(|id| self.lies_in(integration, *id))
        };
        find(&integration.stored_folder_key(key))
            .or_else(|| find(key).filter(|_| integration.own_folder_key(key).is_none()))
    }

    /// Returns the external id of an object as the caller writes it.
    pub fn key_of<'a>(&self, caller: &Caller, object: &ObjectView<'a>) -> Option<&'a str> {
        Some(self.written_key(caller, object.object_type, object.external_id?.as_str()))
    }

    pub(super) fn written_key<'a>(
        &self,
        caller: &Caller,
        object_type: &ObjectType,
        stored: &'a str,
    ) -> &'a str {
        if !object_type.is_folder() {
            return stored;
        }
        self.integration_of_caller(caller).and_then(|it| it.own_folder_key(stored)).unwrap_or(stored)
    }

    /// Finds a group by its id, or by its slug as the caller writes it. The callers of an integration find its own
    /// groups first, and besides only those that it was given.
    pub fn group_by_name(&self, caller: &Caller, name: &str) -> Option<GroupId> {
        let plain = self.resolve_group(&self.slug_to_look_up(caller, name));
        let Some(integration) = self.integration_of_caller(caller) else { return plain };
        let own = match name {
            OWN_USERS => Some(integration.all_users()),
            _ => self.group_by_slug(&integration.stored_slug(name)),
        };
        own.into_iter().chain(plain).find(|id| self.is_known_to(integration, Subject::Group(*id)))
    }

    /// Finds a role by its id, or by its slug as the caller writes it. The callers of an integration find its own roles
    /// first, and besides only those that it may grant.
    pub fn role_by_name(&self, caller: &Caller, name: &str) -> Option<RoleId> {
        let plain = self.resolve_role(&self.slug_to_look_up(caller, name));
        let Some(integration) = self.integration_of_caller(caller) else { return plain };
        let own = self.role_by_slug(&integration.stored_slug(name));
        own.into_iter().chain(plain).find(|id| self.is_role_known_to(integration, *id))
    }

    /// Whether an integration may name a role: one of its own, or one of the installation that it may grant.
    pub fn is_role_known_to(&self, integration: &Integration, role: RoleId) -> bool {
        match self.integration_of_role(role) {
            Some(owner) => owner.service == integration.service,
            None if self.home_of_role(role).is_some() => false,
            None => self.role(role).is_some_and(|role| integration.may_grant(role.permissions)),
        }
    }
}
