//! How much costly work runs at the same time.

use charter_control::BlockingPool;
use std::{num::NonZero, thread::available_parallelism};

/// How many users can have their whole share at the same time.
const SHARES: usize = 4;
const WAITING_MAX: usize = 512;

/// Creates the turns for costly work. The share of one user is half of the processors.
pub(crate) fn create() -> BlockingPool {
    let share = available_parallelism().map_or(1, NonZero::get).div_ceil(2);
    BlockingPool::with_share(SHARES * share, share, WAITING_MAX)
}
