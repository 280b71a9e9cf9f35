//! The customers of applications.

use crate::common::{RoleRef, UserRef};
use charter_events::Timestamp;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use uuid::Uuid;

/// A customer of an integration.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Customer {
    /// The id of the customer's container.
    pub id: Uuid,
    /// The type of the container.
    #[serde(rename = "type")]
    #[schema(example = "folder")]
    pub container_type: String,
    /// The key of the customer in its application.
    pub external_id: String,
    /// The display name.
    pub name: String,
    /// Whether a change for a user is refused if it takes away the last permanent holder of `core.grant.manage`.
    pub keep_administrator: bool,
    /// Present if the request asks for it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub details: Option<CustomerDetails>,
}

/// What a customer has.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct CustomerDetails {
    /// When the container was created.
    #[schema(value_type = String, format = DateTime)]
    pub created_at: Timestamp,
    /// The number of members.
    pub member_count: usize,
    /// The number of objects in the container, at any depth.
    pub object_count: usize,
    /// `false` if there are more objects than the 10,000 that are counted.
    pub objects_complete: bool,
    /// The first three members who may share the container, because they have `core.grant.manage` on it.
    pub managers: Vec<UserRef>,
    /// The number of such members.
    pub manager_count: usize,
    /// `false` if more than 1,000 users have that permission. Then there may be more managers.
    pub managers_complete: bool,
    /// The first three of the customer's own roles.
    pub roles: Vec<RoleRef>,
    /// The number of its own roles.
    pub role_count: usize,
}
