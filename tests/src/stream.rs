//! Reads the event stream on NATS JetStream without the product's own consumer, and compares it with the log.

use crate::{Log, eventually};
use anyhow::{Context, ensure};
use async_nats::jetstream::{self, message::StreamMessage};
use charter_events::{LogId, StoredEvent};
use futures_util::{StreamExt, TryStreamExt};

/// The number of messages that are requested at the same time.
const IN_FLIGHT: usize = 128;

pub struct Stream {
    context: jetstream::Context,
    name: String,
    log_id: LogId,
}

impl Stream {
    /// Connects to the NATS server. The stream need not exist yet.
    ///
    /// # Errors
    /// Fails if the server does not answer.
    pub async fn connect(url: &str, log_id: LogId) -> anyhow::Result<Self> {
        let context = jetstream::new(async_nats::connect(url).await?);
        Ok(Self { context, name: format!("CHARTER_{}", log_id.to_string().replace('-', "")), log_id })
    }

    /// The sequence number of the last message, or `None` if the stream does not exist.
    pub async fn last_sequence(&self) -> Option<u64> {
        Some(self.context.get_stream(&self.name).await.ok()?.cached_info().state.last_sequence)
    }

    /// Waits until the last message has this sequence number.
    ///
    /// # Errors
    /// Fails if it does not within `seconds_max`.
    pub async fn wait_for_sequence(&self, last: u64, seconds_max: u64) -> anyhow::Result<()> {
        let waited = eventually("the stream has the whole log", seconds_max, async || {
            self.last_sequence().await == Some(last)
        });
        let waited = waited.await;
        waited.with_context(|| format!("expected {last}"))
    }

    /// Deletes the stream with all its messages.
    ///
    /// # Errors
    /// Fails if the server refuses.
    pub async fn delete(&self) -> anyhow::Result<()> {
        self.context.delete_stream(&self.name).await?;
        Ok(())
    }

    /// Publishes a message that is no event of the log.
    ///
    /// # Errors
    /// Fails if the server refuses.
    pub async fn publish_foreign(&self, type_name: &str, body: &str) -> anyhow::Result<()> {
        let subject = format!("charter.{}.{type_name}", self.log_id);
        self.context.publish(subject, body.to_owned().into()).await?.await?;
        Ok(())
    }

    /// Checks that the stream equals the log, event for event: the same sequence numbers, bytes and headers.
    ///
    /// # Errors
    /// Fails with the first offset at which it differs.
    pub async fn check_equals(&self, log: &Log) -> anyhow::Result<()> {
        self.check_equals_after(log, 0).await
    }

    /// Checks the same, but of the messages up to an offset only that they exist.
    ///
    /// # Errors
    /// Fails with the first offset at which it differs.
    pub async fn check_equals_after(&self, log: &Log, offset: u64) -> anyhow::Result<()> {
        let stream = self.context.get_stream(&self.name).await?;
        let state = &stream.cached_info().state;
        let expected = log.events.len() as u64;
        ensure!(
            (state.first_sequence, state.last_sequence) == (1, expected),
            "{state:?}, the log has {expected}"
        );
        ensure!(state.messages == expected, "{} messages of {expected}", state.messages);
        let messages = futures_util::stream::iter(offset + 1..=expected)
            .map(|sequence| stream.get_raw_message(sequence))
            .buffered(IN_FLIGHT);
        let messages: Vec<_> = messages.try_collect().await?;
        for (message, (event, line)) in messages.iter().zip(log.events.iter().skip(usize::try_from(offset)?))
        {
            self.check_message(message, event, line)
                .with_context(|| format!("at offset {}", event.offset))?;
        }
        Ok(())
    }

    fn check_message(&self, message: &StreamMessage, event: &StoredEvent, line: &str) -> anyhow::Result<()> {
        ensure!(message.sequence == event.offset.get(), "sequence {}", message.sequence);
        ensure!(message.payload == line.as_bytes(), "body {:?}", message.payload);
        let subject = format!("charter.{}.{}", self.log_id, event.type_name);
        ensure!(message.subject.as_str() == subject, "subject {}", message.subject);
        for (name, value) in [
            ("Nats-Msg-Id", format!("{}:{}", self.log_id, event.offset)),
            ("ce-specversion", "1.0".to_owned()),
            ("ce-id", event.event_id.to_string()),
            ("ce-source", format!("urn:charter:{}", self.log_id)),
            ("ce-type", format!("charter.{}.v{}", event.type_name, event.schema)),
            ("ce-sequence", format!("{:020}", event.offset.get())),
            ("charter-hash", event.hash.to_string()),
            ("charter-prev-hash", event.prev_hash.to_string()),
        ] {
            let found = message.headers.get(name).map(|found| found.as_str());
            ensure!(found == Some(value.as_str()), "header {name}: {found:?}, not {value}");
        }
        Ok(())
    }
}
