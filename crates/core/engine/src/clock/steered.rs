//! The time of decisions as all threads of a server share it. Reading it takes no lock.

use super::{
    source::{Clock, to_timestamp},
    status::ClockFault,
    steering::{JITTER_MICROS_MAX, Reading, Steering},
};
use crate::boot_time::BootInstant;
use charter_events::{Offset, Timestamp};
use charter_policy::Policy;
use std::{
    sync::{
        Arc, Mutex, MutexGuard, PoisonError,
        atomic::{AtomicBool, AtomicI64, AtomicU64, Ordering},
    },
    time::Duration,
};

/// A reading that takes longer is slow: its error is up to its duration.
const STORE_READING_MAX: Duration = Duration::from_millis(500);
const HOST_READING_MAX: Duration = Duration::from_millis(10);
/// The origin before the first reading.
const UNREAD: i64 = i64::MIN;

/// The end of the log, as far as it matters for the time.
#[derive(Debug, Clone, Copy)]
pub(crate) struct LogTime {
    pub(crate) recorded_at: Timestamp,
    /// The last correction of the clock; zero if there is none.
    pub(crate) correction: Offset,
}

impl LogTime {
    pub(crate) fn of(policy: &Policy) -> Self {
        let correction = policy.clock_corrections().last().map_or(Offset::ZERO, |last| last.offset);
        Self { recorded_at: policy.recorded_at(), correction }
    }
}

pub(crate) struct SteeredClock {
    host: Arc<dyn Clock>,
    is_of_store: bool,
    created_at: BootInstant,
    steering: Mutex<Steering>,
    /// A copy of the steering's origin.
    origin: AtomicI64,
    /// The latest time that was returned.
    latest: AtomicI64,
    /// The last correction that this clock has followed.
    correction: AtomicU64,
    has_store_jumped_ahead: AtomicBool,
}

impl SteeredClock {
    /// `is_of_store` says whether the store has a clock. All servers on it then share that one.
    pub(crate) fn new(host: Arc<dyn Clock>, is_of_store: bool, created_at: BootInstant) -> Self {
        Self {
            host,
            is_of_store,
            created_at,
            steering: Mutex::new(Steering::NEW),
            origin: AtomicI64::new(UNREAD),
            latest: AtomicI64::new(UNREAD),
            correction: AtomicU64::new(0),
            has_store_jumped_ahead: AtomicBool::new(false),
        }
    }

    /// Returns the steered time. It ignores small steps back, because readings differ slightly.
    pub(crate) fn time(&self) -> Timestamp {
        let origin = self.origin.load(Ordering::Acquire);
        if origin == UNREAD {
            return self.host.now();
        }
        let now = origin.saturating_add(self.uptime(BootInstant::now()));
        let latest = self.latest.fetch_max(now, Ordering::Relaxed);
        if latest.saturating_sub(now) > JITTER_MICROS_MAX {
            self.latest.store(now, Ordering::Relaxed);
            return to_timestamp(now);
        }
        to_timestamp(now.max(latest))
    }

    /// Returns the time of decisions at an end of the log. It is never before the last event.
    pub(crate) fn now(&self, log: LogTime) -> Timestamp {
        self.follow_correction(log.correction);
        self.time().max(log.recorded_at)
    }

    /// Returns what the clock shows, whether it is followed or not.
    pub(crate) fn unsteered(&self) -> Timestamp {
        if !self.is_of_store {
            return self.host.now();
        }
        let clock_origin = self.lock().clock_origin;
        to_timestamp(clock_origin.saturating_add(self.uptime(BootInstant::now())))
    }

    /// Records a time that the store returned after `sent`. It is taken to be the time of `sent`, so this clock is
    /// never behind, and no grant counts past its end.
    pub(crate) fn read_store(&self, sent: BootInstant, store_time: Timestamp, log: LogTime) {
        let is_slow = sent.elapsed() > STORE_READING_MAX;
        let host = Some(self.host.now().as_micros());
        let reading =
            Reading { uptime: self.uptime(sent), clock: store_time.as_micros(), is_slow, host, log: None };
        self.read(reading, log);
    }

