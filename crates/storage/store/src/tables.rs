//! The port of projection tables. Rows and checkpoint change in one transaction, by compare-and-set. A new generation
//! is built beside the active one, and one row records which generation is active.
//!
//! The tables are derived data: all of them can be rebuilt from the log. Must not know what a row means.

use crate::error::StoreError;
use async_trait::async_trait;
use charter_events::{Hash, LogId, Offset, Timestamp};
use charter_tables::{Changes, Row, RowsDigest, Spec, Value};
use uuid::Uuid;

/// The most rows one call reads.
pub const TABLE_ROWS_MAX: usize = 10_000;
/// The most changes one call makes. The changes of the largest command have to fit, because a checkpoint is always the
/// end of a command.
pub const TABLE_CHANGES_MAX: usize = 4_000_000;
/// The longest text about a fault or an operation, in bytes.
pub const TABLE_TEXT_BYTES_MAX: usize = 4 * 1024;
/// How many finished operations are retained, newest first.
pub const OPERATIONS_KEPT: usize = 200;

/// The progress of a generation: the last event it includes, which is always the end of a command.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Checkpoint {
    pub log_id: LogId,
    /// The offset of the last event; 0 if there is none.
    pub offset: Offset,
    /// The hash of that event.
    pub hash: Hash,
}

/// A stored generation of a projection's tables.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Generation {
    pub projection: String,
    /// The generation's number, from 1.
    pub number: u32,
    /// The version of the tables' definition.
    pub version: u32,
    /// The last event that the generation includes.
    pub checkpoint: Checkpoint,
    /// Whether the views for SQL show this generation. [`Generation::readable`] says which generation queries read.
    pub active: bool,
    /// Whether the secondary indexes exist.
    pub indexed: bool,
    /// Why the generation stopped, if it did.
    pub fault: Option<TableFault>,
    /// When the generation was created.
    pub created_at: Timestamp,
}

impl Generation {
    /// Returns the generation that queries with this definition read. That is the active generation if it has the same
    /// version. While an earlier version is active, it is the indexed generation that is furthest in the log, so that
    /// two releases can each read their own tables.
    pub fn readable<'a>(all: impl IntoIterator<Item = &'a Self>, spec: &Spec) -> Option<&'a Self> {
        let of_projection: Vec<&Self> = all.into_iter().filter(|one| one.projection == spec.name).collect();
        let active_version = of_projection.iter().find(|one| one.active)?.version;
        of_projection
            .into_iter()
            .filter(|one| one.version == spec.version)
            .filter(|one| one.active || (one.indexed && one.version > active_version))
            .max_by_key(|one| (one.checkpoint.offset, one.number))
    }
}

/// The event at which a generation stopped, with the reason.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TableFault {
    /// The offset of the event that could not be applied.
    pub offset: Offset,
    /// The reason as text, at most [`TABLE_TEXT_BYTES_MAX`] bytes.
    pub why: String,
}

/// Identifies a generation of a projection.
#[derive(Debug, Clone, Copy)]
pub struct GenerationRef {
    /// The definition of the projection's tables.
    pub spec: &'static Spec,
    pub number: u32,
}

/// A condition that listed rows must meet. Columns are those of the table's spec.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Filter {
    /// The column has this value, which may be null.
    Is(&'static str, Value),
    /// The column is at least this value and not null.
    AtLeast(&'static str, Value),
    /// The column is less than this value and not null.
    Below(&'static str, Value),
    /// One of these columns contains this text, byte for byte. No character is a wildcard, and every text contains the
    /// empty text.
    Contains(Vec<&'static str>, String),
    /// The column is one of these ids, in any order. Lists of the rows that a caller may see use this.
    OneOf(&'static str, Vec<Uuid>),
}

/// A query for a page of rows, in the order of their keys.
#[derive(Debug, Clone)]
pub struct Query {
    /// The definition of the projection's tables.
    pub spec: &'static Spec,
    /// The index of the table in the definition.
    pub table: usize,
    /// The conditions that each row must meet.
    pub filters: Vec<Filter>,
    /// Whether the order is descending.
    pub descending: bool,
    /// Continues after this key.
    pub after: Option<Row>,
    /// The most rows, at most [`TABLE_ROWS_MAX`].
    pub limit: usize,
}

/// A page of rows, all from one generation at one checkpoint.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RowPage {
    /// The rows with all columns.
    pub rows: Vec<Row>,
    /// The checkpoint of the generation.
    pub checkpoint: Checkpoint,
    /// The number of the generation.
    pub generation: u32,
}

/// The state of a long-running operation.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum OperationState {
    /// The operation is running, or will be as soon as a server picks it up.
    Running,
    /// The operation was cancelled and can be resumed.
    Cancelled,
    /// The operation completed.
    Done,
    /// The operation failed and can't be resumed.
    Failed,
}

impl OperationState {
    const ALL: [Self; 4] = [Self::Running, Self::Cancelled, Self::Done, Self::Failed];

    /// The stable text for databases and clients.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Running => "running",
            Self::Cancelled => "cancelled",
            Self::Done => "done",
            Self::Failed => "failed",
        }
    }

    /// Parses the text of [`OperationState::as_str`].
    pub fn parse(word: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|state| state.as_str() == word)
    }
}

