//! The items of `POST /changes` and of a comparison. Each says what should hold, whatever holds now.

use crate::{
    ceilings::CeilingTerms,
    common::{is_false, required},
    grants::GrantCreate,
};
use charter_events::{DisplayName, ExternalId, ObjectType, Pattern, QualifiedSlug, Slug, Timestamp};
use serde::{Deserialize, Deserializer, Serialize, Serializer, de::Error};
use std::str::FromStr;
use utoipa::ToSchema;

/// One thing that should exist as described, or with `remove` should not exist. It has exactly one of `user`, `group`,
/// `member`, `object`, `grant`, `access`, `ceiling`, `customer`, `leaver` and `role`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct ChangeItem {
    /// A person, known by their external id.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub user: Option<UserItem>,
    /// A group, known by its slug.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub group: Option<GroupItem>,
    /// A user in a group, or among the members of a customer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub member: Option<MemberItem>,
    /// An object, known by its type and external id.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub object: Option<ObjectItem>,
    /// A grant, known by all of its members but its times.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub grant: Option<GrantCreate>,
    /// The only role of a user or group on an object.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub access: Option<AccessItem>,
    /// A ceiling, known by its scope and slug.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ceiling: Option<CeilingTerms>,
    /// A customer of an integration, known by the type and external id of its container.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub customer: Option<CustomerItem>,
    /// A user who has no group, allow or object left at or below a home.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub leaver: Option<LeaverItem>,
    /// A role for objects, known by its slug.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub role: Option<RoleItem>,
    /// Whether it should not exist.
    #[serde(default, skip_serializing_if = "is_false")]
    pub remove: bool,
}

impl ChangeItem {
    /// Returns the item which says that something should not exist.
    pub fn removal(of: impl Into<Self>) -> Self {
        Self { remove: true, ..of.into() }
    }

    /// Returns the kinds that the item has. A valid item has one.
    pub fn kinds(&self) -> Vec<&'static str> {
        let kinds = [
            ("user", self.user.is_some()),
            ("group", self.group.is_some()),
            ("member", self.member.is_some()),
            ("object", self.object.is_some()),
            ("grant", self.grant.is_some()),
            ("access", self.access.is_some()),
            ("ceiling", self.ceiling.is_some()),
            ("customer", self.customer.is_some()),
            ("leaver", self.leaver.is_some()),
            ("role", self.role.is_some()),
        ];
        kinds.into_iter().filter(|(_, is_present)| *is_present).map(|(kind, _)| kind).collect()
    }
}

macro_rules! item_from {
    ($($kind:ident: $terms:ty),+) => {$(
        impl From<$terms> for ChangeItem {
            fn from(terms: $terms) -> Self {
                Self { $kind: Some(terms), ..Self::default() }
            }
        }
    )+};
}

item_from!(
    user: UserItem, group: GroupItem, member: MemberItem, object: ObjectItem, grant: GrantCreate,
    access: AccessItem, ceiling: CeilingTerms, customer: CustomerItem, leaver: LeaverItem, role: RoleItem
);

/// A person among the changes of a request. An absent member stays as it is.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct UserItem {
    /// The key of the user in your application.
    #[schema(value_type = String, max_length = 256, example = "u-17")]
    pub external_id: ExternalId,
    /// The username. A new user without one gets a generated one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, max_length = 128)]
    pub username: Option<Slug>,
    /// The display name. Spaces at its ends are dropped, and an empty text removes the name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, max_length = 128)]
    pub display_name: Option<TypedName>,
    /// `false` suspends the user, and `true` reactivates them. Both restore a user who awaits deletion.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub active: Option<bool>,
    /// With `remove`, for an integration: what becomes of the objects that the user owns. It is `delete`, or their new
    /// owner as `user:<name>`. Without it, the integration keeps the objects.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub objects: Option<String>,
    /// With `remove`, for an integration: whether the user is erased now, and not in 30 days. They can't be restored,
    /// and their key is free at once.
    #[serde(default, skip_serializing_if = "is_false")]
    pub erase: bool,
    /// With `remove`, for an integration: whether the user is suspended and loses all their grants and groups first.
    /// The integration keeps the objects that `objects` does not hand over. A user who later gets the same key then
    /// inherits nothing. While the result has `unfinished`, send the item again.
    #[serde(default, skip_serializing_if = "is_false")]
    pub offboard: bool,
}

