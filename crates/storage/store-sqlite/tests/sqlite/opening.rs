//! Opening and closing, with one server and tools beside it.

use crate::common::{fill, raw, reader, run, scan, server};
use charter_events::Offset;
use charter_store::{
    FaultKind, LogStore, SecretStore, SecretWrite, Snapshot, SnapshotFilter, SnapshotHeader, SnapshotStore,
    StoreError, UserKey,
};
use charter_store_conformance::append_command;
use charter_store_sqlite::{Access, SqliteStore};
use std::fs;

#[tokio::test]
async fn events_remain_after_reopening() {
    let dir = tempfile::tempdir().unwrap();
    let store = server(dir.path()).await;
    let keys = store.installation_secrets().await.unwrap();
    let events = fill(&*store, 150).await;
    let head = store.head().await.unwrap();
    store.close().await;
    let store = server(dir.path()).await;
    assert_eq!(store.head().await.unwrap(), head);
    assert_eq!(store.read(Offset::ZERO, 1_000).await.unwrap(), events);
    assert_eq!(store.installation_secrets().await.unwrap().tag_key.expose(), keys.tag_key.expose());
    append_command(&*store, 1).await;
    scan(&*store).await.unwrap();
}

#[tokio::test]
async fn second_server_is_refused_with_the_folders_name() {
    let dir = tempfile::tempdir().unwrap();
    let first = server(dir.path()).await;
    let error = SqliteStore::open(dir.path(), Access::Server).await.unwrap_err();
    assert!(matches!(error, StoreError::InUse(_)), "{error}");
    assert!(error.to_string().contains(&dir.path().display().to_string()), "{error}");
    append_command(&*first, 1).await;
    first.close().await;
    append_command(&*server(dir.path()).await, 1).await;
}

#[tokio::test]
async fn read_only_store_reads_beside_a_server_and_refuses_writes() {
    let dir = tempfile::tempdir().unwrap();
    let store = server(dir.path()).await;
    append_command(&*store, 3).await;
    let tool = reader(dir.path()).await;
    assert_eq!(scan(&*tool).await.unwrap().events, 3);
    append_command(&*store, 2).await;
    assert_eq!(scan(&*tool).await.unwrap().events, 5);
    assert!(matches!(tool.append().await.map(drop).unwrap_err(), StoreError::ReadOnly));
    assert!(matches!(
        tool.write_secrets(&[SecretWrite::ClearSetupCode]).await.unwrap_err(),
        StoreError::ReadOnly
    ));
    store.close().await;
    let without_server = reader(dir.path()).await;
    assert_eq!(scan(&*without_server).await.unwrap().events, 5, "without a server");
}

#[tokio::test]
async fn folder_without_a_store_is_refused() {
    let dir = tempfile::tempdir().unwrap();
    for path in [dir.path().to_owned(), dir.path().join("missing")] {
        let error = SqliteStore::open(&path, Access::ReadOnly).await.unwrap_err();
        assert!(matches!(error, StoreError::NotAStore { .. }), "{error}");
        assert!(!path.join("charter.db").exists());
    }
    fs::write(dir.path().join("charter.db"), "no database at all, but long enough to be one ".repeat(100))
        .unwrap();
    for access in [Access::ReadOnly, Access::Server] {
        let error = SqliteStore::open(dir.path(), access).await.unwrap_err();
        assert!(matches!(error, StoreError::NotAStore { .. }), "{error:?}");
    }
}

#[tokio::test]
async fn foreign_database_is_refused_unchanged() {
    let dir = tempfile::tempdir().unwrap();
    fs::write(dir.path().join("charter.db"), "").unwrap();
    let connection = raw(dir.path());
    run(&connection, "CREATE TABLE theirs (x INTEGER)");
    let error = SqliteStore::open(dir.path(), Access::Server).await.unwrap_err();
    assert!(matches!(error, StoreError::NotAStore { .. }), "{error}");
    let tables: i64 =
        connection.query_row("SELECT count(*) FROM sqlite_schema", (), |row| row.get(0)).unwrap();
    assert_eq!(tables, 1);
}

