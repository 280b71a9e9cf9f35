//! Compares what users are allowed to do in two states: [`Policy::diff`], run on blocking threads, a few at a time.
//! Must not check whether the caller is allowed to compare.

use crate::{as_of::HistoricalPolicy, control::ControlPlane};
use charter_commands::Allowance;
use charter_engine::{BlockingError, BlockingPool, ClientKey};
use charter_events::Timestamp;
use charter_policy::{Caller, Diff, DiffBounds, DiffFilter, DiffRow, Policy, work};
use std::sync::Arc;

/// The most steps that one comparison takes: about a second of one processor.
pub const DIFF_STEPS_MAX: u64 = 10_000_000;
/// The most steps for the lines of one summary: a few seconds of one processor.
pub const SUMMARY_STEPS_MAX: u64 = 15_000_000;
/// How many comparisons run at the same time.
const CONCURRENT_DIFFS_MAX: usize = 2;
/// How many comparisons wait in the queue.
const QUEUED_DIFFS_MAX: usize = 64;

/// A policy, and the time to evaluate it at.
pub type PolicyAt = (Arc<Policy>, Timestamp);

#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum DiffError {
    /// Too many comparisons are running (503). Try again later.
    #[error("too many comparisons are running")]
    Busy,
    /// The comparison takes more work than its caller may ask for (422).
    #[error("the comparison takes too much work")]
    TooCostly,
    /// The comparison failed (500).
    #[error("the versions can't be compared")]
    Failed,
}

/// Creates the pool that limits how many comparisons run at the same time.
pub(crate) fn pool() -> BlockingPool {
    BlockingPool::new(CONCURRENT_DIFFS_MAX, QUEUED_DIFFS_MAX)
}

impl ControlPlane {
    /// Returns the newest policy, its head, and the time to evaluate questions at. All three are of one version,
    /// whatever is appended meanwhile.
    pub fn current(&self) -> HistoricalPolicy {
        let state = self.state();
        let now = self.now().max(state.head.recorded_at);
        HistoricalPolicy { policy: Arc::clone(&state.policy), now, head: state.head }
    }

    /// Runs [`Policy::diff`] with at most this many rows and [`DIFF_STEPS_MAX`] steps. Waits for a free thread, with a
    /// timeout; callers take turns.
    ///
    /// # Errors
    /// [`DiffError`].
    pub async fn diff(
        &self,
        client: ClientKey,
        before: PolicyAt,
        after: PolicyAt,
        filter: DiffFilter,
        rows_max: usize,
    ) -> Result<Diff, DiffError> {
        self.diff_where(client, before, after, filter, rows_max, |_| true).await
    }

    /// Runs [`Policy::diff_where`] with the same limits. Of the decisions that changed, returns those that `keep`
    /// accepts.
    ///
    /// # Errors
    /// [`DiffError`].
    pub async fn diff_where(
        &self,
        client: ClientKey,
        before: PolicyAt,
        after: PolicyAt,
        filter: DiffFilter,
        rows_max: usize,
        keep: impl Fn(&DiffRow) -> bool + Send + 'static,
    ) -> Result<Diff, DiffError> {
        let bounds = DiffBounds { rows_max, steps_max: DIFF_STEPS_MAX };
        let (policy_before, time_before) = before;
        let (policy_after, time_after) = after;
        let compare =
            move || policy_before.diff_where(time_before, &policy_after, time_after, &filter, bounds, &keep);
        self.run_comparison(client, compare).await
    }

    /// Runs any comparison of states, such as [`Policy::summarize`], on one of the threads for them, and within the
    /// allowance of the client.
    ///
    /// # Errors
    /// [`DiffError`].
    pub async fn run_comparison<T: Send + 'static>(
        &self,
        client: ClientKey,
        compare: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, DiffError> {
        let allowance = match client {
            ClientKey::User(user) | ClientKey::ChangesOf(user) => {
                Allowance::of(&self.policy(), &Caller::of(user), self.now())
            }
            ClientKey::Address(_) | ClientKey::Unidentified => Allowance::Large,
        };
        let bounded =
            move || work::within(allowance.query_steps(), compare).map_err(|_| DiffError::TooCostly);
        let compared = self.inner.diffs.run(client, self.config().version_wait, bounded).await;
        compared.map_err(|error| match error {
            BlockingError::Busy => DiffError::Busy,
            BlockingError::Failed(error) => {
                tracing::error!(%error, "two versions can't be compared");
                DiffError::Failed
            }
        })?
    }
}
