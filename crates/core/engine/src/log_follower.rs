//! Follows what other servers append. This is a separate task from the writer's, so that a revocation becomes visible
//! even while the writer waits for the lock on the head, or decides a large command.
//!
//! The task polls at an interval, and at once if a caller needs a newer version or another server sends a notification.
//! It never locks the head. Reading and publishing may overlap with the writer's, because a published version is only
//! ever replaced by a later one of the same log. After a commit of this server, the others are notified without
//! delaying the answers.

use crate::{
    boot_time::BootInstant,
    clock::LogTime,
    engine_state::EngineState,
    follower_signals::FollowerSignals,
    health::NotReady,
    load::{LoadError, folding_if_behind, page_limit},
    store_connectivity::with_timeout,
};
use charter_backoff::Backoff;
use charter_events::Offset;
use charter_store::{HeadNotifications, causes};
use std::{
    sync::{Arc, atomic::Ordering},
    time::Duration,
};
use tokio::time::{sleep, timeout};

/// Notifications that are closer together than this count as one.
const NOTIFICATION_INTERVAL_MIN: Duration = Duration::from_millis(5);
/// The same while no other server is known. A server that has just started polls anyway.
const NOTIFICATION_INTERVAL_ALONE: Duration = Duration::from_millis(100);
/// Every command waits for a poll. While this many wait at once, the task pauses between polls, so that more commands
/// share a poll, and then a commit.
const CROWD_MIN: usize = 4;
const CROWD_PAUSE: Duration = Duration::from_millis(1);
/// How long the task waits for events that the writer is about to publish.
const WRITER_WAIT_MAX: Duration = Duration::from_millis(10);
/// The pause before a store that did not answer is polled again.
const RETRY_PAUSE: Duration = Duration::from_millis(200);
/// The pause before the log is read again while the outcome of a commit is unknown.
const UNKNOWN_OUTCOME_PAUSE: Duration = Duration::from_secs(1);
/// The timeout for one page of events.
const PAGE_TIMEOUT: Duration = Duration::from_secs(10);
/// The pause before listening for notifications is tried again: at first, and at most.
const LISTEN_PAUSE_MIN: Duration = Duration::from_millis(100);
const LISTEN_PAUSE_MAX: Duration = Duration::from_secs(10);

/// Marks this server as not ready if the follower's task panics.
struct PanicGuard {
    inner: Arc<EngineState>,
    has_returned: bool,
}

impl Drop for PanicGuard {
    fn drop(&mut self) {
        if !self.has_returned {
            self.inner.health.fail(NotReady::FollowerEnded);
        }
    }
}

/// Follows until the server stops.
pub(crate) async fn run(inner: Arc<EngineState>) {
    let mut guard = PanicGuard { inner: Arc::clone(&inner), has_returned: false };
    let task = async {
        loop {
            tokio::select! {
                () = inner.log_follower.poll_requested.notified() => {}
                () = wait_for_notification(&inner) => {}
            }
            run_round(&inner).await;
            if inner.log_follower.progress.receiver_count() >= CROWD_MIN {
                sleep(CROWD_PAUSE).await;
            }
        }
    };
    inner.stop.run_until_cancelled(task).await;
    guard.has_returned = true;
}

async fn wait_for_notification(inner: &EngineState) {
    sleep(NOTIFICATION_INTERVAL_MIN).await;
    tokio::select! {
        () = inner.log_follower.head_announced.notified() => {}
        () = wait_for_interval(inner) => {}
    }
}

async fn wait_for_interval(inner: &EngineState) {
    let outcome_unknown = inner.log_follower.outcome_unknown.load(Ordering::Relaxed);
    match inner.config.follow_every {
        Some(every) if inner.connectivity.is_failing() => sleep(every.max(RETRY_PAUSE)).await,
        Some(every) => sleep(every).await,
        None if outcome_unknown => sleep(UNKNOWN_OUTCOME_PAUSE).await,
        None => std::future::pending().await,
    }
}

/// Runs another round and waits for it, with a timeout. Returns whether it succeeded. For callers that must not decide
/// on less than what the log held when they called.
pub(crate) async fn follow_now(inner: &EngineState) -> bool {
    let follower = &inner.log_follower;
    let before = follower.rounds_started.load(Ordering::SeqCst);
    let mut progress = follower.progress.subscribe();
    follower.request_poll();
    let done =
        timeout(inner.config.store_wait * 2, progress.wait_for(|progress| progress.completed > before));
    match inner.stop.run_until_cancelled(done).await {
        Some(Ok(Ok(progress))) => progress.succeeded > before,
        _ => false,
    }
}

async fn run_round(inner: &Arc<EngineState>) {
    let number = inner.log_follower.rounds_started.fetch_add(1, Ordering::SeqCst).saturating_add(1);
    let result = follow(inner).await;
    if let Err(error) = &result {
        report_failure(inner, error);
    }
    if inner.health.is_store_suspect()
        && has_store_answered(&result)
        && inner.log_follower.is_head_check_due()
    {
        inner.log_follower.head_check_requested.notify_one();
    }
    record_unavailability(inner);
    let succeeded = result.is_ok();
    inner.log_follower.progress.send_modify(|progress| {
        progress.completed = number;
        progress.succeeded = if succeeded { number } else { progress.succeeded };
    });
}

