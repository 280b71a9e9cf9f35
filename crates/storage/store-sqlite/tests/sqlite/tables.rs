//! The file of tables: separate from the log, replaced if it is unusable, and readable with SQL.

use crate::common::{reader, run, server};
use charter_events::{Hash, Offset, Timestamp};
use charter_store::{Checkpoint, Filter, GenerationRef, LogStore, Query, StoreError, TableStore};
use charter_store_conformance::append_command;
use charter_store_sqlite::SqliteStore;
use charter_tables::{Changes, Column, Kind, Spec, TableSpec, Value};
use rusqlite::Connection;
use std::{fs, os::unix::fs::PermissionsExt, path::Path, sync::Arc};
use uuid::Uuid;

static THINGS: Spec = Spec {
    name: "things",
    about: "for trying",
    version: 1,
    tables: &[TableSpec {
        name: "kept_things",
        about: "one row a thing",
        columns: &[Column::new("id", Kind::Uuid, "its id"), Column::new("name", Kind::Text, "its name")],
        key: 1,
        indexes: &[&["name"]],
    }],
};

fn query() -> Query {
    Query { spec: &THINGS, table: 0, filters: vec![], descending: false, after: None, limit: 10 }
}

/// Creates an active generation with one row.
async fn filled(store: &SqliteStore) -> GenerationRef {
    let number = store.create_generation(&THINGS, Timestamp::MIN).await.unwrap();
    let target = GenerationRef { spec: &THINGS, number };
    let log_id = store.head().await.unwrap().log_id;
    let from = Checkpoint { log_id, offset: Offset::ZERO, hash: Hash::ZERO };
    let to = Checkpoint { offset: Offset::new(1).unwrap(), ..from };
    let mut changes = Changes::default();
    changes.put(0, 1, vec![Value::Uuid(Uuid::from_u128(7)), Value::text("seven")]);
    store.change_rows(target, from, to, &changes).await.unwrap();
    store.index_generation(target).await.unwrap();
    store.activate_generation(target, None).await.unwrap();
    target
}

fn raw(dir: &Path) -> Connection {
    Connection::open(dir.join("tables.db")).unwrap()
}

async fn open_with_replaced_tables(dir: &Path) -> Arc<SqliteStore> {
    let store = server(dir).await;
    assert_eq!(store.generations().await.unwrap(), []);
    assert!(dir.join("tables.db.aside").exists(), "the old file is renamed");
    assert!(!dir.join("tables.db.damaged").exists());
    filled(&store).await;
    append_command(&*store, 1).await;
    store
}

#[tokio::test]
async fn tables_survive_a_restart_and_are_readable_by_tools() {
    let dir = tempfile::tempdir().unwrap();
    let store = server(dir.path()).await;
    filled(&store).await;
    let listed = store.list_rows(&query()).await.unwrap().unwrap();
    assert_eq!(listed.rows.len(), 1);
    let tool = reader(dir.path()).await;
    assert_eq!(tool.list_rows(&query()).await.unwrap().unwrap(), listed);
    let error = tool.create_generation(&THINGS, Timestamp::MIN).await.unwrap_err();
    assert!(matches!(error, StoreError::ReadOnly), "{error}");
    store.close().await;
    let store = server(dir.path()).await;
    assert_eq!(store.list_rows(&query()).await.unwrap().unwrap(), listed);
}

#[tokio::test]
async fn tables_file_is_readable_only_by_the_owner() {
    let dir = tempfile::tempdir().unwrap();
    let store = server(dir.path()).await;
    filled(&store).await;
    for name in ["tables.db", "tables.db-wal"] {
        let mode = fs::metadata(dir.path().join(name)).unwrap().permissions().mode();
        assert_eq!(mode & 0o777, 0o600, "{name}");
    }
}

#[tokio::test]
async fn views_are_readable_with_sql_and_have_comments() {
    let dir = tempfile::tempdir().unwrap();
    let store = server(dir.path()).await;
    filled(&store).await;
    let connection = raw(dir.path());
    let (id, name): (String, String) =
        connection.query_row("SELECT hex(id), name FROM kept_things", (), |row| row.try_into()).unwrap();
    assert_eq!((id.len(), name.as_str()), (32, "seven"));
    let view = "SELECT sql FROM sqlite_schema WHERE type = 'view' AND name = 'kept_things'";
    let schema: String = connection.query_row(view, (), |row| row.get(0)).unwrap();
    assert!(schema.contains("-- one row a thing") && schema.contains("-- its name"), "{schema}");
}