#[tokio::test]
async fn database_of_a_newer_build_is_refused() {
    let dir = tempfile::tempdir().unwrap();
    server(dir.path()).await.close().await;
    run(&raw(dir.path()), "PRAGMA user_version = 1000");
    for access in [Access::Server, Access::ReadOnly] {
        let error = SqliteStore::open(dir.path(), access).await.unwrap_err();
        assert!(matches!(error, StoreError::TooNew { found: 1000, .. }), "{error}");
    }
}

#[cfg(unix)]
#[tokio::test]
async fn store_files_are_readable_only_by_the_owner() {
    use std::os::unix::fs::PermissionsExt;
    let root = tempfile::tempdir().unwrap();
    let dir = root.path().join("a").join("store");
    let store = server(&dir).await;
    append_command(&*store, 1).await;
    let mode = |path: &std::path::Path| fs::metadata(path).unwrap().permissions().mode() & 0o777;
    assert_eq!(mode(&dir), 0o700);
    let files: Vec<_> = fs::read_dir(&dir).unwrap().map(|entry| entry.unwrap().path()).collect();
    assert!(files.len() >= 4, "{files:?}");
    for file in files {
        assert_eq!(mode(&file), 0o600, "{}", file.display());
    }
}

#[tokio::test]
async fn events_can_not_be_changed_or_deleted() {
    let dir = tempfile::tempdir().unwrap();
    let store = server(dir.path()).await;
    append_command(&*store, 2).await;
    let connection = rusqlite::Connection::open(dir.path().join("charter.db")).unwrap();
    for sql in [
        "UPDATE events SET reason = 'other' WHERE \"offset\" = 1",
        "DELETE FROM events WHERE \"offset\" = 2",
        "DELETE FROM events",
        "DELETE FROM log_head",
    ] {
        let error = connection.execute_batch(sql).unwrap_err();
        assert!(error.to_string().contains("never"), "{sql}: {error}");
    }
    let loose = "UPDATE events SET schema = 'text'";
    assert!(raw(dir.path()).execute_batch(loose).is_err(), "a STRICT table");
    assert_eq!(scan(&*store).await.unwrap().events, 2);
}

#[tokio::test]
async fn damaged_ends_of_the_log_stop_a_server_but_not_a_tool() {
    for (sql, offset) in [
        ("UPDATE events SET payload = x'00' WHERE \"offset\" = 1", 1),
        ("UPDATE events SET payload = x'00' WHERE \"offset\" = 290", 290),
        ("DELETE FROM events WHERE \"offset\" = 300", 300),
        ("UPDATE log_head SET head = 299", 300),
        ("UPDATE log_head SET head_hash = randomblob(32)", 300),
        ("UPDATE log_head SET recorded_at = recorded_at + 1", 300),
        ("DELETE FROM log_head", 0),
    ] {
        let dir = tempfile::tempdir().unwrap();
        let store = server(dir.path()).await;
        fill(&*store, 300).await;
        store.close().await;
        run(&raw(dir.path()), sql);
        let error = SqliteStore::open(dir.path(), Access::Server).await.unwrap_err();
        let fault = error.fault().unwrap_or_else(|| panic!("{sql}: {error}"));
        assert_eq!(fault.offset.get(), offset, "{sql}: {fault}");
        // The folder is unlocked again.
        assert!(matches!(SqliteStore::open(dir.path(), Access::Server).await, Err(StoreError::Damaged(_))));
        let tool = reader(dir.path()).await;
        assert_eq!(scan(&*tool).await.unwrap_err().fault().unwrap(), fault, "{sql}");
    }
}