impl UserItem {
    /// Creates the item for the user with this key.
    pub const fn new(external_id: ExternalId) -> Self {
        Self {
            external_id,
            username: None,
            display_name: None,
            active: None,
            objects: None,
            erase: false,
            offboard: false,
        }
    }
}

/// A group among the changes of a request.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct GroupItem {
    /// The unique name of the group, or `<folder>/<slug>` in a home.
    #[schema(value_type = String, example = "editors")]
    pub slug: QualifiedSlug,
    /// The display name. The default is the slug. Spaces at its ends are dropped, and an empty text counts as absent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, max_length = 128)]
    pub name: Option<TypedName>,
    /// All members, each by id, username or external id. Any other member is removed. Without the list, the members
    /// stay. Null is refused, because some languages write it for an empty list.
    // The schema allows null, because a generated client would otherwise send an empty list by default.
    #[serde(default, deserialize_with = "required", skip_serializing_if = "Option::is_none")]
    pub members: Option<Vec<String>>,
}

impl GroupItem {
    /// Creates the item for the group with this slug.
    pub const fn new(slug: QualifiedSlug) -> Self {
        Self { slug, name: None, members: None }
    }
}

/// A membership among the changes of a request. It has either `group` or `customer`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct MemberItem {
    /// The id or slug of the group.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub group: Option<String>,
    /// The customer, as `<type>:<id or external id>`. With `remove`, the user also loses their groups, allows and
    /// objects there.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub customer: Option<String>,
    /// The id, username or external id of the user.
    pub user: String,
    /// With `customer` and `remove`: the member who gets the user's objects. Without an heir, the integration keeps
    /// them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub heir: Option<String>,
}

impl MemberItem {
    /// Creates the item for a user in a group.
    pub fn of_group(group: impl Into<String>, user: impl Into<String>) -> Self {
        Self { group: Some(group.into()), customer: None, user: user.into(), heir: None }
    }

    /// Creates the item for a user among the members of a customer.
    pub fn of_customer(customer: impl Into<String>, user: impl Into<String>) -> Self {
        Self { group: None, customer: Some(customer.into()), user: user.into(), heir: None }
    }
}

/// A customer: a container that is a home, its group `members`, and a ceiling that shuts out all other users. An absent
/// member stays as it is. With `remove`, the customer is deleted with all that it holds.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct CustomerItem {
    /// The type of the container. The default is `folder`.
    #[serde(rename = "type", default = "ObjectType::folder")]
    #[schema(value_type = String, required = false, example = "folder")]
    pub object_type: ObjectType,
    /// The key of the customer in your application.
    #[schema(value_type = String, max_length = 256, example = "acme")]
    pub external_id: ExternalId,
    /// The display name. The default is the external id.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, max_length = 128)]
    pub name: Option<TypedName>,
    /// The container that holds the customer, as `<type>:<id or external id>`. A new customer needs it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(example = "folder:docs")]
    pub parent: Option<String>,
    /// The first member, who gets `role` on the customer. Both count only if the customer is new.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub administrator: Option<String>,
    /// The id or slug of the first member's role.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub role: Option<String>,
    /// Whether a change for a user is refused if it takes away the last permanent holder of `core.grant.manage`. The
    /// default is false.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub keep_administrator: Option<bool>,
}

impl CustomerItem {
    /// Creates the item for the customer with this container.
    pub const fn new(object_type: ObjectType, external_id: ExternalId) -> Self {
        Self {
            object_type,
            external_id,
            name: None,
            parent: None,
            administrator: None,
            role: None,
            keep_administrator: None,
        }
    }
}