/// A long-running operation that a user or the server started. All servers see its state.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Operation {
    pub id: Uuid,
    /// The kind of operation, such as `projection.rebuild`.
    pub kind: String,
    /// The target, such as a projection's name.
    pub target: String,
    /// The current state.
    pub state: OperationState,
    /// The current step or the result, as text or, for some kinds, as JSON members. At most [`TABLE_TEXT_BYTES_MAX`]
    /// bytes.
    pub detail: String,
    /// The amount of work done.
    pub done: u64,
    /// The total amount of work; 0 if unknown.
    pub total: u64,
    /// The user who requested the operation.
    pub requested_by: Option<Uuid>,
    /// When the operation was requested.
    pub started_at: Timestamp,
    /// When the operation last changed.
    pub updated_at: Timestamp,
}

/// Stores projection tables and operations.
///
/// A store without tables refuses each call ([`StoreError::Refused`]).
#[async_trait]
pub trait TableStore: Send + Sync {
    /// Whether the file that holds the tables was found damaged. The store replaces it when it is opened again.
    fn are_tables_damaged(&self) -> bool {
        false
    }

    /// Returns all generations, ordered by projection and number.
    ///
    /// # Errors
    /// [`StoreError::Unavailable`].
    async fn generations(&self) -> Result<Vec<Generation>, StoreError> {
        Err(unsupported())
    }

    /// Creates the empty tables of a new generation at offset 0 of the log, and returns its number: one more than the
    /// projection's highest number so far. The generation is not active and has no secondary indexes.
    ///
    /// # Errors
    /// [`StoreError::ReadOnly`], [`StoreError::Full`], [`StoreError::Unavailable`].
    async fn create_generation(&self, _spec: &'static Spec, _now: Timestamp) -> Result<u32, StoreError> {
        Err(unsupported())
    }

    /// Applies changes and advances the checkpoint, all or nothing, if the generation is at `from`.
    ///
    /// # Errors
    /// [`StoreError::CheckpointMoved`] if it is at another checkpoint or removed: another worker was faster.
    /// [`StoreError::Row`] if the database will never accept one of the rows. [`StoreError::Refused`] for too many
    /// changes, or a checkpoint that goes back. Otherwise as [`TableStore::create_generation`].
    async fn change_rows(
        &self,
        _target: GenerationRef,
        _from: Checkpoint,
        _to: Checkpoint,
        _changes: &Changes,
    ) -> Result<(), StoreError> {
        Err(unsupported())
    }

    /// Records why a generation stopped, or clears the fault.
    ///
    /// # Errors
    /// [`StoreError::CheckpointMoved`] if the generation was removed; [`StoreError::Refused`] if the text is too long.
    /// Otherwise as [`TableStore::create_generation`].
    async fn set_fault(&self, _target: GenerationRef, _fault: Option<TableFault>) -> Result<(), StoreError> {
        Err(unsupported())
    }

    /// Creates a generation's secondary indexes. No-op if they exist.
    ///
    /// # Errors
    /// [`StoreError::CheckpointMoved`] if the generation was removed. Otherwise as [`TableStore::create_generation`].
    async fn index_generation(&self, _target: GenerationRef) -> Result<(), StoreError> {
        Err(unsupported())
    }