#[tokio::test]
async fn append_at_an_unexpected_head_stores_nothing() {
    let dir = tempfile::tempdir().unwrap();
    let store = server(dir.path()).await;
    append_command(&*store, 2).await;
    run(&raw(dir.path()), "UPDATE log_head SET head_hash = randomblob(32)");
    let mut append = store.append().await.unwrap();
    let events = charter_store_conformance::EventWriter::new(append.head()).command(1);
    append.write(&charter_store_conformance::batch_of(events)).await.unwrap();
    let error = append.commit().await.unwrap_err();
    assert!(matches!(error, StoreError::HeadMoved { .. }), "{error}");
    assert_eq!(store.read(Offset::ZERO, 10).await.unwrap().len(), 2);
}

#[tokio::test]
async fn destroyed_key_is_not_in_the_files() {
    let dir = tempfile::tempdir().unwrap();
    let store = server(dir.path()).await;
    let user = charter_events::UserId::from_u128(7);
    let canary: [u8; 32] = *b"canary-of-a-key-0123456789abcdef";
    store.write_secrets(&[SecretWrite::PutUserKey { user, key: UserKey::new(canary) }]).await.unwrap();
    assert!(found(dir.path(), &canary), "the key must be there before it is destroyed");
    store.write_secrets(&[SecretWrite::DestroyUserKey { user }]).await.unwrap();
    // The next write comes after the write-ahead log was cleared.
    append_command(&*store, 1).await;
    assert!(!found(dir.path(), &canary));
}

fn found(dir: &std::path::Path, canary: &[u8]) -> bool {
    fs::read_dir(dir).unwrap().map(|entry| entry.unwrap().path()).filter(|path| path.is_file()).any(|path| {
        let bytes = fs::read(path).unwrap();
        bytes.windows(canary.len()).any(|window| window == canary)
    })
}

#[tokio::test]
async fn closing_rolls_back_the_open_append_and_unlocks_the_folder() {
    let dir = tempfile::tempdir().unwrap();
    let store = server(dir.path()).await;
    let mut append = store.append().await.unwrap();
    let events = charter_store_conformance::EventWriter::new(append.head()).command(1);
    append.write(&charter_store_conformance::batch_of(events)).await.unwrap();
    store.close().await;
    assert!(matches!(append.commit().await.unwrap_err(), StoreError::Closed));
    assert!(matches!(store.append().await.map(drop).unwrap_err(), StoreError::Closed));
    assert!(matches!(store.head().await.unwrap_err(), StoreError::Closed));
    assert_eq!(server(dir.path()).await.head().await.unwrap().offset, Offset::ZERO);
}

#[tokio::test]
async fn snapshots_are_in_the_folder_and_read_only_store_saves_none() {
    let dir = tempfile::tempdir().unwrap();
    let store = server(dir.path()).await;
    let event = append_command(&*store, 1).await.remove(0);
    let log_id = store.head().await.unwrap().log_id;
    let header = SnapshotHeader {
        format: 1,
        code_version: "1".into(),
        log_id,
        offset: event.offset,
        hash: event.hash,
    };
    let snapshot = Snapshot { header, body: b"state".to_vec().into() };
    store.save(snapshot.clone()).await.unwrap();
    let tool = reader(dir.path()).await;
    let filter = SnapshotFilter { format: 1, code_version: "1".into(), at_most: None };
    assert_eq!(tool.latest(&filter).await.unwrap().snapshot.as_ref(), Some(&snapshot));
    assert!(matches!(tool.save(snapshot).await.unwrap_err(), StoreError::ReadOnly));
}

#[tokio::test]
async fn unreadable_row_ends_the_page_before_it() {
    let dir = tempfile::tempdir().unwrap();
    let store = server(dir.path()).await;
    fill(&*store, 10).await;
    run(&raw(dir.path()), "UPDATE events SET via = 'pigeon' WHERE \"offset\" = 5");
    assert_eq!(store.read(Offset::ZERO, 100).await.unwrap().len(), 4);
    let error = store.read(Offset::new(4).unwrap(), 100).await.unwrap_err();
    let fault = error.fault().unwrap();
    assert_eq!(fault.offset.get(), 5);
    assert!(matches!(fault.what, FaultKind::Unreadable(_)));
}

