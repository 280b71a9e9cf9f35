//! The bucket of an application under a limit that the operator has set. Questions and changes share the limit, but
//! changes come first: a change may overdraw the bucket, and later questions wait until that is paid back. So an
//! application can take access away however many questions it asks. The buckets of `governor` can't be overdrawn.

use crate::config::RateLimit;
use std::time::{Duration, Instant};

/// Each request moves the time at which the bucket is full again.
#[derive(Debug, Clone, Copy)]
pub(super) struct ApplicationBucket {
    /// This time counts all requests, and limits the questions.
    full_at: Instant,
    /// This time counts only the changes, and limits them.
    full_for_changes_at: Instant,
}

impl ApplicationBucket {
    pub(super) const fn full(now: Instant) -> Self {
        Self { full_at: now, full_for_changes_at: now }
    }

    pub(super) fn is_full(&self, now: Instant) -> bool {
        self.full_at <= now
    }

    /// Returns how many more questions may follow at once, or else how long to wait.
    pub(super) fn take_question(&mut self, limit: RateLimit, now: Instant) -> Result<u32, Duration> {
        take(&mut self.full_at, limit, now)
    }

    /// Returns how many more changes may follow at once, or else how long to wait.
    pub(super) fn take_change(&mut self, limit: RateLimit, now: Instant) -> Result<u32, Duration> {
        let remaining = take(&mut self.full_for_changes_at, limit, now)?;
        self.full_at = self.full_at.max(now) + interval(limit);
        Ok(remaining)
    }
}

/// Returns the time in which the bucket gains room for one request.
fn interval(limit: RateLimit) -> Duration {
    (Duration::from_secs(1) / limit.per_second.get()).max(Duration::from_nanos(1))
}

fn take(full_at: &mut Instant, limit: RateLimit, now: Instant) -> Result<u32, Duration> {
    let interval = interval(limit);
    let capacity = interval * limit.burst.get();
    let used = full_at.saturating_duration_since(now) + interval;
    let free = capacity.checked_sub(used).ok_or_else(|| used.saturating_sub(capacity))?;
    *full_at = now + used;
    Ok(u32::try_from(free.as_nanos() / interval.as_nanos()).unwrap_or(u32::MAX))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[derive(Debug, Default, PartialEq)]
    struct Accepted {
        questions: u32,
        changes: u32,
    }

    /// For 100 seconds, sends a question every millisecond and changes at an interval. The limit is 100 a second.
    fn flood(milliseconds_between_changes: u64) -> Accepted {
        let limit = RateLimit::new(100, 200).unwrap();
        let start = Instant::now();
        let mut bucket = ApplicationBucket::full(start);
        let mut accepted = Accepted::default();
        for millisecond in 1..=100_000 {
            let now = start + Duration::from_millis(millisecond);
            accepted.questions += u32::from(bucket.take_question(limit, now).is_ok());
            if millisecond % milliseconds_between_changes == 0 {
                accepted.changes += u32::from(bucket.take_change(limit, now).is_ok());
            }
        }
        accepted
    }

    #[test]
    fn questions_alone_get_the_whole_limit() {
        assert_eq!(flood(u64::MAX), Accepted { questions: 10_199, changes: 0 });
    }

    #[test]
    fn changes_pass_a_flood_of_questions_which_get_the_rest_of_the_limit() {
        assert_eq!(flood(25), Accepted { questions: 6_200, changes: 4_000 });
    }

    #[test]
    fn changes_have_the_limit_too() {
        let accepted = flood(1);
        assert_eq!(accepted.changes, 10_199);
        assert!(accepted.questions <= 200, "{accepted:?}");
    }

    #[test]
    fn refusal_names_the_time_until_the_next_request_fits() {
        let limit = RateLimit::new(1, 2).unwrap();
        let now = Instant::now();
        let mut bucket = ApplicationBucket::full(now);
        assert_eq!([bucket.take_question(limit, now), bucket.take_question(limit, now)], [Ok(1), Ok(0)]);
        assert_eq!(bucket.take_change(limit, now), Ok(1));
        assert_eq!(bucket.take_question(limit, now), Err(Duration::from_secs(2)));
        assert_eq!(bucket.take_question(limit, now + Duration::from_secs(2)), Ok(0));
    }
}
