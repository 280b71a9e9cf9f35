//! A short notation for histories. Each call appends the events of one command, with ids that derive from the names.
//!
//! It checks nothing, so a test can create any history.

pub use charter_workloads::values::{parsed, sorted};

use crate::{
    clock::{START, at},
    grant::{GrantSpec, to_user},
    ids,
};
use charter_events::{
    Actor, ContainerTypesRegistered, EndedBy, Event, EventMeta, GrantEnded, GrantRevoked, GroupCreated,
    GroupMemberAdded, GroupMemberRemoved, InstallationCreated, ObjectCreated, ObjectDeleted,
    ObjectInheritanceChanged, ObjectMoved, ObjectTransferred, ObjectTypeDefinition, ObjectTypesRegistered,
    Offset, PermissionDefinition, PermissionKey, PermissionsRegistered, PermissionsRemoved, RoleCreated,
    RolePermissionsChanged, RoleScope, SeededRole, Timestamp, UserInvited, UserKind, UserReactivated,
    UserRegistered, UserSuspended,
};

/// Returns the id of a built-in role.
pub fn seeded(role: SeededRole) -> charter_events::RoleId {
    ids::role(seeded_slug(role))
}

const fn seeded_slug(role: SeededRole) -> &'static str {
    match role {
        SeededRole::Administrator => "administrator",
        SeededRole::Owner => "owner",
        SeededRole::Viewer => "viewer",
        SeededRole::Operator => "operator",
    }
}

/// Returns an object type whose keys are `namespace.<type>.read`, `create` and `manage`.
pub fn type_definition(namespace: &str, name: &str) -> ObjectTypeDefinition {
    let key = |action: &str| parsed(&format!("{namespace}.{name}.{action}"));
    ObjectTypeDefinition {
        name: parsed(name),
        read: key("read"),
        create: key("create"),
        manage: key("manage"),
        aliases: Vec::new(),
    }
}

/// A log under construction.
#[derive(Debug, Clone)]
pub struct History {
    events: Vec<(EventMeta, Event)>,
    now: Timestamp,
    actor: Actor,
}

impl Default for History {
    fn default() -> Self {
        Self::new()
    }
}

impl History {
    /// Creates a history without events.
    pub fn empty() -> Self {
        Self { events: Vec::new(), now: at(START), actor: Actor::System }
    }

    /// Creates an installation with the type `folder` and its protected roles `administrator` and `owner`, recorded at
    /// [`START`].
    pub fn new() -> Self {
        let all = ["*"];
        Self::empty()
            .event(InstallationCreated { name: ids::shown("Test") })
            .object_type("core", "folder")
            .seeded_role(SeededRole::Administrator, RoleScope::Global, all)
            .seeded_role(SeededRole::Owner, RoleScope::Object, all)
    }

    /// Appends any event.
    #[must_use]
    pub fn event(mut self, event: impl Into<Event>) -> Self {
        let number = self.events.len() as u64 + 1;
        let offset = Offset::new(number).expect("a test's history is short");
        let meta = EventMeta { offset, recorded_at: self.now, actor: self.actor.clone() };
        self.events.push((meta, event.into()));
        self
    }

    /// Sets the time at which the next events are recorded.
    #[must_use]
    pub fn at(mut self, time: &str) -> Self {
        self.now = at(time);
        self
    }

    /// Sets the user who causes the next events. The initial actor is the system.
    #[must_use]
    pub fn by(mut self, user: &str) -> Self {
        self.actor = Actor::User(ids::user(user));
        self
    }

    /// Returns the events.
    pub fn events(&self) -> &[(EventMeta, Event)] {
        &self.events
    }

    /// Returns the events and consumes the history.
    pub fn into_events(self) -> Vec<(EventMeta, Event)> {
        self.events
    }

    /// Registers keys for these object types. All keys must have the namespace of the first.
    #[must_use]
    pub fn keys(self, keys: &[&str], object_types: &[&str]) -> Self {
        let mut permissions: Vec<_> = keys.iter().map(|key| permission(key, object_types)).collect();
        permissions.sort_by(|a, b| a.key.cmp(&b.key));
        let namespace = parsed(permissions[0].key.namespace());
        self.event(PermissionsRegistered { namespace, revision: None, permissions })
    }