#[tokio::test]
async fn server_without_the_folder_lock_creates_no_database() {
    let dir = tempfile::tempdir().unwrap();
    let lock = fs::File::create(dir.path().join("server.lock")).unwrap();
    lock.lock().unwrap();
    let error = SqliteStore::open(dir.path(), Access::Server).await.unwrap_err();
    assert!(matches!(error, StoreError::InUse(_)), "{error}");
    assert!(!dir.path().join("charter.db").exists());
    drop(lock);
    append_command(&*server(dir.path()).await, 1).await;
}

#[tokio::test]
async fn second_server_is_refused_after_the_lock_file_was_deleted() {
    let dir = tempfile::tempdir().unwrap();
    let first = server(dir.path()).await;
    fs::remove_file(dir.path().join("server.lock")).unwrap();
    let error = SqliteStore::open(dir.path(), Access::Server).await.unwrap_err();
    assert!(matches!(error, StoreError::InUse(_)), "{error}");
    first.close().await;
    append_command(&*server(dir.path()).await, 1).await;
}

#[tokio::test]
async fn destroyed_key_left_in_the_wal_by_a_kill_is_cleared_later() {
    let dir = tempfile::tempdir().unwrap();
    let after = tempfile::tempdir().unwrap();
    let store = server(dir.path()).await;
    let user = charter_events::UserId::from_u128(7);
    store.write_secrets(&[SecretWrite::PutUserKey { user, key: UserKey::new([7; 32]) }]).await.unwrap();
    let reading = raw(dir.path());
    run(&reading, "BEGIN; SELECT count(*) FROM events");
    store.write_secrets(&[SecretWrite::DestroyUserKey { user }]).await.unwrap();
    // The clearing after the change failed because of the reader. The files are now as a kill would leave them.
    drop(store.append().await.unwrap());
    for name in ["charter.db", "charter.db-wal"] {
        fs::copy(dir.path().join(name), after.path().join(name)).unwrap();
    }
    let wal = after.path().join("charter.db-wal");
    let has_key = || fs::read(&wal).unwrap().windows(32).any(|bytes| bytes == [7; 32]);
    assert!(has_key());

    let next = server(after.path()).await;
    next.delete_credentials_expired_before(charter_events::Timestamp::MIN).await.unwrap();
    drop(next.append().await.unwrap());
    assert!(!has_key());
}

#[tokio::test]
async fn destroyed_key_left_in_the_wal_by_a_reader_is_cleared_later() {
    let dir = tempfile::tempdir().unwrap();
    let store = server(dir.path()).await;
    let user = charter_events::UserId::from_u128(7);
    store.write_secrets(&[SecretWrite::PutUserKey { user, key: UserKey::new([7; 32]) }]).await.unwrap();
    let reading = raw(dir.path());
    run(&reading, "BEGIN; SELECT count(*) FROM events");
    store.write_secrets(&[SecretWrite::DestroyUserKey { user }]).await.unwrap();
    let wal = || fs::metadata(dir.path().join("charter.db-wal")).unwrap().len();
    store.write_secrets(&[SecretWrite::ClearSetupCode]).await.unwrap();
    assert_ne!(wal(), 0, "the reader prevented clearing");
    run(&reading, "COMMIT");
    store.delete_credentials_expired_before(charter_events::Timestamp::MIN).await.unwrap();
    // The log is cleared after the reply; the next append waits for that.
    drop(store.append().await.unwrap());
    assert_eq!(wal(), 0);
}

#[tokio::test]
async fn copy_in_a_folder_that_is_not_writable_is_read() {
    let folder = tempfile::tempdir().unwrap();
    let set_mode = |mode| {
        std::fs::set_permissions(folder.path(), std::os::unix::fs::PermissionsExt::from_mode(mode)).unwrap()
    };
    let store = server(folder.path()).await;
    fill(&*store, 5).await;
    store.close().await;
    set_mode(0o500);

    let copy = reader(folder.path()).await;

    assert_eq!(crate::common::scan(&*copy).await.unwrap().events, 5);
    assert!(!folder.path().join("charter.db-shm").exists());
    set_mode(0o700);
}
