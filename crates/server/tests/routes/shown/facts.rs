//! What is true after some events: the naive model, and the accounts, eligibilities, names and authors that it lacks.

use charter_events::{
    Eligibility, EligibilityId, Event, GrantId, GroupId, ObjectId, PermissionKey, ProfileField, RoleId,
    Scope, Subject, Timestamp, UserId,
};
use charter_testkit::{
    history::parsed,
    model::{self, Answer, Grant},
};
use std::collections::BTreeMap;
use uuid::Uuid;

pub(super) const KEYS: [&str; 3] = ["docs.doc.read", "docs.doc.edit", "docs.doc.print"];

pub(super) fn keys() -> impl Iterator<Item = PermissionKey> {
    KEYS.into_iter().map(parsed)
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Status {
    Invited,
    Active,
    Suspended,
    Deleted,
}

/// Who sent a command, and the reason that they gave.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Author {
    pub(super) user: Option<UserId>,
    pub(super) reason: Option<String>,
}

#[derive(Clone)]
pub(super) struct Name {
    /// The username, the slug, or `type:id`.
    pub(super) reference: String,
    /// What the history calls the resource once it is gone.
    pub(super) last: String,
}

#[derive(Clone, Default)]
pub(super) struct Facts {
    pub(super) model: model::World,
    /// The users who are not erased.
    pub(super) statuses: BTreeMap<UserId, Status>,
    statuses_before_deletion: BTreeMap<UserId, Status>,
    pub(super) eligibilities: BTreeMap<EligibilityId, Eligibility>,
    /// The users, groups, roles and objects that exist.
    pub(super) names: BTreeMap<Uuid, Name>,
    /// The last names of those that no longer exist.
    pub(super) last_names: BTreeMap<Uuid, String>,
    pub(super) grant_authors: BTreeMap<GrantId, Author>,
    pub(super) member_authors: BTreeMap<(GroupId, UserId), Author>,
}

impl Facts {
    /// `username` is the name that the command gave to a user. The log has it only encrypted.
    pub(super) fn apply(&mut self, event: &Event, author: &Author, username: &str) {
        self.model.apply(event);
        self.note_status(event);
        self.note_name(event, username);
        match event {
            Event::EligibilityGiven(e) => {
                drop(self.eligibilities.insert(e.eligibility.id, e.eligibility.clone()))
            }
            Event::EligibilityWithdrawn(e) => drop(self.eligibilities.remove(&e.eligibility)),
            Event::GrantIssued(e) => drop(self.grant_authors.insert(e.grant, author.clone())),
            Event::GroupMemberAdded(e) => drop(self.member_authors.insert((e.group, e.user), author.clone())),
            _ => {}
        }
    }

    fn note_status(&mut self, event: &Event) {
        let statuses = &mut self.statuses;
        match event {
            Event::UserInvited(e) => statuses.insert(e.user, Status::Invited),
            Event::UserRegistered(e) => statuses.insert(e.user, Status::Active),
            Event::UserReactivated(e) => statuses.insert(e.user, Status::Active),
            Event::UserSuspended(e) => statuses.insert(e.user, Status::Suspended),
            Event::UserDeletionScheduled(e) => self
                .statuses_before_deletion
                .insert(e.user, statuses.insert(e.user, Status::Deleted).unwrap()),
            Event::UserDeletionCancelled(e) => {
                statuses.insert(e.user, self.statuses_before_deletion[&e.user])
            }
            Event::UserErased(e) => statuses.remove(&e.user),
            _ => None,
        };
    }

