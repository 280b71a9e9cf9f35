//! The interfaces of the stores, a store in memory, the hash chain, and a conformance suite for every store.
//!
//! Owns what a database must offer to hold a log of events and the secrets beside it ([`LogStore`],
//! [`SecretStore`], [`SnapshotStore`], [`ServerStore`], [`SecretExport`], [`TableStore`]), the hash chain that links
//! the events ([`chain`]), the Merkle tree over them and its proofs ([`merkle`]), the check of a whole log
//! ([`verify`]), and the suite that every database must pass ([`conformance`]). Must not know any database, what events
//! mean, or who the caller is. Nothing here reads a clock or generates an id.

pub mod as_of;
pub mod background;
mod backoff;
pub mod chain;
pub mod conformance;
mod error;
pub mod event_columns;
mod limits;
mod log;
pub mod memory;
pub mod merkle;
mod prefetch;
mod secret_export;
mod secrets;
mod servers;
mod snapshot;
mod snapshot_body;
pub mod snapshot_files;
mod snapshot_retention;
pub mod table_checks;
mod tables;
pub mod tables_sql;
pub mod verify;

pub use as_of::AsOf;
pub use backoff::Backoff;
pub use chain::{Chain, ChainError};
pub use error::{BoxError, Fault, FaultKind, StoreError, causes};
pub use limits::*;
pub use log::{Append, Batch, IdempotencyKey, IdempotencyRecord, LogStore, Staging, consecutive_hashes};
pub use memory::{CommitFault, Hooks, MemoryStore, PauseHandle, PausePoint};
pub use prefetch::Pages;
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

/// The former name of [`FaultKind`].
#[deprecated = "renamed to `FaultKind`"]
pub type What = FaultKind;

/// A complete store as one object, for `Arc<dyn Store>`.
pub trait Store: LogStore + SecretStore + SnapshotStore + ServerStore + SecretExport + TableStore {}

impl<T: LogStore + SecretStore + SnapshotStore + ServerStore + SecretExport + TableStore> Store for T {}
