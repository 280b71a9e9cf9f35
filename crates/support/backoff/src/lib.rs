//! The pause before a retry. It doubles up to a limit. Must not know what is retried.

use std::{
    hash::{BuildHasher, RandomState},
    time::Duration,
};

/// The pauses between the retries of one operation.
#[derive(Debug)]
pub struct Backoff {
    first: Duration,
    max: Duration,
    next: Duration,
}

impl Backoff {
    /// Creates pauses that double from `first` up to `max`.
    pub fn new(first: Duration, max: Duration) -> Self {
        Self { first, max, next: first.min(max) }
    }

    /// Starts again with the first pause, after a success.
    pub fn reset(&mut self) {
        self.next = self.first.min(self.max);
    }

    /// Returns the pause after this many failures in a row, for callers that count them anyway.
    pub fn after_failures(&self, failures: u32) -> Duration {
        self.first.saturating_mul(2_u32.saturating_pow(failures)).min(self.max)
    }

    /// Returns the next pause.
    pub fn next_pause(&mut self) -> Duration {
        let pause = self.next;
        self.next = pause.saturating_mul(2).min(self.max);
        pause
    }

    /// Returns the next pause. Half of it is random, so that many clients don't reconnect at the same time.
    pub fn next_random_pause(&mut self) -> Duration {
        let full = self.next_pause();
        // The keys of a hasher are random enough to spread pauses. No secret depends on them.
        let chance = RandomState::new().hash_one(()) % 1_000;
        let half = full / 2;
        half + half.mul_f64(f64::from(u32::try_from(chance).unwrap_or(0)) / 1_000.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pauses_double_up_to_the_limit_and_can_be_reset() {
        let first = Duration::from_millis(100);
        let max = Duration::from_millis(350);
        let mut backoff = Backoff::new(first, max);
        for full in [100, 200, 350, 350] {
            let wait = backoff.next_random_pause();
            assert!(
                wait >= Duration::from_millis(full / 2) && wait <= Duration::from_millis(full),
                "{wait:?}"
            );
        }
        backoff.reset();
        assert!(backoff.next_random_pause() <= first);
    }
}
