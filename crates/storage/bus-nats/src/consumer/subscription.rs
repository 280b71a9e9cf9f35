//! Subscribes to the stream with a JetStream consumer, which is created again after any error. Owns decoding the
//! messages. Must not know which events are accepted.
//!
//! The server keeps no state that matters: its consumer acknowledges nothing, is held in memory, and is removed when it
//! is inactive.

use crate::{Bus, BusError, message};
use async_nats::jetstream::{
    Message,
    consumer::{AckPolicy, DeliverPolicy, pull},
};
use charter_events::{Offset, StoredEvent};
use futures_util::{StreamExt, stream::ReadyChunks};
use std::time::Duration;
use tokio::task::JoinHandle;

/// How long the server keeps an inactive consumer.
const INACTIVE_SECONDS: u64 = 60;
/// How long one request for messages waits on the server.
const PULL_SECONDS: u64 = 30;
/// The interval of the server's heartbeats.
const HEARTBEAT_SECONDS: u64 = 5;

/// A message of the stream.
pub(super) struct StreamMessage {
    pub(super) sequence: u64,
    /// The event, or why the message can't be decoded.
    pub(super) event: Result<StoredEvent, String>,
}

type Messages = ReadyChunks<pull::Stream>;

pub(super) struct Subscription {
    bus: Bus,
    stream: String,
    batch: usize,
    messages: Option<Messages>,
    /// The task that creates the JetStream consumer. It continues if the caller is cancelled.
    pending: Option<JoinHandle<Result<Messages, BusError>>>,
    started_after: Offset,
}

impl Drop for Subscription {
    fn drop(&mut self) {
        self.stop();
    }
}

impl Subscription {
    pub(super) fn new(bus: Bus, stream: String, batch: usize) -> Self {
        Self { bus, stream, batch, messages: None, pending: None, started_after: Offset::ZERO }
    }

    /// Returns whether the stream is being read.
    pub(super) const fn is_active(&self) -> bool {
        self.messages.is_some()
    }

    /// Returns the offset after which the last subscription started.
    pub(super) const fn started_after(&self) -> Offset {
        self.started_after
    }

    /// Stops reading. The next call subscribes again.
    pub(super) fn stop(&mut self) {
        self.messages = None;
        if let Some(pending) = self.pending.take() {
            pending.abort();
        }
    }

    /// Waits for the next messages. Subscribes first if necessary, and then returns none. A subscription starts with
    /// the event at `after` itself, so that a stream of another history is noticed. Cancelling the future loses no
    /// messages.
    pub(super) async fn next(&mut self, after: Offset) -> Result<Vec<StreamMessage>, BusError> {
        let Some(messages) = &mut self.messages else {
            self.subscribe(after).await?;
            return Ok(Vec::new());
        };
        let chunk = tokio::select! {
            biased;
            chunk = messages.next() => chunk.unwrap_or_default(),
            () = self.bus.wait_for_connection(false) => Vec::new(),
        };
        let mut received = Vec::new();
        let mut last_error = self.bus.unreachable("the server ended the consumer");
        for message in chunk {
            match message {
                Ok(message) => received.push(read(&message)),
                Err(error) => {
                    self.messages = None;
                    last_error = self.bus.unreachable(error.to_string());
                }
            }
        }
        if received.is_empty() {
            self.messages = None;
            return Err(last_error);
        }
        Ok(received)
    }

    async fn subscribe(&mut self, after: Offset) -> Result<(), BusError> {
        if !self.bus.is_connected() {
            self.stop();
            return Err(self.bus.unreachable("not connected"));
        }
        let pending = match &mut self.pending {
            Some(pending) => pending,
            none => {
                self.started_after = after;
                none.insert(tokio::spawn(create_consumer(
                    self.bus.clone(),
                    self.stream.clone(),
                    self.batch,
                    after,
                )))
            }
        };
        let created = pending.await;
        self.pending = None;
        self.messages = Some(created.map_err(|error| self.bus.unreachable(error.to_string()))??);
        Ok(())
    }
}

fn read(message: &Message) -> StreamMessage {
    let sequence = message.info().map(|info| info.stream_sequence).unwrap_or_default();
    let event = message::read_body(&message.payload).map_err(|error| error.to_string());
    StreamMessage { sequence, event }
}

async fn create_consumer(
    bus: Bus,
    stream: String,
    batch: usize,
    after: Offset,
) -> Result<Messages, BusError> {
    let config = pull::Config {
        deliver_policy: DeliverPolicy::ByStartSequence { start_sequence: after.get().max(1) },
        ack_policy: AckPolicy::None,
        inactive_threshold: Duration::from_secs(INACTIVE_SECONDS),
        memory_storage: true,
        num_replicas: 1,
        ..pull::Config::default()
    };
    let subject = format!("$JS.API.CONSUMER.CREATE.{stream}");
    let consumer =
        bus.unless_denied(&subject, bus.jetstream().create_consumer_on_stream(config, &stream)).await?;
    let consumer =
        consumer.map_err(|error| bus.unreachable(format!("the stream `{stream}` can't be read: {error}")))?;
    let messages = consumer
        .stream()
        .max_messages_per_batch(batch)
        .expires(Duration::from_secs(PULL_SECONDS))
        .heartbeat(Duration::from_secs(HEARTBEAT_SECONDS))
        .messages()
        .await
        .map_err(|error| bus.unreachable(error.to_string()))?;
    Ok(messages.ready_chunks(batch))
}
