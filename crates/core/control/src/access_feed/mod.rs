//! The feed of the changes of access. It passes commands and instants to [`charter_policy::changes`], in order, and
//! returns the rows in pages. Must not know HTTP, or check whether the caller may follow the feed.
//!
//! The server stores nothing about a consumer. A [`FeedCursor`] names a state of the log and a time, and every change
//! is the difference to the next such pair. So a consumer's rows always equal the access at its cursor.

mod cursor;
mod error;
mod position;
mod question;
mod reader;
mod recent;
mod step;

pub use cursor::FeedCursor;
pub use error::FeedError;
pub use question::FeedQuestion;
pub use reader::{FeedChange, FeedPage, FeedReader, FeedStart};
pub use step::{FeedCause, FeedObject, FeedRow};

use crate::diff::DiffError;
use charter_engine::{BlockingPermit, BlockingPool, ClientKey, PermitPool, Permits, QueueFull};
use recent::RecentStates;

/// The most requests for a feed that one server holds at once. One caller gets about half of them.
pub const CONSUMERS_MAX: usize = 256;
/// How many threads compute rows at the same time.
const THREADS_MAX: usize = 2;

/// What the consumers of one server share.
pub(crate) struct AccessFeeds {
    consumers: PermitPool,
    threads: BlockingPool,
    recent: RecentStates,
}

impl AccessFeeds {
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
    async fn take_turn(&self, client: ClientKey) -> Result<BlockingPermit, DiffError> {
        self.threads.enqueue(client).map_err(|QueueFull| DiffError::Busy)?.await.ok_or(DiffError::Busy)
    }

    fn admit(&self, client: ClientKey) -> Result<ConsumerPlace, FeedError> {
        let Some(permit) = self.consumers.try_acquire(client, 1) else {
            metrics::counter!("charter_access_feed_refusals_total").increment(1);
            return Err(FeedError::TooManyConsumers);
        };
        metrics::gauge!("charter_access_feed_consumers").increment(1.0);
        Ok(ConsumerPlace { _permit: permit })
    }
}

/// Counts a request against [`CONSUMERS_MAX`] and in the metrics.
struct ConsumerPlace {
    _permit: Permits,
}

impl Drop for ConsumerPlace {
    fn drop(&mut self) {
        metrics::gauge!("charter_access_feed_consumers").decrement(1.0);
    }
}