#[tokio::test]
async fn tables_file_that_is_no_database_is_replaced() {
    let dir = tempfile::tempdir().unwrap();
    let store = server(dir.path()).await;
    filled(&store).await;
    store.close().await;
    fs::write(dir.path().join("tables.db"), "not what was written ".repeat(1_000)).unwrap();
    open_with_replaced_tables(dir.path()).await;
}

#[tokio::test]
async fn tables_file_of_another_log_or_build_is_replaced() {
    let dir = tempfile::tempdir().unwrap();
    let store = server(dir.path()).await;
    append_command(&*store, 1).await;
    filled(&store).await;
    store.close().await;
    run(&raw(dir.path()), "UPDATE generations SET log_id = x'00112233445566778899aabbccddeeff'");
    open_with_replaced_tables(dir.path()).await.close().await;
    run(&raw(dir.path()), "PRAGMA user_version = 99");
    open_with_replaced_tables(dir.path()).await.close().await;
    run(&raw(dir.path()), "PRAGMA application_id = 5");
    open_with_replaced_tables(dir.path()).await;
}

#[tokio::test]
async fn damaged_tables_file_is_replaced_at_the_next_start() {
    let dir = tempfile::tempdir().unwrap();
    let store = server(dir.path()).await;
    let target = filled(&store).await;
    store.close().await;
    // Overwrites every page except the first, which contains the schema.
    let path = dir.path().join("tables.db");
    let mut bytes = fs::read(&path).unwrap();
    bytes[4_096..].fill(0xA5);
    fs::write(&path, bytes).unwrap();
    let store = server(dir.path()).await;
    let error = match store.scan_rows(target, 0, None, 10).await {
        Err(error) => error,
        // The damage may already have been found at the start.
        Ok(_) => panic!("damaged rows were read"),
    };
    assert!(
        matches!(error, StoreError::Unavailable { .. } | StoreError::CheckpointMoved { .. }),
        "the log is not reported as damaged: {error}"
    );
    append_command(&*store, 1).await;
    store.close().await;
    open_with_replaced_tables(dir.path()).await;
}

#[tokio::test]
async fn search_among_a_million_ids_succeeds() {
    let dir = tempfile::tempdir().unwrap();
    let store = server(dir.path()).await;
    filled(&store).await;
    let ids = (0..1_000_000_u128).map(Uuid::from_u128).collect();
    let some = Query { filters: vec![Filter::OneOf("id", ids)], ..query() };
    assert_eq!(store.list_rows(&some).await.unwrap().unwrap().rows.len(), 1);
}

#[tokio::test]
async fn cancelled_change_of_rows_stores_nothing() {
    let dir = tempfile::tempdir().unwrap();
    let store = server(dir.path()).await;
    let target = filled(&store).await;
    let log_id = store.head().await.unwrap().log_id;
    let at = |offset| Checkpoint { log_id, offset: Offset::new(offset).unwrap(), hash: Hash::ZERO };
    let mut changes = Changes::default();
    for number in 0..20_000_u128 {
        changes.put(0, 1, vec![Value::Uuid(Uuid::from_u128(number)), Value::text(number.to_string())]);
    }
    for polls in [1, 3, 10, 30] {
        let mut change = Box::pin(store.change_rows(target, at(1), at(2), &changes));
        for _ in 0..polls {
            let polled = tokio::select! {
                biased;
                done = &mut change => Some(done),
                () = tokio::task::yield_now() => None,
            };
            assert!(polled.is_none(), "the change can't be complete by then");
        }
        drop(change);
        let stored = store.list_rows(&query()).await.unwrap().unwrap();
        assert_eq!((stored.checkpoint, stored.rows.len()), (at(1), 1), "after {polls} polls");
    }
    store.change_rows(target, at(1), at(2), &changes).await.unwrap();
    let stored = store.list_rows(&query()).await.unwrap().unwrap();
    assert_eq!((stored.checkpoint, stored.rows.len()), (at(2), 10));
}
