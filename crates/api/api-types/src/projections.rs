//! Projections, long-running operations and backups.

use charter_events::{Hash, Offset, Timestamp};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use uuid::Uuid;

/// A projection: tables derived from the events, for the history and SQL.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Projection {
    /// The name of the projection.
    pub name: String,
    /// What the tables are for, in words.
    pub about: String,
    /// The version of the tables that this server builds.
    pub version: u32,
    /// The status: `following` applies new events; `stopped` has failed at an event; `not_built` has no tables yet;
    /// `other_version` has tables from another version of the server.
    pub status: String,
    /// The number of events that are missing from the tables in use.
    pub behind: u64,
    /// The generations of the tables, by number.
    pub generations: Vec<ProjectionGeneration>,
    /// The id of the operation that is working on the projection.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub operation: Option<Uuid>,
}

/// A generation: one complete set of a projection's tables.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ProjectionGeneration {
    /// The number of the generation, from 1.
    pub number: u32,
    /// The version of the tables.
    pub version: u32,
    /// Whether this generation is in use.
    pub active: bool,
    /// Whether this generation was never in use: it is being built, waits for `/switch`, or was abandoned. A generation
    /// that is neither `active` nor `new` is kept for `/rollback`.
    #[serde(default, rename = "new")]
    pub is_new: bool,
    /// The offset of the last event in the tables.
    #[schema(value_type = u64)]
    pub offset: Offset,
    /// The event at which this generation stopped.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub error: Option<ProjectionFault>,
    /// When the build of this generation began.
    #[schema(value_type = String, format = DateTime)]
    pub created_at: Timestamp,
}

/// An event that can't be applied to a projection.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ProjectionFault {
    /// The offset of the event.
    #[schema(value_type = u64)]
    pub offset: Offset,
    /// Why the event can't be applied, as text for people.
    pub why: String,
}

/// The options of a rebuild.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct RebuildRequest {
    /// Whether the new tables are used as soon as they are built and compared. Otherwise they wait for `/switch`.
    #[serde(default = "default_true")]
    pub switch: bool,
    /// Whether the new tables are used even if they differ from the current ones, because the current ones are wrong.
    #[serde(default)]
    pub accept_difference: bool,
}

const fn default_true() -> bool {
    true
}

/// The event to skip.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SkipRequest {
    /// The offset of the event at which the projection stopped.
    #[schema(minimum = 1)]
    pub offset: u64,
}

/// An operation: work that takes a while, such as a rebuild or a backup.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Operation {
    /// The id of the operation.
    pub id: Uuid,
    /// The kind of operation, such as `projection.rebuild`.
    pub kind: String,
    /// What the operation works on. For a projection: its name and the number of the generation, such as `directory/2`.
    pub target: String,
    /// The state: `running`, `cancelled` (it can be resumed), `done` or `failed`.
    pub state: String,
    /// The current step or the result, as text for people.
    pub detail: String,
    /// The result of a completed backup.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub result: Option<BackupResult>,
    /// How much of `total` is done.
    pub done: u64,
    /// The total amount of work, or 0 if it is not known.
    pub total: u64,
    /// For a running operation on a projection: about how many seconds it needs to reach `total`, at its recent speed.
    /// Comparing and indexing the tables come afterwards. Absent if there is no estimate.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub seconds_left: Option<u64>,
    /// The id of the user who started the operation. Absent if the server started it by itself.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub asked_by: Option<Uuid>,
    /// When the operation was started.
    #[schema(value_type = String, format = DateTime)]
    pub started_at: Timestamp,
    /// When the state of the operation last changed.
    #[schema(value_type = String, format = DateTime)]
    pub updated_at: Timestamp,
}

/// A completed backup.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct BackupResult {
    /// The path of the backup on the machine of the server.
    pub file: String,
    /// The offset of the last event in the backup.
    #[schema(value_type = u64)]
    pub offset: Offset,
    /// The size of the backup file in bytes.
    pub bytes: u64,
    /// The SHA-256 hash of the backup file, in hexadecimal.
    #[schema(value_type = String)]
    pub sha256: Hash,
    /// The path of the file with the users' encryption keys on the same machine. Each backup replaces it.
    pub keys_file: String,
    /// The number of keys in that file.
    pub keys: u64,
}