/// An object among the changes of a request. An absent member stays as it is, or gets its default in a new object.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct ObjectItem {
    /// The type of the object.
    #[serde(rename = "type")]
    #[schema(value_type = String, example = "server")]
    pub object_type: ObjectType,
    /// The key of the object in your application.
    #[schema(value_type = String, max_length = 256, example = "s1")]
    pub external_id: ExternalId,
    /// The display name. The default is the external id. Spaces at its ends are dropped, and an empty text counts as
    /// absent.
    #[serde(default, deserialize_with = "required", skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, nullable = false, max_length = 128)]
    pub name: Option<TypedName>,
    /// The folder, as `folder:<id or external id>`, or null for the top level, which is the default.
    #[serde(default, deserialize_with = "required", skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, example = "folder:eu")]
    pub parent: Option<Option<String>>,
    /// The id, username or external id of the owner. The default is the caller. An integration sends null for an object
    /// that no user owns.
    #[serde(default, deserialize_with = "required", skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, example = "alice")]
    pub owner: Option<Option<String>>,
    /// Whether the object takes the grants of the folders above it. The default is true.
    #[serde(default, deserialize_with = "required", skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub inherits: Option<bool>,
    /// `true` makes the folder a home, which can have groups and roles of its own. A home stays a home for good.
    #[serde(default, skip_serializing_if = "is_false")]
    pub home: bool,
}

impl ObjectItem {
    /// Creates the item for the object with this key.
    pub const fn new(object_type: ObjectType, external_id: ExternalId) -> Self {
        Self { object_type, external_id, name: None, parent: None, owner: None, inherits: None, home: false }
    }
}

/// A user who leaves a home. They leave its groups, their allows at or below the home are revoked, and their objects
/// there go to the heir. They stay in a group that a ceiling binds, unless it would still give them access. A manager
/// of the home needs `core.grant.manage`, `core.group.manage` and `core.object.transfer` there, and the permissions
/// that the heir gains. What they can't reach stays with the user, and the result counts it in `left_behind`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct LeaverItem {
    /// The home, as `folder:<id or external id>`.
    pub home: String,
    /// The id, username or external id of the user.
    pub user: String,
    /// The new owner of their objects.
    pub heir: String,
}

impl LeaverItem {
    /// Creates the item for a user who leaves a home.
    pub fn new(home: impl Into<String>, user: impl Into<String>, heir: impl Into<String>) -> Self {
        Self { home: home.into(), user: user.into(), heir: heir.into() }
    }
}

/// The only role of a user or group on an object. Their other allows on the object itself are revoked, and with
/// `remove` all of them. Ownership, denies and escalations stay.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct AccessItem {
    /// The user or group, as `user:<name>` or `group:<name>`.
    #[schema(example = "user:u-17")]
    pub subject: String,
    /// The object, as `<type>:<id or external id>`.
    #[schema(example = "folder:eu")]
    pub scope: String,
    /// The id or slug of the role. It is required, except with `remove`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub role: Option<String>,
    /// When the role ends. Without it, the role has no end.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub expires_at: Option<Timestamp>,
}

impl AccessItem {
    /// Creates the item for a subject on an object. It still needs its role, unless it is a removal.
    pub fn new(subject: impl Into<String>, scope: impl Into<String>) -> Self {
        Self { subject: subject.into(), scope: scope.into(), role: None, expires_at: None }
    }
}

/// A role among the changes of a request.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct RoleItem {
    /// The slug of the role, or `<folder>/<slug>` in a home. With `remove`, the role's id works too.
    pub slug: String,
    /// The display name. The default is the slug.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, max_length = 128)]
    pub name: Option<TypedName>,
    /// All permissions of the role. They are required, except with `remove`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Vec<String>>)]
    pub permissions: Option<Vec<Pattern>>,
    /// The revision of the application. After a higher revision, the item changes nothing.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub revision: Option<u32>,
}

impl RoleItem {
    /// Creates the item for a role. It still needs its permissions, unless it is a removal.
    pub fn new(slug: impl Into<String>) -> Self {
        Self { slug: slug.into(), name: None, permissions: None, revision: None }
    }
}

/// A display name as a person has typed it into an application. It is `None` if it is empty. A stray space must not
/// fail a request whose other items may take access away.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TypedName(pub Option<DisplayName>);

impl FromStr for TypedName {
    type Err = <DisplayName as FromStr>::Err;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        match text.trim() {
            "" => Ok(Self(None)),
            name => name.parse().map(|name| Self(Some(name))),
        }
    }
}

impl Serialize for TypedName {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.0.as_ref().map_or("", DisplayName::as_str))
    }
}

impl<'de> Deserialize<'de> for TypedName {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        String::deserialize(deserializer)?.parse().map_err(D::Error::custom)
    }
}
