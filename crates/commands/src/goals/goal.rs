//! What the items of a request say should hold.

use crate::{CreateObject, EditUser, RegisterUser, ScheduleDeletion};
use charter_events::{
    Content, DisplayName, Effect, ExternalId, ObjectType, Pattern, PermissionKey, QualifiedSlug, Reach,
    RoleId, Sealed, Slug, Timestamp, UserId,
};
use charter_policy::GrantView;
use std::{collections::BTreeSet, sync::Arc};

/// An object by its type and its id or external id. It is looked up when its item is decided, so an earlier item may
/// have created it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ObjectName {
    pub object_type: ObjectType,
    pub key: ExternalId,
}

/// An object as it should be. What is `None` stays as it is, or gets its default in a new object.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ObjectGoal {
    pub object: ObjectName,
    pub name: Option<DisplayName>,
    /// `Some(None)` is the top level.
    pub parent: Option<Option<ObjectName>>,
    /// The service of the calling application stands for an object that no user owns.
    pub owner: Option<UserId>,
    pub inherits: Option<bool>,
    /// Whether the folder is to be a home. A home stays a home in any case.
    pub is_home: bool,
}

/// The subject of a grant.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum SubjectName {
    User(UserId),
    /// The id or slug of a group, or the name of a built-in one.
    Group(String),
}

/// A role. A slug is looked up when its item is decided, so an earlier item may have created the role.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum RoleName {
    Id(RoleId),
    Slug(String),
}

impl From<RoleId> for RoleName {
    fn from(role: RoleId) -> Self {
        Self::Id(role)
    }
}

/// What a grant allows or denies.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ContentName {
    Role(RoleName),
    Keys(Vec<PermissionKey>),
}

impl From<Content> for ContentName {
    fn from(content: Content) -> Self {
        match content {
            Content::Role(role) => Self::Role(role.into()),
            Content::Keys(keys) => Self::Keys(keys),
        }
    }
}

/// A grant, known by all but its times.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GrantGoal {
    pub subject: SubjectName,
    pub content: ContentName,
    /// `None` is the whole platform.
    pub scope: Option<ObjectName>,
    pub effect: Effect,
    pub reach: Reach,
    pub not_before: Option<Timestamp>,
    pub expires_at: Option<Timestamp>,
    /// The grants with these times are not replaced.
    pub other_times: OtherTimes,
    /// Whether a removal concerns only the grants with exactly these terms, as in the repair of a comparison.
    pub spares_other_shares: bool,
}

/// The start and the end of a grant.
type Times = (Option<Timestamp>, Option<Timestamp>);

/// The times with which one request states the same grant several times.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct OtherTimes(pub(super) Option<Arc<BTreeSet<Times>>>);

impl OtherTimes {
    pub(super) fn spares(&self, grant: &GrantView<'_>) -> bool {
        self.0.as_ref().is_some_and(|times| times.contains(&(grant.not_before, grant.expires_at)))
    }
}

/// All that is allowed to a subject on an object itself, apart from owning it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AccessGoal {
    pub subject: SubjectName,
    pub object: ObjectName,
    /// The only role. Without a role, nothing is allowed.
    pub role: Option<RoleName>,
    pub expires_at: Option<Timestamp>,
}

impl AccessGoal {
    /// Returns the grant of the role. Without a role, no existing grant equals the result.
    pub(super) fn to_grant(&self) -> GrantGoal {
        GrantGoal {
            subject: self.subject.clone(),
            content: self.role.clone().map_or(ContentName::Keys(Vec::new()), ContentName::Role),
            scope: Some(self.object.clone()),
            effect: Effect::Allow,
            reach: Reach::ALL,
            not_before: None,
            expires_at: self.expires_at,
            other_times: OtherTimes::default(),
            spares_other_shares: false,
        }
    }
}

/// A role for objects, with all its permissions.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RoleGoal {
    pub slug: QualifiedSlug,
    pub name: Option<DisplayName>,
    pub permissions: Vec<Pattern>,
    /// The revision of the application. After a higher revision, the goal changes nothing.
    pub revision: Option<u32>,
}

/// A customer as it should be. What is `None` stays as it is.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CustomerGoal {
    pub home: ObjectName,
    pub name: Option<DisplayName>,
    pub parent: Option<ObjectName>,
    /// Counts only for a new customer, so that a repeated goal brings back no administrator who has left.
    pub first_administrator: Option<FirstAdministrator>,
    pub keeps_administrator: Option<bool>,
}

