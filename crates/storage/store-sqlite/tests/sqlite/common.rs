//! Helpers of the SQLite store's tests.

use charter_events::{Offset, StoredEvent};
use charter_store::{
    LogStore, StoreError,
    verify::{self, ScanResult},
};
use charter_store_conformance::{EventWriter, batch_of};
use charter_store_sqlite::{Access, SqliteStore};
use rusqlite::Connection;
use std::{path::Path, sync::Arc};

pub(crate) async fn server(dir: &Path) -> Arc<SqliteStore> {
    SqliteStore::open(dir, Access::Server).await.unwrap()
}

pub(crate) async fn reader(dir: &Path) -> Arc<SqliteStore> {
    SqliteStore::open(dir, Access::ReadOnly).await.unwrap()
}

/// Appends this number of events in commands of 1 to 3.
pub(crate) async fn fill(store: &dyn LogStore, events: usize) -> Vec<StoredEvent> {
    let mut append = store.append().await.unwrap();
    let mut writing = EventWriter::new(append.head());
    let mut all = Vec::new();
    while all.len() < events {
        let size = (all.len() % 3 + 1).min(events - all.len());
        all.extend(writing.command(size));
    }
    append.write(&batch_of(all.clone())).await.unwrap();
    append.commit().await.unwrap();
    all
}

/// Opens the database directly, without the log's triggers and without syncing.
pub(crate) fn raw(dir: &Path) -> Connection {
    let connection = Connection::open(dir.join("charter.db")).unwrap();
    run(&connection, "PRAGMA synchronous = OFF");
    for sql in [
        "DROP TRIGGER IF EXISTS events_are_never_changed",
        "DROP TRIGGER IF EXISTS events_are_never_deleted",
        "DROP TRIGGER IF EXISTS log_head_is_never_deleted",
    ] {
        run(&connection, sql);
    }
    connection
}

pub(crate) fn run(connection: &Connection, sql: &str) {
    connection.execute_batch(sql).unwrap();
}

pub(crate) async fn scan(store: &dyn LogStore) -> Result<ScanResult, StoreError> {
    verify::scan(store, Offset::ZERO, |_| ()).await
}
