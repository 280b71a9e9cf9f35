//! What the source of an import has listed, so that a later import can tell who is missing.

use crate::common::{GroupRef, UserRef};
use charter_events::Slug;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// A user or a membership that a source has listed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ImportListing {
    /// The user.
    pub user: UserRef,
    /// The group, if this is a membership.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub group: Option<GroupRef>,
    /// Whether the user is still active or invited, or the membership still exists.
    pub is_in_force: bool,
}

/// One page of what a source has listed, in no particular order.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ImportListingList {
    /// The users or memberships.
    pub items: Vec<ImportListing>,
    /// The cursor of the next page. Absent on the last page.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next: Option<String>,
}

/// Names a user or a membership.
#[derive(Debug, Clone, PartialEq, Eq, Hash, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ImportListingName {
    /// The user's id, username or external id.
    pub user: String,
    /// The group's id or slug, for a membership.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub group: Option<String>,
}

/// A change of what a source has listed. Each list has at most 1,000 items.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ImportListingChange {
    /// The name of the source.
    #[schema(value_type = String, example = "hr")]
    pub source: Slug,
    /// What the source lists. A name that Charter does not know is left out.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub add: Vec<ImportListingName>,
    /// What the source no longer lists.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub remove: Vec<ImportListingName>,
}
