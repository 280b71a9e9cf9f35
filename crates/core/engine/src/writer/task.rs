//! The task that writes: takes commands from the queue, and runs one transaction after the other.

use super::{
    failure::{BatchError, report_failure},
    follow,
    head_lock::lock_head,
    pending::Pending,
    transaction::{Completed, Transaction},
};
use crate::{boot_time::BootInstant, command_queue::Jobs, engine_state::EngineState, health::NotReady};
use std::{
    sync::Arc,
    time::{Duration, Instant},
};

/// The timer can wait no less.
const REST_MIN: Duration = Duration::from_millis(1);

/// Marks this server as not ready if the writer's task panics.
struct PanicGuard {
    inner: Arc<EngineState>,
    has_returned: bool,
}

impl Drop for PanicGuard {
    fn drop(&mut self) {
        if !self.has_returned {
            self.inner.health.fail(NotReady::WriterEnded);
        }
    }
}

/// Writes until the server stops, then completes what is queued.
pub(crate) async fn run(inner: Arc<EngineState>, jobs: Jobs) {
    let mut guard = PanicGuard { inner: Arc::clone(&inner), has_returned: false };
    process_queue(&inner, jobs).await;
    guard.has_returned = true;
}

async fn process_queue(inner: &Arc<EngineState>, jobs: Jobs) {
    let mut pending = Pending::new(jobs);
    loop {
        if pending.waiting.is_empty() {
            tokio::select! {
                job = pending.jobs.recv() => match job {
                    Some(message) => pending.push(message),
                    None => return,
                },
                () = inner.stop.cancelled(), if !pending.jobs.is_closed() => pending.jobs.close(),
                () = inner.log_follower.head_check_requested.notified() => catch_up(inner).await,
            }
            catch_up_if_requested(inner, &mut pending).await;
            if pending.waiting.is_empty() {
                continue;
            }
        }
        pending.fill_batch(inner);
        let replaced = inner.published.policy();
        let rest = write_batch(inner, &mut pending).await;
        // Yield before dropping the old policy, so that the responses go out first: freeing it takes about as long as
        // applying the commands. Yielding also lets ready requests queue their commands for the next commit.
        tokio::task::yield_now().await;
        drop(replaced);
        catch_up_if_requested(inner, &mut pending).await;
        if rest >= REST_MIN {
            inner.stop.run_until_cancelled(tokio::time::sleep(rest)).await;
        }
    }
}

/// Gives a reader that is far behind time for the commands that were just answered. The head is not locked meanwhile.
fn rest_for_slow_reader(inner: &EngineState, commands: usize) -> Duration {
    let delay = inner.backpressure.command_delay(inner.published.version());
    delay.saturating_mul(u32::try_from(commands).unwrap_or(u32::MAX))
}

/// Locks the head, reads what is missing and writes nothing. Only after this does a store that failed count as working
/// again.
async fn catch_up(inner: &Arc<EngineState>) {
    if inner.health.write_blocker().is_some() {
        return;
    }
    let caught_up = async {
        let mut append = lock_head(inner, Vec::new(), Instant::now()).await?;
        let as_of = BootInstant::now();
        follow::catch_up(inner, append.as_mut()).await?;
        append.rollback().await?;
        Ok::<BootInstant, BatchError>(as_of)
    };
    match caught_up.await {
        Ok(as_of) => record_store_contact(inner, as_of),
        Err(failed) => drop(report_failure(inner, &failed)),
    }
}

/// The store has confirmed its head.
fn record_store_contact(inner: &EngineState, as_of: BootInstant) {
    inner.health.clear_store_failure();
    inner.connectivity.record_contact(as_of);
    inner.log_follower.set_outcome_unknown(false);
}

async fn catch_up_if_requested(inner: &Arc<EngineState>, pending: &mut Pending) {
    if pending.catch_up_requests.is_empty() {
        return;
    }
    catch_up(inner).await;
    for reply in pending.catch_up_requests.drain(..) {
        let _ = reply.send(());
    }
}

/// Runs one transaction, and answers every command in it. Returns how long the writer should rest.
async fn write_batch(inner: &Arc<EngineState>, pending: &mut Pending) -> Duration {
    if let Some(reason) = inner.write_blocker() {
        pending.reject_all(reason.reason());
        return Duration::ZERO;
    }
    match Transaction::new(inner, pending).run().await {
        Ok(Completed { as_of, commands, rest }) => {
            record_store_contact(inner, as_of);
            rest.max(rest_for_slow_reader(inner, commands))
        }
        Err(failed) => {
            pending.reject_all(report_failure(inner, &failed));
            Duration::ZERO
        }
    }
}
