//! Slows commands while a reader of the log is far behind, so that it can keep up. They are never stopped: one of them
//! may be a revocation.

use charter_events::Offset;
use std::{
    sync::atomic::{AtomicU64, Ordering},
    time::Duration,
};

/// It is for a command, not an event, so an import is not slowed, and the command after it hardly waits.
const COMMAND_DELAY_MAX: Duration = Duration::from_millis(2);

pub(crate) struct Backpressure {
    /// The last event that the reader has processed.
    reader_at: AtomicU64,
    backlog_events: u32,
}

impl Backpressure {
    pub(crate) fn new(backlog_events: u32) -> Self {
        Self { reader_at: AtomicU64::new(u64::MAX), backlog_events: backlog_events.max(1) }
    }

    pub(crate) fn report_reader(&self, at: Option<Offset>) {
        self.reader_at.store(at.map_or(u64::MAX, Offset::get), Ordering::Relaxed);
    }

    /// Returns the writer's rest for each command. It grows evenly from the allowed backlog to twice that.
    pub(crate) fn command_delay(&self, version: Offset) -> Duration {
        let allowed = self.backlog_events;
        let behind = version.get().saturating_sub(self.reader_at.load(Ordering::Relaxed));
        let excess = u32::try_from(behind).unwrap_or(u32::MAX).saturating_sub(allowed);
        COMMAND_DELAY_MAX * excess.min(allowed) / allowed
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn delay_grows_from_the_allowed_backlog_to_its_limit() {
        let backpressure = Backpressure::new(1_000);
        let micros = |version| backpressure.command_delay(Offset::new(version).unwrap()).as_micros();
        assert_eq!(micros(1 << 40), 0);

        backpressure.report_reader(Offset::new(100));
        assert_eq!([0, 1_100, 1_101, 1_600, 2_100, 1 << 40].map(micros), [0, 0, 2, 1_000, 2_000, 2_000]);

        backpressure.report_reader(None);
        assert_eq!(micros(1 << 40), 0);
    }
}
