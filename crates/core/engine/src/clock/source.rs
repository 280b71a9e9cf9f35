//! Where the time comes from on a host: its wall clock, or a clock that a test controls.

use charter_events::Timestamp;
use std::time::{SystemTime, UNIX_EPOCH};

pub trait Clock: Send + Sync {
    fn now(&self) -> Timestamp;

    /// Whether it should advance like the monotonic clock, so that a jump is a fault. Other clocks are believed.
    fn is_wall_clock(&self) -> bool {
        false
    }
}

#[derive(Debug, Clone, Copy, Default)]
pub struct SystemClock;

impl Clock for SystemClock {
    fn now(&self) -> Timestamp {
        let micros = match SystemTime::now().duration_since(UNIX_EPOCH) {
            Ok(since) => i64::try_from(since.as_micros()).unwrap_or(i64::MAX),
            Err(before) => i64::try_from(before.duration().as_micros()).map_or(i64::MIN, |micros| -micros),
        };
        to_timestamp(micros)
    }

    fn is_wall_clock(&self) -> bool {
        true
    }
}

/// Returns the nearest valid time.
pub(super) fn to_timestamp(micros: i64) -> Timestamp {
    Timestamp::from_micros(micros).unwrap_or(if micros < 0 { Timestamp::MIN } else { Timestamp::MAX })
}
