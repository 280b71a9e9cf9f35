//! Two helpers for shared state.

use charter_deploy_bucket::Error;
use std::{
    sync::{Mutex, MutexGuard, PoisonError},
    time::Duration,
};

/// No holder of these locks leaves its value half changed, so a panic elsewhere does not spread.
pub(crate) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Counts a bucket that takes too long as unavailable.
pub(crate) async fn within<T>(
    limit: Duration,
    work: impl Future<Output = Result<T, Error>>,
) -> Result<T, Error> {
    let late = |_| Error::Unavailable(format!("it did not answer within {limit:?}"));
    tokio::time::timeout(limit, work).await.map_err(late)?
}
