//! Estimates how long a generation needs to reach the head of the log, and keeps that estimate in its operation.

use crate::targets::generation_of;
use charter_store::{Operation, OperationState};
use serde::Deserialize;
use std::{
    collections::VecDeque,
    time::{Duration, Instant},
};

/// The speed is measured over about this long, so that the estimate follows the load of the server.
const WINDOW: Duration = Duration::from_secs(60);

/// The current step of an operation on a projection, with its estimate.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
pub struct BuildProgress {
    /// The step, as text for people.
    pub step: String,
    /// How long the step will still take.
    pub seconds_left: Option<u64>,
}

impl BuildProgress {
    /// Returns the progress of an operation on a projection, if an estimate was stored with its step.
    pub fn from_operation(operation: &Operation) -> Option<Self> {
        generation_of(operation)?;
        let stored: Self = serde_json::from_str(&operation.detail).ok()?;
        let is_running = operation.state == OperationState::Running;
        Some(Self { seconds_left: stored.seconds_left.filter(|_| is_running), ..stored })
    }

    /// Returns the detail of the operation. The estimate has no column, because older releases share the table.
    pub(crate) fn into_detail(self) -> String {
        match self.seconds_left {
            Some(seconds) => serde_json::json!({"step": self.step, "seconds_left": seconds}).to_string(),
            None => self.step,
        }
    }
}

#[derive(Clone, Copy)]
struct Sample {
    at: Instant,
    events_behind: u64,
}

/// Measures how fast a generation gains on the head of the log, which moves too.
#[derive(Default)]
pub(crate) struct Estimator {
    samples: VecDeque<Sample>,
}

impl Estimator {
    /// Adds a measurement, and returns the seconds that are left. `None` if the generation has not gained on the head.
    pub(crate) fn seconds_left(&mut self, now: Instant, events_behind: u64) -> Option<u64> {
        while self.samples.get(1).is_some_and(|second| now.duration_since(second.at) >= WINDOW) {
            self.samples.pop_front();
        }
        self.samples.push_back(Sample { at: now, events_behind });
        let first = self.samples.front()?;
        let gained = first.events_behind.checked_sub(events_behind)?;
        let elapsed_millis = now.duration_since(first.at).as_millis();
        let millis_left = (elapsed_millis * u128::from(events_behind)).checked_div(u128::from(gained))?;
        u64::try_from(millis_left.div_ceil(1_000)).ok()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn estimate_follows_the_recent_speed_and_is_absent_without_a_gain() {
        let began = Instant::now();
        let mut estimator = Estimator::default();
        let mut left = |seconds, behind| estimator.seconds_left(began + Duration::from_secs(seconds), behind);
        assert_eq!(left(0, 10_000), None);
        assert_eq!(left(10, 9_000), Some(90));
        assert_eq!(left(110, 8_000), Some(800));
        assert_eq!(left(210, 8_500), None);
    }
}
