//! Connections that end at any time, a database that stops, hangs or restarts, another session that holds the lock:
//! nothing acknowledged is lost, nothing is stored twice, and no store has to be opened again.

use crate::{
    common::{Db, append, connection, end_connections, fill, scan, wait_for, wait_for_blocked_session},
    proxy::proxy_to,
};
use charter_store::{LogStore, SecretHash, SecretStore, SecretWrite, ServerStore, StoreError, Task};
use charter_store_conformance::{EventWriter, batch_of};
use charter_store_postgres::{Access, PostgresStore};
use charter_test_services::{CommitFault, Postgres, Proxy, ProxyMode, StopMode};
use std::{sync::Arc, time::Duration};

/// Far above all time limits of the store: a call that takes longer hangs.
const HANGING_AFTER: Duration = Duration::from_secs(60);

async fn bounded<T>(work: impl Future<Output = T>) -> T {
    tokio::time::timeout(HANGING_AFTER, work).await.unwrap()
}

fn is_unavailable(error: &StoreError) -> bool {
    matches!(error, StoreError::Unavailable { .. })
}

#[tokio::test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn terminated_idle_connections_are_replaced() {
    let db = Db::fresh().await;
    let store = db.server().await;
    for round in 1..=5 {
        assert_eq!(append(&*store).await.unwrap(), round);
        assert_eq!(store.poll().await.unwrap().head.offset.get(), round);
        end_connections(&db);
        assert_eq!(store.head().await.unwrap().offset.get(), round, "a read reconnects");
    }
    assert_eq!(scan(&*store).await.unwrap().events, 5);
}

#[tokio::test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn append_after_lost_connection_stores_nothing() {
    let db = Db::fresh().await;
    let store = db.server().await;
    append(&*store).await.unwrap();
    for wrote in [false, true] {
        let mut open = store.append().await.unwrap();
        let events = EventWriter::new(open.head()).command(3);
        if wrote {
            open.write(&batch_of(events.clone())).await.unwrap();
        }
        end_connections(&db);
        let lost = match wrote {
            true => open.commit().await.unwrap_err(),
            false => {
                let lost = open.write(&batch_of(events)).await.unwrap_err();
                drop(open);
                lost
            }
        };
        assert!(is_unavailable(&lost), "{lost}");
        assert_eq!(bounded(store.append()).await.unwrap().head().offset.get(), 1, "wrote: {wrote}");
    }
    assert_eq!(append(&*store).await.unwrap(), 2);
    assert_eq!(scan(&*store).await.unwrap().events, 2);
}

#[tokio::test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn append_never_continues_on_another_connection() {
    let db = Db::fresh().await;
    let store = db.server().await;
    let mut open = store.append().await.unwrap();
    open.write(&batch_of(EventWriter::new(open.head()).command(1))).await.unwrap();
    end_connections(&db);
    let second = EventWriter::new(open.head()).command(1);
    assert!(open.write(&batch_of(second.clone())).await.is_err());
    assert!(open.write(&batch_of(second)).await.is_err());
    assert!(open.read_since(charter_events::Offset::ZERO, 10).await.is_ok(), "there is nothing to read");
    assert!(open.commit().await.is_err());
    assert_eq!(scan(&*store).await.unwrap().events, 0);
    assert_eq!(append(&*store).await.unwrap(), 1);
}

