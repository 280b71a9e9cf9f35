//! The servers of an installation.

use charter_events::{Offset, Timestamp};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use uuid::Uuid;

/// A running server.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Server {
    /// The id of the server. Every start creates a new one.
    pub id: Uuid,
    /// The version of the program, such as `0.1.0`.
    pub build: String,
    /// The policy version of the server when it last renewed its lease.
    #[schema(value_type = u64)]
    pub version: Offset,
    /// When the server started.
    #[schema(value_type = String, format = DateTime)]
    pub started_at: Timestamp,
    /// When the lease of the server expires, unless the server renews it. Until then the server counts as running.
    #[schema(value_type = String, format = DateTime)]
    pub expires_at: Timestamp,
}

/// The clock of a server, beside the time at which it decides.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ClockState {
    /// What the clock shows: the database's on PostgreSQL, otherwise the host's.
    #[schema(value_type = String, format = DateTime)]
    pub clock: Timestamp,
    /// The time of decisions.
    #[schema(value_type = String, format = DateTime)]
    pub decisions: Timestamp,
    /// Why the two differ: `jumped_ahead`, `jumped_back` or `log_ahead`. Absent if they don't.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub fault: Option<String>,
    /// No server saw the time pass since then, so erasures wait. Absent if they don't.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub erasures_wait_since: Option<Timestamp>,
}
