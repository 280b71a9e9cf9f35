//! The clock of a demo. It begins some days in the past, and can only catch up with the present.

use charter_control::{Clock, SystemClock};
use charter_events::Timestamp;
use std::{
    sync::atomic::{AtomicI64, Ordering},
    time::Duration,
};

const DAY_MICROS: i64 = 86_400 * 1_000_000;

pub(crate) struct DemoClock {
    micros_behind: AtomicI64,
}

impl DemoClock {
    pub(crate) fn new(days_behind: u8) -> Self {
        Self { micros_behind: AtomicI64::new(DAY_MICROS * i64::from(days_behind)) }
    }

    /// `time_of_day` counts from midnight in UTC. Without it, the result has the present time of day.
    pub(crate) fn time_in_past(days_ago: u8, time_of_day: Option<Duration>) -> Timestamp {
        let now = SystemClock.now();
        let present = now.as_micros().rem_euclid(DAY_MICROS);
        let wanted = time_of_day.and_then(|time| i64::try_from(time.as_micros()).ok()).unwrap_or(present);
        now.saturating_add_micros(wanted - present - DAY_MICROS * i64::from(days_ago))
    }

    pub(crate) fn advance_to(&self, time: Timestamp) {
        let behind = SystemClock.now().as_micros() - time.as_micros();
        self.micros_behind.fetch_min(behind.max(0), Ordering::SeqCst);
    }
}

impl Clock for DemoClock {
    fn now(&self) -> Timestamp {
        SystemClock.now().saturating_add_micros(-self.micros_behind.load(Ordering::SeqCst))
    }
}
