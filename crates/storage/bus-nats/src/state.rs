//! Reads the state of a log's stream, for diagnostics. Changes nothing.

use crate::{bus::Bus, error::BusError, stream::LogStream};
use charter_events::{Hash, LogId, Offset};
use std::time::Duration;

/// The contents of a log's stream.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct StreamState {
    /// The sequence, and so the offset, of the first message.
    pub first: u64,
    /// The sequence of the last message; less than `first` if there is none.
    pub last: u64,
    /// The event's hash in the headers of the last message; `None` if there is no message, or if it is not a Charter
    /// event.
    pub last_hash: Option<Hash>,
    /// The size of all messages, in bytes.
    pub bytes: u64,
}

impl Bus {
    /// Returns the event's hash in the headers of the message at an offset; `None` if there is no such message, or if
    /// it is not a Charter event.
    ///
    /// # Errors
    /// As [`Bus::stream_state`].
    pub async fn hash_in_stream(&self, log_id: LogId, offset: Offset) -> Result<Option<Hash>, BusError> {
        let stream = LogStream::new(self.clone(), log_id, Duration::ZERO);
        Ok(stream.stored_message(offset.get()).await?.and_then(|stored| stored.hash))
    }

    /// Returns the contents of a log's stream, or `None` if it does not exist.
    ///
    /// # Errors
    /// [`BusError::Away`], [`BusError::Forbidden`], [`BusError::Refused`].
    pub async fn stream_state(&self, log_id: LogId) -> Result<Option<StreamState>, BusError> {
        // The duplicate window only matters when the stream is created.
        let stream = LogStream::new(self.clone(), log_id, Duration::ZERO);
        let Some(info) = stream.info().await? else { return Ok(None) };
        let first = info.state.first_sequence;
        let last = info.state.last_sequence;
        let stored = if info.state.messages > 0 { stream.stored_message(last).await? } else { None };
        Ok(Some(StreamState {
            first,
            last,
            last_hash: stored.and_then(|stored| stored.hash),
            bytes: info.state.bytes,
        }))
    }
}
