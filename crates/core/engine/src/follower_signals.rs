//! The signals between the task that follows the log, and those who wait for it or wake it.

use charter_events::{Head, Offset};
use std::{
    sync::{
        Mutex, PoisonError,
        atomic::{AtomicBool, AtomicU64, Ordering},
    },
    time::{Duration, Instant},
};
use tokio::sync::{Notify, watch};

/// The shortest time between two attempts to lock the head of a store that had failed.
const HEAD_CHECK_INTERVAL_MIN: Duration = Duration::from_millis(500);

/// The numbers of the last rounds that have ended.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct RoundProgress {
    /// The last round that ended.
    pub(crate) completed: u64,
    /// The last round that succeeded.
    pub(crate) succeeded: u64,
}

/// The signals between the follower's task and its callers.
pub(crate) struct FollowerSignals {
    /// A caller needs the current log.
    pub(crate) poll_requested: Notify,
    /// Another server reported a new head.
    pub(crate) head_announced: Notify,
    /// The number of the last round that started …
    pub(crate) rounds_started: AtomicU64,
    /// … and of those that have ended.
    pub(crate) progress: watch::Sender<RoundProgress>,
    /// Whether the log may hold a batch of this server that is not published.
    pub(crate) outcome_unknown: AtomicBool,
    /// The store answers, but a write had failed: the writer must lock the head to find out whether writing works
    /// again.
    pub(crate) head_check_requested: Notify,
    pub(crate) last_head_check: Mutex<Option<Instant>>,
    /// The head after this server's last commit.
    pub(crate) committed_head: watch::Sender<Offset>,
    /// The head that the writer is about to publish.
    writers_head: Mutex<Option<Head>>,
}

impl FollowerSignals {
    pub(crate) fn new() -> Self {
        Self {
            poll_requested: Notify::new(),
            head_announced: Notify::new(),
            rounds_started: AtomicU64::new(0),
            progress: watch::Sender::new(RoundProgress::default()),
            outcome_unknown: AtomicBool::new(false),
            head_check_requested: Notify::new(),
            last_head_check: Mutex::new(None),
            committed_head: watch::Sender::new(Offset::ZERO),
            writers_head: Mutex::new(None),
        }
    }

    /// Makes the task poll the log at once.
    pub(crate) fn request_poll(&self) {
        self.poll_requested.notify_one();
    }

    /// Says that the writer will publish this head, so the task need not read and apply the same events.
    pub(crate) fn expect_from_writer(&self, head: Head) {
        *self.writers_head.lock().unwrap_or_else(PoisonError::into_inner) = Some(head);
    }

    pub(crate) fn is_expected_from_writer(&self, head: Head) -> bool {
        *self.writers_head.lock().unwrap_or_else(PoisonError::into_inner) == Some(head)
    }

    /// Reports a durable commit, so that the other servers are notified of it.
    pub(crate) fn report_commit(&self, head: Offset) {
        self.committed_head.send_replace(head);
    }

    /// Whether the head may be locked again to check the store. If so, the pause starts again.
    pub(crate) fn is_head_check_due(&self) -> bool {
        let mut last = self.last_head_check.lock().unwrap_or_else(PoisonError::into_inner);
        let is_due = last.is_none_or(|last| last.elapsed() >= HEAD_CHECK_INTERVAL_MIN);
        if is_due {
            *last = Some(Instant::now());
        }
        is_due
    }

    /// Sets whether the outcome of a commit is unknown.
    pub(crate) fn set_outcome_unknown(&self, outcome_unknown: bool) {
        self.outcome_unknown.store(outcome_unknown, Ordering::Relaxed);
    }
}
