//! Reads the host's clock regularly, and reports the state of the clock in logs and metrics.

use crate::{
    clock::{ClockFault, ClockStatus, LogTime},
    engine::Engine,
    engine_state::EngineState,
};
use charter_commands::CLOCK_TOLERANCE_MICROS;
use charter_events::Timestamp;
use std::{sync::Arc, time::Duration};

const READ_EVERY: Duration = Duration::from_secs(1);
/// A fault that lasts is logged again after this many readings.
const READINGS_PER_WARNING: u32 = 60;
/// A host whose clock differs by more from the time of decisions is logged.
const SKEW_SECONDS_MAX: f64 = 1.0;

impl Engine {
    /// Returns what the clock shows, the time of decisions, and why they differ.
    pub fn clock_status(&self) -> ClockStatus {
        status(&self.inner)
    }

    /// Makes the time of decisions follow the clock again, as far as the log allows. For an operator who has confirmed
    /// the clock.
    pub fn accept_clock(&self) {
        self.inner.clock.accept();
    }
}

fn status(inner: &EngineState) -> ClockStatus {
    let log = LogTime::of(&inner.published.policy());
    inner.clock.read_host(log);
    let now = inner.clock.now(log);
    let clock = inner.clock.unsteered();
    let is_log_ahead = log.recorded_at > clock.saturating_add_micros(CLOCK_TOLERANCE_MICROS);
    let fault = if is_log_ahead { Some(ClockFault::LogAhead) } else { inner.clock.fault() };
    ClockStatus { clock, now, fault }
}

pub(crate) async fn run(inner: Arc<EngineState>) {
    let mut last_fault = None;
    let mut readings: u32 = 0;
    loop {
        let ClockStatus { clock, now, fault } = status(&inner);
        let host_ahead_seconds = seconds_between(inner.time(), inner.config.clock.now());
        let log_ahead_seconds = seconds_between(clock, inner.published.load().head.recorded_at).max(0.0);
        metrics::gauge!("charter_clock_skew_seconds").set(host_ahead_seconds);
        metrics::gauge!("charter_clock_behind_log_seconds").set(log_ahead_seconds);
        metrics::gauge!("charter_clock_fault").set(f64::from(u8::from(fault.is_some())));
        let is_warning_due = readings.is_multiple_of(READINGS_PER_WARNING);
        match fault {
            Some(fault) if is_warning_due || last_fault != Some(fault) => {
                tracing::error!(code = fault.code(), %clock, decisions = %now, "{fault}: see `charter system clock`");
            }
            None if last_fault.is_some() => tracing::info!("the time of decisions follows the clock again"),
            None if is_warning_due && host_ahead_seconds.abs() > SKEW_SECONDS_MAX => {
                tracing::warn!(
                    host_ahead_seconds,
                    "the clocks differ by more than a second: the database's clock is used"
                );
            }
            _ => {}
        }
        last_fault = fault;
        readings = readings.wrapping_add(1);
        if inner.stop.run_until_cancelled(tokio::time::sleep(READ_EVERY)).await.is_none() {
            return;
        }
    }
}

#[expect(clippy::cast_precision_loss, reason = "a gauge is a float")]
fn seconds_between(earlier: Timestamp, later: Timestamp) -> f64 {
    later.as_micros().saturating_sub(earlier.as_micros()) as f64 / 1e6
}
