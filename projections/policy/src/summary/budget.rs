//! Counts the steps of a comparison, so that it ends at a limit.

/// Which limit ended a comparison early.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DiffBound {
    /// There are more rows.
    Rows,
    /// There was more to compare.
    Steps,
}

/// The number of steps taken, and their limit.
#[derive(Debug)]
pub(crate) struct Budget {
    spent: u64,
    max: u64,
}

impl Budget {
    pub(crate) const fn new(max: u64) -> Self {
        Self { spent: 0, max }
    }

    pub(super) const fn max(&self) -> u64 {
        self.max
    }

    pub(crate) const fn spent(&self) -> u64 {
        self.spent
    }

    /// Counts steps. Returns an error if they exceed the limit.
    pub(crate) fn spend(&mut self, steps: usize) -> Result<(), DiffBound> {
        self.spent = self.spent.saturating_add(steps as u64);
        if self.spent > self.max { Err(DiffBound::Steps) } else { Ok(()) }
    }
}
