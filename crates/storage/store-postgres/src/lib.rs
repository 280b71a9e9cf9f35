//! The store in a PostgreSQL database, which several servers share.
//!
//! An adapter. Owns the database's schema, its privileges, its connections and its errors; must not know who
//! appends or what events mean. One task of each server owns the only connection that writes to the log (`writer.rs`).
//! A few others read (`pool.rs`). Leadership, sending notifications and listening have one connection each. There are
//! two roles: the owner of the schema `log`, who migrates, and the role of the servers, which can append to the log but
//! not change it (`privileges.rs`).

mod append;
mod connect;
mod connection_limits;
mod credentials;
mod distant;
mod error;
mod first_connection;
mod idempotency;
mod insert;
mod leadership;
mod literals;
mod log;
mod notify;
mod opening;
mod pool;
mod pooler;
mod privileges;
mod read;
mod records;
mod rows;
mod schema;
mod secret_export;
mod secrets;
mod server_warnings;
mod servers;
mod statement;
mod tables;
mod whole_batch;
mod write_connection;
mod writer;

use charter_store::snapshot_files::SnapshotFiles;
use std::sync::Arc;

pub use charter_postgres_url::{SecretUrl, UrlError};
pub use schema::{may_migrate, migrate, schema_version};

/// The kind of access to a store.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Access {
    /// For one of the servers: it reads and appends.
    Server,
    /// For a tool, also beside running servers: it only reads.
    ReadOnly,
}

/// The store in a PostgreSQL database.
pub struct PostgresStore {
    /// Reads pages of events, idempotency records and secrets.
    readers: Arc<pool::ConnectionPool>,
    /// Reads the head and writes leases. It is separate, so that nothing else can delay these.
    quick_reads: pool::ConnectionPool,
    /// Looks up sessions and tokens. It is separate, because anonymous clients can cause many lookups.
    credentials: pool::ConnectionPool,
    /// `None` if the store is read-only.
    writer: Option<writer::Writer>,
    /// `None` if the store is read-only.
    notifier: Option<notify::Notifier>,
    /// Opens connections for leadership and notifications.
    coordination: connect::Route,
    snapshots: SnapshotFiles,
    tables: tables::Tables,
}

impl std::fmt::Debug for PostgresStore {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("PostgresStore").field("writes", &self.writer.is_some()).finish_non_exhaustive()
    }
}

/// The result of a migration: the schema version before and after it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Migrated {
    /// The version before; 0 if there was no schema.
    pub from: i64,
    /// The version after the migration.
    pub to: i64,
}

/// The schema version of this build.
pub const SCHEMA_VERSION: i64 = schema::MIGRATIONS.len() as i64;
