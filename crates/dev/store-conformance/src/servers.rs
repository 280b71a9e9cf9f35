//! Several servers on one store. A store that only one server can open lists no servers and always grants leadership.

use crate::samples::{append_command, sample_time};
use charter_events::{Offset, Timestamp};
use charter_store::{BUILD_BYTES_MAX, EVENT_TYPES_BYTES_MAX, Leadership, Lease, Store, StoreError, Task};
use std::{sync::Arc, time::Duration};
use uuid::Uuid;

const LEASE_DURATION: Duration = Duration::from_secs(3_600);
/// A store in another process may notice a change late.
const NOTICED_WITHIN: Duration = Duration::from_secs(30);

fn lease(server: u128) -> Lease {
    Lease {
        server: Uuid::from_u128(server),
        build: format!("0.1.{server}"),
        started_at: sample_time(i64::try_from(server).unwrap()),
        version: Offset::new(7).unwrap(),
        event_types: vec!["grant.issued.v1".to_owned(), "žlutý 馬, ' \" {} \\".to_owned(), String::new()],
        expires_at: Timestamp::MIN,
    }
}

async fn renew(store: &dyn Store, lease: &Lease, duration: Duration) -> Vec<Lease> {
    let mut leases = store.renew_lease(lease, sample_time(0), duration).await.unwrap();
    leases.sort_by_key(|lease| lease.server);
    leases
}

async fn active(store: &dyn Store) -> Vec<Lease> {
    let mut leases = store.active_servers(sample_time(0)).await.unwrap();
    leases.sort_by_key(|lease| lease.server);
    leases
}

fn ids(leases: &[Lease]) -> Vec<u128> {
    leases.iter().map(|lease| lease.server.as_u128()).collect()
}

/// Whether several servers can share this store.
async fn is_shared(store: &dyn Store) -> bool {
    renew(store, &lease(99), LEASE_DURATION).await;
    let shared = !active(store).await.is_empty();
    store.end_lease(Uuid::from_u128(99)).await.unwrap();
    shared
}

pub(super) async fn listed(store: Arc<dyn Store>) {
    let now = store.poll().await.unwrap().now.unwrap_or(sample_time(0));
    let own = renew(&*store, &lease(1), LEASE_DURATION).await;
    assert_eq!(ids(&own), [1]);
    assert!(own[0].expires_at >= now.saturating_add_micros(3_600_000_000), "{:?} at {now:?}", own[0]);
    assert_eq!(
        Lease { expires_at: Timestamp::MIN, ..own[0].clone() },
        lease(1),
        "the lease is returned unchanged"
    );
    if !is_shared(&*store).await {
        assert_eq!(active(&*store).await, []);
        return;
    }
    assert_eq!(active(&*store).await, own);
    assert_eq!(
        ids(&renew(&*store, &lease(2), LEASE_DURATION).await),
        [1, 2],
        "other leases are returned too"
    );
    let newer = Lease { version: Offset::new(8).unwrap(), event_types: Vec::new(), ..lease(1) };
    let renewed = renew(&*store, &newer, LEASE_DURATION).await;
    assert_eq!(
        (renewed[0].version, renewed[0].event_types.len()),
        (newer.version, 0),
        "renewing replaces the lease"
    );
    assert_eq!(active(&*store).await, renewed);
}

pub(super) async fn ended(store: Arc<dyn Store>) {
    renew(&*store, &lease(1), LEASE_DURATION).await;
    renew(&*store, &lease(2), LEASE_DURATION).await;
    store.end_lease(Uuid::from_u128(1)).await.unwrap();
    store.end_lease(Uuid::from_u128(1)).await.unwrap();
    store.end_lease(Uuid::from_u128(77)).await.unwrap();
    assert!(!ids(&active(&*store).await).contains(&1));
    assert_eq!(ids(&renew(&*store, &lease(2), LEASE_DURATION).await), [2]);
    // This lease expires as soon as it begins.
    assert!(
        ids(&renew(&*store, &lease(3), Duration::ZERO).await).contains(&3),
        "the own lease is always returned"
    );
    assert!(!ids(&active(&*store).await).contains(&3));
    assert_eq!(ids(&renew(&*store, &lease(2), LEASE_DURATION).await), [2]);
    assert!(
        ids(&renew(&*store, &lease(3), LEASE_DURATION).await).contains(&3),
        "an expired lease can be renewed"
    );
}

pub(super) async fn refused(store: Arc<dyn Store>) {
    let long_build = Lease { build: "b".repeat(BUILD_BYTES_MAX + 1), ..lease(1) };
    let many_event_types =
        Lease { event_types: vec!["k".repeat(1_024); EVENT_TYPES_BYTES_MAX / 1_024 + 1], ..lease(1) };
    for (what, lease) in [("build", long_build), ("event types", many_event_types)] {
        let error = store.renew_lease(&lease, sample_time(0), LEASE_DURATION).await.unwrap_err();
        assert!(matches!(error, StoreError::Refused(_)), "{what}: {error}");
    }
    assert_eq!(active(&*store).await, []);
}

pub(super) async fn lead(store: Arc<dyn Store>) {
    let shared = is_shared(&*store).await;
    let mut first = store.acquire_leadership(Task::Publish).await.unwrap().unwrap();
    assert!(first.is_held().await);
    let second = store.acquire_leadership(Task::Publish).await.unwrap();
    assert_eq!(second.is_none(), shared, "one server at a time");
    let mut other = store.acquire_leadership(Task::Tables).await.unwrap().unwrap();
    assert!(other.is_held().await, "each task has its own leadership");
    assert!(first.is_held().await, "the first leadership is still held");
    drop(first);
    assert!(acquire(&*store, Task::Publish).await.is_held().await);
    assert!(other.is_held().await);
}

async fn acquire(store: &dyn Store, task: Task) -> Box<dyn Leadership> {
    let trying = async {
        loop {
            if let Some(led) = store.acquire_leadership(task).await.unwrap() {
                return led;
            }
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    };
    tokio::time::timeout(NOTICED_WITHIN, trying).await.unwrap()
}

pub(super) async fn polling(store: Arc<dyn Store>) {
    let before = store.poll().await.unwrap();
    assert_eq!(before.head, store.head().await.unwrap());
    append_command(&*store, 3).await;
    let after = store.poll().await.unwrap();
    assert_eq!(after.head, store.head().await.unwrap());
    assert_eq!(after.head.offset.get(), 3);
    assert_eq!(after.now.is_some(), before.now.is_some());
    assert!(after.now >= before.now, "{after:?} after {before:?}");
}

pub(super) async fn notifications(store: Arc<dyn Store>) {
    let mut notifications = store.head_notifications().await.unwrap();
    let notified = tokio::time::timeout(Duration::from_millis(20), notifications.next()).await;
    assert!(notified.is_err(), "notified before anything happened");
    let events = append_command(&*store, 1).await;
    store.notify_head(events[0].offset).await;
    if is_shared(&*store).await {
        tokio::time::timeout(NOTICED_WITHIN, notifications.next()).await.unwrap().unwrap();
    } else {
        let notified = tokio::time::timeout(Duration::from_millis(20), notifications.next()).await;
        assert!(notified.is_err(), "no other server can notify it");
    }
}