    /// Reads the host's clock, if the time of decisions is steered by that.
    pub(crate) fn read_host(&self, log: LogTime) {
        if !self.needs_host_readings() {
            return;
        }
        let before = BootInstant::now();
        let clock = self.host.now().as_micros();
        let is_slow = before.elapsed() > HOST_READING_MAX;
        self.read(Reading { uptime: self.uptime(before), clock, is_slow, host: None, log: None }, log);
    }

    pub(crate) fn needs_host_readings(&self) -> bool {
        !self.is_of_store && self.host.is_wall_clock()
    }

    fn read(&self, reading: Reading, log: LogTime) {
        self.follow_correction(log.correction);
        self.change(|steering| {
            // Ignore the log's time if it was read before the latest clock correction, because it is still the wrong
            // time that the correction replaced.
            let is_current = log.correction.get() >= self.correction.load(Ordering::Acquire);
            let has_time = is_current && log.recorded_at != Timestamp::MIN;
            let reading = Reading { log: has_time.then_some(log.recorded_at.as_micros()), ..reading };
            if self.host.is_wall_clock() {
                steering.read(reading);
            } else {
                steering.read_beside_believed_clock(reading);
            }
        });
    }

    /// Notes a correction that was made before the first reading.
    pub(crate) fn skip_correction(&self, correction: Offset) {
        self.correction.fetch_max(correction.get(), Ordering::AcqRel);
    }

    /// The offset is stored after the origin, so a thread that finds it there also finds the corrected time.
    fn follow_correction(&self, correction: Offset) {
        if correction.get() <= self.correction.load(Ordering::Acquire) {
            return;
        }
        let mut steering = self.lock();
        if self.origin.load(Ordering::Acquire) != UNREAD {
            self.change_locked(&mut steering, Steering::accept);
        }
        self.skip_correction(correction);
    }

    /// Follows the clock again, because an operator has confirmed it.
    pub(crate) fn accept(&self) {
        if self.origin.load(Ordering::Acquire) != UNREAD {
            self.change(Steering::accept);
        }
    }

    pub(crate) fn fault(&self) -> Option<ClockFault> {
        self.lock().fault()
    }

    /// Whether the store's clock has jumped ahead. This server may be the one that is wrong, for instance after its
    /// machine was paused, so it leaves the work to the others.
    pub(crate) fn has_store_jumped_ahead(&self) -> bool {
        self.has_store_jumped_ahead.load(Ordering::Relaxed)
    }

    fn change(&self, change: impl FnOnce(&mut Steering)) {
        self.change_locked(&mut self.lock(), change);
    }

    fn change_locked(&self, steering: &mut Steering, change: impl FnOnce(&mut Steering)) {
        change(steering);
        self.origin.store(steering.origin.max(UNREAD + 1), Ordering::Release);
        let has_jumped = self.is_of_store && steering.fault() == Some(ClockFault::JumpedAhead);
        self.has_store_jumped_ahead.store(has_jumped, Ordering::Relaxed);
    }

    fn lock(&self) -> MutexGuard<'_, Steering> {
        self.steering.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn uptime(&self, at: BootInstant) -> i64 {
        i64::try_from(at.since(self.created_at).as_micros()).unwrap_or(i64::MAX)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::SystemClock;

    #[test]
    fn end_of_the_log_from_before_a_correction_does_not_bring_its_time_back() {
        let clock = SteeredClock::new(Arc::new(SystemClock), false, BootInstant::now());
        let future = SystemClock.now().plus_seconds(40 * 86_400);
        let ahead = LogTime { recorded_at: future, correction: Offset::ZERO };
        clock.read_host(ahead);
        assert_eq!(clock.fault(), Some(ClockFault::LogAhead));
        assert!(clock.time() >= future);

        let corrected = LogTime { recorded_at: SystemClock.now(), correction: Offset::new(9).unwrap() };
        assert!(clock.now(corrected) < future);
        clock.read_host(ahead);
        assert_eq!(clock.fault(), None);
        assert!(clock.now(corrected) < future);
    }
}