/// The first member of a customer, and their role on its home.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FirstAdministrator {
    pub user: UserId,
    pub role: RoleName,
}

/// A user among the members of a customer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CustomerMember {
    pub home: ObjectName,
    pub user: UserId,
}

/// A ceiling, known by its scope and slug. Its groups are ids or slugs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CeilingGoal {
    /// `None` is the whole platform.
    pub scope: Option<ObjectName>,
    pub slug: Slug,
    pub permissions: Option<Vec<PermissionKey>>,
    pub binds: Option<Vec<String>>,
    pub excepts: Vec<String>,
}

/// A user in a group.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Membership {
    /// The id or slug of the group.
    pub group: String,
    pub user: UserId,
}

/// A user who is to have no group, allow or object at or below a home.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Leaver {
    pub home: ObjectName,
    pub user: UserId,
    /// The new owner of their objects there.
    pub heir: UserId,
}

/// A user as they should be. Names are encrypted, so the server has compared them beforehand.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum UserGoal {
    /// No user has the external id.
    New(RegisterUser),
    /// The user exists, and their profile was `compared` with the names of the item.
    Existing {
        user: UserId,
        compared: Sealed,
        /// The change of the names that differ.
        edit: Option<EditUser>,
    },
}

/// What becomes of the objects of a user who is deleted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum OwnedObjects {
    Delete,
    TransferTo(UserId),
}

/// The deletion of a user. Only an integration states `objects`, `erase` and `offboard`, for its own users.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UserRemoval {
    pub deletion: ScheduleDeletion,
    /// Without this, an application keeps the objects of its own user, and any other user must own nothing.
    pub objects: Option<OwnedObjects>,
    /// Whether the user can't be restored, and their names are free at once.
    pub erase: bool,
    /// Whether the user first loses all their grants, groups and objects.
    pub offboard: bool,
}

/// The kinds of access that an application's tables don't state. A user or customer whose row vanishes loses those
/// until an operator confirms the row's return. The other kinds follow the tables.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Withholding {
    pub grants: bool,
    pub members: bool,
    /// The types of object whose owners the tables state.
    pub stated_owners: Vec<ObjectType>,
}

/// One thing that should hold.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Goal {
    Object(ObjectGoal),
    /// A new object, on which the user who is acted for has a role in place of owning it.
    UnownedObject {
        create: CreateObject,
        creator_role: RoleId,
    },
    NoObject(ObjectName),
    Grant(GrantGoal),
    /// No such grant exists, whatever its times. The subject's other shares of the object lose what an allow names.
    NoGrant(GrantGoal),
    Access(AccessGoal),
    Ceiling(CeilingGoal),
    /// No ceiling has this scope and slug, whatever its terms.
    NoCeiling(CeilingGoal),
    Group {
        slug: QualifiedSlug,
        name: Option<DisplayName>,
        /// All members.
        members: Option<Vec<UserId>>,
    },
    NoGroup(QualifiedSlug),
    Member(Membership),
    NoMember(Membership),
    Leaver(Leaver),
    Customer(CustomerGoal),
    /// The customer is deleted, with all that it holds.
    NoCustomer(ObjectName),
    CustomerMember(CustomerMember),
    /// The user is no member, and has no group, allow or object in the customer.
    NoCustomerMember {
        member: CustomerMember,
        /// The new owner of their objects. Without an heir, the application keeps the objects.
        heir: Option<UserId>,
    },
    Role(RoleGoal),
    NoRole(RoleName),
    User {
        names: UserGoal,
        /// With `None`, a suspended user stays suspended and a deleted user is not restored.
        active: Option<bool>,
    },
    /// The user is deleted, or awaits that.
    NoUser(UserRemoval),
    /// The application's tables lack a user or customer, who is shut out at once. The removal follows after 30 days.
    Absent {
        removal: Box<Self>,
        withholding: Withholding,
    },
}

impl Goal {
    pub(crate) fn only_removes_allows(&self) -> bool {
        match self {
            Self::NoGrant(grant) => grant.effect == Effect::Allow,
            Self::Access(access) => access.role.is_none(),
            _ => false,
        }
    }
}
