//! What a restore needs of a stream that has outlived its log: the later events, and the stream's deletion.

use crate::{bus::Bus, error::BusError, message::read_body, stream::LogStream};
use async_nats::jetstream::message::StreamMessage;
use charter_events::{LogId, StoredEvent};
use futures_util::{StreamExt, TryStreamExt};
use std::{ops::RangeInclusive, time::Duration};

const REQUESTS_AT_ONCE: usize = 32;

impl Bus {
    /// Returns the events that the stream has at these sequences. Nothing is verified. A message that is missing, or
    /// that is not the event of its sequence, shows as a hole in the offsets.
    ///
    /// # Errors
    /// As [`Bus::stream_state`].
    pub async fn unverified_events(
        &self,
        log_id: LogId,
        sequences: RangeInclusive<u64>,
    ) -> Result<Vec<StoredEvent>, BusError> {
        let stream = LogStream::new(self.clone(), log_id, Duration::ZERO);
        let requests = futures_util::stream::iter(sequences).map(|sequence| stream.raw_message(sequence));
        let mut messages = requests.buffered(REQUESTS_AT_ONCE);
        let mut events = Vec::new();
        while let Some(raw) = messages.try_next().await? {
            let Some(Ok(message)) = raw.map(StreamMessage::try_from) else { continue };
            events.extend(
                read_body(&message.payload).ok().filter(|event| event.offset.get() == message.sequence),
            );
        }
        Ok(events)
    }

    /// Deletes the stream of a log. The next publisher creates it again, and publishes from the first event.
    ///
    /// # Errors
    /// As [`Bus::stream_state`]. The user needs the right to publish to `$JS.API.STREAM.DELETE.<stream>`.
    pub async fn delete_stream(&self, log_id: LogId) -> Result<(), BusError> {
        LogStream::new(self.clone(), log_id, Duration::ZERO).delete().await
    }
}
