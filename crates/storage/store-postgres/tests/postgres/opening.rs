//! Opening and closing, and the errors for a database that can't be opened.

use crate::{
    common::{Db, append, connection, fill, on_database, scan},
    proxy::proxy_to,
};
use charter_events::Offset;
use charter_store::{
    FaultKind, LogStore, SecretStore, SecretWrite, Snapshot, SnapshotFilter, SnapshotHeader, SnapshotStore,
    StoreError, causes,
};
use charter_store_conformance::{EventWriter, batch_of};
use charter_store_postgres::{Access, PostgresStore, SecretUrl};
use charter_test_services::Database;

fn password(url: &str) -> &str {
    url.split_once('@').unwrap().0.rsplit_once(':').unwrap().1
}

#[tokio::test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn wrong_address_is_reported_in_one_line_without_password() {
    let db = Db::fresh().await;
    let url = &db.database.server_url;
    let name = &db.database.name;
    let role = &db.database.server_role;
    let secret = password(url);
    let host_and_port = url.rsplit_once('@').unwrap().1.split('/').next().unwrap();
    // A port that was just free.
    let port = std::net::TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap().port();
    for (address, expected) in [
        (url.replace(host_and_port, &format!("127.0.0.1:{port}")), "nothing answers at `127.0.0.1:"),
        (url.replace(host_and_port, "no-such-host.invalid:5432"), "`no-such-host.invalid:5432`"),
        (url.replace(secret, &format!("{secret}x")), "the password of the role"),
        (url.replace(role, "nobody"), "the password of the role `nobody`"),
        (on_database(url, "nothing"), "there is no database `nothing`"),
        (format!("{url}?sslmode=require"), "TLS"),
    ] {
        let error = db.open_error(&address).await;
        assert!(matches!(error, StoreError::NotAStore { .. }), "{error:?}");
        let line = error.to_string();
        assert!(line.contains(expected), "{expected}: {line}");
        let shown = format!("{error} {error:?}");
        assert!(!shown.contains(secret) && !line.contains('\n'), "{shown}");
    }
    db.sql(&format!("REVOKE CONNECT ON DATABASE {name} FROM {role}"));
    let line = db.open_error(url).await.to_string();
    assert!(line.contains(&format!("GRANT CONNECT ON DATABASE {name} TO {role}")), "{line}");
    db.sql(&format!("GRANT CONNECT ON DATABASE {name} TO {role}; ALTER ROLE {role} NOLOGIN"));
    let line = db.open_error(url).await.to_string();
    assert!(line.contains("can't sign in"), "{line}");
}

#[tokio::test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn connection_limit_error_says_what_to_raise() {
    let db = Db::fresh().await;
    db.sql(&format!("ALTER ROLE {} CONNECTION LIMIT 0", db.database.server_role));
    let error = db.open_error(&db.database.server_url).await;
    let line = error.to_string();
    assert!(line.contains("CONNECTION LIMIT") && line.contains("too many connections"), "{line}");
    assert!(line.contains(&db.server_url().server()) && !line.contains(" at line "), "{line}");
}

#[tokio::test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn later_error_has_its_cause_but_not_the_password() {
    let db = Db::fresh().await;
    let url = &db.database.server_url;
    let secret = password(&db.database.server_url);
    let (proxy, address) = proxy_to(url).await;
    let address = address.parse::<SecretUrl>().unwrap();
    let store = PostgresStore::open(&address, db.folder.path(), Access::Server).await.unwrap();
    db.sql(&format!("REVOKE INSERT ON log.events FROM {}", db.database.server_role));
    let message = causes(&append(&*store).await.unwrap_err());
    assert!(message.ends_with("writing: permission denied for table events"), "{message}");
    drop(proxy);
    let message = causes(&store.head().await.unwrap_err());
    assert!(message.contains(&format!("{}: Connection refused", address.server())), "{message}");
    assert!(!message.contains(secret), "{message}");
}

