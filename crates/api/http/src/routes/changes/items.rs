//! The body of `POST /changes` as the server reads it.
//!
//! `charter_api_types` has structs of the same names with fewer members. Programs build those with struct literals, so
//! they can't gain a member.

use super::item_list::ItemList;
use charter_api_types::{self as dto, required};
use charter_events::{
    DisplayName, ExternalId, ObjectType, Pattern, PermissionKey, QualifiedSlug, Slug, Timestamp,
};
use serde::{Deserialize, Deserializer, de::Error};
use utoipa::ToSchema;

/// Changes that are all made, or none.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ChangesRequest {
    /// The items, 1 to 1,000. Each may name what an earlier one creates.
    #[schema(value_type = Vec<ChangeItem>, min_items = 1, max_items = 1000)]
    pub(super) changes: ItemList<ChangeItem>,
    /// Whether to say only what each item would do.
    #[serde(default)]
    pub(super) dry_run: bool,
    /// For an integration that acts for a user: the check by which it guards the items.
    pub(super) check: Option<GuardingCheck>,
}

/// A check that takes the place of Charter's guards. If the user who is acted for passes it, the items are decided with
/// the integration's own permissions. They stay in the object's nearest home, and change no ceiling, home or user. The
/// check must hold for as long as the access that the items give.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct GuardingCheck {
    /// The permission that the user must have.
    #[schema(value_type = String, example = "docs.team.lead")]
    pub(super) permission: PermissionKey,
    /// The object on which they must have the permission, as `<type>:<id or external id>`.
    #[schema(example = "team:7")]
    pub(super) object: String,
}

/// One thing that should exist as described, or with `remove` should not exist. It has exactly one of `user`, `group`,
/// `member`, `object`, `grant`, `access`, `ceiling`, `customer`, `leaver` and `role`.
#[derive(Debug, Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ChangeItem {
    /// A person, known by their external id.
    pub(super) user: Option<UserItem>,
    /// A group, known by its slug.
    pub(super) group: Option<GroupItem>,
    /// A user in a group, or among the members of a customer.
    pub(super) member: Option<MemberItem>,
    /// An object, known by its type and external id.
    pub(super) object: Option<ObjectItem>,
    /// A grant, known by all of its members but its times.
    pub(super) grant: Option<dto::GrantCreate>,
    /// The only role of a user or group on an object.
    pub(super) access: Option<AccessItem>,
    /// A ceiling, known by its scope and slug.
    pub(super) ceiling: Option<dto::CeilingTerms>,
    /// A customer of an integration, known by the type and external id of its container.
    pub(super) customer: Option<CustomerItem>,
    /// A user who has no group, allow or object left at or below a home.
    pub(super) leaver: Option<LeaverItem>,
    /// A role for objects, known by its slug.
    pub(super) role: Option<RoleItem>,
    /// Whether it should not exist.
    #[serde(default)]
    pub(super) remove: bool,
}

/// A person among the changes of a request. An absent member stays as it is.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct UserItem {
    /// The key of the user in your application.
    #[schema(value_type = String, max_length = 256, example = "u-17")]
    pub(super) external_id: ExternalId,
    /// The username. A new user without one gets a generated one.
    #[schema(value_type = Option<String>, max_length = 128)]
    pub(super) username: Option<Slug>,
    /// The display name. Spaces at its ends are dropped, and an empty text removes the name.
    #[schema(value_type = Option<String>, max_length = 128)]
    pub(super) display_name: Option<TypedName>,
    /// `false` suspends the user, and `true` reactivates them. Both restore a user who awaits deletion.
    pub(super) active: Option<bool>,
    /// With `remove`, for an integration: what becomes of the objects that the user owns. It is `delete`, or their new
    /// owner as `user:<name>`. Without it, the user must own nothing.
    pub(super) objects: Option<String>,
    /// With `remove`, for an integration: whether the user is erased now, and not in 30 days. They can't be restored,
    /// and their key is free at once.
    #[serde(default)]
    pub(super) erase: bool,
    /// With `remove`, for an integration: whether the user is suspended and loses all their grants and groups first.
    /// The integration keeps the objects that `objects` does not hand over. A user who later gets the same key then
    /// inherits nothing. While the result has `unfinished`, send the item again.
    #[serde(default)]
    pub(super) offboard: bool,
}

/// A group among the changes of a request.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct GroupItem {
    /// The unique name of the group, or `<folder>/<slug>` in a home.
    #[schema(value_type = String, example = "editors")]
    pub(super) slug: QualifiedSlug,
    /// The display name. The default is the slug. Spaces at its ends are dropped, and an empty text counts as absent.
    #[schema(value_type = Option<String>, max_length = 128)]
    pub(super) name: Option<TypedName>,
    /// All members, each by id, username or external id. Any other member is removed. Without the list, the members
    /// stay. Null is refused, because some languages write it for an empty list.
    // The schema allows null, because a generated client would otherwise send an empty list by default.
    #[serde(default, deserialize_with = "required")]
    pub(super) members: Option<Vec<String>>,
}

/// A membership among the changes of a request. It has either `group` or `customer`.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct MemberItem {
    /// The id or slug of the group.
    pub(super) group: Option<String>,
    /// The customer, as `<type>:<id or external id>`. With `remove`, the user also loses their groups, allows and
    /// objects there.
    pub(super) customer: Option<String>,
    /// The id, username or external id of the user.
    pub(super) user: String,
    /// With `customer` and `remove`: the member who gets the user's objects. Without an heir, the integration keeps
    /// them.
    pub(super) heir: Option<String>,
}

