//! The clock of a demo. It begins some days in the past, and can only catch up with the present.

use charter_control::{Clock, SystemClock};
use charter_events::Timestamp;
use std::sync::atomic::{AtomicU8, Ordering};

const DAY_MICROS: i64 = 86_400 * 1_000_000;

pub(crate) struct DemoClock {
    days_behind: AtomicU8,
}

impl DemoClock {
    pub(crate) const fn new(days_behind: u8) -> Self {
        Self { days_behind: AtomicU8::new(days_behind) }
    }

    pub(crate) fn advance_to(&self, days_behind: u8) {
        self.days_behind.fetch_min(days_behind, Ordering::SeqCst);
    }
}

impl Clock for DemoClock {
    fn now(&self) -> Timestamp {
        SystemClock
            .now()
            .saturating_add_micros(-DAY_MICROS * i64::from(self.days_behind.load(Ordering::SeqCst)))
    }
}
