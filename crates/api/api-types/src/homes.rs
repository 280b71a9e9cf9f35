//! Homes: folders that have groups and roles of their own.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// What it takes to delete a home with all that lies in it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct HomeRemoval {
    /// The number of objects and folders, with the home itself.
    pub objects: u64,
    /// The number of groups.
    pub groups: u64,
    /// The number of roles.
    pub roles: u64,
    /// The next items to send to `POST /api/v1/changes`, as one request.
    pub changes: Vec<crate::ChangeItem>,
    /// Whether the home still exists after those items, so that further items have to be fetched.
    pub more: bool,
}
