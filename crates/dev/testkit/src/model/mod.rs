//! The naive model: the rules of `docs/concepts/decisions.md` on plain lists, implemented as simply as possible.
//!
//! It is slow by design and shares only the value types of the events with the real policy. It even has its own rules
//! for how a pattern covers a key and how far a grant reaches. If the two disagree, one of them is wrong.

mod answer_matrix;
mod ceilings;
mod delegation;
mod diff;
mod evaluator;
mod fold;
mod integrations;
mod list_filter;
mod mutation;

pub use answer_matrix::{AnswerMatrix, Columns, KeySet};
pub use delegation::{Coverage, Missing};
pub use diff::Difference;
pub use evaluator::{Answer, Reason, State, Target};
pub use integrations::Integration;
pub use list_filter::{Filter, ListQuestion};
pub use mutation::Mutation;

use charter_events::{
    Affects, CeilingSet, ChildTypes, Content, Effect, GrantId, GroupId, ObjectId, ObjectType, Pattern,
    PermissionKey, RoleId, Scope, Subject, Timestamp, UserId,
};
use std::collections::BTreeMap;

/// The decision-relevant state of a user.
#[derive(Debug, Clone)]
pub struct User {
    /// The id of the user.
    pub id: UserId,
    /// Whether the user is neither invited, suspended, awaiting deletion nor erased.
    pub active: bool,
    /// Whether the user is a person, and so in the group of all people.
    pub is_person: bool,
    /// For a user who awaits deletion: whether they were active before, and are active again after a cancellation.
    pub active_before_deletion: bool,
}

/// A group.
#[derive(Debug, Clone)]
pub struct Group {
    /// The id of the group.
    pub id: GroupId,
    /// The members of the group.
    pub members: Vec<UserId>,
}

/// A role.
#[derive(Debug, Clone)]
pub struct Role {
    /// The id of the role.
    pub id: RoleId,
    /// The permissions of the role.
    pub permissions: Vec<Pattern>,
}

/// An object.
#[derive(Debug, Clone)]
pub struct Object {
    /// The id of the object.
    pub id: ObjectId,
    /// The type of the object.
    pub object_type: ObjectType,
    /// The folder that contains the object.
    pub parent: Option<ObjectId>,
    /// Whether the grants of the folders above apply.
    pub inherits: bool,
    /// The owner of the object.
    pub owner: Option<UserId>,
}

/// A grant that was neither revoked nor ended.
#[derive(Debug, Clone)]
pub struct Grant {
    /// The id of the grant.
    pub id: GrantId,
    /// The user or group that the grant is for.
    pub subject: Subject,
    /// The granted role or keys.
    pub content: Content,
    /// The platform or the object that the grant applies to.
    pub scope: Scope,
    /// Whether the grant allows or denies.
    pub effect: Effect,
    /// The grant is active from this time on.
    pub not_before: Option<Timestamp>,
    /// The grant is active until just before this time.
    pub expires_at: Option<Timestamp>,
    /// The levels below the scope that the grant applies to.
    pub affects: Affects,
    /// The kinds of objects below the scope that the grant applies to.
    pub child_types: ChildTypes,
}

/// The whole state as lists.
#[derive(Debug, Clone, Default)]
pub struct World {
    /// The permission keys of the catalog.
    pub keys: Vec<PermissionKey>,
    /// The types whose objects hold other objects, apart from `folder`.
    pub container_types: Vec<ObjectType>,
    /// All users, including erased ones.
    pub users: Vec<User>,
    /// All groups but the built-in ones.
    pub groups: Vec<Group>,
    /// The users of integrations, each with the built-in group that they are in instead of that of all people.
    pub users_of_integrations: Vec<(UserId, GroupId)>,
    /// All roles.
    pub roles: Vec<Role>,
    /// All objects.
    pub objects: Vec<Object>,
    /// All grants that have not ended.
    pub grants: Vec<Grant>,
    /// All ceilings.
    pub ceilings: Vec<CeilingSet>,
    /// The home of each group that was created in a home.
    pub group_homes: BTreeMap<GroupId, ObjectId>,
    /// The home of each role that was created in a home.
    pub role_homes: BTreeMap<RoleId, ObjectId>,
    /// The rule that this model breaks on purpose, if any.
    pub mutation: Option<Mutation>,
}

impl World {
    /// Returns the state after these events.
    pub fn of<'a>(events: impl IntoIterator<Item = &'a charter_events::Event>) -> Self {
        Self::broken(None, events)
    }

    /// Whether objects of a type hold other objects.
    pub fn is_container_type(&self, name: &str) -> bool {
        name == "folder" || self.container_types.iter().any(|known| known.as_str() == name)
    }

    /// Returns the folders and the other containers.
    pub fn containers(&self) -> impl Iterator<Item = &Object> {
        self.objects.iter().filter(|object| self.is_container_type(object.object_type.as_str()))
    }

    /// Whether an object exists and can hold other objects.
    pub fn is_container(&self, id: ObjectId) -> bool {
        self.objects
            .iter()
            .any(|object| object.id == id && self.is_container_type(object.object_type.as_str()))
    }

    /// Returns the state after these events, in a model that breaks one rule.
    pub fn broken<'a>(
        mutation: Option<Mutation>,
        events: impl IntoIterator<Item = &'a charter_events::Event>,
    ) -> Self {
        let mut world = Self { mutation, ..Self::default() };
        for event in events {
            world.apply(event);
        }
        world
    }

    pub(crate) fn breaks(&self, mutation: Mutation) -> bool {
        self.mutation == Some(mutation)
    }
}