    /// Removes keys from the catalog. Roles and grants keep them, so remove them there separately.
    #[must_use]
    pub fn keys_removed(self, keys: &[&str]) -> Self {
        let keys: Vec<PermissionKey> = sorted(keys);
        self.event(PermissionsRemoved { namespace: parsed(keys[0].namespace()), keys })
    }

    /// Registers an object type whose keys are `namespace.<type>.read`, `create` and `manage`.
    #[must_use]
    pub fn object_type(self, namespace: &str, name: &str) -> Self {
        let types = vec![type_definition(namespace, name)];
        self.event(ObjectTypesRegistered { namespace: parsed(namespace), types })
    }

    /// Registers a container type, with keys as for [`Self::object_type`].
    #[must_use]
    pub fn container_type(self, namespace: &str, name: &str) -> Self {
        let types = vec![type_definition(namespace, name)];
        self.event(ContainerTypesRegistered { namespace: parsed(namespace), types })
    }

    /// Gives a folder of this history a container type. The id stays, so other calls still name it as a folder.
    #[must_use]
    pub fn retyped(mut self, folder: &str, container_type: &str) -> Self {
        for (_, event) in &mut self.events {
            if let Event::ObjectCreated(created) = event
                && created.object == ids::folder(folder)
            {
                created.object_type = parsed(container_type);
            }
        }
        self
    }

    /// Adds an active person.
    #[must_use]
    pub fn user(self, name: &str) -> Self {
        self.event(UserRegistered {
            user: ids::user(name),
            kind: UserKind::Person,
            profile: ids::profile(name),
        })
    }

    /// Adds an active service.
    #[must_use]
    pub fn service(self, name: &str) -> Self {
        self.event(UserRegistered {
            user: ids::user(name),
            kind: UserKind::Service,
            profile: ids::profile(name),
        })
    }

    /// Adds a person whose invitation was not accepted yet.
    #[must_use]
    pub fn invited(self, name: &str) -> Self {
        self.event(UserInvited { user: ids::user(name), kind: UserKind::Person, profile: ids::profile(name) })
    }

    /// Suspends a user.
    #[must_use]
    pub fn suspended(self, name: &str) -> Self {
        self.event(UserSuspended { user: ids::user(name) })
    }

    /// Reactivates a user.
    #[must_use]
    pub fn reactivated(self, name: &str) -> Self {
        self.event(UserReactivated { user: ids::user(name) })
    }