#[tokio::test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn database_with_another_encoding_is_refused() {
    let db = Db::fresh().await;
    let name = format!("{}_latin", db.database.name);
    db.sql(&format!("CREATE DATABASE {name} ENCODING 'LATIN1' LOCALE 'C' TEMPLATE template0"));
    let url = on_database(&db.database.superuser_url(), &name);
    let line = db.open_error(&url).await.to_string();
    db.sql(&format!("DROP DATABASE {name} WITH (FORCE)"));
    assert!(line.contains("the encoding of the database is LATIN1"), "{line}");
}

#[tokio::test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn events_remain_after_reopening() {
    let db = Db::fresh().await;
    let store = db.server().await;
    let events = fill(&*store, 150).await;
    let head = store.head().await.unwrap();
    store.close().await;
    let store = db.server().await;
    assert_eq!(store.head().await.unwrap(), head);
    assert_eq!(store.read(Offset::ZERO, 1_000).await.unwrap(), events);
    append(&*store).await.unwrap();
    scan(&*store).await.unwrap();
}

#[tokio::test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn closing_rolls_back_the_open_append_and_refuses_others() {
    let db = Db::fresh().await;
    let store = db.server().await;
    let mut open = store.append().await.unwrap();
    open.write(&batch_of(EventWriter::new(open.head()).command(1))).await.unwrap();
    store.close().await;
    assert!(matches!(open.commit().await.unwrap_err(), StoreError::Closed));
    assert!(matches!(store.append().await.map(drop).unwrap_err(), StoreError::Closed));
    assert!(matches!(store.head().await.unwrap_err(), StoreError::Closed));
    assert_eq!(append(&*db.server().await).await.unwrap(), 1);
}

#[tokio::test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn closing_does_not_wait_for_a_lock_of_another_session() {
    let db = Db::fresh().await;
    let store = db.server().await;
    let mut other_session = connection(&db.database.owner_url).await;
    let lock = "BEGIN; SELECT * FROM log.log_head FOR UPDATE";
    sqlx::raw_sql(lock).execute(&mut other_session).await.unwrap();
    let waiting = tokio::spawn({
        let store = store.clone();
        async move { append(&*store).await }
    });
    crate::common::wait_for_blocked_session(&db).await;
    store.close().await;
    assert!(matches!(waiting.await.unwrap().unwrap_err(), StoreError::Closed));
}

#[tokio::test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn read_only_store_reads_beside_a_server_and_refuses_writes() {
    let db = Db::fresh().await;
    let store = db.server().await;
    fill(&*store, 3).await;
    let tool = db.reader().await;
    assert_eq!(scan(&*tool).await.unwrap().events, 3);
    fill(&*store, 2).await;
    assert_eq!(scan(&*tool).await.unwrap().events, 5);
    assert!(matches!(append(&*tool).await.unwrap_err(), StoreError::ReadOnly));
    let write = tool.write_secrets(&[SecretWrite::ClearSetupCode]).await;
    assert!(matches!(write.unwrap_err(), StoreError::ReadOnly));
}

#[tokio::test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn snapshots_are_in_the_folder_and_read_only_store_saves_none() {
    let db = Db::fresh().await;
    let store = db.server().await;
    let event = fill(&*store, 1).await.remove(0);
    let log_id = store.head().await.unwrap().log_id;
    let offset = event.offset;
    let hash = event.hash;
    let header = SnapshotHeader { format: 1, code_version: "1".into(), log_id, offset, hash };
    let snapshot = Snapshot { header, body: b"state".to_vec().into() };
    store.save(snapshot.clone()).await.unwrap();
    assert_eq!(std::fs::read_dir(db.folder.path()).unwrap().count(), 1);
    let tool = db.reader().await;
    let filter = SnapshotFilter { format: 1, code_version: "1".into(), at_most: None };
    assert_eq!(tool.latest(&filter).await.unwrap().snapshot.as_ref(), Some(&snapshot));
    assert!(matches!(tool.save(snapshot).await.unwrap_err(), StoreError::ReadOnly));
    // Another database's log has no such event.
    let other = Db::fresh().await;
    let other = PostgresStore::open(&other.server_url(), db.folder.path(), Access::Server).await.unwrap();
    let search = other.latest(&filter).await.unwrap();
    assert_eq!((search.snapshot, search.skipped.len()), (None, 1));
}

