//! A store that is unavailable, hangs or has another time, and a log that can't be followed.

use super::{
    faulty_store::FaultyStore,
    fixture::{Fixture, ManualClock, code, group, quiet_config, request},
    fleet::{NEVER, eventually, polling, start_server},
    log::append_unknown_event,
};
use crate::{Clock, ControlPlane, Freshness, NotReady, StreamFault};
use charter_events::{Offset, Timestamp};
use charter_policy::Caller;
use charter_store::{LogStore, MemoryStore};
use charter_testkit::at;
use std::{sync::Arc, time::Duration};

const POLL_INTERVAL: Duration = Duration::from_millis(5);

async fn start_follower(store: &MemoryStore, stale_decisions: Duration) -> ControlPlane {
    start_server(
        store.clone(),
        polling(POLL_INTERVAL).with(|config| config.engine.stale_decisions = stale_decisions),
    )
    .await
}

fn is_stale(control: &ControlPlane) -> bool {
    matches!(control.freshness(), Freshness::Stale { .. })
}

async fn wait_until_recovered(control: &ControlPlane) {
    eventually("it recovers by itself", || {
        control.readiness().is_ready() && control.freshness() == Freshness::Fresh
    })
    .await;
}

#[tokio::test]
async fn server_without_store_is_stale_and_recovers_by_itself() {
    let fixture = Fixture::new().await;
    let admin = fixture.administrator("root").await;
    let patient = start_follower(&fixture.store, NEVER).await;
    let strict = start_follower(&fixture.store, Duration::ZERO).await;
    wait_until_recovered(&patient).await;
    wait_until_recovered(&strict).await;
    fixture.store.hooks().set_unavailable(true);
    eventually("it is stale", || is_stale(&patient)).await;
    eventually("it is too stale", || matches!(strict.freshness(), Freshness::TooStale { .. })).await;
    for control in [&patient, &strict] {
        assert_eq!(control.readiness().not_ready, Some(NotReady::StoreUnavailable));
        assert!(control.policy().is_administrator(admin.user().unwrap(), control.now()));
        assert_eq!(code(control.submit(request(admin.clone(), group("ops"))).await), "unavailable");
    }
    fixture.store.hooks().set_unavailable(false);
    wait_until_recovered(&patient).await;
    wait_until_recovered(&strict).await;
    patient.submit(request(admin, group("ops"))).await.unwrap();
}

#[tokio::test]
async fn hanging_store_counts_as_unavailable() {
    let fixture = Fixture::new().await;
    let faulty = FaultyStore::on(&fixture.store);
    let config = polling(POLL_INTERVAL).with(|config| {
        config.engine.store_wait = Duration::from_millis(20);
        config.engine.stale_decisions = NEVER;
    });
    let control = start_server(faulty.clone(), config).await;
    wait_until_recovered(&control).await;
    faulty.hang(true);
    eventually("it is stale", || is_stale(&control)).await;
    eventually("it is not ready", || control.readiness().not_ready == Some(NotReady::StoreUnavailable)).await;
    faulty.hang(false);
    wait_until_recovered(&control).await;
}

#[tokio::test]
async fn only_server_is_stale_from_failed_until_next_write() {
    let fixture = Fixture::new().await;
    let admin = fixture.administrator("root").await;
    assert_eq!(fixture.control.freshness(), Freshness::Fresh);
    fixture.store.hooks().set_unavailable(true);
    assert_eq!(code(fixture.submit(admin.clone(), group("ops")).await), "unavailable");
    assert!(is_stale(&fixture.control));
    fixture.store.hooks().set_unavailable(false);
    fixture.submit(admin, group("ops")).await.unwrap();
    assert_eq!(fixture.control.freshness(), Freshness::Fresh);
}

#[tokio::test]
async fn server_that_cant_read_an_event_is_stale() {
    let fixture = Fixture::new().await;
    let old = start_follower(&fixture.store, Duration::ZERO).await;
    wait_until_recovered(&old).await;
    append_unknown_event(&fixture.store).await;
    eventually("it stops", || matches!(old.readiness().not_ready, Some(NotReady::UnknownEvent { .. }))).await;
    eventually("it is too stale", || matches!(old.freshness(), Freshness::TooStale { .. })).await;
}

#[tokio::test]
async fn forked_stream_is_reported_and_blocks_nothing() {
    let fixture = Fixture::new().await;
    let admin = fixture.administrator("root").await;
    let offset = Offset::new(3).unwrap();
    fixture.control.report_stream_fault(Some(StreamFault { offset }));
    assert_eq!(fixture.control.readiness().not_ready, Some(NotReady::StreamForked { offset }));
    fixture.submit(admin, group("ops")).await.unwrap();
    assert_eq!(fixture.control.freshness(), Freshness::Fresh);
    fixture.control.report_stream_fault(None);
    assert!(fixture.control.readiness().is_ready());
}

/// A server whose host and store have separate clocks.
async fn server_with_two_clocks() -> (ControlPlane, Caller, Arc<ManualClock>, Arc<ManualClock>, MemoryStore) {
    let fixture = Fixture::new().await;
    let admin = fixture.administrator("root").await;
    let host = ManualClock::new();
    let store_clock = ManualClock::new();
    let config = quiet_config(host.clone()).with(|config| config.engine.follow_every = Some(POLL_INTERVAL));
    let control = start_server(FaultyStore::with_clock(&fixture.store, &store_clock), config).await;
    (control, admin, host, store_clock, fixture.store)
}

fn is_about(time: Timestamp, expected: &str) -> bool {
    let late = time.as_micros() - at(expected).as_micros();
    (0..60_000_000).contains(&late)
}

