//! Why a batch failed, and what that means for its callers and for the readiness of the server.

use crate::{engine_state::EngineState, health::NotReady, load::LoadError};
use charter_store::{StoreError, causes};

pub(super) enum BatchError {
    Store(StoreError),
    Load(LoadError),
    /// Other servers hold the lock on the head for too long. The store answers, so it has not failed.
    Locked,
    /// The commit reported an error, and its outcome can't be found out.
    Unknown,
    #[cfg(feature = "failpoints")]
    Injected,
}

impl BatchError {
    /// Reports a failure that followed a commit of unknown outcome. The callers must not be told that nothing changed.
    pub(super) fn into_unknown(self, inner: &EngineState) -> Self {
        report_failure(inner, &self);
        Self::Unknown
    }
}

impl From<StoreError> for BatchError {
    fn from(error: StoreError) -> Self {
        Self::Store(error)
    }
}

impl From<LoadError> for BatchError {
    fn from(error: LoadError) -> Self {
        Self::Load(error)
    }
}

/// Logs a failure and updates the readiness. Returns the reason for the callers.
pub(super) fn report_failure(inner: &EngineState, failed: &BatchError) -> &'static str {
    match failed {
        BatchError::Store(StoreError::Damaged(fault)) => {
            inner.health.fail(NotReady::Damaged { offset: fault.offset });
            "the log is damaged"
        }
        BatchError::Store(error) => {
            tracing::error!(error = %causes(&error), code = error.code(), "the database did not accept a write");
            // Mark the store as unavailable, unless it answered by rejecting the batch.
            if !matches!(error, StoreError::Refused(_) | StoreError::HeadMoved { .. }) {
                mark_store_unavailable(inner);
            }
            "the database did not accept the change"
        }
        BatchError::Load(error) => {
            let reason = error.not_ready();
            tracing::error!(error = %causes(&error), "events of other servers can't be read");
            inner.health.fail(reason);
            reason.reason()
        }
        BatchError::Locked => {
            tracing::warn!(waited = ?inner.config.lock_wait, "other servers held the lock on the log for too long");
            metrics::counter!("charter_lock_timeouts_total").increment(1);
            "other servers are writing: try again"
        }
        BatchError::Unknown => {
            inner.log_follower.set_outcome_unknown(true);
            mark_store_unavailable(inner);
            "it is unknown whether the change took effect: check before you repeat it"
        }
        #[cfg(feature = "failpoints")]
        BatchError::Injected => "a test wanted it so",
    }
}

/// A server that polls learns from that whether it is behind. Another one has only this sign.
fn mark_store_unavailable(inner: &EngineState) {
    inner.health.fail(NotReady::StoreUnavailable);
    if inner.config.follow_every.is_none() {
        inner.connectivity.record_failure();
    }
}
