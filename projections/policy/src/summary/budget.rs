//! Counts the steps of a comparison, so that it ends at a limit.

use crate::work;

/// Work with fewer steps than this is only being tried, and must be stopped instead of getting a partial result.
const RESERVE_MIN: u64 = 1_000_000;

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
    /// What a comparison leaves of its caller's budget, so that the part that it has found can still be shown.
    reserve: u64,
}

impl Budget {
    pub(crate) fn new(max: u64) -> Self {
        Self {
            spent: 0,
            max,
            reserve: Some(work::steps_left() / 2).filter(|half| *half >= RESERVE_MIN).unwrap_or(0),
        }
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
        if self.spent > self.max || work::steps_left() < self.reserve {
            Err(DiffBound::Steps)
        } else {
            Ok(())
        }
    }
}
