//! The objects on which a user has a permission, as a condition for an application's own database.

use charter_events::{Offset, PermissionKey, Timestamp};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use utoipa::ToSchema;

/// A request for the condition that selects the objects of a type on which a user has a permission.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(example = json!({"user": "alice", "permission": "minecraft.server.read", "type": "server"}))]
#[non_exhaustive]
pub struct FilterRequest {
    /// The id, username or external id of the user. Without it, the request is about the caller.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub user: Option<String>,
    /// The permission key.
    #[schema(value_type = String)]
    pub permission: PermissionKey,
    /// The type of the objects.
    #[serde(rename = "type")]
    #[schema(example = "server")]
    pub object_type: String,
    /// A container, as `<type>:<id or external id>`. The filter then selects only what lies below it, at any depth.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub within: Option<String>,
    /// Whether the caller reads `container_parents`. Otherwise a filter that needs the member is refused.
    #[serde(default, skip_serializing_if = "crate::common::is_false")]
    pub containers: bool,
    /// The only types of parent that the filter may name, at most 100: those for which your table has a column. Allowed
    /// objects that lie elsewhere are listed in `allow`, so they must be registered. This implies `containers`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(max_items = 100)]
    pub parent_types: Option<Vec<String>>,
}

impl FilterRequest {
    /// Creates a request about the caller and all objects of a type.
    pub fn new(permission: PermissionKey, object_type: impl Into<String>) -> Self {
        Self {
            user: None,
            permission,
            object_type: object_type.into(),
            within: None,
            containers: false,
            parent_types: None,
        }
    }
}

/// A condition on an object's id and folder:
/// `all OR id IN allow OR ((folder IN parents OR (top AND folder IS NULL)) AND id NOT IN deny)`.
///
/// The lists have external ids, or the id of an object that was given none. Together they have at most 100,000.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct FilterResponse {
    /// `false` if the user has the permission on further objects, on which the caller may not read decisions. The
    /// filter does not select those. Also `false` if it can't name an application's container to this caller, and so
    /// misses the unregistered rows there.
    pub complete: bool,
    /// Whether every object of the type is selected. The lists are then empty. Always `false` with `within`.
    pub all: bool,
    /// Whether the objects in no folder are selected, except those in `deny`. Always `false` with `within`.
    pub top: bool,
    /// The folders whose direct children are selected, except those in `deny`.
    pub parents: Vec<String>,
    /// The same as `parents`, for each container type other than `folder`. Compare only a row's direct parent with
    /// these lists. Absent if there are no such parents.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub container_parents: BTreeMap<String, Vec<String>>,
    /// For an application: its own folder, as `parents` would name it. No row needs to hold this id.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub application_folder: Option<String>,
    /// The objects that are selected although their folder is not in `parents`, and those that don't inherit.
    pub allow: Vec<String>,
    /// The objects that are not selected although their folder is in `parents`.
    pub deny: Vec<String>,
    /// The policy version that the whole filter was evaluated at.
    #[schema(value_type = u64)]
    pub policy_version: Offset,
    /// The next time at which a grant to the user or a group of theirs begins or ends. Until then, their access changes
    /// only with a new policy version. Absent if there is no such time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub valid_until: Option<Timestamp>,
    /// Present if the catalog does not list the permission for this type of object. A wildcard may match it all the
    /// same, but that means nothing.
    #[serde(default, skip_serializing_if = "crate::common::is_false")]
    pub does_not_apply: bool,
}