    fn note_name(&mut self, event: &Event, username: &str) {
        let name = |reference: &dyn ToString, last: &dyn ToString| Name {
            reference: reference.to_string(),
            last: last.to_string(),
        };
        let names = &mut self.names;
        let mut bury = |id: Uuid, name: Option<Name>| self.last_names.extend(name.map(|it| (id, it.last)));
        match event {
            Event::UserInvited(e) => drop(names.insert(e.user.as_uuid(), name(&username, &e.user))),
            Event::UserRegistered(e) => {
                names.entry(e.user.as_uuid()).or_insert(name(&username, &e.user));
            }
            Event::UserProfileChanged(e) if e.changed.contains(&ProfileField::Username) => {
                names.insert(e.user.as_uuid(), name(&username, &e.user));
            }
            Event::GroupCreated(e) => drop(names.insert(e.group.as_uuid(), name(&e.slug, &e.name))),
            Event::GroupRenamed(e) => names.get_mut(&e.group.as_uuid()).unwrap().last = e.name.to_string(),
            Event::GroupSlugChanged(e) => {
                names.get_mut(&e.group.as_uuid()).unwrap().reference = e.slug.to_string()
            }
            Event::RoleCreated(e) => drop(names.insert(e.role.as_uuid(), name(&e.slug, &e.name))),
            Event::ObjectCreated(e) => {
                let key = e.external_id.as_ref().map_or(e.object.to_string(), ToString::to_string);
                names.insert(e.object.as_uuid(), name(&format!("{}:{key}", e.object_type), &e.name));
            }
            Event::ObjectRenamed(e) => {
                let known = names.get_mut(&e.object.as_uuid()).unwrap();
                let object_type = known.reference.split(':').next().unwrap();
                *known = name(&format!("{object_type}:{}", e.external_id.as_ref().unwrap()), &e.name);
            }
            Event::UserErased(e) => bury(e.user.as_uuid(), names.remove(&e.user.as_uuid())),
            Event::GroupDeleted(e) => bury(e.group.as_uuid(), names.remove(&e.group.as_uuid())),
            Event::RoleDeleted(e) => bury(e.role.as_uuid(), names.remove(&e.role.as_uuid())),
            Event::ObjectDeleted(e) => bury(e.object.as_uuid(), names.remove(&e.object.as_uuid())),
            _ => {}
        }
    }

    pub(super) fn name(&self, id: impl Id) -> &str {
        &self.names[&id.uuid()].reference
    }

    pub(super) fn object(&self, id: ObjectId) -> Option<&model::Object> {
        self.model.objects.iter().find(|it| it.id == id)
    }

    pub(super) fn check(
        &self,
        user: UserId,
        key: &PermissionKey,
        object: ObjectId,
        now: Timestamp,
    ) -> Answer {
        self.model.check(user, key, Scope::Object(object), now)
    }

    pub(super) fn allows(&self, user: UserId, key: &PermissionKey, object: ObjectId, now: Timestamp) -> bool {
        self.object(object).is_some() && self.check(user, key, object, now).allowed
    }

    /// Returns the object and the folders above it, whether or not they inherit.
    pub(super) fn path(&self, object: ObjectId) -> Vec<ObjectId> {
        std::iter::successors(Some(object), |id| self.object(*id)?.parent).collect()
    }

    pub(super) fn includes(&self, subject: Subject, user: UserId) -> bool {
        match subject {
            Subject::User(named) => named == user,
            Subject::Group(group) => {
                self.model.groups.iter().any(|it| it.id == group && it.members.contains(&user))
            }
        }
    }

    /// Returns how many levels above an object a scope lies, if the object inherits from that scope.
    pub(super) fn distance(&self, scope: Scope, object: ObjectId) -> Option<usize> {
        let chain = self.model.scope_chain(Scope::Object(object).into());
        chain.into_iter().find(|(link, _)| *link == scope).map(|(_, distance)| distance)
    }

    pub(super) fn reaches(&self, grant: &Grant, object: ObjectId) -> bool {
        let distance = self.distance(grant.scope, object);
        distance.is_some_and(|levels| self.model.reaches(grant, levels, self.model.is_container(object)))
    }

    /// Whether a role has a wildcard for a key. Platform-wide, such a role also reaches what does not inherit.
    pub(super) fn has_wildcard(&self, role: RoleId, key: &PermissionKey) -> bool {
        let items = &self.model.roles.iter().find(|it| it.id == role).unwrap().permissions;
        items.iter().any(|item| item.is_wildcard() && item.matches(key))
    }
}

/// The id of a user, a group, a role or an object.
pub(super) trait Id: Copy {
    fn uuid(self) -> Uuid;
}

macro_rules! ids {
    ($($id:ty),+) => { $(impl Id for $id { fn uuid(self) -> Uuid { self.as_uuid() } })+ };
}
ids!(UserId, GroupId, RoleId, ObjectId);
