//! Decides from each reading of the clock whether to follow it. Pure: all times are arguments, in microseconds.
//!
//! A time is kept as its *origin*: what it was when the uptime was zero. So it advances with the monotonic clock.

use super::status::ClockFault;
use charter_commands::CLOCK_TOLERANCE_MICROS;

/// A clock that advances by more than this between two readings has jumped. Time services make smaller steps.
pub const JUMP_MICROS_MAX: i64 = 5 * 60 * 1_000_000;
/// A clock that is further back than this was set back. Smaller differences are errors of measurement.
pub(super) const JITTER_MICROS_MAX: i64 = 5_000_000;

#[derive(Debug, Clone, Copy)]
pub(super) struct Reading {
    pub(super) uptime: i64,
    pub(super) clock: i64,
    /// Whether it took too long to know which uptime it belongs to.
    pub(super) is_slow: bool,
    /// The host's time, if the clock is the store's.
    pub(super) host: Option<i64>,
    /// When the last event was recorded. None for an empty log.
    pub(super) log: Option<i64>,
}

impl Reading {
    const fn origin(&self) -> i64 {
        self.clock.saturating_sub(self.uptime)
    }

    fn is_far_ahead_of(&self, time: Option<i64>) -> bool {
        time.is_some_and(|time| self.clock.saturating_sub(time) > JUMP_MICROS_MAX)
    }
}

/// What the time of decisions rests on.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Basis {
    /// Nothing exact yet. The next reading replaces it.
    Provisional,
    /// A reading of the clock, and the monotonic clock since.
    Measured,
    /// The store's clock, which neither the host's clock nor the log bears out. Nothing is recorded meanwhile.
    Doubted,
    /// The last event, which is ahead of the clock. That is only a lower bound, if the clock is the wrong one.
    Log,
}

#[derive(Debug, Clone, Copy)]
pub(super) struct Steering {
    /// The origin of the time of decisions.
    pub(super) origin: i64,
    /// The origin of the clock, as last read.
    pub(super) clock_origin: i64,
    basis: Basis,
}

impl Steering {
    pub(super) const NEW: Self = Self { origin: 0, clock_origin: 0, basis: Basis::Provisional };

    /// Takes a reading of a wall clock.
    pub(super) fn read(&mut self, reading: Reading) {
        if !reading.is_slow || self.basis == Basis::Provisional {
            self.follow_if_plausible(reading);
        }
        let Some(log) = reading.log else { return };
        let log_origin = log.saturating_sub(reading.uptime);
        if log_origin.saturating_sub(self.origin) > CLOCK_TOLERANCE_MICROS {
            self.origin = log_origin;
            self.basis = Basis::Log;
        }
    }

    fn follow_if_plausible(&mut self, reading: Reading) {
        self.clock_origin = reading.origin();
        let step = self.step();
        match self.basis {
            Basis::Measured if (-JITTER_MICROS_MAX..=JUMP_MICROS_MAX).contains(&step) => self.accept(),
            Basis::Measured => {}
            Basis::Log if step < -JITTER_MICROS_MAX => {}
            Basis::Provisional | Basis::Doubted | Basis::Log => {
                self.accept();
                if reading.is_far_ahead_of(reading.host) && reading.is_far_ahead_of(reading.log) {
                    self.basis = Basis::Doubted;
                } else if reading.is_slow {
                    self.basis = Basis::Provisional;
                }
            }
        }
    }

    /// Takes a reading of a store's clock on a host whose clock is believed.
    pub(super) fn read_beside_believed_clock(&mut self, reading: Reading) {
        if reading.is_slow && self.basis != Basis::Provisional {
            return;
        }
        self.clock_origin = reading.origin();
        let has_jumped = self.basis != Basis::Provisional && self.step() > JUMP_MICROS_MAX;
        if !has_jumped || !reading.is_far_ahead_of(reading.host) {
            self.accept();
        }
    }

    /// Follows the clock as it was last read.
    pub(super) const fn accept(&mut self) {
        self.origin = self.clock_origin;
        self.basis = Basis::Measured;
    }

