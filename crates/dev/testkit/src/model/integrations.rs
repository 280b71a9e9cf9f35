//! An integration in the naive model: what belongs to it, and what lies in its folder.

use super::{Target, World};
use charter_events::{Event, GroupId, IntegrationResource, ObjectId, Scope, Subject, UserId};

/// One integration.
#[derive(Debug, Clone)]
pub struct Integration {
    /// Its service.
    pub service: UserId,
    /// Its folder.
    pub folder: ObjectId,
    /// The groups whose members it may act for.
    pub acts_for: Vec<GroupId>,
    /// The users, groups and roles that ever belonged to it.
    pub resources: Vec<IntegrationResource>,
}

impl Integration {
    /// Returns the integration of a service after these events; `None` if there is none.
    pub fn of<'a>(service: UserId, events: impl IntoIterator<Item = &'a Event>) -> Option<Self> {
        let mut state = None;
        for event in events {
            match (event, &mut state) {
                (Event::IntegrationCreated(e), _) if e.integration == service => {
                    state = Some(Self {
                        service,
                        folder: e.folder,
                        acts_for: e.acts_for.clone(),
                        resources: Vec::new(),
                    });
                }
                (Event::IntegrationChanged(e), Some(it)) if e.integration == service => {
                    it.acts_for.clone_from(&e.acts_for);
                }
                (Event::IntegrationResourceAdded(e), Some(it)) if e.integration == service => {
                    it.resources.push(e.resource);
                }
                (Event::IntegrationRemoved(e), _) if e.integration == service => state = None,
                _ => {}
            }
        }
        state
    }

    /// Adds the groups and roles of the homes in its folder to what belongs to it.
    #[must_use]
    pub fn with_homes(mut self, world: &World) -> Self {
        let groups = world.group_homes.iter().map(|(id, home)| (IntegrationResource::Group(*id), *home));
        let roles = world.role_homes.iter().map(|(id, home)| (IntegrationResource::Role(*id), *home));
        for (resource, home) in groups.chain(roles) {
            if self.contains(world, home) {
                self.resources.push(resource);
            }
        }
        self
    }

    /// Whether a user or group is one of its own.
    pub fn owns(&self, subject: Subject) -> bool {
        match subject {
            Subject::User(user) => self.resources.contains(&IntegrationResource::User(user)),
            Subject::Group(group) => {
                group == GroupId::all_users_of(self.service)
                    || self.resources.contains(&IntegrationResource::Group(group))
            }
        }
    }

    /// Whether it may act for a user.
    pub fn may_act_for(&self, world: &World, user: UserId) -> bool {
        let is_among_people = world.users.iter().any(|known| known.id == user && known.is_person)
            && world.users_of_integrations.iter().all(|(known, _)| *known != user);
        self.owns(Subject::User(user))
            || (is_among_people && self.acts_for.contains(&GroupId::ALL_PEOPLE))
            || world
                .groups
                .iter()
                .any(|group| self.acts_for.contains(&group.id) && group.members.contains(&user))
    }

    /// Whether an object is its folder or lies in it.
    pub fn contains(&self, world: &World, object: ObjectId) -> bool {
        let parent = |id: &ObjectId| world.objects.iter().find(|it| it.id == *id)?.parent;
        std::iter::successors(Some(object), parent).any(|id| id == self.folder)
    }

    /// Whether a scope is its folder or lies in it.
    pub fn contains_scope(&self, world: &World, scope: Scope) -> bool {
        matches!(scope, Scope::Object(object) if self.contains(world, object))
    }

    /// Whether a target is its folder or lies in it.
    pub fn contains_target(&self, world: &World, target: Target) -> bool {
        match target {
            Target::Global => false,
            Target::At(object) | Target::Below { folder: object, .. } => self.contains(world, object),
        }
    }
}
