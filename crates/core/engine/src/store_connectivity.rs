//! Tracks when this server last had the whole log, and whether its answers are still current enough.
//!
//! Uses the boot-time clock, so changing the system clock has no effect.

use crate::boot_time::BootInstant;
use charter_store::StoreError;
use std::{
    sync::atomic::{AtomicBool, AtomicU64, Ordering},
    time::Duration,
};
use tokio::time::timeout;

/// Later than any failure.
const NOT_FAILING: u64 = u64::MAX;

/// How current the answers of a server are.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Freshness {
    /// Answers are as new as the log, apart from the short delay of following it.
    Fresh,
    /// The store is unavailable, so events that other servers appended since are missing. Questions are still answered,
    /// and the answers are marked as stale.
    Stale {
        /// For how long the store has been unavailable.
        seconds: u64,
    },
    /// The store has been unavailable for too long, or has lost events. Questions are refused (503 `unavailable`).
    TooStale {
        /// For how long the store has been unavailable.
        seconds: u64,
    },
}

/// When this server last had the whole log, and since when reading it fails.
pub(crate) struct StoreConnectivity {
    created_at: BootInstant,
    /// The time of the last contact, since `created_at`.
    last_contact_millis: AtomicU64,
    /// The time of the first failure after that, on the same scale, or [`NOT_FAILING`].
    failing_since: AtomicU64,
    /// A follower without contact for longer than this is stale, even if no failure was seen. None if only one server
    /// can write.
    silence_max: Option<Duration>,
    /// Whether the log has lost events that this server never had. No contact brings them back.
    has_lost_events: AtomicBool,
}

impl StoreConnectivity {
    pub(crate) fn new(silence_max: Option<Duration>) -> Self {
        Self {
            created_at: BootInstant::now(),
            last_contact_millis: AtomicU64::new(0),
            failing_since: AtomicU64::new(NOT_FAILING),
            silence_max,
            has_lost_events: AtomicBool::new(false),
        }
    }

    pub(crate) fn record_lost_events(&self) {
        self.has_lost_events.store(true, Ordering::Relaxed);
    }

    /// Records that this server had the whole log at this time.
    pub(crate) fn record_contact(&self, as_of: BootInstant) {
        let millis = as_of.since(self.created_at).as_millis();
        self.last_contact_millis.fetch_max(u64::try_from(millis).unwrap_or(u64::MAX), Ordering::Relaxed);
        self.failing_since.store(NOT_FAILING, Ordering::SeqCst);
    }

    /// Records that the store could not be reached, or the log not followed.
    pub(crate) fn record_failure(&self) {
        self.failing_since.fetch_min(self.millis(), Ordering::SeqCst);
    }

    pub(crate) fn is_failing(&self) -> bool {
        self.failing().is_some()
    }

    /// Returns for how long there has been no contact. None while there is.
    pub(crate) fn unavailable_for(&self) -> Option<Duration> {
        let age = |millis| Duration::from_millis(self.millis().saturating_sub(millis));
        let last = self.last_contact_millis.load(Ordering::Relaxed);
        let since = match (self.failing(), self.silence_max) {
            // With a single server, measure from the first failure instead of the last contact. No other server writes,
            // so the state was current until the store failed.
            (failing, None) => failing?,
            (Some(_), Some(_)) => last,
            (None, Some(max)) if age(last) > max => last,
            (None, Some(_)) => return None,
        };
        Some(age(since))
    }

    pub(crate) fn freshness(&self, stale_max: Duration) -> Freshness {
        match self.unavailable_for() {
            duration if self.has_lost_events.load(Ordering::Relaxed) => {
                Freshness::TooStale { seconds: duration.unwrap_or_default().as_secs() }
            }
            None => Freshness::Fresh,
            Some(duration) if duration < stale_max => Freshness::Stale { seconds: duration.as_secs() },
            Some(duration) => Freshness::TooStale { seconds: duration.as_secs() },
        }
    }

    fn failing(&self) -> Option<u64> {
        Some(self.failing_since.load(Ordering::SeqCst)).filter(|since| *since != NOT_FAILING)
    }

    fn millis(&self) -> u64 {
        u64::try_from(self.created_at.elapsed().as_millis()).unwrap_or(u64::MAX)
    }
}

/// Waits for an answer of the store, up to a timeout.
///
/// # Errors
/// The error of the store, or [`StoreError::Unavailable`] after the timeout.
pub async fn with_timeout<T>(
    wait: Duration,
    what: &'static str,
    answer: impl Future<Output = Result<T, StoreError>>,
) -> Result<T, StoreError> {
    timeout(wait, answer).await.unwrap_or(Err(StoreError::Unavailable { what, source: None }))
}

#[cfg(test)]
mod tests {
    use super::*;

    const LONG: Duration = Duration::from_secs(1_000);

    #[test]
    fn only_server_is_stale_only_while_its_store_fails() {
        let connectivity = StoreConnectivity::new(None);
        assert_eq!(connectivity.freshness(Duration::ZERO), Freshness::Fresh);
        connectivity.record_failure();
        assert!(matches!(connectivity.freshness(LONG), Freshness::Stale { .. }));
        assert!(matches!(connectivity.freshness(Duration::ZERO), Freshness::TooStale { .. }));
        connectivity.record_contact(BootInstant::now());
        assert_eq!(connectivity.freshness(Duration::ZERO), Freshness::Fresh);
    }

    #[test]
    fn follower_without_contact_is_stale_without_a_failure() {
        let connectivity = StoreConnectivity::new(Some(Duration::ZERO));
        std::thread::sleep(Duration::from_millis(2));
        assert!(!connectivity.is_failing());
        assert!(matches!(connectivity.freshness(LONG), Freshness::Stale { .. }));
        let patient = StoreConnectivity::new(Some(LONG));
        assert_eq!(patient.freshness(Duration::ZERO), Freshness::Fresh);
    }
}