    pub(super) fn fault(&self) -> Option<ClockFault> {
        match self.basis {
            Basis::Doubted => Some(ClockFault::JumpedAhead),
            _ if self.step() > JUMP_MICROS_MAX => Some(ClockFault::JumpedAhead),
            _ if self.step() >= -JITTER_MICROS_MAX => None,
            Basis::Log => Some(ClockFault::LogAhead),
            Basis::Provisional | Basis::Measured => Some(ClockFault::JumpedBack),
        }
    }

    /// How far the clock is ahead of the time of decisions.
    const fn step(&self) -> i64 {
        self.clock_origin.saturating_sub(self.origin)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: i64 = 1_000_000;
    const HOUR: i64 = 3_600 * SECOND;
    const NOON: i64 = 500_000 * HOUR;

    /// A reading of the host's clock, which is wrong by `error`. The last event is of noon, when the server started.
    fn reading(uptime: i64, error: i64) -> Reading {
        Reading { uptime, clock: NOON + uptime + error, is_slow: false, host: None, log: Some(NOON) }
    }

    fn after(readings: &[Reading]) -> Steering {
        let mut steering = Steering::NEW;
        readings.iter().for_each(|reading| steering.read(*reading));
        steering
    }

    #[test]
    fn no_jump_moves_the_time_and_each_is_reported_until_the_clock_returns() {
        let errors = [0, 6 * 60 * SECOND, 960 * HOUR, -6 * SECOND, -HOUR, -NOON];
        for first in errors {
            for second in errors {
                let steering = after(&[reading(0, 0), reading(HOUR, first), reading(2 * HOUR, second)]);
                let fault = match second {
                    0 => None,
                    1.. => Some(ClockFault::JumpedAhead),
                    _ => Some(ClockFault::JumpedBack),
                };
                assert_eq!((steering.origin, steering.fault()), (NOON, fault), "{first} {second}");
            }
        }
    }

    #[test]
    fn small_steps_are_followed() {
        for error in [JUMP_MICROS_MAX, -JITTER_MICROS_MAX] {
            let steering = after(&[reading(0, 0), reading(HOUR, error)]);
            assert_eq!((steering.origin, steering.fault()), (NOON + error, None));
        }
    }

    #[test]
    fn slow_reading_counts_only_until_there_is_an_exact_one() {
        let slow = Reading { is_slow: true, ..reading(0, 20 * SECOND) };
        assert_eq!(after(&[slow]).origin, NOON + 20 * SECOND);
        let steering = after(&[slow, reading(SECOND, 0), slow]);
        assert_eq!((steering.origin, steering.fault()), (NOON, None));
    }

    #[test]
    fn time_goes_on_from_a_log_that_is_ahead_until_the_clock_is_set() {
        let mut steering = after(&[reading(0, -960 * HOUR), reading(HOUR, -960 * HOUR)]);
        assert_eq!((steering.origin, steering.fault()), (NOON, Some(ClockFault::LogAhead)));
        steering.read(reading(HOUR, 8 * HOUR));
        assert_eq!((steering.origin, steering.fault()), (NOON + 8 * HOUR, None));
    }

    #[test]
    fn jump_that_another_server_has_recorded_is_followed() {
        let jumped = reading(HOUR, 8 * HOUR);
        let recorded = Reading { log: Some(jumped.clock), ..jumped };
        let steering = after(&[reading(0, 0), jumped, recorded]);
        assert_eq!((steering.origin, steering.fault()), (NOON + 8 * HOUR, None));
    }

    #[test]
    fn start_doubts_a_store_that_is_ahead_of_host_and_log() {
        let ahead = Reading { host: Some(NOON), ..reading(0, 960 * HOUR) };
        assert_eq!(after(&[ahead, ahead]).fault(), Some(ClockFault::JumpedAhead));
        let returned = after(&[ahead, Reading { host: Some(NOON), ..reading(0, 0) }]);
        assert_eq!((returned.origin, returned.fault()), (NOON, None));
        let wrong_host = Reading { host: Some(NOON - HOUR), ..reading(0, 0) };
        assert_eq!(after(&[wrong_host]).fault(), None);
    }
}
