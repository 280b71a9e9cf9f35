//! Corrections of the time of decisions, and erasures after a gap.

use super::fixture::{Fixture, ManualClock, group, meta, quiet_config, request, start};
use crate::{Clock, ClockFault, ControlPlane};
use charter_commands::{CorrectClock, ScheduleDeletion};
use charter_events::{Offset, Timestamp, UserId};
use charter_policy::{Caller, UserStatus};
use charter_store::{LogStore, MemoryStore, as_of::AsOf};
use charter_testkit::at;
use std::sync::Arc;

/// A wall clock that shows one time.
struct WallClock(Timestamp);

impl Clock for WallClock {
    fn now(&self) -> Timestamp {
        self.0
    }

    fn is_wall_clock(&self) -> bool {
        true
    }
}

/// Starts a server at a time, and lets it do its housekeeping.
async fn start_at(store: &MemoryStore, time: Timestamp) -> ControlPlane {
    let config =
        quiet_config(ManualClock::new()).with(|config| config.engine.clock = Arc::new(WallClock(time)));
    let control = start(store, config).await.unwrap().control;
    control.housekeeping(true).await;
    control
}

fn is_erased(control: &ControlPlane, user: UserId) -> bool {
    control.policy().user(user).is_none_or(|user| user.status == UserStatus::Erased)
}

/// Returns a store in which a user is due for erasure in three days, and its administrator.
async fn with_leaver() -> (MemoryStore, Caller, UserId) {
    let fixture = Fixture::new().await;
    let admin = fixture.administrator("root").await;
    let user = fixture.register_person(&admin, "leaver").await;
    let erase_at = at("2026-03-04T12:00:00Z");
    fixture.submit(admin.clone(), ScheduleDeletion { user, erase_at }).await.unwrap();
    fixture.control.shutdown().await;
    (fixture.store, admin, user)
}

#[tokio::test]
async fn erasure_after_a_gap_waits_for_the_operator_through_restarts() {
    let (store, admin, leaver) = with_leaver().await;
    let later = at("2026-04-10T12:00:00Z");
    let first = start_at(&store, later).await;
    first.submit(request(admin.clone(), group("ops"))).await.unwrap();
    first.shutdown().await;

    let control = start_at(&store, later.plus_seconds(60)).await;
    assert!(!is_erased(&control, leaver));
    assert_eq!(control.erasures_wait_since(), Some(at("2026-03-01T12:00:00Z")));
    assert!(control.confirm_clock(Caller::of(leaver), meta()).await.is_err());
    let version = control.version();
    assert_eq!(control.confirm_clock(admin, meta()).await.unwrap(), version, "it needs no event");
    control.housekeeping(true).await;
    assert!(is_erased(&control, leaver));
    assert_eq!(control.clock_warnings(), Vec::<String>::new());
}

#[tokio::test]
async fn erasure_does_not_wait_after_short_downtimes_of_a_quiet_installation() {
    let (store, _, leaver) = with_leaver().await;
    for night in 1..=4 {
        let control = start_at(&store, at("2026-03-01T12:00:00Z").plus_seconds(night * 23 * 3_600)).await;
        assert_eq!((control.erasures_wait_since(), is_erased(&control, leaver)), (None, night == 4));
        control.shutdown().await;
    }
}

#[tokio::test]
async fn times_before_and_after_a_correction_find_their_versions() {
    let fixture = Fixture::new().await;
    let admin = fixture.administrator("root").await;
    let create_at = async |time: &str, slug: &str| {
        fixture.clock.set(time);
        fixture.submit(admin.clone(), group(slug)).await.unwrap().last
    };
    let before = create_at("2026-03-01T13:00:00Z", "before").await;
    for number in 0..30 {
        create_at("2026-04-10T12:00:00Z", &format!("ahead{number}")).await;
    }
    fixture.clock.set("2026-03-01T15:00:00Z");
    assert_eq!(fixture.control.clock_status().fault, Some(ClockFault::LogAhead));
    let corrected = fixture.control.confirm_clock(admin.clone(), meta()).await.unwrap();
    let after = create_at("2026-03-01T16:00:00Z", "after").await;
    create_at("2026-03-01T18:00:00Z", "last").await;

    for (time, version) in [("14", before), ("15", corrected), ("17", after)] {
        let found =
            fixture.control.as_of(AsOf::Time(at(&format!("2026-03-01T{time}:00:00Z")))).await.unwrap();
        assert_eq!(found.head.offset, version, "at {time}");
    }
    let head = fixture.store.head().await.unwrap();
    assert_eq!(charter_store::as_of::clock_corrections(&fixture.store, &head).await.unwrap(), [corrected]);
    fixture.control.shutdown().await;
    let restarted = Fixture::on_store(fixture.store).await;
    let offsets: Vec<Offset> =
        restarted.control.policy().clock_corrections().iter().map(|it| it.offset).collect();
    assert_eq!(offsets, [corrected]);
}

#[tokio::test]
async fn command_in_the_batch_of_a_correction_gets_the_corrected_time() {
    let fixture = Fixture::new().await;
    let admin = fixture.administrator("root").await;
    let to = fixture.clock.now();
    fixture.clock.set("2026-04-10T12:00:00Z");
    let requests = vec![
        request(admin.clone(), group("first")),
        request(admin.clone(), CorrectClock { to }),
        request(admin, group("second")),
    ];
    fixture.submit_in_two_batches(requests).await;
    assert!(fixture.has_group("second"));
    assert_eq!(fixture.control.head().recorded_at, to);
}
