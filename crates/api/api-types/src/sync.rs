//! What `charter application sync` and the server tell each other about an application's tables.

use charter_events::{Hash, ObjectId, Offset, Timestamp, UserId};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use utoipa::ToSchema;
use uuid::Uuid;

/// The most users and containers that a report names.
pub const SYNC_LAGS_MAX: usize = 500;

/// What the server knows of the synchronization of an application.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SyncState {
    /// The time of the server. All times of a report count by this clock.
    #[schema(value_type = String, format = DateTime)]
    pub now: Timestamp,
    /// The counter that the application's database has at least. Absent if no database was ever read.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub counter: Option<u64>,
    /// Up to which time the commits of the database are in effect. Absent if a whole pass is needed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub current_at: Option<Timestamp>,
    /// Since when the oldest mark of an excused backlog has waited.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub backlog_since: Option<Timestamp>,
    /// The maximum age. Absent if an administrator has removed it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub max_age_seconds: Option<u32>,
    /// How many returned users and customers await a confirmation.
    pub unconfirmed: u64,
}

/// An event of the log. A log that has lost the event gives its offset to another event.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SyncHead {
    /// The offset of the event.
    #[schema(value_type = u64)]
    pub version: Offset,
    /// The hash of the event.
    #[schema(value_type = String)]
    pub hash: Hash,
}

/// A report on the application's database.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SyncReport {
    /// The counter that the database has now. If it skips a number, a whole pass is needed.
    pub counter: u64,
    /// The newest event that the sender has seen. If the log lacks it, a whole pass is needed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub seen: Option<SyncHead>,
    /// How current Charter is. Only a sender that follows the marks knows that.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub current: Option<SyncCurrent>,
}

/// Up to which time the commits of the application's database are in effect.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SyncCurrent {
    /// The time for all data apart from `users` and `containers`.
    #[schema(value_type = String, format = DateTime)]
    pub at: Timestamp,
    /// The counter at the beginning of the sender's last complete pass.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pass_from: Option<u64>,
    /// Since when the oldest mark of an excused backlog has waited.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub backlog_since: Option<Timestamp>,
    /// The users who lag further behind, by external id. There can be 500, together with `containers`.
    #[serde(default)]
    #[schema(max_items = 500)]
    pub users: Vec<SyncLag>,
    /// The containers that lag further behind, as `<type>:<external id>`.
    #[serde(default)]
    #[schema(max_items = 500)]
    pub containers: Vec<SyncLag>,
}

/// A user or container whose commits are in effect only up to an earlier time.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SyncLag {
    /// The user or the container.
    pub name: String,
    /// That time.
    #[schema(value_type = String, format = DateTime)]
    pub since: Timestamp,
    /// Whether the sender found the mark at its start. An earlier time in the last report then stays.
    #[serde(default)]
    pub from_earlier_run: bool,
}

/// The last report of an application, with Charter's ids. A follower needs it to tell what is stale.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SyncProgress {
    /// The policy version at the report.
    #[schema(value_type = u64)]
    pub version: Offset,
    /// Up to which time the commits of the database are in effect. Absent if a whole pass is needed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub current_at: Option<Timestamp>,
    /// The earlier time of each user who lags further behind.
    #[schema(value_type = BTreeMap<String, String>)]
    pub users: BTreeMap<UserId, Timestamp>,
    /// The earlier time of each container that lags further behind.
    #[schema(value_type = BTreeMap<String, String>)]
    pub containers: BTreeMap<ObjectId, Timestamp>,
}

/// How current Charter's copy of an application's tables is.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SyncStatus {
    /// How long ago the newest commit was that is known to be in effect. Absent if a whole pass is needed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub age_seconds: Option<u64>,
    /// Whether all of the application's data is stale.
    pub stale: bool,
    /// How many single users are stale.
    pub stale_users: u64,
    /// How many single containers are stale.
    pub stale_containers: u64,
    /// How many returned users and customers await a confirmation.
    pub unconfirmed: u64,
}

/// A user or customer whose id has returned to the tables, and some of whose access is withheld.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ReturnedRow {
    /// Charter's id.
    pub id: Uuid,
    /// The user as `user:<external id>`, or the customer as `<type>:<external id>`.
    pub name: String,
    /// When the row vanished.
    #[schema(value_type = String, format = DateTime)]
    pub vanished_at: Timestamp,
    /// How many grants, memberships and objects are withheld.
    pub withheld: u64,
}

/// The confirmation that returned ids mean the same users and customers as before.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct RowsConfirmation {
    /// Charter's ids of the users and customers. An id that awaits no confirmation is left alone.
    #[schema(max_items = 1000)]
    pub ids: Vec<Uuid>,
}

/// The result of a confirmation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RowsConfirmed {
    /// How many grants, memberships and objects could not be given back, for example on an object that is gone.
    pub dropped: u64,
    /// Whether more is withheld than one request gives back. Send the request again, with a new `Idempotency-Key`.
    pub unfinished: bool,
}
