//! Checks that may name the parent of their object. These are the bodies that the server reads. [`CheckRequest`] and
//! its relatives stay without the member, because programs build them with struct literals.

use crate::questions::{CheckItem, CheckRequest};
use charter_events::PermissionKey;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// A check of whether a user has a permission on a scope.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = CheckRequest)]
#[schema(example = json!({"user": "alice", "permission": "minecraft.server.restart", "object": "server:s1"}))]
#[non_exhaustive]
pub struct CheckWithParent {
    /// The id, username or external id of the user. Without it, the request is about the caller.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub user: Option<String>,
    /// The permission key.
    #[schema(value_type = String)]
    pub permission: PermissionKey,
    /// The object, as `<type>:<id or external id>`. Without it, the request is about the whole platform.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub object: Option<String>,
    /// The container that directly holds the object, such as `project:7`. If Charter knows the object, the parent is
    /// ignored. Otherwise the decision is that for an object without grants in the parent. Take the parent from the
    /// stored row, and never from a user's request.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub parent: Option<String>,
}

/// Several checks for one user, all evaluated at the same policy version.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = CheckBatchRequest)]
#[non_exhaustive]
pub struct CheckBatchWithParents {
    /// The id, username or external id of the user. Without it, the request is about the caller.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub user: Option<String>,
    /// The checks, at most 1,000.
    #[schema(max_items = 1000)]
    pub checks: Vec<CheckItemWithParent>,
    /// Whether an object or a parent that does not exist, or that the caller may not know, is denied in its row.
    /// Otherwise it refuses the whole request with 404.
    #[serde(default, skip_serializing_if = "crate::common::is_false")]
    pub deny_unknown_objects: bool,
}

/// A check in a batch.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = CheckItem)]
#[non_exhaustive]
pub struct CheckItemWithParent {
    /// The permission key.
    #[schema(value_type = String)]
    pub permission: PermissionKey,
    /// The object, as `<type>:<id or external id>`. Without it, the request is about the whole platform.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub object: Option<String>,
    /// The container that directly holds the object, as in a single check.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub parent: Option<String>,
}

impl CheckRequest {
    /// Names the container that holds the object, in case Charter does not know the object.
    pub fn with_parent(self, parent: Option<String>) -> CheckWithParent {
        CheckWithParent { user: self.user, permission: self.permission, object: self.object, parent }
    }
}

impl CheckItem {
    /// Names the container that holds the object, in case Charter does not know the object.
    pub fn with_parent(self, parent: Option<String>) -> CheckItemWithParent {
        CheckItemWithParent { permission: self.permission, object: self.object, parent }
    }
}

impl CheckBatchWithParents {
    /// Creates a batch about a user or, without a user, about the caller.
    pub const fn new(user: Option<String>, checks: Vec<CheckItemWithParent>) -> Self {
        Self { user, checks, deny_unknown_objects: false }
    }
}
