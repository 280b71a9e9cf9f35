//! When the next whole pass is due, and what the running pass is for.

use crate::{metrics, schedule::Age};
use std::time::{Duration, Instant};

/// How long a pass waits after a failed beginning, and the least time between two passes that were asked for.
const AGAIN_AFTER: Duration = Duration::from_secs(5);

#[derive(Clone, Copy)]
enum State {
    Due(Instant),
    Surveying,
    Running,
}

pub(super) struct Passes {
    state: State,
    /// When the last pass began.
    began_at: Instant,
    /// Whether something has happened since then that only a pass repairs.
    is_asked_for: bool,
    /// Whether the running pass was expected to repair something.
    was_asked_for: bool,
    has_failed: bool,
    /// The marks that only a pass takes care of, for the next pass and for the running pass.
    marks_for_next: Vec<i64>,
    marks_for_running: Vec<i64>,
    /// Since when Charter may lack a change that only the next pass finds, or only the running pass.
    owed_by_next: Option<Age>,
    owed_by_running: Option<Age>,
    /// The counter at the beginning of the running pass, and of the last pass that has ended.
    running_from: Option<u64>,
    ended_from: Option<u64>,
}

impl Passes {
    pub(super) fn new() -> Self {
        Self {
            state: State::Due(Instant::now()),
            began_at: Instant::now(),
            is_asked_for: true,
            was_asked_for: true,
            has_failed: false,
            marks_for_next: Vec::new(),
            marks_for_running: Vec::new(),
            owed_by_next: None,
            owed_by_running: None,
            running_from: None,
            ended_from: None,
        }
    }

    pub(super) const fn ask(&mut self) {
        self.is_asked_for = true;
    }

    /// Asks for a pass without which Charter is not current.
    pub(super) fn require(&mut self, age: Age, mark: Option<i64>) {
        self.ask();
        self.owed_by_next = Some(self.owed_by_next.map_or(age, |earlier| earlier.oldest(age)));
        self.marks_for_next.extend(mark);
    }

    pub(super) fn owed(&self) -> impl Iterator<Item = Age> {
        self.owed_by_running.into_iter().chain(self.owed_by_next)
    }

    pub(super) const fn owed_by_running(&self) -> Option<Age> {
        self.owed_by_running
    }

    pub(super) const fn ended_from(&self) -> Option<u64> {
        self.ended_from
    }

    pub(super) fn is_due(&self) -> bool {
        let State::Due(at) = self.state else { return false };
        at <= Instant::now() || (self.is_asked_for && self.began_at.elapsed() >= AGAIN_AFTER)
    }

    pub(super) const fn is_running(&self) -> bool {
        matches!(self.state, State::Running)
    }

    /// Whether marks should have left nothing for the running pass to repair.
    pub(super) const fn expects_no_repair(&self) -> bool {
        self.is_running() && !self.was_asked_for && !self.is_asked_for
    }

    pub(super) fn begin_survey(&mut self, counter: Option<u64>) {
        self.running_from = counter;
        self.owed_by_running = self.owed().reduce(Age::oldest);
        self.owed_by_next = None;
        self.state = State::Surveying;
        self.began_at = Instant::now();
        self.was_asked_for = std::mem::take(&mut self.is_asked_for);
        self.has_failed = false;
        self.marks_for_running.append(&mut self.marks_for_next);
    }

    pub(super) fn end_survey(&mut self, has_succeeded: bool) {
        self.is_asked_for |= self.was_asked_for && !has_succeeded;
        self.state = if has_succeeded { State::Running } else { State::Due(Instant::now() + AGAIN_AFTER) };
    }

    pub(super) const fn note_failure(&mut self) {
        self.has_failed = true;
    }

    /// Ends the running pass, and returns the marks that it has taken care of. Its failed jobs are repeated apart.
    pub(super) fn end(&mut self, every: Duration, faults: usize) -> Vec<i64> {
        let milliseconds = self.began_at.elapsed().as_millis();
        if self.has_failed {
            tracing::warn!(
                milliseconds,
                faults,
                "a whole pass has ended, and its failed comparisons are repeated"
            );
        } else {
            tracing::info!(milliseconds, faults, "everything was compared");
            metrics::note_pass();
        }
        self.state = State::Due(self.began_at + every);
        self.owed_by_running = None;
        self.ended_from = self.running_from;
        std::mem::take(&mut self.marks_for_running)
    }
}
