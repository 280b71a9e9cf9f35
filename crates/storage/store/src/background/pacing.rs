//! Lets work rest while requests keep the server busy. A low priority is not enough for that: a processor that runs
//! such work does not count as idle, so the system crowds the threads that serve requests onto the other ones.

use super::Urgency;
use std::{
    cell::RefCell,
    sync::{Mutex, PoisonError},
    time::{Duration, Instant},
};
use tokio::runtime::RuntimeMetrics;

/// Work rests only after it has run this long.
const RUN_MIN: Duration = Duration::from_millis(2);
/// It rests this many times as long as it has run.
const REST_FACTOR: u32 = 9;
/// It rests no longer than this at a time, so that a shutdown is not delayed.
const REST_MAX: Duration = Duration::from_secs(1);
/// How often resting work checks whether it may continue.
const REST_STEP: Duration = Duration::from_millis(10);
/// The load is measured over at least this long.
const LOAD_WINDOW_MIN: Duration = Duration::from_millis(30);

/// The last measurement of the load. Only threads of low priority take this lock.
static LOAD: Mutex<Option<Load>> = Mutex::new(None);

thread_local! {
    /// The paced work that this thread is running.
    static CURRENT: RefCell<Option<PacedWork>> = const { RefCell::new(None) };
}

struct PacedWork {
    /// Those of the runtime that serves requests.
    requests: RuntimeMetrics,
    running_since: Instant,
}

#[derive(Clone, Copy)]
struct Load {
    measured_at: Instant,
    /// How long all workers of the runtime have been busy since it started.
    busy_total: Duration,
    is_high: bool,
}

/// Ends the pacing of a thread, also if its work panics.
struct EndOfWork;

impl Drop for EndOfWork {
    fn drop(&mut self) {
        CURRENT.set(None);
    }
}

/// Runs work on this thread, paced by the load of a runtime.
pub(super) fn run<T>(requests: RuntimeMetrics, work: impl FnOnce() -> T) -> T {
    CURRENT.set(Some(PacedWork { requests, running_since: Instant::now() }));
    let _end = EndOfWork;
    let result = work();
    pause();
    result
}

/// Rests if this thread runs paced work, requests keep the server busy, and no caller waits. Long work calls this every
/// few milliseconds, or more often.
pub fn pause() {
    CURRENT.with_borrow_mut(|work| {
        let Some(work) = work else { return };
        let ran = work.running_since.elapsed();
        if ran < RUN_MIN {
            return;
        }
        let mut rest = ran.saturating_mul(REST_FACTOR).min(REST_MAX);
        while !rest.is_zero() && !Urgency::exists() && is_load_high(&work.requests) {
            std::thread::sleep(rest.min(REST_STEP));
            rest = rest.saturating_sub(REST_STEP);
        }
        work.running_since = Instant::now();
    });
}

fn is_load_high(requests: &RuntimeMetrics) -> bool {
    let mut load = LOAD.lock().unwrap_or_else(PoisonError::into_inner);
    if let Some(recent) = load.filter(|last| last.measured_at.elapsed() < LOAD_WINDOW_MIN) {
        return recent.is_high;
    }
    let measured_at = Instant::now();
    let workers = requests.num_workers();
    let busy_total: Duration = (0..workers).map(|worker| requests.worker_total_busy_duration(worker)).sum();
    let is_high = load.is_some_and(|last| {
        let busy_workers =
            busy_total.saturating_sub(last.busy_total).div_duration_f64(measured_at - last.measured_at);
        leaves_no_room(busy_workers, workers as f64)
    });
    *load = Some(Load { measured_at, busy_total, is_high });
    is_high
}

/// A build of tables uses two processors, and there is a worker for each processor. With one or two of them there is
/// never that much room, so a light load has to share.
fn leaves_no_room(busy_workers: f64, workers: f64) -> bool {
    workers - busy_workers < 2.0 && busy_workers > workers / 3.0
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn work_rests_only_if_requests_need_its_processors() {
        for (busy_workers, workers, rests) in [
            (0.1, 1.0, false),
            (0.9, 1.0, true),
            (0.3, 2.0, false),
            (1.3, 2.0, true),
            (12.0, 16.0, false),
            (15.0, 16.0, true),
        ] {
            assert_eq!(leaves_no_room(busy_workers, workers), rests, "{busy_workers} of {workers}");
        }
    }
}