    /// Adds a group with members.
    #[must_use]
    pub fn group<'a>(self, slug: &str, members: impl IntoIterator<Item = &'a str>) -> Self {
        let created = GroupCreated::new(ids::group(slug), parsed(slug), ids::shown(slug));
        members.into_iter().fold(self.event(created), |history, user| history.joined(slug, user))
    }

    /// Adds a user to a group.
    #[must_use]
    pub fn joined(self, group: &str, user: &str) -> Self {
        self.event(GroupMemberAdded { group: ids::group(group), user: ids::user(user) })
    }

    /// Removes a user from a group.
    #[must_use]
    pub fn left(self, group: &str, user: &str) -> Self {
        self.event(GroupMemberRemoved { group: ids::group(group), user: ids::user(user) })
    }

    /// Adds a role. Its scope is `global`, `object` or `both`.
    #[must_use]
    pub fn role<'a>(self, slug: &str, scope: &str, permissions: impl IntoIterator<Item = &'a str>) -> Self {
        let scope = match scope {
            "global" => RoleScope::Global,
            "object" => RoleScope::Object,
            _ => RoleScope::Both,
        };
        self.event(role_created(slug, scope, permissions, None))
    }

    fn seeded_role<'a>(
        self,
        role: SeededRole,
        scope: RoleScope,
        permissions: impl IntoIterator<Item = &'a str>,
    ) -> Self {
        self.event(role_created(seeded_slug(role), scope, permissions, Some(role)))
    }

    /// Adds permissions to a role and removes others.
    #[must_use]
    pub fn role_changed(self, slug: &str, added: &[&str], removed: &[&str]) -> Self {
        self.event(RolePermissionsChanged {
            role: ids::role(slug),
            added: sorted(added),
            removed: sorted(removed),
        })
    }

    /// Adds a folder without an owner.
    #[must_use]
    pub fn folder(self, name: &str, parent: Option<&str>) -> Self {
        self.object("folder", name, parent, None)
    }

    /// Adds an object. If it has an owner, this also adds the grant `owner:<type>:<name>`.
    #[must_use]
    pub fn object(self, object_type: &str, name: &str, parent: Option<&str>, owner: Option<&str>) -> Self {
        let created = self.event(ObjectCreated {
            object: ids::object(object_type, name),
            object_type: parsed(object_type),
            external_id: Some(parsed(name)),
            name: ids::shown(name),
            parent: parent.map(ids::folder),
            owner: owner.map(ids::user),
            inherits: true,
        });
        match owner {
            Some(owner) => created
                .grant(&owner_grant(object_type, name), to_user(owner).role("owner").on(object_type, name)),
            None => created,
        }
    }

    /// Moves an object.
    #[must_use]
    pub fn moved(self, object_type: &str, name: &str, parent: Option<&str>) -> Self {
        self.event(ObjectMoved { object: ids::object(object_type, name), parent: parent.map(ids::folder) })
    }

    /// Turns the inheritance of an object on or off.
    #[must_use]
    pub fn inherits(self, object_type: &str, name: &str, inherits: bool) -> Self {
        self.event(ObjectInheritanceChanged { object: ids::object(object_type, name), inherits })
    }

    /// Transfers an object. The grant of the new owner is named `owner:<type>:<name>:<user>`.
    #[must_use]
    pub fn transferred(self, object_type: &str, name: &str, old_grant: &str, owner: &str) -> Self {
        let object = ids::object(object_type, name);
        let grant = format!("{}:{owner}", owner_grant(object_type, name));
        self.event(ObjectTransferred { object, owner: ids::user(owner) })
            .event(GrantEnded { grant: ids::grant(old_grant), by: EndedBy::Transfer(object) })
            .grant(&grant, to_user(owner).role("owner").on(object_type, name))
    }

    /// Deletes an object and ends the given grants.
    #[must_use]
    pub fn deleted(self, object_type: &str, name: &str, grants: &[&str]) -> Self {
        let object = ids::object(object_type, name);
        grants
            .iter()
            .fold(self, |history, grant| {
                history.event(GrantEnded { grant: ids::grant(grant), by: EndedBy::Object(object) })
            })
            .event(ObjectDeleted { object })
    }

    /// Issues a grant under a name.
    #[must_use]
    pub fn grant(self, name: &str, spec: GrantSpec) -> Self {
        self.event(spec.issued(name))
    }

    /// Revokes a grant.
    #[must_use]
    pub fn revoked(self, name: &str) -> Self {
        self.event(GrantRevoked { grant: ids::grant(name) })
    }

    /// Makes a user a permanent administrator through the grant `administrator:<name>`.
    #[must_use]
    pub fn administrator(self, user: &str) -> Self {
        self.grant(&format!("administrator:{user}"), to_user(user).role("administrator"))
    }
}

/// Returns the name of an owner's grant.
pub fn owner_grant(object_type: &str, name: &str) -> String {
    format!("owner:{object_type}:{name}")
}

fn permission(key: &str, object_types: &[&str]) -> PermissionDefinition {
    PermissionDefinition {
        key: parsed(key),
        description: ids::shown(key),
        object_types: sorted(object_types),
    }
}

fn role_created<'a>(
    slug: &str,
    scope: RoleScope,
    permissions: impl IntoIterator<Item = &'a str>,
    seeded: Option<SeededRole>,
) -> RoleCreated {
    let permissions = sorted(permissions);
    RoleCreated {
        role: ids::role(slug),
        slug: parsed(slug),
        name: ids::shown(slug),
        scope,
        permissions,
        seeded,
    }
}
