//! Limits the cost of a comparison: the grants, members, scopes and decisions that it examines. Public names such as
//! `steps_max` call this cost "steps", but it is counted separately from the steps of [`crate::work`].

use crate::work;

/// The smallest reserve, in steps of [`work`]. A caller with a smaller budget is only trying whether the work is cheap.
/// It gets no reserve, so that its work is stopped instead of returning a partial result.
const RESERVE_MIN: u64 = 1_000_000;

/// Which limit ended a comparison early.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DiffBound {
    /// There are more rows.
    Rows,
    /// There was more to compare.
    Steps,
}

/// The cost of a comparison so far, and its limit.
#[derive(Debug)]
pub(crate) struct Budget {
    spent: u64,
    max: u64,
    /// The steps of [`work`] that a comparison leaves to its caller, so that a partial result can still be shown.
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

    /// Adds to the cost. Returns an error if the cost exceeds its limit, or the caller's reserve is reached.
    pub(crate) fn spend(&mut self, cost: usize) -> Result<(), DiffBound> {
        self.spent = self.spent.saturating_add(cost as u64);
        if self.spent > self.max || work::steps_left() < self.reserve {
            Err(DiffBound::Steps)
        } else {
            Ok(())
        }
    }
}
