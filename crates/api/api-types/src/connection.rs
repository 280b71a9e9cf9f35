//! How an application connects to Charter, and what has arrived from it.

use crate::common::{ScopeRef, UserRef};
use charter_events::{PermissionKey, Timestamp};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// What one server has seen of an application. Other servers of the installation may have seen more.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ApplicationConnection {
    /// When this server started. It knows nothing of earlier calls.
    #[schema(value_type = String, format = DateTime)]
    pub watched_since: Timestamp,
    /// The last check that was answered. Of a batch, this is the first check.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub last_check: Option<LastCheck>,
    /// The first call that was refused in the latest attempt, unless a check was answered afterwards.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub last_refusal: Option<LastRefusal>,
    /// Programs that send a first check. They need a role `viewer` and an object type, so the list may be empty.
    pub snippets: Vec<Snippet>,
    /// For each language of the snippets that has an SDK: shell commands that install the SDK from `CHARTER_URL`.
    pub install_commands: std::collections::BTreeMap<String, String>,
}

/// A check that an application has sent.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct LastCheck {
    /// When it arrived.
    #[schema(value_type = String, format = DateTime)]
    pub at: Timestamp,
    /// Whom it was about. Absent if the application named a user that Charter does not know.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub user: Option<UserRef>,
    /// The permission.
    #[schema(value_type = String)]
    pub permission: PermissionKey,
    /// The object.
    pub scope: ScopeRef,
    /// The answer.
    pub allowed: bool,
}

/// A call of an application that Charter has refused.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct LastRefusal {
    /// When it arrived.
    #[schema(value_type = String, format = DateTime)]
    pub at: Timestamp,
    /// The method and the route.
    pub route: String,
    /// The error code.
    pub code: String,
    /// What was wrong, for people.
    pub detail: String,
}

/// A program that reads the variables `CHARTER_URL` and `APPLICATION_TOKEN`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Snippet {
    /// `curl`, `python`, `typescript` or `go`.
    pub language: String,
    /// The source code.
    pub code: String,
}
