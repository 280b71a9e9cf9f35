//! How the writer treats a command, by what it cost when it was decided before it was queued.

use crate::error::CommandError;
use charter_commands::CHEAP_COMMAND_STEPS;
use charter_policy::{
    Caller,
    work::{self, OutOfSteps},
};
use tokio::runtime::{Handle, RuntimeFlavor};

/// The policy may have grown a little while a command waited.
const GROWN_COMMAND_STEPS: u64 = 3 * CHEAP_COMMAND_STEPS;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Cost {
    Low,
    High,
}

impl Cost {
    /// The writer shares its thread with requests, which move to another thread before costly work begins.
    pub(super) fn run<T>(self, work: impl FnOnce() -> T) -> T {
        if self == Self::High && Handle::current().runtime_flavor() == RuntimeFlavor::MultiThread {
            tokio::task::block_in_place(work)
        } else {
            work()
        }
    }

    /// A user could queue many cheap commands behind a command that makes them all costly. They are sent back, and wait
    /// for the user's turn when they are repeated.
    pub(super) fn limit<T>(self, caller: &Caller, decide: impl FnOnce() -> T) -> Result<T, CommandError> {
        if self == Self::High || caller.user().is_none() {
            return Ok(decide());
        }
        let reason = "the policy changed while the request waited, and nothing was done: try again";
        work::within(GROWN_COMMAND_STEPS, decide).map_err(|OutOfSteps| CommandError::Unavailable { reason })
    }
}
