//! Several servers on one database: leadership, leases, notifications, and concurrent appends.

use crate::{
    common::{Db, append, connection, end_connections, fill, scan, wait_for, wait_for_blocked_session},
    proxy::proxy_to,
};
use charter_events::{Offset, Timestamp};
use charter_store::{Lease, LogStore, SecretStore, SecretWrite, ServerStore, Task, UserKey, chain::Verifier};
use charter_store_conformance::{EventWriter, batch_of, sample_time};
use charter_store_postgres::{Access, PostgresStore};
use charter_test_services::{Postgres, ProxyMode};
use std::{sync::Arc, time::Duration};
use uuid::Uuid;

const NOTIFIED_WITHIN: Duration = Duration::from_secs(60);

fn lease(server: u128) -> Lease {
    Lease {
        server: Uuid::from_u128(server),
        build: "0.1.0".into(),
        started_at: sample_time(0),
        version: Offset::ZERO,
        event_types: vec!["grant.issued.v1".into()],
        expires_at: Timestamp::MIN,
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn leadership_passes_on_when_its_connection_ends() {
    let db = Db::fresh().await;
    let one = db.server().await;
    let two = db.server().await;
    let mut leadership = one.acquire_leadership(Task::Publish).await.unwrap().unwrap();
    assert!(two.acquire_leadership(Task::Publish).await.unwrap().is_none());
    assert!(two.acquire_leadership(Task::Housekeeping).await.unwrap().is_some());
    end_connections(&db);
    assert!(!leadership.is_held().await);
    let mut next = two.acquire_leadership(Task::Publish).await.unwrap().unwrap();
    assert!(next.is_held().await);
    assert!(one.acquire_leadership(Task::Publish).await.unwrap().is_none());
    assert!(!leadership.is_held().await);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn leadership_passes_on_from_a_silent_server_and_stays_with_an_idle_one() {
    let db = Db::fresh().await;
    let (proxy, url) = proxy_to(&db.database.server_url).await;
    let url = url.parse().unwrap();
    let silent = PostgresStore::open(&url, db.folder.path(), Access::Server).await.unwrap();
    let other = db.server().await;
    let mut idle = other.acquire_leadership(Task::Housekeeping).await.unwrap().unwrap();
    let mut lost = silent.acquire_leadership(Task::Tables).await.unwrap().unwrap();
    assert!(other.acquire_leadership(Task::Tables).await.unwrap().is_none());

    // The connection stays open, as that of a paused process does.
    proxy.set(ProxyMode::Silent);

    let taken = async {
        while other.acquire_leadership(Task::Tables).await.unwrap().is_none() {
            tokio::time::sleep(Duration::from_millis(500)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(60), taken).await.unwrap();
    assert!(idle.is_held().await);
    proxy.set(ProxyMode::Pass);
    assert!(!lost.is_held().await);
}

#[tokio::test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn leadership_is_separate_for_each_database() {
    let here = Db::fresh().await;
    let there = Db::fresh().await;
    let one = here.server().await;
    let two = there.server().await;
    let _led = one.acquire_leadership(Task::Tables).await.unwrap().unwrap();
    assert!(two.acquire_leadership(Task::Tables).await.unwrap().is_some());
}

#[tokio::test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn leases_use_the_clock_of_the_database() {
    let db = Db::fresh().await;
    let one = db.server().await;
    let two = db.server().await;
    let before = one.poll().await.unwrap().now.unwrap();
    let hour = Duration::from_secs(3_600);
    for server_time in [Timestamp::MIN, sample_time(0), Timestamp::MAX] {
        let leases = one.renew_lease(&lease(1), server_time, hour).await.unwrap();
        let after = two.poll().await.unwrap().now.unwrap();
        let micros = 3_600_000_000;
        assert!(leases[0].expires_at >= before.saturating_add_micros(micros), "server time {server_time:?}");
        assert!(leases[0].expires_at <= after.saturating_add_micros(micros), "server time {server_time:?}");
        assert_eq!(two.active_servers(server_time).await.unwrap(), leases);
    }
    two.renew_lease(&lease(2), sample_time(0), hour).await.unwrap();
    db.sql("UPDATE log.leases SET expires_at = (extract(epoch FROM clock_timestamp()) * 1000000)::bigint");
    assert_eq!(one.active_servers(sample_time(0)).await.unwrap(), []);
    let leases = one.renew_lease(&lease(1), sample_time(0), hour).await.unwrap();
    assert_eq!(leases.len(), 1);
    assert_eq!(db.sql("SELECT count(*) FROM log.leases"), "1", "expired leases are deleted");
    // The expiry is a valid time for any requested duration.
    let leases = one.renew_lease(&lease(1), sample_time(0), Duration::MAX).await.unwrap();
    assert!(leases[0].expires_at < Timestamp::MAX);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn concurrently_renewed_leases_are_all_listed() {
    let db = Db::fresh().await;
    let store = db.server().await;
    let renewing: Vec<_> = (1..=40)
        .map(|server| {
            let store = store.clone();
            tokio::spawn(async move {
                for duration in [Duration::ZERO, Duration::from_secs(3_600)] {
                    store.renew_lease(&lease(server), sample_time(0), duration).await.unwrap();
                }
            })
        })
        .collect();
    for done in renewing {
        done.await.unwrap();
    }
    assert_eq!(store.active_servers(sample_time(0)).await.unwrap().len(), 40);
}

#[tokio::test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn append_of_one_server_notifies_the_other() {
    let db = Db::fresh().await;
    let one = db.server().await;
    let two = db.server().await;
    let mut notifications = two.head_notifications().await.unwrap();
    for _ in 0..3 {
        let offset = Offset::new(append(&*one).await.unwrap()).unwrap();
        one.notify_head(offset).await;
        tokio::time::timeout(NOTIFIED_WITHIN, notifications.next()).await.unwrap().unwrap();
        assert_eq!(two.poll().await.unwrap().head.offset, offset);
    }
    end_connections(&db);
    assert!(notifications.next().await.is_err(), "the listener has to notice the lost connection");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn blocked_notification_does_not_delay_appends() {
    let server = Postgres::start_durable().unwrap();
    let db = Db::on(server.database("charter").unwrap()).migrated().await;
    let store = db.server().await;
    append(&*store).await.unwrap();
    // This makes a commit wait for a standby that does not exist, while it holds the lock of all NOTIFYs.
    db.sql("ALTER SYSTEM SET synchronous_standby_names = 'nobody'");
    db.sql("SELECT pg_reload_conf()");
    let mut other_session = connection(&db.database.owner_url).await;
    let stuck = tokio::spawn(async move {
        let commit = "BEGIN; CREATE SCHEMA something; NOTIFY charter; COMMIT";
        sqlx::raw_sql(commit).execute(&mut other_session).await.map(drop)
    });
    wait_for(&db, "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'SyncRep'", "1").await;
    // The stopped session keeps the lock, while other commits no longer wait for the standby.
    let stuck_process = db.sql("SELECT pid FROM pg_stat_activity WHERE wait_event = 'SyncRep'");
    signal("STOP", &stuck_process);
    db.sql("ALTER SYSTEM RESET synchronous_standby_names");
    db.sql("SELECT pg_reload_conf()");
    for _ in 0..20 {
        let offset = append(&*store).await.unwrap();
        store.notify_head(Offset::new(offset).unwrap()).await;
    }
    let blocked = || db.sql("SELECT count(*) FROM pg_locks WHERE NOT granted AND locktype = 'object'") == "1";
    let notifying = async {
        while !blocked() {
            store.notify_head(Offset::ZERO).await;
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    };
    tokio::time::timeout(NOTIFIED_WITHIN, notifying).await.unwrap();
    assert_eq!(append(&*store).await.unwrap(), 22);
    signal("CONT", &stuck_process);
    stuck.await.unwrap().unwrap();
}

fn signal(name: &str, process: &str) {
    let kill = format!("kill -s {name} {process}");
    assert!(std::process::Command::new("sh").args(["-c", &kill]).status().unwrap().success());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn concurrent_appends_of_two_servers_form_one_chain() {
    const EACH: usize = 60;
    let db = Db::fresh().await;
    let reader = db.reader().await;
    let log_id = reader.head().await.unwrap().log_id;
    let writing: Vec<_> = [db.server().await, db.server().await]
        .into_iter()
        .map(|store| {
            tokio::spawn(async move {
                for round in 0..EACH {
                    let mut append = store.append().await.unwrap();
                    let events = EventWriter::new(append.head()).command(round % 3 + 1);
                    append.write(&batch_of(events)).await.unwrap();
                    if round % 5 != 0 {
                        append.commit().await.unwrap();
                    }
                }
            })
        })
        .collect();
    let mut verifier = Verifier::from_start(log_id);
    while writing.iter().any(|task| !task.is_finished()) {
        for event in reader.read(verifier.head().offset, 7).await.unwrap() {
            verifier.next(&event).unwrap();
        }
    }
    for done in writing {
        done.await.unwrap();
    }
    let committed: usize =
        2 * (0..EACH).filter(|round| round % 5 != 0).map(|round| round % 3 + 1).sum::<usize>();
    assert_eq!(scan(&*reader).await.unwrap().events, committed as u64);
}

#[tokio::test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn append_begins_at_the_head_that_another_server_moved() {
    let db = Db::fresh().await;
    let one = db.server().await;
    let two = db.server().await;
    fill(&*one, 3).await;
    fill(&*two, 2).await;
    assert_eq!(one.append().await.unwrap().head().offset.get(), 5);
    assert_eq!(append(&*one).await.unwrap(), 6);
    assert_eq!(append(&*two).await.unwrap(), 7);
    scan(&*one).await.unwrap();
}

#[tokio::test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn append_waits_for_the_append_of_another_server() {
    let db = Db::fresh().await;
    let one = db.server().await;
    let two = db.server().await;
    let mut first = one.append().await.unwrap();
    first.write(&batch_of(EventWriter::new(first.head()).command(2))).await.unwrap();
    let second = tokio::spawn(async move { append(&*two).await });
    wait_for_blocked_session(&db).await;
    assert!(!second.is_finished());
    first.commit().await.unwrap();
    assert_eq!(second.await.unwrap().unwrap(), 3, "the second append began at the head of the first");
    scan(&*one).await.unwrap();
}

#[tokio::test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn secret_change_waits_for_the_append_of_another_server() {
    let db = Db::fresh().await;
    let one = db.server().await;
    let two = db.server().await;
    let open = one.append().await.unwrap();
    let user = charter_events::UserId::from_u128(1);
    let put = SecretWrite::PutUserKey { user, key: UserKey::new([1; 32]) };
    let writing = tokio::spawn({
        let two: Arc<_> = two.clone();
        async move { two.write_secrets(&[put]).await }
    });
    wait_for_blocked_session(&db).await;
    assert!(one.user_key(user).await.unwrap().is_none());
    open.rollback().await.unwrap();
    writing.await.unwrap().unwrap();
    assert!(one.user_key(user).await.unwrap().is_some());
}