#[tokio::test]
async fn changed_host_clock_has_no_effect_if_store_has_one() {
    let (control, admin, host, _, store) = server_with_two_clocks().await;
    for (round, time) in ["2026-03-01T11:00:00Z", "2026-03-02T12:00:00Z"].into_iter().enumerate() {
        host.set(time);
        assert!(is_about(control.now(), "2026-03-01T12:00:00Z"), "{:?}", control.now());
        control.submit(request(admin.clone(), group(&format!("g{round}")))).await.unwrap();
        assert!(is_about(store.head().await.unwrap().recorded_at, "2026-03-01T12:00:00Z"));
    }
    control.shutdown().await;
    // A restart on a host whose clock is wrong.
    let config = quiet_config(host).with(|config| config.engine.follow_every = Some(POLL_INTERVAL));
    let store_clock = ManualClock::new();
    let control = start_server(FaultyStore::with_clock(&store, &store_clock), config).await;
    assert!(is_about(control.now(), "2026-03-01T12:00:00Z"));
}

#[tokio::test]
async fn store_clock_set_back_never_goes_behind_the_log() {
    let (control, admin, host, store_clock, store) = server_with_two_clocks().await;
    host.set("2026-03-02T12:00:00Z");
    store_clock.set("2026-03-02T12:00:00Z");
    eventually("a day later", || is_about(control.now(), "2026-03-02T12:00:00Z")).await;
    control.submit(request(admin.clone(), group("late"))).await.unwrap();
    let recorded = store.head().await.unwrap().recorded_at;
    assert!(is_about(recorded, "2026-03-02T12:00:00Z"));
    // The store's clock goes back by an hour: the time stays that of the last event.
    store_clock.set("2026-03-02T11:00:00Z");
    eventually("it is the time of the last event", || control.now() == recorded).await;
    control.submit(request(admin, group("later"))).await.unwrap();
    assert_eq!(store.head().await.unwrap().recorded_at, recorded);
    let log = store.read(Offset::ZERO, 1_000).await.unwrap();
    assert!(log.windows(2).all(|pair| pair[0].recorded_at <= pair[1].recorded_at));
    host.set("2026-03-02T13:00:00Z");
    store_clock.set("2026-03-02T13:00:00Z");
    eventually("it advances again", || is_about(control.now(), "2026-03-02T13:00:00Z")).await;
}

#[tokio::test]
async fn store_clock_that_jumps_ahead_blocks_commands() {
    let (control, admin, _, store_clock, store) = server_with_two_clocks().await;
    let head = store.head().await.unwrap();
    store_clock.set("2099-01-01T00:00:00Z");
    eventually("it is reported", || control.readiness().not_ready == Some(NotReady::ClockDiffers)).await;
    assert_eq!(code(control.submit(request(admin.clone(), group("ops"))).await), "unavailable");
    control.housekeeping(true).await;
    assert_eq!(store.head().await.unwrap(), head);
    assert!(is_about(control.now(), "2026-03-01T12:00:00Z"));
    store_clock.set("2026-03-01T12:00:01Z");
    wait_until_recovered(&control).await;
    control.submit(request(admin, group("ops"))).await.unwrap();
    assert!(is_about(store.head().await.unwrap().recorded_at, "2026-03-01T12:00:00Z"));
}

#[tokio::test]
async fn poll_from_lagging_replica_is_no_damage_and_no_contact() {
    let fixture = Fixture::new().await;
    let admin = fixture.administrator("root").await;
    let old = fixture.control.head();
    fixture.submit(admin.clone(), group("ops")).await.unwrap();
    let faulty = FaultyStore::on(&fixture.store);
    let control = start_server(
        faulty.clone(),
        polling(POLL_INTERVAL).with(|config| config.engine.stale_decisions = NEVER),
    )
    .await;
    wait_until_recovered(&control).await;
    faulty.poll_replica(Some(old));
    for round in 0..20 {
        assert!(!control.follow_now().await);
        let reason = control.readiness().not_ready;
        assert!(matches!(reason, None | Some(NotReady::StoreUnavailable)), "{reason:?}");
        // The writer reads the head from the log itself, under the lock.
        control.submit(request(admin.clone(), group(&format!("g{round}")))).await.unwrap();
    }
    faulty.poll_replica(None);
    wait_until_recovered(&control).await;
}

#[tokio::test]
async fn server_with_panicked_follower_is_not_ready() {
    let fixture = Fixture::new().await;
    let faulty = FaultyStore::on(&fixture.store);
    let control = start_server(faulty.clone(), polling(POLL_INTERVAL)).await;
    wait_until_recovered(&control).await;
    faulty.panic_on_poll();
    eventually("it is reported", || control.readiness().not_ready == Some(NotReady::FollowerEnded)).await;
}

#[tokio::test]
async fn sign_in_fails_if_log_cant_be_followed() {
    let fixture = Fixture::new().await;
    let faulty = FaultyStore::on(&fixture.store);
    let config = polling(POLL_INTERVAL).with(|config| config.engine.store_wait = Duration::from_millis(20));
    let control = start_server(faulty.clone(), config).await;
    assert!(control.sync().await);
    faulty.hang(true);
    assert!(!control.sync().await);
    let refused =
        control.accounts().sign_in("absent", crate::SecretText::new("some password")).await.unwrap_err();
    assert_eq!(refused, crate::SignInError::Unavailable);
    assert!(fixture.control.sync().await, "there is no other writer to follow");
}

#[tokio::test]
async fn host_clock_is_used_if_store_has_none() {
    let clock = ManualClock::new();
    let config = quiet_config(clock.clone()).with(|config| config.engine.follow_every = Some(POLL_INTERVAL));
    let control = start_server(MemoryStore::default(), config).await;
    clock.set("2026-03-05T00:00:00Z");
    assert_eq!(control.now(), clock.now());
}
