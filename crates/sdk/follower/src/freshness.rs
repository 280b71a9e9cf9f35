//! How old the state is: the time since the server last confirmed it, and the limit for decisions. Must not know how
//! events arrive.
//!
//! Only the server's head and its hash confirm the state. Messages on a stream prove neither that they are complete nor
//! that they come from the log.

use crate::error::{StaleError, StoppedError};
use charter_events::{Hash, Head, Offset};
use std::{
    collections::VecDeque,
    sync::{
        OnceLock,
        atomic::{AtomicI64, Ordering},
    },
    time::{Duration, Instant},
};

/// How many of the last events' hashes are kept.
const HASHES_MAX: usize = 8_192;

/// When the state was last confirmed, and whether the follower has stopped.
pub(crate) struct Freshness {
    started: Instant,
    /// In milliseconds since `started`; may be negative.
    confirmed_at: AtomicI64,
    max: Option<Duration>,
    stopped: OnceLock<StoppedError>,
}

impl Freshness {
    /// Creates the state before the first confirmation.
    pub(crate) fn new(max: Option<Duration>) -> Self {
        Self {
            started: Instant::now(),
            confirmed_at: AtomicI64::new(i64::MIN / 2),
            max,
            stopped: OnceLock::new(),
        }
    }

    /// Records that the state equalled the server's when its head was requested. If the server itself was `stale`, that
    /// time lies further back.
    pub(crate) fn confirm(&self, requested_at: Instant, stale: Duration) {
        let confirmed_at =
            millis(requested_at.saturating_duration_since(self.started)).saturating_sub(millis(stale));
        // A thread that sees the confirmation also sees the confirmed state.
        self.confirmed_at.fetch_max(confirmed_at, Ordering::Release);
    }

    /// Records why the follower stopped. Returns `false` if there is an earlier reason, which is kept.
    pub(crate) fn stop(&self, stopped: StoppedError) -> bool {
        self.stopped.set(stopped).is_ok()
    }

    pub(crate) fn stopped(&self) -> Option<&StoppedError> {
        self.stopped.get()
    }

    /// Returns the time since the last confirmation.
    pub(crate) fn age(&self) -> Duration {
        let now = millis(self.started.elapsed());
        let age = now.saturating_sub(self.confirmed_at.load(Ordering::Acquire));
        Duration::from_millis(u64::try_from(age).unwrap_or(0))
    }

    /// Fails if the state is too old for decisions, or if the follower has stopped.
    pub(crate) fn check(&self) -> Result<(), StaleError> {
        if let Some(stopped) = self.stopped() {
            return Err(StaleError::Stopped(stopped.clone()));
        }
        let age = self.age();
        match self.max {
            Some(max) if age > max => Err(StaleError::Stale { age, max }),
            _ => Ok(()),
        }
    }
}

fn millis(duration: Duration) -> i64 {
    i64::try_from(duration.as_millis()).unwrap_or(i64::MAX / 4)
}

/// The hashes of recent events, for comparison with a server whose log is shorter.
pub(crate) struct RecentHashes(VecDeque<(Offset, Hash)>);

impl RecentHashes {
    pub(crate) fn new(head: Head) -> Self {
        Self(VecDeque::from([(head.offset, head.hash)]))
    }

    pub(crate) fn push(&mut self, head: Head) {
        if self.0.len() >= HASHES_MAX {
            self.0.pop_front();
        }
        self.0.push_back((head.offset, head.hash));
    }

    /// Removes the hashes after an offset.
    pub(crate) fn truncate(&mut self, offset: Offset) {
        while self.0.back().is_some_and(|(last, _)| *last > offset) {
            self.0.pop_back();
        }
    }

    /// Returns the hash of the event at an offset, if it is still kept.
    pub(crate) fn hash(&self, offset: Offset) -> Option<Hash> {
        let index = self.0.binary_search_by_key(&offset, |(known, _)| *known).ok()?;
        self.0.get(index).map(|(_, hash)| *hash)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LONG: Duration = Duration::from_secs(1_000);

    #[test]
    fn state_is_stale_until_the_server_confirms_it() {
        let freshness = Freshness::new(Some(LONG));
        assert!(matches!(freshness.check(), Err(StaleError::Stale { .. })));
        freshness.confirm(Instant::now(), LONG * 2);
        assert!(
            matches!(freshness.check(), Err(StaleError::Stale { age, max }) if age >= LONG * 2 && max == LONG)
        );
        freshness.confirm(Instant::now(), Duration::ZERO);
        assert_eq!(freshness.check(), Ok(()));
        // An older confirmation changes nothing.
        freshness.confirm(Instant::now(), LONG * 2);
        assert_eq!(freshness.check(), Ok(()));
    }

    #[test]
    fn without_a_limit_only_a_stop_prevents_decisions() {
        let freshness = Freshness::new(None);
        assert_eq!(freshness.check(), Ok(()));
        let stopped = StoppedError::Fork { offset: Offset::ZERO };
        assert!(freshness.stop(stopped.clone()));
        assert!(!freshness.stop(StoppedError::Fork { offset: Offset::ZERO.plus(1).unwrap() }));
        assert_eq!(freshness.check(), Err(StaleError::Stopped(stopped)));
    }

    #[test]
    fn only_recent_hashes_are_kept() {
        let head = |number: usize| Head {
            log_id: charter_events::LogId::from_u128(1),
            offset: Offset::new(number as u64).unwrap(),
            hash: Hash::new([u8::try_from(number % 251).unwrap(); 32]),
            recorded_at: charter_events::Timestamp::MIN,
        };
        let mut known = RecentHashes::new(head(7));
        (8..=HASHES_MAX + 10).for_each(|number| known.push(head(number)));
        let hash = |known: &RecentHashes, number| known.hash(head(number).offset);
        assert_eq!(hash(&known, 10), None);
        assert_eq!(hash(&known, 11), Some(head(11).hash));
        assert_eq!(hash(&known, HASHES_MAX + 10), Some(head(HASHES_MAX + 10).hash));
        known.truncate(head(20).offset);
        assert_eq!((hash(&known, 20), hash(&known, 21)), (Some(head(20).hash), None));
    }
}
