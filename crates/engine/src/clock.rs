//! Clocks for the timestamps of commands: the host's, one that a test controls, and the store's, which all servers on
//! one store share.

use crate::boot_time::BootInstant;
use charter_events::Timestamp;
use std::{
    sync::atomic::{AtomicBool, AtomicI64, AtomicU64, Ordering},
    time::{Duration, SystemTime, UNIX_EPOCH},
};

/// A slower measurement is ignored: its error is up to half of the round trip.
const ROUND_TRIP_MAX: Duration = Duration::from_millis(500);
/// Clocks that differ by more are logged as a warning.
const SKEW_MICROS_MAX: i64 = 1_000_000;
/// The shortest time between two of these warnings.
const WARN_INTERVAL_SECONDS: u64 = 60;
/// If the store's clock advances by this much more than expected between two polls, it has jumped.
const JUMP_MICROS_MAX: i64 = 5 * 60 * 1_000_000;
/// If the store's clock is further back than this, it was set back. Smaller differences are errors of measurement.
const JITTER_MICROS_MAX: i64 = 5_000_000;
/// No measurement yet.
const UNMEASURED: i64 = i64::MIN;

/// A clock. Its time may go backwards, so the writer records the later of it and the time of the last event.
pub trait Clock: Send + Sync {
    /// Returns the current time.
    fn now(&self) -> Timestamp;
}

/// The host's clock.
#[derive(Debug, Clone, Copy, Default)]
pub struct SystemClock;

impl Clock for SystemClock {
    fn now(&self) -> Timestamp {
        let micros = match SystemTime::now().duration_since(UNIX_EPOCH) {
            Ok(since) => i64::try_from(since.as_micros()).unwrap_or(i64::MAX),
            Err(before) => i64::try_from(before.duration().as_micros()).map_or(i64::MIN, |micros| -micros),
        };
        Timestamp::from_micros(micros).unwrap_or(if micros < 0 { Timestamp::MIN } else { Timestamp::MAX })
    }
}

/// The store's clock, stored as its offset to this process's monotonic clock. So changing the host's clock has no
/// effect.
///
/// A single wrong timestamp would have permanent effects: a user is erased, or an event far in the future keeps
/// everything after it from expiring. So a jump forward is accepted only if the host's clock has advanced as far. The
/// first measurement after a start is always accepted.
pub(crate) struct StoreClock {
    created_at: BootInstant,
    /// The store's time at `created_at`, in microseconds since 1970.
    created_at_micros: AtomicI64,
    /// The latest time that was returned.
    latest_micros: AtomicI64,
    /// Whether the store's clock has jumped ahead of the host's.
    suspect: AtomicBool,
    /// When a difference was last logged, in seconds since `created_at` plus one. Zero if never.
    warned_at_seconds: AtomicU64,
}

impl StoreClock {
    pub(crate) fn new() -> Self {
        Self {
            created_at: BootInstant::now(),
            created_at_micros: AtomicI64::new(UNMEASURED),
            latest_micros: AtomicI64::new(UNMEASURED),
            suspect: AtomicBool::new(false),
            warned_at_seconds: AtomicU64::new(0),
        }
    }

    /// Records that the store returned `store_time` between `sent` and `received`. It is taken to be the time of
    /// `sent`, so this clock is never behind, and no grant counts past its end. `host` is the host's time.
    pub(crate) fn record_measurement(
        &self,
        sent: BootInstant,
        received: BootInstant,
        store_time: Timestamp,
        host: Timestamp,
    ) {
        let round_trip = received.since(sent);
        let previous = self.created_at_micros.load(Ordering::Relaxed);
        if previous != UNMEASURED && round_trip > ROUND_TRIP_MAX {
            return;
        }
        let origin =
            store_time.as_micros().saturating_sub(micros(sent.since(self.created_at))).max(UNMEASURED + 1);
        let jumped = previous != UNMEASURED && origin.saturating_sub(previous) > JUMP_MICROS_MAX;
        let ahead_of_host = store_time.as_micros().saturating_sub(host.as_micros()) > JUMP_MICROS_MAX;
        let suspect = jumped && ahead_of_host;
        if self.suspect.swap(suspect, Ordering::Relaxed) != suspect {
            match suspect {
                true => {
                    tracing::error!(store = %store_time, %host, "the database's clock jumped: changes have to wait")
                }
                false => tracing::info!("the clocks agree again"),
            }
        }
        if !suspect {
            self.created_at_micros.store(origin, Ordering::Relaxed);
        }
    }

    /// Whether the store's clock has jumped ahead, and the host's has not followed.
    pub(crate) fn is_suspect(&self) -> bool {
        self.suspect.load(Ordering::Relaxed)
    }