#[tokio::test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn append_times_out_while_another_session_locks_the_head() {
    let db = Db::fresh().await;
    let store = db.server().await;
    append(&*store).await.unwrap();
    let mut other_session = connection(&db.database.owner_url).await;
    let lock = "BEGIN; SELECT * FROM log.log_head FOR UPDATE";
    sqlx::raw_sql(lock).execute(&mut other_session).await.unwrap();
    let error = bounded(append(&*store)).await.unwrap_err();
    assert!(is_unavailable(&error), "{error}");
    assert_eq!(store.poll().await.unwrap().head.offset.get(), 1);
    sqlx::raw_sql("ROLLBACK").execute(&mut other_session).await.unwrap();
    assert_eq!(append(&*store).await.unwrap(), 2);
    scan(&*store).await.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn database_restart_loses_nothing_acknowledged() {
    let server = Arc::new(Postgres::start_durable().unwrap());
    let db = Db::on(server.database("charter").unwrap()).migrated().await;
    let store = db.server().await;
    let mut leadership = store.acquire_leadership(Task::Publish).await.unwrap().unwrap();
    let mut notifications = store.head_notifications().await.unwrap();
    let mut acknowledged = 0;
    for how in [StopMode::Immediate, StopMode::Fast] {
        for _ in 0..5 {
            acknowledged = append(&*store).await.unwrap();
        }
        let mut open = store.append().await.unwrap();
        open.write(&batch_of(EventWriter::new(open.head()).command(2))).await.unwrap();
        server.stop(how).unwrap();
        assert!(is_unavailable(&bounded(store.poll()).await.unwrap_err()));
        assert!(bounded(open.commit()).await.is_err());
        assert!(is_unavailable(&bounded(append(&*store)).await.unwrap_err()));
        assert!(!bounded(leadership.is_held()).await);
        assert!(is_unavailable(&bounded(notifications.next()).await.unwrap_err()));
        assert!(
            is_unavailable(&bounded(notifications.next()).await.unwrap_err()),
            "until a new subscription"
        );
        server.restart().unwrap();
        assert_eq!(store.head().await.unwrap().offset.get(), acknowledged);
        acknowledged = append(&*store).await.unwrap();
        assert!(!leadership.is_held().await, "a lost leadership stays lost");
        leadership = store.acquire_leadership(Task::Publish).await.unwrap().unwrap();
        notifications = store.head_notifications().await.unwrap();
        store.notify_head(store.head().await.unwrap().offset).await;
        bounded(notifications.next()).await.unwrap();
    }
    assert_eq!(scan(&*store).await.unwrap().events, acknowledged);
    assert_eq!(acknowledged, 12);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn slow_append_is_kept_alive_and_hung_server_loses_the_head() {
    let db = Db::fresh().await;
    let (proxy, stopped) = behind_proxy(&db).await;
    let store = db.server().await;
    let mut open = store.append().await.unwrap();
    // The database ends a session that is idle in an append for ten seconds.
    tokio::time::sleep(Duration::from_secs(13)).await;
    open.write(&batch_of(EventWriter::new(open.head()).command(1))).await.unwrap();
    open.commit().await.unwrap();

    let mut silent = stopped.append().await.unwrap();
    silent.write(&batch_of(EventWriter::new(silent.head()).command(1))).await.unwrap();
    proxy.set(ProxyMode::Silent);
    let next = async {
        loop {
            match append(&*store).await {
                Ok(offset) => return offset,
                Err(error) => assert!(is_unavailable(&error), "{error}"),
            }
        }
    };
    assert_eq!(bounded(next).await, 2, "nothing of the hung append was stored");
    assert_eq!(scan(&*store).await.unwrap().events, 2);
}

#[tokio::test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn empty_appends_leave_no_dead_version_of_the_head() {
    let db = Db::fresh().await;
    let store = db.server().await;
    append(&*store).await.unwrap();
    let version = || db.sql("SELECT ctid, xmin FROM log.log_head");
    let before = version();
    for _ in 0..3 {
        store.append().await.unwrap().rollback().await.unwrap();
        store.append().await.unwrap().commit().await.unwrap();
        store.write_secrets(&[SecretWrite::ClearSetupCode]).await.unwrap();
    }
    assert_eq!(version(), before);
    append(&*store).await.unwrap();
    assert_ne!(version(), before);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn locked_credentials_table_does_not_block_reading_the_head() {
    let db = Db::fresh().await;
    let store = db.server().await;
    let mut other_session = connection(&db.database.owner_url).await;
    let lock = "BEGIN; LOCK TABLE log.credentials IN ACCESS EXCLUSIVE MODE";
    sqlx::raw_sql(lock).execute(&mut other_session).await.unwrap();
    let lookups = (0..50).map(|number| {
        let store = store.clone();
        tokio::spawn(async move { store.credential(&SecretHash::new([number; 32])).await })
    });
    let lookups: Vec<_> = lookups.collect();
    wait_for_blocked_session(&db).await;
    assert_eq!(store.poll().await.unwrap().head.offset.get(), 0);
    assert_eq!(append(&*store).await.unwrap(), 1);
    for lookup in lookups {
        assert!(is_unavailable(&bounded(lookup).await.unwrap().unwrap_err()));
    }
    sqlx::raw_sql("ROLLBACK").execute(&mut other_session).await.unwrap();
    assert_eq!(store.credential(&SecretHash::new([1; 32])).await.unwrap(), None);
}

/// Opens the store through a proxy.
async fn behind_proxy(db: &Db) -> (Proxy, Arc<PostgresStore>) {
    let (proxy, url) = proxy_to(&db.database.server_url).await;
    let url = url.parse().unwrap();
    let store = PostgresStore::open(&url, db.folder.path(), Access::Server).await.unwrap();
    (proxy, store)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn vanished_database_makes_polls_and_appends_time_out() {
    let db = Db::fresh().await;
    let (proxy, store) = behind_proxy(&db).await;
    assert_eq!(append(&*store).await.unwrap(), 1);
    let mut leadership = store.acquire_leadership(Task::Publish).await.unwrap().unwrap();
    proxy.set(ProxyMode::Silent);
    let appending = tokio::spawn({
        let store = store.clone();
        async move { append(&*store).await }
    });
    // There are more polls than connections: none may block the others.
    let polls = (0..20).map(|_| {
        let store = store.clone();
        tokio::spawn(async move { tokio::time::timeout(Duration::from_secs(10), store.poll()).await })
    });
    for poll in polls.collect::<Vec<_>>() {
        assert!(is_unavailable(&poll.await.unwrap().expect("a poll hangs").unwrap_err()));
    }
    assert!(!bounded(leadership.is_held()).await);
    store.notify_head(charter_events::Offset::MAX).await;
    let error = bounded(appending).await.unwrap().unwrap_err();
    assert!(is_unavailable(&error), "{error}");
    proxy.set(ProxyMode::Pass);
    assert_eq!(store.poll().await.unwrap().head.offset.get(), 1);
    // The server may need some time to notice that the old connection is lost.
    assert_eq!(bounded(append(&*store)).await.unwrap(), 2);
    assert_eq!(scan(&*store).await.unwrap().events, 2);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn unanswered_commit_is_resolved_by_the_next_head() {
    let db = Db::fresh().await;
    let (proxy, store) = behind_proxy(&db).await;
    fill(&*store, 3).await;
    let mut expected = 3;
    for (fault, stored) in
        [(CommitFault::LoseRequest, 0), (CommitFault::LoseResponse, 2), (CommitFault::LoseResponse, 2)]
    {
        let mut open = store.append().await.unwrap();
        open.write(&batch_of(EventWriter::new(open.head()).command(2))).await.unwrap();
        proxy.set(ProxyMode::AtNextCommit(fault));
        let error = bounded(open.commit()).await.unwrap_err();
        assert!(is_unavailable(&error), "{fault:?}: {error}");
        proxy.set(ProxyMode::Pass);
        expected += stored;
        let next = bounded(store.append()).await.unwrap();
        assert_eq!(next.head().offset.get(), expected, "{fault:?}");
        drop(next);
        assert_eq!(store.head().await.unwrap().offset.get(), expected);
    }
    assert_eq!(append(&*store).await.unwrap(), expected + 1);
    assert_eq!(scan(&*store).await.unwrap().events, expected + 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn dropped_append_leaves_no_open_transaction() {
    let db = Db::fresh().await;
    let store = db.server().await;
    let mut open = store.append().await.unwrap();
    open.write(&batch_of(EventWriter::new(open.head()).command(1))).await.unwrap();
    drop(open);
    let open = "SELECT count(*) FROM pg_stat_activity WHERE datname = current_database() \
                AND state LIKE 'idle in transaction%'";
    wait_for(&db, open, "0").await;
    assert_eq!(append(&*store).await.unwrap(), 1);
}
