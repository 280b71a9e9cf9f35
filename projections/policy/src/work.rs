//! Bounds work by counting steps. Unlike a time limit, a count gives the same result on every server.
//!
//! The evaluator and the views of the policy count on the thread that calls them, so no guard or query can forget to
//! count. Work that passes its limit is stopped by unwinding to [`within`]. It therefore has no result, and nothing can
//! mistake the end of a budget for a denial or for an empty list. Outside of [`within`], no work is ever stopped.

use std::{
    cell::Cell,
    panic::{AssertUnwindSafe, catch_unwind, resume_unwind},
};

/// What an evaluation costs besides its scopes and entries. A look at one entry is one step.
pub(crate) const STEPS_OF_EVALUATION: u64 = 16;
pub(crate) const STEPS_OF_SCOPE: u64 = 4;
pub(crate) const STEPS_OF_GRANT_VIEW: u64 = 24;
/// What it costs to read anything else, such as a user or an object.
pub(crate) const STEPS_OF_VIEW: u64 = 6;

thread_local! {
    static TAKEN: Cell<u64> = const { Cell::new(0) };
    /// The value of `TAKEN` above which work is stopped.
    static LIMIT: Cell<u64> = const { Cell::new(u64::MAX) };
}

/// Work was stopped because it took more steps than it was allowed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct OutOfSteps;

/// Runs work, and stops it as soon as it has taken more than `steps`. The limit of an enclosing call still holds.
///
/// The work may be stopped at any read of a policy, so it must not leave shared state half changed at such a read.
///
/// # Errors
/// [`OutOfSteps`], if the work was stopped by this limit.
pub fn within<T>(steps: u64, work: impl FnOnce() -> T) -> Result<T, OutOfSteps> {
    let outer_limit = LIMIT.get();
    LIMIT.set(outer_limit.min(TAKEN.get().saturating_add(steps)));
    let result = catch_unwind(AssertUnwindSafe(work));
    LIMIT.set(outer_limit);
    match result {
        Ok(value) => Ok(value),
        Err(cause) if cause.is::<OutOfSteps>() && TAKEN.get() <= outer_limit => Err(OutOfSteps),
        Err(cause) => resume_unwind(cause),
    }
}

/// Counts steps that were taken, and stops the work if they pass its limit.
#[inline]
pub fn count(steps: u64) {
    let taken = TAKEN.get().wrapping_add(steps);
    TAKEN.set(taken);
    if taken > LIMIT.get() {
        stop();
    }
}

#[cold]
#[inline(never)]
fn stop() -> ! {
    // Unwind to `within` with `resume_unwind`, which unlike `panic!` runs no panic hook and prints nothing.
    resume_unwind(Box::new(OutOfSteps))
}

/// Lets the work of the innermost [`within`] run to its end, because it is about to have an effect.
pub fn remove_limit() {
    LIMIT.set(u64::MAX);
}

/// Returns how many steps this thread has taken since it started.
pub fn steps_taken() -> u64 {
    TAKEN.get()
}

/// Returns how many more steps the current work may take.
pub fn steps_left() -> u64 {
    LIMIT.get().saturating_sub(TAKEN.get())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn work_is_stopped_one_step_above_its_limit() {
        assert_eq!(within(10, || count(10)), Ok(()));
        assert_eq!(within(10, || count(11)), Err(OutOfSteps));
        assert!(steps_left() > u64::MAX / 2);
    }

    #[test]
    fn work_ends_at_the_outermost_limit_that_it_has_passed() {
        assert_eq!(within(100, || within(10, || count(50))), Ok(Err(OutOfSteps)));
        assert_eq!(within(10, || within(100, || count(50))), Err(OutOfSteps));
        assert_eq!(within(10, || within(10, || count(50))), Err(OutOfSteps));
    }

    #[test]
    fn panic_is_not_mistaken_for_the_end_of_a_budget() {
        assert!(catch_unwind(|| within(10, || panic!("a bug"))).is_err());
    }
}
