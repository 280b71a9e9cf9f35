//! The ports of the stores, a store in memory, and the hash chain.
//!
//! Owns what a database must offer to hold a log of events and the secrets beside it ([`LogStore`],
//! [`SecretStore`], [`SnapshotStore`], [`ServerStore`], [`SecretExport`], [`TableStore`]), the hash chain that links
//! the events ([`chain`]), and the check of a whole log ([`verify`]). Must not know any database, what events mean, or
//! who the caller is. Nothing here reads a clock or generates an id. `charter-store-conformance` has the tests that
//! every store must pass.

pub mod as_of;
pub mod background;
pub mod chain;
mod error;
pub mod event_columns;
mod limits;
mod log;
pub mod lost_times;
pub mod memory;
mod prefetch;
mod records;
pub mod restored;
mod secret_export;
mod secrets;
mod servers;
mod sha256;
mod snapshot;
mod snapshot_body;
pub mod snapshot_files;
mod snapshot_retention;
pub mod table_checks;
mod tables;
pub mod tables_sql;
pub mod verify;
mod wrapping;

pub use as_of::AsOf;
pub use chain::{Chain, ChainError};
pub use error::{BoxError, Fault, FaultKind, StoreError, causes, error_chain};
pub use limits::{
    BATCH_EVENTS_MAX, BATCH_IDEMPOTENCY_RECORDS_MAX, COMMAND_EVENTS_MAX, DELETE_ROWS_MAX,
    IDEMPOTENCY_KEY_BYTES_MAX, PASSWORD_HASH_BYTES_MAX, READ_EVENTS_MAX, READ_HASHES_MAX,
    READ_PAYLOAD_BYTES_MAX, RECORD_VALUE_BYTES_MAX, RECORDS_LISTED_MAX, SECRET_WRITES_MAX,
    SESSIONS_LISTED_MAX, SNAPSHOT_BYTES_MAX, SNAPSHOT_LOG_PARTS, SNAPSHOTS_KEPT, TAIL_EVENTS,
    TYPE_NAME_BYTES_MAX, USER_AGENT_BYTES_MAX,
};
pub use log::{
    Append, Batch, ConditionalAppend, IdempotencyKey, IdempotencyRecord, LogStore, ReadAhead, Staging,
    consecutive_hashes,
};
pub use memory::{CommitFault, Hooks, MemoryStore, PauseHandle, PausePoint};
pub use prefetch::Pages;
pub use records::{Record, RecordKind, RecordQuery, RecordValue};
pub use secret_export::{EXPORT_ROWS_MAX, SecretExport};
pub use secrets::{
    CredentialKind, CredentialRef, CredentialRow, InstallationSecrets, Key32, LinkDelivery, PasswordHash,
    SecretHash, SecretStore, SecretWrite, SignInMethod, SignInOrigin, UserKey, check_writes,
};
pub use servers::{
    BUILD_BYTES_MAX, EVENT_TYPES_BYTES_MAX, HeadNotifications, Leadership, Lease, SERVERS_MAX, ServerStore,
    StoreStatus, Task,
};
pub use snapshot::{
    SkippedSnapshot, Snapshot, SnapshotFilter, SnapshotHeader, SnapshotSearch, SnapshotStore,
};
pub use snapshot_body::SnapshotBody;
pub use tables::{
    Checkpoint, Filter, Generation, GenerationRef, OPERATIONS_KEPT, Operation, OperationState, Query,
    RowPage, TABLE_CHANGES_MAX, TABLE_ROWS_MAX, TABLE_TEXT_BYTES_MAX, TableFault, TableStore,
};
pub use wrapping::{InvalidWrappingKeys, WrappingKeys};

/// A complete store as one object, for `Arc<dyn Store>`.
pub trait Store: LogStore + SecretStore + SnapshotStore + ServerStore + SecretExport + TableStore {}

impl<T: LogStore + SecretStore + SnapshotStore + ServerStore + SecretExport + TableStore> Store for T {}
