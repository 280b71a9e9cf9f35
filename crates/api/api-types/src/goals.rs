//! Writes that state the goal: what should hold, whatever holds now.

use crate::{
    common::{clearable, is_false, required},
    grants::GrantCreate,
};
use charter_events::{DisplayName, ExternalId, ObjectType, Offset, Slug};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use uuid::Uuid;

/// An object as it should be. An absent member stays as it is, or gets its default in a new object.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ObjectPut {
    /// The display name. The default is the external id.
    #[serde(default, deserialize_with = "required", skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, nullable = false, max_length = 128)]
    pub name: Option<DisplayName>,
    /// The folder, as `folder:<id or external id>`, or null for the top level, which is the default.
    #[serde(default, deserialize_with = "clearable", skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, example = "folder:eu")]
    pub parent: Option<Option<String>>,
    /// The id, username or external id of the owner. The default is the caller.
    #[serde(default, deserialize_with = "required", skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, example = "alice")]
    pub owner: Option<String>,
    /// Whether the object takes the grants of the folders above it. The default is true.
    #[serde(default, deserialize_with = "required", skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub inherits: Option<bool>,
}

/// An object among the changes of a request. An absent member stays as it is, or gets its default in a new object.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ObjectItem {
    /// The type of the object.
    #[serde(rename = "type")]
    #[schema(value_type = String, example = "server")]
    pub object_type: ObjectType,
    /// The key of the object in your application.
    #[schema(value_type = String, max_length = 256, example = "s1")]
    pub external_id: ExternalId,
    /// The display name. The default is the external id.
    #[serde(default, deserialize_with = "required", skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, nullable = false, max_length = 128)]
    pub name: Option<DisplayName>,
    /// The folder, as `folder:<id or external id>`, or null for the top level, which is the default.
    #[serde(default, deserialize_with = "clearable", skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, example = "folder:eu")]
    pub parent: Option<Option<String>>,
    /// The id, username or external id of the owner. The default is the caller.
    #[serde(default, deserialize_with = "required", skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, example = "alice")]
    pub owner: Option<String>,
    /// Whether the object takes the grants of the folders above it. The default is true.
    #[serde(default, deserialize_with = "required", skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub inherits: Option<bool>,
}

/// A person among the changes of a request. An absent name stays as it is.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct UserItem {
    /// The key of the user in your application.
    #[schema(value_type = String, max_length = 256, example = "u-17")]
    pub external_id: ExternalId,
    /// The username. A new user without one gets a generated one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, max_length = 128)]
    pub username: Option<Slug>,
    /// The display name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, max_length = 128)]
    pub display_name: Option<DisplayName>,
}

/// A group among the changes of a request.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct GroupItem {
    /// The unique name of the group.
    #[schema(value_type = String, max_length = 128, example = "editors")]
    pub slug: Slug,
    /// The display name. The default is the slug.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, max_length = 128)]
    pub name: Option<DisplayName>,
}

/// A membership among the changes of a request.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct MemberItem {
    /// The id or slug of the group.
    pub group: String,
    /// The id, username or external id of the user.
    pub user: String,
}

/// One thing that should exist as described, or with `remove` should not exist. It has exactly one of `user`, `group`,
/// `member`, `object` and `grant`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ChangeItem {
    /// A person, known by their external id.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub user: Option<UserItem>,
    /// A group, known by its slug.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub group: Option<GroupItem>,
    /// A user in a group.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub member: Option<MemberItem>,
    /// An object, known by its type and external id.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub object: Option<ObjectItem>,
    /// A grant, known by all of its members but its times.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub grant: Option<GrantCreate>,
    /// Whether it should not exist.
    #[serde(default, skip_serializing_if = "is_false")]
    pub remove: bool,
}

/// Changes that are all made, or none.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ChangesRequest {
    /// The items, 1 to 1,000. Each may name what an earlier one creates.
    #[schema(min_items = 1, max_items = 1000)]
    pub changes: Vec<ChangeItem>,
    /// Whether to say only what each item would do.
    #[serde(default, skip_serializing_if = "is_false")]
    pub dry_run: bool,
}

/// What an item did.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum ItemOutcome {
    /// It did not exist before.
    Created,
    /// It existed, and differed.
    Changed,
    /// It existed, and does not any more.
    Removed,
    /// It was as the item says.
    Unchanged,
    /// An earlier request with the same `Idempotency-Key` was carried out. What it did with the item is not kept.
    Repeated,
}

/// What became of an item.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ItemResult {
    /// What the item did.
    pub outcome: ItemOutcome,
    /// The id of the user, group, object or grant. Absent for a membership, after a removal, in a repeated request and
    /// in a dry run.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub id: Option<Uuid>,
    /// The members of the item that differed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub changed: Vec<String>,
}

/// The result of changes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ChangesResponse {
    /// What became of each item, in their order.
    pub results: Vec<ItemResult>,
    /// The policy version from which all items hold. In a dry run, the version that they were compared with.
    #[schema(value_type = u64)]
    pub policy_version: Offset,
    /// What the caller should know about the change, such as that it overrules a deny.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
}
