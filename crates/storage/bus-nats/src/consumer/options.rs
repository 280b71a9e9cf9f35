//! The types of a consumer's interface: position, source, options and errors. Must not know how the stream is read.

use async_trait::async_trait;
use charter_events::{Hash, LogId, Offset, StoredEvent};
use charter_store::{BoxError, Fault};
use std::time::Duration;

/// The last event that was read from a log.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Position {
    /// The log's id.
    pub log_id: LogId,
    /// The offset of the last event read; 0 if none was.
    pub offset: Offset,
    /// The hash of that event; all zeros if none was read.
    pub hash: Hash,
}

/// Reads the log from its source, such as a server, for events that the stream lacks.
#[async_trait]
pub trait EventSource: Send + Sync {
    /// Returns the events after an offset, in order and without gaps, at most `limit`. Returns fewer or none at the
    /// head of the log.
    ///
    /// # Errors
    /// Any error that prevents reading. The consumer tries again later.
    async fn events_after(&self, offset: Offset, limit: usize) -> Result<Vec<StoredEvent>, BoxError>;
}

/// Limits and intervals of a consumer.
#[derive(Debug, Clone)]
pub struct ConsumerOptions {
    /// The most events of one batch, 1 to 1,000.
    pub batch_events_max: usize,
    /// How long the stream may be unreachable before the source is read instead.
    pub away_max: Duration,
    /// How often the source is read while the stream is unreachable, or while the source lacks the missing event too.
    pub reread_every: Duration,
    /// How long the stream may be silent before the source is checked for later events.
    pub silence_max: Duration,
    /// The longest pause between failed attempts to read the stream or the source. For the stream, the first pause is
    /// an eighth of `reread_every`.
    pub pause_max: Duration,
    /// The longest time for which the stream is ignored after an invalid message; the first time is `reread_every`.
    pub distrust_max: Duration,
}

impl Default for ConsumerOptions {
    fn default() -> Self {
        Self {
            batch_events_max: 500,
            away_max: Duration::from_secs(3),
            reread_every: Duration::from_secs(1),
            silence_max: Duration::from_secs(10),
            pause_max: Duration::from_secs(10),
            distrust_max: Duration::from_secs(60),
        }
    }
}

/// Why reading can't continue: the source itself contradicts what was read. All other errors are retried.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ConsumerError {
    /// The source has a different event at an offset that was already read: there are two histories.
    #[error("two histories: offset {offset} holds another event than the one read before")]
    Fork {
        /// The offset of that event.
        offset: Offset,
    },
    /// An event of the source was changed after it was written.
    #[error(transparent)]
    Damaged(#[from] Fault),
}
