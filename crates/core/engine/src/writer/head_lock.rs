//! Waits for the lock on the head, and tells other servers that hold it from a store that hangs.

use super::failure::BatchError;
use crate::engine_state::EngineState;
use charter_store::{Append, IdempotencyKey, ReadAhead, StoreError};
use std::{
    pin::pin,
    time::{Duration, Instant},
};
use tokio::time::timeout;

/// How often the writer checks whether the store still answers, while it waits for the lock on the head.
const LOCK_CHECK_INTERVAL: Duration = Duration::from_millis(500);

/// Locks the head, with a timeout: other servers may hold the lock, or the store may hang. `keys` are the idempotency
/// keys that the caller will look up.
pub(super) async fn lock_head(
    inner: &EngineState,
    keys: Vec<IdempotencyKey>,
    started_at: Instant,
) -> Result<Box<dyn Append>, BatchError> {
    let reads = ReadAhead { events_after: inner.published.version(), keys };
    loop {
        let requested_at = Instant::now();
        match wait_for_store(inner, started_at, inner.store.append_one_batch(&reads)).await {
            // The store's own, shorter lock timeout expired while another server held the lock. The store still answers
            // polls, so retry until `lock_wait` is used up.
            Err(BatchError::Store(StoreError::Unavailable { .. }))
                if is_lock_contention(inner, requested_at) =>
            {
                if started_at.elapsed() >= inner.config.lock_wait {
                    return Err(BatchError::Locked);
                }
            }
            result => return result,
        }
    }
}

/// Waits for a request that takes the lock.
pub(super) async fn wait_for_store<T>(
    inner: &EngineState,
    started_at: Instant,
    request: impl Future<Output = Result<T, StoreError>>,
) -> Result<T, BatchError> {
    let mut request = pin!(request);
    loop {
        match timeout(LOCK_CHECK_INTERVAL, request.as_mut()).await {
            Ok(result) => return Ok(result?),
            Err(_) if inner.connectivity.is_failing() => {
                let error = StoreError::Unavailable { what: "locking the head", source: None };
                return Err(BatchError::Store(error));
            }
            Err(_) if started_at.elapsed() >= inner.config.lock_wait => return Err(BatchError::Locked),
            Err(_) => {}
        }
    }
}

/// Whether a store that did not give the lock is still available: it waited for the lock, and polls are answered.
fn is_lock_contention(inner: &EngineState, requested_at: Instant) -> bool {
    let polls = inner.config.follow_every.is_some() && inner.connectivity.unavailable_for().is_none();
    polls && requested_at.elapsed() >= LOCK_CHECK_INTERVAL
}
