//! What the consumers of feeds share on one server: their places, their threads, and the recent states of the log.

mod error;
mod recent;

pub use error::FeedError;
pub(crate) use recent::{AppliedCommand, read_commands};

use charter_engine::{BlockingPermit, BlockingPool, ClientKey, PermitPool, Permits, QueueFull};
use recent::RecentStates;

/// The most requests for a feed that one server holds at once. One caller gets about half of them.
pub const CONSUMERS_MAX: usize = 256;
/// How many threads compute rows at the same time.
const THREADS_MAX: usize = 2;

pub(crate) struct FeedResources {
    consumers: PermitPool,
    pub(crate) threads: BlockingPool,
    pub(crate) recent: RecentStates,
}

impl FeedResources {
    pub(crate) fn new() -> Self {
        // Create the metrics without setting them, because several servers in one process share them.
        metrics::gauge!("charter_access_feed_consumers").increment(0.0);
        metrics::counter!("charter_access_feed_refusals_total").increment(0);
        metrics::counter!("charter_access_feed_rows_total").increment(0);
        Self {
            consumers: PermitPool::new(CONSUMERS_MAX),
            // One command can wake every consumer, and a queue admits every caller only until it is half full.
            threads: BlockingPool::new(THREADS_MAX, 2 * CONSUMERS_MAX),
            recent: RecentStates::default(),
        }
    }

    /// Frees the recent states if no consumer has asked for a while.
    pub(crate) fn remove_idle(&self) {
        self.recent.remove_idle();
    }

    /// Waits for one of the threads' permits, for work that starts its own threads.
    pub(crate) async fn take_turn(&self, client: ClientKey) -> Result<BlockingPermit, FeedError> {
        self.threads.enqueue(client).map_err(|QueueFull| FeedError::Busy)?.await.ok_or(FeedError::Busy)
    }

    pub(crate) fn admit(&self, client: ClientKey) -> Result<ConsumerPlace, FeedError> {
        let Some(permit) = self.consumers.try_acquire(client, 1) else {
            metrics::counter!("charter_access_feed_refusals_total").increment(1);
            return Err(FeedError::TooManyConsumers);
        };
        metrics::gauge!("charter_access_feed_consumers").increment(1.0);
        Ok(ConsumerPlace { _permit: permit })
    }
}

/// Counts a request against [`CONSUMERS_MAX`] and in the metrics.
pub(crate) struct ConsumerPlace {
    _permit: Permits,
}

impl Drop for ConsumerPlace {
    fn drop(&mut self) {
        metrics::gauge!("charter_access_feed_consumers").decrement(1.0);
    }
}
