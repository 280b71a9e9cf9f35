//! Bounds work by counting steps. Unlike a time limit, a count gives the same result on every server.

use std::cell::Cell;

/// How many steps some work may take. A step is about as much as a look at one grant.
#[derive(Debug)]
pub struct WorkBudget {
    steps_left: Cell<u64>,
    has_stopped_work: Cell<bool>,
}

impl WorkBudget {
    /// Creates a budget of this many steps.
    pub const fn new(steps: u64) -> Self {
        Self { steps_left: Cell::new(steps), has_stopped_work: Cell::new(false) }
    }

    /// Creates a budget that stops no work.
    pub const fn unlimited() -> Self {
        Self::new(u64::MAX)
    }

    /// Counts steps that have been taken.
    pub(crate) fn spend(&self, steps: u64) {
        self.steps_left.set(self.steps_left.get().saturating_sub(steps));
    }

    /// Asks whether further work may begin. The budget remembers a no.
    pub fn admit_work(&self) -> bool {
        self.has_stopped_work.set(self.steps_left.get() == 0);
        !self.has_stopped_work()
    }

    /// Whether work was left undone. A result that was computed with this budget then says nothing.
    pub const fn has_stopped_work(&self) -> bool {
        self.has_stopped_work.get()
    }
}