    /// Activates a generation in place of `instead_of` (`None` if no generation is active), if its checkpoint is not
    /// behind: readers never go back. One row records which generation is active. The views for reading the tables with
    /// SQL switch in the same transaction.
    ///
    /// # Errors
    /// [`StoreError::CheckpointMoved`] if another generation than `instead_of` is active, or this one is behind it.
    /// Otherwise as [`TableStore::create_generation`].
    async fn activate_generation(
        &self,
        _target: GenerationRef,
        _instead_of: Option<u32>,
    ) -> Result<(), StoreError> {
        Err(unsupported())
    }

    /// Removes a generation's tables. No-op if they don't exist.
    ///
    /// # Errors
    /// [`StoreError::Refused`] for the active generation. Otherwise as [`TableStore::create_generation`].
    async fn drop_generation(&self, _projection: &str, _number: u32) -> Result<(), StoreError> {
        Err(unsupported())
    }

    /// Removes a generation's tables even if it is active; the projection then has no active generation. If the tables
    /// can't be removed, for instance because a user's own view depends on them or a reader is still using them, they
    /// remain but are not read. This is for tables that were made from another history. No-op if they don't exist.
    ///
    /// # Errors
    /// As [`TableStore::create_generation`].
    async fn retire_generation(&self, _projection: &str, _number: u32) -> Result<(), StoreError> {
        Err(unsupported())
    }

    /// Returns the digests of several generations with their checkpoints, all read from one snapshot.
    ///
    /// # Errors
    /// [`StoreError::CheckpointMoved`] if one was removed; [`StoreError::Unavailable`].
    async fn digest_rows(
        &self,
        _targets: &[GenerationRef],
    ) -> Result<Vec<(Checkpoint, RowsDigest)>, StoreError> {
        Err(unsupported())
    }

    /// Returns a page of all rows of one table of a generation, ordered by key, after a key. It is used to compare
    /// generations.
    ///
    /// # Errors
    /// As [`TableStore::digest_rows`].
    async fn scan_rows(
        &self,
        _target: GenerationRef,
        _table: usize,
        _after: Option<&Row>,
        _limit: usize,
    ) -> Result<Vec<Row>, StoreError> {
        Err(unsupported())
    }

    /// Returns a page of rows of the [readable](Generation::readable) generation; `None` if there is none.
    ///
    /// # Errors
    /// [`StoreError::Refused`] for a column that does not exist; [`StoreError::Unavailable`].
    async fn list_rows(&self, _query: &Query) -> Result<Option<RowPage>, StoreError> {
        Err(unsupported())
    }

    /// Stores a new operation, unless another one is running that is not in `running`, the operations that the caller
    /// has seen. Returns whether it was stored. So if two servers start work at once, the later one sees the other's.
    ///
    /// # Errors
    /// As [`TableStore::put_operation`].
    async fn begin_operation(&self, _operation: &Operation, _running: &[Uuid]) -> Result<bool, StoreError> {
        Err(unsupported())
    }

    /// Stores a new operation or the current state of one. An operation that is no longer running is not set to running
    /// again, so that a progress update never undoes a cancellation. Only the newest [`OPERATIONS_KEPT`] finished
    /// operations are retained.
    ///
    /// # Errors
    /// [`StoreError::Refused`] if a text is too long. Otherwise as [`TableStore::create_generation`].
    async fn put_operation(&self, _operation: &Operation) -> Result<(), StoreError> {
        Err(unsupported())
    }

    /// Changes an operation's state from one to another, if it has the first; returns whether it had.
    ///
    /// # Errors
    /// As [`TableStore::create_generation`].
    async fn change_operation_state(
        &self,
        _id: Uuid,
        _from: OperationState,
        _to: OperationState,
        _now: Timestamp,
    ) -> Result<bool, StoreError> {
        Err(unsupported())
    }

    /// Returns all operations, newest first.
    ///
    /// # Errors
    /// [`StoreError::Unavailable`].
    async fn operations(&self) -> Result<Vec<Operation>, StoreError> {
        Err(unsupported())
    }
}

fn unsupported() -> StoreError {
    StoreError::Refused("this database does not support projections".into())
}