/// Does not report damage, because the answer may come from a replica that lags behind. Locking the head shows the
/// truth.
fn report_failure(inner: &EngineState, error: &LoadError) {
    let reason = match error.not_ready() {
        NotReady::Damaged { .. } => NotReady::StoreUnavailable,
        reason => reason,
    };
    // Count the store as failing if it is unreachable. If other servers may write, do so for any read error, because
    // this server could be missing their newest events.
    if reason == NotReady::StoreUnavailable || inner.config.follow_every.is_some() {
        inner.connectivity.record_failure();
    }
    if inner.health.fail(reason) {
        tracing::error!(error = %causes(&error), "new events can't be read");
    }
}

/// Whether locking the head is worth trying: the store answered, even if its answer is inconsistent.
fn has_store_answered(result: &Result<(), LoadError>) -> bool {
    match result {
        Ok(()) => true,
        Err(error) => matches!(error.not_ready(), NotReady::Damaged { .. }),
    }
}

pub(crate) fn record_unavailability(inner: &EngineState) {
    let duration = inner.connectivity.unavailable_for().unwrap_or_default();
    metrics::gauge!("charter_store_unavailable_seconds").set(duration.as_secs_f64());
}

async fn follow(inner: &EngineState) -> Result<(), LoadError> {
    // Load the published state before polling. If it were loaded afterwards, a commit of this server could put it ahead
    // of the polled head, and the log would seem to have lost events.
    let state = inner.published.load();
    let polled_at = BootInstant::now();
    let polled =
        with_timeout(inner.config.store_wait, "reading the head of the log", inner.store.poll()).await?;
    if let Some(store_time) = polled.now {
        inner.clock.read_store(polled_at, store_time, LogTime::of(&state.policy));
    }
    let head = polled.head;
    if inner.log_follower.is_expected_from_writer(head) {
        // This server's writer is about to publish these events, so wait briefly for it. A timeout is harmless, because
        // the code below then reads the events from the store.
        let _ = inner.published.wait_for_version(head.offset, WRITER_WAIT_MAX).await;
    }
    // Continue from the newest published state unless it is ahead of the polled head, so that events which the writer
    // has published meanwhile are not applied again.
    let newest = inner.published.load();
    let state = if newest.head.offset <= head.offset { newest } else { state };
    let folding = folding_if_behind(&state, &head)?.filter(|_| inner.published.version() < head.offset);
    record_head_metrics(head.offset, head.offset.get().saturating_sub(inner.published.version().get()));
    if let Some(mut folding) = folding {
        while folding.head().offset < head.offset {
            let at = folding.head().offset;
            let page = inner.store.read(at, page_limit(at, &head));
            let page = with_timeout(PAGE_TIMEOUT, "reading new events", page).await?;
            if page.is_empty() {
                break;
            }
            folding.fold(&page)?;
            tokio::task::yield_now().await;
        }
        folding.require_head(&head)?;
        inner.publish(folding, head);
        record_head_metrics(head.offset, 0);
    }
    inner.connectivity.record_contact(polled_at);
    Ok(())
}

#[expect(clippy::cast_precision_loss, reason = "a gauge is a float; offsets stay far below 2^53")]
pub(crate) fn record_head_metrics(head: Offset, lag_events: u64) {
    metrics::gauge!("charter_log_head").set(head.get() as f64);
    metrics::gauge!("charter_follow_lag_events").set(lag_events as f64);
}

/// Receives the notifications of other servers. This is only an optimization: without it, the log is still polled.
pub(crate) async fn listen(inner: Arc<EngineState>) {
    if inner.config.follow_every.is_none() {
        return;
    }
    let task = async {
        let mut backoff = Backoff::new(LISTEN_PAUSE_MIN, LISTEN_PAUSE_MAX);
        loop {
            let notifications =
                with_timeout(PAGE_TIMEOUT, "subscribing to new events", inner.store.head_notifications())
                    .await;
            let received = match notifications {
                Ok(notifications) => forward_notifications(&inner.log_follower, notifications).await,
                Err(error) => {
                    tracing::debug!(error = %causes(&error), "no notifications of new events: this server polls");
                    false
                }
            };
            if received {
                backoff.reset();
            }
            sleep(backoff.next_pause()).await;
        }
    };
    inner.stop.run_until_cancelled(task).await;
}

/// Forwards notifications until the connection breaks. Returns whether there were any.
async fn forward_notifications(
    follower: &FollowerSignals,
    mut notifications: Box<dyn HeadNotifications>,
) -> bool {
    let mut received = false;
    while notifications.next().await.is_ok() {
        received = true;
        follower.head_announced.notify_one();
    }
    received
}

/// Notifies the other servers of this server's commits. Several commits may share a notification.
pub(crate) async fn announce(inner: Arc<EngineState>) {
    let mut committed_head = inner.log_follower.committed_head.subscribe();
    let task = async {
        while committed_head.changed().await.is_ok() {
            let head = *committed_head.borrow_and_update();
            let _ = timeout(inner.config.store_wait, inner.store.notify_head(head)).await;
            // Pause to limit the rate of notifications. Each notification is a transaction that wakes every server, and
            // the receivers would merge more frequent notifications anyway.
            let is_alone = inner.servers.is_alone();
            sleep(if is_alone { NOTIFICATION_INTERVAL_ALONE } else { NOTIFICATION_INTERVAL_MIN }).await;
        }
    };
    inner.stop.run_until_cancelled(task).await;
}