#[tokio::test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn damaged_ends_of_the_log_stop_a_server_but_not_a_tool() {
    let db = Db::fresh().await;
    fill(&*db.server().await, 300).await;
    db.disarm();
    db.sql(
        "CREATE TABLE public.kept AS SELECT * FROM log.events; \
         CREATE TABLE public.head AS SELECT * FROM log.log_head",
    );
    for (sql, offset) in [
        ("UPDATE log.events SET payload = '\\x00' WHERE \"offset\" = 1", 1),
        ("UPDATE log.events SET payload = '\\x00' WHERE \"offset\" = 290", 290),
        ("UPDATE log.events SET via = 'pigeon' WHERE \"offset\" = 300", 300),
        ("DELETE FROM log.events WHERE \"offset\" = 300", 300),
        ("UPDATE log.log_head SET head = 299", 300),
        ("UPDATE log.log_head SET head_hash = decode(repeat('ab', 32), 'hex')", 300),
        ("UPDATE log.log_head SET recorded_at = recorded_at + 1", 300),
        ("DELETE FROM log.log_head", 0),
    ] {
        db.sql(sql);
        let error = db.open_error(&db.database.server_url).await;
        let fault = error.fault().unwrap_or_else(|| panic!("{sql}: {error}"));
        assert_eq!(fault.offset.get(), offset, "{sql}: {fault}");
        let tool = db.reader().await;
        assert_eq!(scan(&*tool).await.unwrap_err().fault().unwrap(), fault, "{sql}");
        db.sql(
            "DELETE FROM log.events; INSERT INTO log.events SELECT * FROM public.kept; \
             DELETE FROM log.log_head; INSERT INTO log.log_head SELECT * FROM public.head",
        );
    }
    append(&*db.server().await).await.unwrap();
}

#[tokio::test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn unreadable_row_ends_the_page_before_it() {
    let db = Db::fresh().await;
    let store = db.server().await;
    fill(&*store, 10).await;
    db.disarm();
    db.sql("UPDATE log.events SET reason = '\\xff' WHERE \"offset\" = 5");
    assert_eq!(store.read(Offset::ZERO, 100).await.unwrap().len(), 4);
    let error = store.read(Offset::new(4).unwrap(), 100).await.unwrap_err();
    let fault = error.fault().unwrap();
    assert_eq!(fault.offset.get(), 5);
    assert!(matches!(fault.what, FaultKind::Unreadable(_)));
}

#[tokio::test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn address_is_displayed_with_database_but_without_password() {
    let database = Database::fresh("store").unwrap();
    let url: SecretUrl = database.owner_url.parse().unwrap();
    let shown = format!("{url} {url:?}");
    assert!(!shown.contains(password(&database.owner_url)), "{shown}");
    assert!(shown.contains(&database.name), "{shown}");
    database.remove().unwrap();
}

#[tokio::test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn opening_waits_for_a_database_that_answers_late() {
    let db = Db::fresh().await;
    let (proxy, url) = crate::proxy::proxy_to(&db.database.server_url).await;
    proxy.set(charter_test_services::ProxyMode::Silent);
    let url = url.parse().unwrap();
    let answering_late = async {
        tokio::time::sleep(std::time::Duration::from_secs(5)).await;
        proxy.set(charter_test_services::ProxyMode::Pass);
    };

    let (opened, ()) =
        tokio::join!(PostgresStore::open(&url, db.folder.path(), Access::Server), answering_late);

    opened.unwrap().close().await;
}
