//! Tells a state that does not fit into its stream from a state that was deleted later. Sending a state that does not
//! fit would push out its own reset again, without an end.

use charter_bus_nats::StreamLimits;
use std::time::{Duration, Instant};

/// Two feeds in one stream can each fit, and still push each other out. Each notices that within this time.
const WATCHED_FOR: Duration = Duration::from_secs(10);
/// A state can shrink, so it is tried again after this time even if the limits are the same.
const RETRY_AFTER: Duration = Duration::from_secs(3_600);

/// The last beginning that this publisher has sent, and what has become of the state after it.
#[derive(Debug)]
pub(super) struct SentState {
    limits: StreamLimits,
    began_at: Instant,
    /// When the last message of the state was stored so far.
    grew_at: Instant,
    progress: Progress,
    is_followed_by_news: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Progress {
    Sending,
    Sent,
    /// The stream has held the beginning together with the whole state.
    Fitted,
    TooLarge,
}

impl SentState {
    pub(super) const fn new(limits: StreamLimits, now: Instant) -> Self {
        Self { limits, began_at: now, grew_at: now, progress: Progress::Sending, is_followed_by_news: false }
    }

    /// Notes the subject's new last message, which any publisher may have sent.
    pub(super) fn note_message(&mut self, is_news: bool, now: Instant) {
        if is_news {
            self.is_followed_by_news = true;
            self.note_caught_up();
        } else if self.progress == Progress::Sending {
            self.grew_at = now;
        }
    }

    pub(super) fn note_caught_up(&mut self) {
        if self.progress == Progress::Sending {
            self.progress = Progress::Sent;
        }
    }

    pub(super) fn note_beginning_found(&mut self) {
        if matches!(self.progress, Progress::Sent | Progress::TooLarge) {
            self.progress = Progress::Fitted;
        }
    }

    /// Decides, after the beginning was lost, whether sending the state again would have the same result.
    pub(super) fn is_too_large(&mut self, limits: StreamLimits, is_full: bool, now: Instant) -> bool {
        let waited = now.duration_since(self.grew_at);
        let was_pushed_out = match self.progress {
            _ if limits != self.limits => false,
            Progress::Sending | Progress::Sent => {
                let sending_time = self.grew_at.duration_since(self.began_at);
                is_full || limits.age_max().is_some_and(|age_max| age_max <= sending_time)
            }
            Progress::Fitted => is_full && !self.is_followed_by_news && waited < WATCHED_FOR,
            Progress::TooLarge => waited < RETRY_AFTER,
        };
        if was_pushed_out {
            self.progress = Progress::TooLarge;
        }
        was_pushed_out
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn is_too_large(state: &mut SentState, is_full: bool, seconds: u64) -> bool {
        state.is_too_large(StreamLimits::default(), is_full, state.began_at + Duration::from_secs(seconds))
    }

    fn new_state() -> SentState {
        SentState::new(StreamLimits::default(), Instant::now())
    }

    fn fitted_state() -> SentState {
        let mut state = new_state();
        state.note_caught_up();
        state.note_beginning_found();
        state
    }

    #[test]
    fn state_that_pushes_out_its_own_reset_is_tried_again_after_an_hour() {
        let mut state = new_state();
        assert!(is_too_large(&mut state, true, 1));
        assert!(is_too_large(&mut state, false, 3_599));
        assert!(!is_too_large(&mut state, true, 3_600));
    }

    #[test]
    fn purged_state_is_sent_again_at_once() {
        assert!(!is_too_large(&mut new_state(), false, 1));
        assert!(!is_too_large(&mut fitted_state(), false, 1));
    }

    #[test]
    fn state_that_later_changes_have_pushed_out_is_sent_again() {
        let mut state = fitted_state();
        state.note_message(true, state.began_at);
        assert!(!is_too_large(&mut state, true, 1));
    }

    #[test]
    fn state_that_another_feed_pushes_out_is_too_large_only_if_that_happens_at_once() {
        assert!(is_too_large(&mut fitted_state(), true, 4));
        assert!(!is_too_large(&mut fitted_state(), true, 60));
    }
}