/// A customer: a container that is a home, its group `members`, and a ceiling that shuts out all other users. An absent
/// member stays as it is. With `remove`, the customer is deleted with all that it holds.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct CustomerItem {
    /// The type of the container. The default is `folder`.
    #[serde(rename = "type", default = "ObjectType::folder")]
    #[schema(value_type = String, required = false, example = "folder")]
    pub(super) object_type: ObjectType,
    /// The key of the customer in your application.
    #[schema(value_type = String, max_length = 256, example = "acme")]
    pub(super) external_id: ExternalId,
    /// The display name. The default is the external id.
    #[schema(value_type = Option<String>, max_length = 128)]
    pub(super) name: Option<TypedName>,
    /// The container that holds the customer, as `<type>:<id or external id>`. A new customer needs it.
    #[schema(example = "folder:docs")]
    pub(super) parent: Option<String>,
    /// The first member, who gets `role` on the customer. Both count only if the customer is new.
    pub(super) administrator: Option<String>,
    /// The id or slug of the first member's role.
    pub(super) role: Option<String>,
    /// Whether a change for a user is refused if it takes away the last permanent holder of `core.grant.manage`. The
    /// default is false.
    pub(super) keep_administrator: Option<bool>,
}

/// An object among the changes of a request. An absent member stays as it is, or gets its default in a new object.
#[derive(Debug, Clone, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct ObjectItem {
    /// The type of the object.
    #[serde(rename = "type")]
    #[schema(value_type = String, example = "server")]
    pub(super) object_type: ObjectType,
    /// The key of the object in your application.
    #[schema(value_type = String, max_length = 256, example = "s1")]
    pub(super) external_id: ExternalId,
    /// The display name. The default is the external id. Spaces at its ends are dropped, and an empty text counts as
    /// absent.
    #[serde(default, deserialize_with = "required")]
    #[schema(value_type = Option<String>, nullable = false, max_length = 128)]
    pub(super) name: Option<TypedName>,
    /// The folder, as `folder:<id or external id>`, or null for the top level, which is the default.
    #[serde(default, deserialize_with = "required")]
    #[schema(value_type = Option<String>, example = "folder:eu")]
    pub(super) parent: Option<Option<String>>,
    /// The id, username or external id of the owner. The default is the caller. An integration sends null for an object
    /// that no user owns.
    #[serde(default, deserialize_with = "required")]
    #[schema(value_type = Option<String>, example = "alice")]
    pub(super) owner: Option<Option<String>>,
    /// Whether the object takes the grants of the folders above it. The default is true.
    #[serde(default, deserialize_with = "required")]
    #[schema(nullable = false)]
    pub(super) inherits: Option<bool>,
    /// `true` makes the folder a home, which can have groups and roles of its own. A home stays a home for good.
    #[serde(default)]
    pub(super) home: bool,
}

/// A user who leaves a home. They leave its groups, their allows at or below the home are revoked, and their objects
/// there go to the heir. They stay in a group that a ceiling binds, unless it would still give them access. A manager
/// of the home needs `core.grant.manage`, `core.group.manage` and `core.object.transfer` there, and the permissions
/// that the heir gains. What they can't reach stays with the user, and the result counts it in `left_behind`.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct LeaverItem {
    /// The home, as `folder:<id or external id>`.
    pub(super) home: String,
    /// The id, username or external id of the user.
    pub(super) user: String,
    /// The new owner of their objects.
    pub(super) heir: String,
}

/// The only role of a user or group on an object. Their other allows on the object itself are revoked, and with
/// `remove` all of them. Ownership, denies and escalations stay.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct AccessItem {
    /// The user or group, as `user:<name>` or `group:<name>`.
    #[schema(example = "user:u-17")]
    pub(super) subject: String,
    /// The object, as `<type>:<id or external id>`.
    #[schema(example = "folder:eu")]
    pub(super) scope: String,
    /// The id or slug of the role. It is required, except with `remove`.
    pub(super) role: Option<String>,
    /// When the role ends. Without it, the role has no end.
    #[schema(value_type = Option<String>, format = DateTime)]
    pub(super) expires_at: Option<Timestamp>,
}

/// A role among the changes of a request.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct RoleItem {
    /// The slug of the role, or `<folder>/<slug>` in a home. With `remove`, the role's id works too.
    pub(super) slug: String,
    /// The display name. The default is the slug.
    #[schema(value_type = Option<String>, max_length = 128)]
    pub(super) name: Option<TypedName>,
    /// All permissions of the role. They are required, except with `remove`.
    #[schema(value_type = Option<Vec<String>>)]
    pub(super) permissions: Option<Vec<Pattern>>,
    /// The revision of the application. After a higher revision, the item changes nothing.
    pub(super) revision: Option<u32>,
}

/// A display name as a person has typed it into an application. It is `None` if it is empty. A stray space must not
/// fail a request whose other items may take access away.
#[derive(Debug, Clone)]
pub(super) struct TypedName(pub(super) Option<DisplayName>);

impl<'de> Deserialize<'de> for TypedName {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        match String::deserialize(deserializer)?.trim() {
            "" => Ok(Self(None)),
            name => name.parse().map(|name| Self(Some(name))).map_err(D::Error::custom),
        }
    }
}
