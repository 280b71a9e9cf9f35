//! Limits the work of checking what users other than the caller hold.
//!
//! A user can make the check of their own access costly. That must not use up the budget of the caller, or change the
//! result for any other user. So each checked user has a budget of their own.

use charter_events::UserId;
use charter_policy::work::{self, OutOfSteps};
use std::collections::BTreeMap;

pub(crate) struct UserBudgets {
    steps_per_user: u64,
    steps_taken: BTreeMap<UserId, u64>,
}

impl UserBudgets {
    pub(crate) const fn new(steps_per_user: u64) -> Self {
        Self { steps_per_user, steps_taken: BTreeMap::new() }
    }

    pub(crate) fn check<T>(&mut self, user: UserId, check: impl FnOnce() -> T) -> Result<T, OutOfSteps> {
        let taken = self.steps_taken.entry(user).or_default();
        let steps_left = self.steps_per_user.checked_sub(*taken).ok_or(OutOfSteps)?;
        let before = work::steps_taken();
        let checked = work::within(steps_left, check);
        *taken += work::steps_taken() - before;
        checked
    }
}
