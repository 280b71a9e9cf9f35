//! The task that updates the tables: runs rounds until the server stops, and pauses after a failure.

use crate::{
    projector::Projector,
    report::record_stopped,
    runner::{Progress, ProjectionRunner},
};
use charter_events::Offset;
use charter_store::{Backoff, causes};
use std::{sync::Arc, time::Duration};
use tokio::{sync::watch, time::sleep};

/// Changes that are closer together than this are processed together.
const ROUND_INTERVAL_MIN: Duration = Duration::from_millis(10);
/// Under a stream of commands the pause between rounds grows by this for each event of the last one. Every round has
/// fixed costs, and writes the same pages of the database again.
const ROUND_INTERVAL_PER_EVENT: Duration = Duration::from_millis(5);
/// The longest pause. Readers on other servers, and with SQL, can't cut it short.
const ROUND_INTERVAL_MAX: Duration = Duration::from_millis(250);
/// The pause after a failure: at first, and at most.
const FAILED_PAUSE_MIN: Duration = Duration::from_millis(100);
const FAILED_PAUSE_MAX: Duration = Duration::from_secs(5);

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
    let pause = sleep(interval);
    sleep(ROUND_INTERVAL_MIN).await;
    let new_events = async {
        tokio::select! {
            () = pause => {}
            () = projector.tables.awaited.notified() => {}
        }
        versions.changed().await
    };
    tokio::select! {
        _ = new_events => {}
        () = projector.operations.changed.notified() => runner.request_refresh(),
        () = sleep(projector.config.tables_poll_every) => {}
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
}
