//! The task that updates the tables: runs rounds until the server stops, and pauses after a failure.

use crate::{
    projector::Projector,
    report::record_stopped,
    runner::{Progress, ProjectionRunner},
};
use charter_backoff::Backoff;
use charter_events::Offset;
use charter_store::causes;
use std::{sync::Arc, time::Duration};
use tokio::{
    sync::watch,
    time::{Instant, sleep, timeout_at},
};

/// Changes that are closer together than this are processed together.
const ROUND_INTERVAL_MIN: Duration = Duration::from_millis(10);
/// Under a stream of commands the pause between rounds grows by this for each event of the last one. Every round has
/// fixed costs, and writes the same pages of the database again.
const ROUND_INTERVAL_PER_EVENT: Duration = Duration::from_millis(5);
/// It grows up to this.
const ROUND_INTERVAL_MAX: Duration = Duration::from_millis(250);
/// The pause is repeated if at least this many events came during it, within a [`BurstLimit`].
const BURST_EVENTS_MIN: u64 = 100;
/// The pause after a failure: at first, and at most.
const FAILED_PAUSE_MIN: Duration = Duration::from_millis(100);
const FAILED_PAUSE_MAX: Duration = Duration::from_secs(5);

/// How long the tables may wait during a burst of commands.
#[derive(Clone, Copy)]
struct BurstLimit {
    time: Duration,
    /// A reader has to wait until all of them are in the tables.
    events: u64,
}

impl BurstLimit {
    /// Every request that needs the tables ends the pause.
    const ONLY_SERVER: Self = Self { time: Duration::from_secs(5), events: 25_000 };
    /// Readers on other servers can't end it.
    const SHARED_DATABASE: Self = Self { time: Duration::from_secs(1), events: 10_000 };
}

/// Logs and records the end of the runner, if it panics.
struct PanicGuard {
    projector: Arc<Projector>,
    has_returned: bool,
}

impl Drop for PanicGuard {
    fn drop(&mut self) {
        if !self.has_returned {
            tracing::error!("the task that updates the tables has failed: restart the server");
            self.projector.tables.record_runner_end();
            self.projector.engine.report_slowest_reader(None);
        }
    }
}

/// Updates the tables until the server stops.
async fn run(projector: Arc<Projector>) {
    if projector.config.projections.is_empty() {
        return;
    }
    let mut guard = PanicGuard { projector: Arc::clone(&projector), has_returned: false };
    projector.engine.stop_signal().run_until_cancelled(run_rounds(&projector)).await;
    guard.has_returned = true;
}

async fn run_rounds(projector: &Arc<Projector>) {
    let mut runner = ProjectionRunner::new(Arc::clone(projector));
    let mut versions = projector.engine.versions();
    let mut backoff = Backoff::new(FAILED_PAUSE_MIN, FAILED_PAUSE_MAX);
    let mut failing = false;
    let mut seen = projector.engine.version();
    loop {
        let version = projector.engine.version();
        let events = version.get().saturating_sub(std::mem::replace(&mut seen, version).get());
        match runner.run_round().await {
            Ok(Progress::Unsupported) => return tracing::info!("this database does not support projections"),
            Ok(progress) => {
                failing = false;
                backoff.reset();
                match progress {
                    Progress::More => tokio::task::yield_now().await,
                    _ => wait_for_work(projector, &mut runner, &mut versions, round_interval(events)).await,
                }
            }
            Err(error) => {
                if !failing {
                    tracing::warn!(error = %causes(&error), "the tables can't be updated");
                }
                failing = true;
                projector.engine.report_slowest_reader(None);
                record_stopped(projector, &runner.generations);
                runner.request_refresh();
                sleep(backoff.next_pause()).await;
            }
        }
    }
}

/// Returns the pause after a round that found this many new events.
fn round_interval(events: u64) -> Duration {
    let events = u32::try_from(events).unwrap_or(u32::MAX);
    ROUND_INTERVAL_PER_EVENT.saturating_mul(events).clamp(ROUND_INTERVAL_MIN, ROUND_INTERVAL_MAX)
}

/// Waits until there may be something to do. New events count only after `interval`, unless a reader waits for them.
async fn wait_for_work(
    projector: &Projector,
    runner: &mut ProjectionRunner,
    versions: &mut watch::Receiver<Offset>,
    interval: Duration,
) {
    sleep(ROUND_INTERVAL_MIN).await;
    let poll_every = projector.config.tables_poll_every;
    let poll_at = Instant::now() + poll_every;
    let interval = interval.saturating_sub(ROUND_INTERVAL_MIN).min(poll_every);
    let is_shared = !projector.engine.is_only_server();
    let limit = if is_shared { BurstLimit::SHARED_DATABASE } else { BurstLimit::ONLY_SERVER };
    let next_round = async {
        tokio::select! {
            () = pause(versions, interval, limit) => {}
            () = projector.tables.awaited.notified() => {}
        }
        timeout_at(poll_at, versions.changed()).await
    };
    tokio::select! {
        _ = next_round => {}
        () = projector.operations.changed.notified() => runner.request_refresh(),
    }
}

/// Waits for `interval`, and longer during a burst of commands, whose rows then share the pages that are written.
async fn pause(versions: &watch::Receiver<Offset>, interval: Duration, limit: BurstLimit) {
    let until = Instant::now() + limit.time;
    let first = versions.borrow().get();
    let mut previous = first;
    while !interval.is_zero() && Instant::now() + interval <= until {
        sleep(interval).await;
        let newest = versions.borrow().get();
        if newest.saturating_sub(previous) < BURST_EVENTS_MIN || newest.saturating_sub(first) >= limit.events
        {
            return;
        }
        previous = newest;
    }
}

impl Projector {
    /// Starts to update the tables in the background, whenever this server has the leadership for that.
    pub fn start(self: &Arc<Self>) {
        self.engine.spawn(run(Arc::clone(self)));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pause_grows_only_under_a_stream_of_commands() {
        let pauses = [0, 1, 2, 10, u64::MAX].map(|events| round_interval(events).as_millis());
        assert_eq!(pauses, [10, 10, 10, 50, 250]);
    }

    #[tokio::test(start_paused = true)]
    async fn pause_lasts_as_long_as_a_burst_within_its_bounds() {
        let cases: [(&[u64], u128); 5] =
            [(&[], 250), (&[99; 9], 250), (&[100], 500), (&[100; 9], 1_000), (&[5_000; 9], 500)];
        for (events_by_interval, milliseconds) in cases {
            let (log, versions) = watch::channel(Offset::ZERO);
            tokio::spawn(async move {
                sleep(ROUND_INTERVAL_MAX / 2).await;
                for events in events_by_interval {
                    log.send_modify(|version| *version = version.plus(*events).unwrap());
                    sleep(ROUND_INTERVAL_MAX).await;
                }
            });
            let began = Instant::now();

            pause(&versions, ROUND_INTERVAL_MAX, BurstLimit::SHARED_DATABASE).await;

            assert_eq!(began.elapsed().as_millis(), milliseconds, "{events_by_interval:?}");
        }
    }
}
