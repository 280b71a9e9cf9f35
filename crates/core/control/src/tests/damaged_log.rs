//! A running server whose log is damaged misses no revocation: it goes on following, or it stops answering.

use super::{
    faulty_store::FaultyStore,
    fixture::Fixture,
    fleet::{eventually, polling, start_server},
};
use crate::{ControlPlane, Freshness, NotReady};
use charter_commands::SuspendUser;
use charter_events::{Offset, UserId};
use charter_policy::UserStatus;
use std::time::Duration;

const POLL_INTERVAL: Duration = Duration::from_millis(5);
const STALE_DECISIONS: Duration = Duration::from_millis(50);

/// Starts another server, which reads a changed event at this offset.
async fn start_with_damage_at(fixture: &Fixture, offset: Offset) -> ControlPlane {
    let config = polling(POLL_INTERVAL).with(|config| config.engine.stale_decisions = STALE_DECISIONS);
    start_server(FaultyStore::tampered(&fixture.store, offset.get()), config).await
}

fn is_active(control: &ControlPlane, user: UserId) -> bool {
    control.policy().user(user).unwrap().status == UserStatus::Active
}

fn is_too_stale(control: &ControlPlane) -> bool {
    matches!(control.freshness(), Freshness::TooStale { .. })
}

#[tokio::test]
async fn server_follows_revocations_after_damage_in_events_it_has_read() {
    let first = Fixture::new().await;
    let admin = first.administrator("root").await;
    let alice = first.register_person(&admin, "alice").await;
    // A shutdown writes a snapshot, so later servers start without reading the damaged event.
    first.control.clone().shutdown().await;
    let writer = Fixture::on_store(first.store.clone()).await;
    let offset = Offset::new(2).unwrap();
    let damaged = start_with_damage_at(&writer, offset).await;
    assert!(damaged.verify_log().await.is_err());
    assert_eq!(damaged.readiness().not_ready, Some(NotReady::Damaged { offset }));
    assert!(is_active(&damaged, alice));

    writer.submit(admin, SuspendUser { user: alice }).await.unwrap();
    eventually("it has the suspension", || !is_active(&damaged, alice)).await;
    eventually("it answers", || damaged.freshness() == Freshness::Fresh).await;
    assert_eq!(damaged.readiness().not_ready, Some(NotReady::Damaged { offset }));
}

#[tokio::test]
async fn server_stops_answering_after_damage_in_events_it_has_not_read() {
    let writer = Fixture::new().await;
    let admin = writer.administrator("root").await;
    let alice = writer.register_person(&admin, "alice").await;
    let offset = writer.control.head().offset.plus(1).unwrap();
    let damaged = start_with_damage_at(&writer, offset).await;

    writer.submit(admin.clone(), SuspendUser { user: alice }).await.unwrap();
    let reason = Some(NotReady::Damaged { offset });
    eventually("it finds the damage", || damaged.readiness().not_ready == reason).await;
    eventually("it is too stale", || is_too_stale(&damaged)).await;
    assert!(is_active(&damaged, alice), "the suspension can't be read");

    // The store answers every poll and the log grows, but neither counts as having the whole log.
    writer.register_person(&admin, "bob").await;
    for _ in 0..20 {
        tokio::time::sleep(STALE_DECISIONS / 2).await;
        assert!(is_too_stale(&damaged));
    }
}
