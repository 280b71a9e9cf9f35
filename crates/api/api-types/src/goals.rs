//! Writes that state the goal: what should hold, whatever holds now.

use crate::{
    change_items::ChangeItem,
    common::{clearable, is_false, required},
    item_list::counted_items,
};
use charter_events::{DisplayName, Offset, PermissionKey};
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

/// Changes that are all made, or none.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct ChangesRequest {
    /// The items, 1 to 1,000. Each may name what an earlier one creates.
    #[serde(deserialize_with = "counted_items")]
    #[schema(min_items = 1, max_items = 1000)]
    pub changes: Vec<ChangeItem>,
    /// Whether to say only what each item would do.
    #[serde(default, skip_serializing_if = "is_false")]
    pub dry_run: bool,
    /// For an integration that acts for a user: the check by which it guards the items.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub check: Option<GuardingCheck>,
}

impl ChangesRequest {
    /// Creates the request that makes these changes.
    pub const fn new(changes: Vec<ChangeItem>) -> Self {
        Self { changes, dry_run: false, check: None }
    }
}

/// A check that takes the place of Charter's guards. If the user who is acted for passes it, the items are decided with
/// the integration's own permissions. They stay in the object's nearest home, and change no ceiling, home or user. The
/// check must hold for as long as the access that the items give.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct GuardingCheck {
    /// The permission that the user must have.
    #[schema(value_type = String, example = "docs.team.lead")]
    pub permission: PermissionKey,
    /// The object on which they must have the permission, as `<type>:<id or external id>`.
    #[schema(example = "team:7")]
    pub object: String,
}

/// What an item did.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize, ToSchema)]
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
    /// The id of the user, group, role, object or grant. Absent for a membership, after a removal, in a repeated
    /// request and in a dry run.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub id: Option<Uuid>,
    /// The members of the item that differed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub changed: Vec<String>,
    /// True if a customer's member is removed, and may still have groups, allows or objects there. Send the item again
    /// as the integration itself, until this member is absent.
    #[serde(default, skip_serializing_if = "is_false")]
    #[schema(required = false)]
    pub unfinished: bool,
    /// What a `leaver` still has in the home, because the caller could not take it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub left_behind: Option<LeftBehind>,
    /// False if the item asked for an active user, and another caller has suspended or deleted that user. An
    /// application lifts only its own suspensions and deletions. Otherwise absent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub active: Option<bool>,
}

/// How much a user who was removed from a home still has there.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct LeftBehind {
    /// The objects that the caller or the heir can't reach, for example because their inheritance is off.
    pub objects: u64,
    /// The allows that the caller may not revoke.
    pub grants: u64,
    /// The groups from which the caller may not remove the user.
    pub groups: u64,
    /// The eligibilities that the caller may not withdraw.
    pub eligibilities: u64,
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
