//! The store in one SQLite file.
//!
//! An adapter. Owns the file's schema, its connections and its errors; must not know who appends or what
//! events mean. Only one connection writes, in turns (`writer.rs`). Readers get short-lived snapshots from a
//! small pool. The folder contains `charter.db` (with SQLite's `-wal` and `-shm` beside it), `tables.db` with the
//! tables derived from the log, `server.lock`, which is locked by the one running server, and `snapshots/`.

mod append;
mod connection;
mod credentials;
mod data_dir;
mod error;
mod file_system;
mod head;
mod idempotency;
mod insert;
mod log;
mod open;
mod pool;
mod read;
mod readers;
mod records;
mod rows;
mod schema;
mod secret_export;
mod secrets;
mod tables;
mod writer;

use charter_store::snapshot_files::SnapshotFiles;
pub use open::{has_events, schema_version};
pub use schema::SCHEMA_VERSION;
pub use tables::tables_checkpoint;

/// The kind of access to a store.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Access {
    /// For the one server: it reads and appends, creates the folder and the file if they are missing, migrates the
    /// schema, and locks the folder until it is closed.
    Server,
    /// For a tool, also beside a running server: it only reads and creates nothing.
    ReadOnly,
}

/// The store in one SQLite file.
pub struct SqliteStore {
    readers: readers::Readers,
    /// `None` if the store is read-only.
    writer: Option<writer::Writer>,
    snapshots: SnapshotFiles,
    tables: tables::Tables,
}

impl std::fmt::Debug for SqliteStore {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("SqliteStore").field("writes", &self.writer.is_some()).finish_non_exhaustive()
    }
}