    /// Returns the current time of the store's clock, if that is known. Small steps back are ignored, because
    /// measurements differ slightly. Larger ones are accepted: the clock was set back.
    pub(crate) fn now(&self) -> Option<Timestamp> {
        let origin = self.created_at_micros.load(Ordering::Relaxed);
        if origin == UNMEASURED {
            return None;
        }
        let now = origin.saturating_add(micros(self.created_at.elapsed()));
        let latest = self.latest_micros.fetch_max(now, Ordering::Relaxed);
        let now = if latest.saturating_sub(now) > JITTER_MICROS_MAX {
            self.latest_micros.store(now, Ordering::Relaxed);
            now
        } else {
            now.max(latest)
        };
        Some(Timestamp::from_micros(now).unwrap_or(Timestamp::MAX))
    }

    /// Records how far the host's clock and the last event are ahead of the store's clock. `time` is the time that
    /// commands would get if the log were empty.
    pub(crate) fn record_skew(&self, host: Timestamp, time: Timestamp, last_recorded: Timestamp) {
        let skew = host.as_micros().saturating_sub(time.as_micros());
        let ahead = last_recorded.as_micros().saturating_sub(time.as_micros()).max(0);
        metrics::gauge!("charter_clock_skew_seconds").set(seconds(skew));
        metrics::gauge!("charter_clock_behind_log_seconds").set(seconds(ahead));
        let worst = skew.saturating_abs().max(ahead);
        if worst > SKEW_MICROS_MAX && self.may_warn() {
            tracing::warn!(
                host_ahead_seconds = seconds(skew),
                log_ahead_seconds = seconds(ahead),
                "the clocks differ by more than a second: the database's clock is used"
            );
        }
    }

    fn may_warn(&self) -> bool {
        let now = self.created_at.elapsed().as_secs().saturating_add(1);
        let last = self.warned_at_seconds.load(Ordering::Relaxed);
        let is_due = last == 0 || now.saturating_sub(last) >= WARN_INTERVAL_SECONDS;
        is_due
            && self
                .warned_at_seconds
                .compare_exchange(last, now, Ordering::Relaxed, Ordering::Relaxed)
                .is_ok()
    }
}

fn micros(duration: Duration) -> i64 {
    i64::try_from(duration.as_micros()).unwrap_or(i64::MAX)
}

#[expect(clippy::cast_precision_loss, reason = "a gauge is a float")]
fn seconds(micros: i64) -> f64 {
    micros as f64 / 1e6
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOON: &str = "2026-03-01T12:00:00Z";

    fn origin(clock: &StoreClock) -> i64 {
        clock.created_at_micros.load(Ordering::Relaxed)
    }

    #[test]
    fn measurement_is_assigned_to_start_of_round_trip() {
        let clock = StoreClock::new();
        assert_eq!(clock.now(), None);
        let noon = charter_testkit::at(NOON);
        let sent = clock.created_at.later(Duration::from_millis(100));
        clock.record_measurement(sent, sent.later(Duration::from_millis(40)), noon, noon);
        assert_eq!(origin(&clock), noon.as_micros() - 100_000);
        // A slow answer is ignored …
        let later = charter_testkit::at("2026-03-01T12:01:00Z");
        clock.record_measurement(sent, sent.later(Duration::from_secs(1)), later, later);
        assert_eq!(origin(&clock), noon.as_micros() - 100_000);
        // … unless there is no measurement yet.
        let other = StoreClock::new();
        other.record_measurement(
            other.created_at,
            other.created_at.later(Duration::from_secs(1)),
            noon,
            noon,
        );
        assert!(other.now().is_some());
    }

    #[test]
    fn clock_jump_forward_is_accepted_only_if_host_follows() {
        let clock = StoreClock::new();
        let (noon, tomorrow) = (charter_testkit::at(NOON), charter_testkit::at("2026-03-02T12:00:00Z"));
        let measure =
            |store_time, host| clock.record_measurement(clock.created_at, clock.created_at, store_time, host);
        measure(noon, noon);
        measure(tomorrow, noon);
        assert!(clock.is_suspect() && origin(&clock) == noon.as_micros());
        measure(noon, noon);
        assert!(!clock.is_suspect());
        measure(tomorrow, tomorrow);
        assert!(!clock.is_suspect() && origin(&clock) == tomorrow.as_micros());
        measure(noon, tomorrow);
        assert!(!clock.is_suspect() && origin(&clock) == noon.as_micros());
    }

    #[test]
    fn time_goes_back_only_if_clock_was_set_back() {
        let clock = StoreClock::new();
        let noon = charter_testkit::at(NOON);
        let measure =
            |store_time| clock.record_measurement(clock.created_at, clock.created_at, store_time, noon);
        measure(noon);
        let latest = clock.now().unwrap();
        measure(noon.saturating_add_micros(-2_000_000));
        assert_eq!(clock.now(), Some(latest));
        measure(noon.saturating_add_micros(-3_600_000_000));
        assert!(clock.now().unwrap() < latest);
    }

    #[test]
    fn clock_difference_is_logged_once_a_minute() {
        let clock = StoreClock::new();
        assert!(clock.may_warn());
        assert!(!clock.may_warn());
    }
}
