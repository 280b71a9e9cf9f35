//! One publishing session: finds the last event in the stream, then sends the events after it. Owns the order of
//! messages and the meaning of their acknowledgements. Must not know when to try again.
//!
//! A message is stored if it is acknowledged with its own offset. After any other result (another expected sequence, a
//! duplicate, no answer) the session ends, and the next one starts from what the stream holds.
//!
//! The last message in the stream is compared with the log by id and hash. A hash covers the hash before it, so all
//! earlier messages are equal too, with one exception: messages that were in flight may have been stored after a
//! message of another history. Therefore, after a start and after any unconfirmed message, as many messages are
//! compared as can have been in flight.

use super::{Publisher, PublisherOptions, lag, status_log::StatusLog};
use crate::{
    Bus, BusError, Fork,
    message::{self, Message, StoredMessage, Unpublishable},
    stream::LogStream,
};
use async_nats::jetstream::{context::PublishError, message::PublishMessage, publish::PublishAck};
use charter_events::{Head, LogId, Offset, StoredEvent, Timestamp};
use charter_store::{Store, StoreError, chain, chain::Verifier};
use futures_util::{StreamExt, future::BoxFuture, stream::FuturesOrdered};
use std::{collections::VecDeque, time::Duration};
use tokio::{
    sync::watch,
    time::{Instant, sleep_until},
};

/// How many events are read from the log at once.
const PAGE_EVENTS: usize = 256;
/// The shortest time between two reads at the end of the log. Messages that are sent together arrive together, and cost
/// the database, NATS and each consumer little more than one does.
const READ_INTERVAL_MIN: Duration = Duration::from_millis(8);
/// How many of the last messages are compared after an unconfirmed one: what two publishers may have in flight.
const COMPARED_MESSAGES: u64 = 2 * super::IN_FLIGHT_MESSAGES_MAX as u64;
/// How many messages are requested at the same time.
const REQUESTS_AT_ONCE: usize = 32;
/// A refused purge delays publishing and logs a warning, so it is rarely repeated.
const TRIM_RETRY_PAUSE: Duration = Duration::from_secs(15 * 60);
/// A sequence no stream reaches.
const NO_SEQUENCE: u64 = 1 << 53;

/// Why a session ended.
pub(super) enum SessionError {
    Bus(BusError),
    Store(StoreError),
    Unpublishable(Offset, Unpublishable),
    /// A message was not confirmed as stored. The error is logged if this is repeated.
    Unconfirmed(BusError),
    /// The next check of the stream is due.
    CheckDue,
}

impl From<BusError> for SessionError {
    fn from(error: BusError) -> Self {
        Self::Bus(error)
    }
}

impl From<StoreError> for SessionError {
    fn from(error: StoreError) -> Self {
        Self::Store(error)
    }
}

/// The stream's response to the message of one event.
struct Acknowledged {
    offset: Offset,
    response: Result<PublishAck, PublishError>,
}

pub(super) struct Session<'a> {
    bus: Bus,
    store: &'a dyn Store,
    log_id: LogId,
    versions: watch::Receiver<Offset>,
    options: PublisherOptions,
    stream: LogStream,
    trimmed_up_to: Option<watch::Receiver<Offset>>,
    /// When trimming may be tried again after a failure.
    next_trim_at: Instant,
    /// The last event known to be stored in the stream; `None` before the first check.
    position: &'a watch::Sender<Option<Offset>>,
    /// Verifies the events that are sent.
    verifier: Verifier,
    /// Whether the connection was checked since it was established.
    checked: bool,
    /// Whether more than the stream's last message must be compared.
    unconfirmed: bool,
    /// The number of missing messages that was logged last.
    lacking: u64,
    /// When the log may be read again.
    next_read_at: Instant,
}

impl<'a> Session<'a> {
    pub(super) fn new(publisher: &'a Publisher, position: &'a watch::Sender<Option<Offset>>) -> Self {
        let bus = publisher.bus.clone();
        let log_id = publisher.log_id;
        let options = publisher.options.clone();
        Self {
            stream: LogStream::new(bus.clone(), log_id, options.duplicate_window)
                .with_bytes_max(publisher.stream_bytes_max)
                .with_trimming(publisher.trimmed_up_to.is_some()),
            bus,
            store: &*publisher.store,
            log_id,
            versions: publisher.versions.clone(),
            options,
            trimmed_up_to: publisher.trimmed_up_to.clone(),
            next_trim_at: Instant::now(),
            position,
            verifier: Verifier::from_start(log_id),
            checked: false,
            unconfirmed: true,
            lacking: 0,
            next_read_at: Instant::now(),
        }
    }

    /// Finds the last message in the stream, and checks that the stream holds the log's history up to there.
    pub(super) async fn resume(&mut self) -> Result<(), SessionError> {
        if !self.checked {
            self.bus.check().await?;
        }
        let info = self.stream.ensure().await?;
        self.checked = true;
        let last = info.state.last_sequence;
        let first =
            if self.unconfirmed { last.saturating_sub(COMPARED_MESSAGES).max(1) } else { last.max(1) };
        if let Some(differs) = self.difference(first, last).await? {
            let fork = self.fork(differs).await?;
            // Everything from the fork on counts as unpublished.
            let same = Offset::new(fork.offset.get().saturating_sub(1)).unwrap_or(Offset::ZERO);
            self.position.send_replace(Some(same));
            return Err(BusError::Fork(fork).into());
        }
        let lacking = lag::missing_messages(&info);
        lag::record_missing(lacking);
        if lacking > self.lacking {
            tracing::warn!(
                stream = self.stream.name(),
                lacking,
                "messages are missing from the stream: consumers read them from a server. Delete it to rebuild it"
            );
        }
        self.lacking = lacking;
        self.unconfirmed = false;
        if let Some(up_to) = self.trimmed_up_to.as_ref().map(|offset| offset.borrow().get())
            && Instant::now() >= self.next_trim_at
            && let Err(error) = self.stream.trim(&info, up_to).await
        {
            tracing::warn!(%error, "the stream can't be trimmed");
            self.next_trim_at = Instant::now() + TRIM_RETRY_PAUSE;
        }
        self.move_to(last).await
    }

    /// Continues after this offset.
    async fn move_to(&mut self, last: u64) -> Result<(), SessionError> {
        let position = Offset::new(last).unwrap_or(Offset::MAX);
        let head = match self.event(last).await? {
            Some(event) => Head {
                log_id: self.log_id,
                offset: position,
                hash: event.hash,
                recorded_at: event.recorded_at,
            },
            None => Head { recorded_at: Timestamp::MIN, ..chain::empty(self.log_id) },
        };
        self.verifier = Verifier::from_head(head);
        self.position.send_replace(Some(position));
        Ok(())
    }

    /// Returns the log's event at an offset; `None` at 0 and after the head.
    async fn event(&self, offset: u64) -> Result<Option<StoredEvent>, StoreError> {
        let Some(before) = offset.checked_sub(1).and_then(Offset::new) else { return Ok(None) };
        Ok(self.store.read(before, 1).await?.into_iter().next())
    }

    /// Returns whether the stream holds the log's event at an offset. A deleted message counts as equal.
    async fn matches_log(&self, offset: u64) -> Result<bool, SessionError> {
        let Some(event) = self.event(offset).await? else { return Ok(false) };
        let stored = self.stream.stored_message(offset).await?;
        Ok(stored.is_none_or(|stored| stored.is_event(self.log_id, &event)))
    }

    /// Returns the first offset in a range at which stream and log differ.
    async fn difference(&self, first: u64, last: u64) -> Result<Option<u64>, SessionError> {
        let mut compared = futures_util::stream::iter(first..=last)
            .map(|offset| async move { Ok::<_, SessionError>((offset, self.matches_log(offset).await?)) })
            .buffered(REQUESTS_AT_ONCE);
        while let Some(compared) = compared.next().await {
            if let (offset, false) = compared? {
                return Ok(Some(offset));
            }
        }
        Ok(None)
    }

    /// Finds the first offset at which stream and log differ, given a later one that does.
    async fn fork(&self, differs: u64) -> Result<Fork, SessionError> {
        let mut same = 0;
        let mut differs = differs;
        while differs - same > 1 {
            let middle = same + (differs - same) / 2;
            if self.matches_log(middle).await? { same = middle } else { differs = middle }
        }
        let found = self.stream.stored_message(differs).await?.and_then(|StoredMessage { hash, .. }| hash);
        Ok(Fork {
            stream: self.stream.name().to_owned(),
            offset: Offset::new(differs).unwrap_or(Offset::MAX),
            expected: self.event(differs).await?.map(|event| event.hash),
            found,
        })
    }

    /// Sends the events after the stream's last message, and new events as they are appended, until an error occurs.
    pub(super) async fn publish(&mut self, log: &mut StatusLog<'_>) -> SessionError {
        let prefix = message::subject(self.log_id, "");
        let bus = self.bus.clone();
        let denied = bus.permission_error(|subject| subject.starts_with(&prefix));
        let error = tokio::select! {
            biased;
            error = denied => SessionError::Bus(error),
            () = bus.wait_for_connection(false) => SessionError::Bus(bus.unreachable("the connection broke")),
            error = self.send_all(log) => error,
        };
        match &error {
            SessionError::CheckDue => log.recovered(),
            // Messages in flight may or may not have been stored.
            SessionError::Unconfirmed(_) | SessionError::Store(_) | SessionError::Unpublishable(..) => {
                self.unconfirmed = true
            }
            SessionError::Bus(_) => (self.checked, self.unconfirmed) = (false, true),
        }
        error
    }

    async fn send_all(&mut self, log: &mut StatusLog<'_>) -> SessionError {
        let mut sent = FuturesOrdered::<BoxFuture<'static, Acknowledged>>::new();
        let mut page = VecDeque::new();
        let check_at = Instant::now() + self.options.look_every;
        loop {
            // Before a check, all messages in flight are acknowledged.
            let check_due = Instant::now() >= check_at;
            let max = if check_due { 0 } else { self.options.in_flight_messages_max };
            if let Err(error) = self.send_pending(&mut sent, &mut page, max).await {
                return error;
            }
            let idle = sent.is_empty();
            if check_due && idle {
                return SessionError::CheckDue;
            }
            tokio::select! {
                Some(acknowledged) = sent.next(), if !idle => {
                    if let Err(error) = self.acknowledge(acknowledged) {
                        return error;
                    }
                    log.recovered();
                }
                () = until_newer(&mut self.versions), if sent.len() < max => {}
                () = sleep_until(check_at), if !check_due => {}
            }
        }
    }

    /// Sends events until enough are in flight or the head is reached.
    async fn send_pending(
        &mut self,
        sent: &mut FuturesOrdered<BoxFuture<'static, Acknowledged>>,
        page: &mut VecDeque<StoredEvent>,
        max: usize,
    ) -> Result<(), SessionError> {
        while sent.len() < max {
            let last = self.verifier.head().offset;
            if page.is_empty() {
                // `versions` reports later events.
                if last >= *self.versions.borrow_and_update() {
                    return Ok(());
                }
                page.extend(self.read_page(last).await?);
            }
            let Some(event) = page.pop_front() else { return Ok(()) };
            self.verifier.next(&event).map_err(StoreError::Damaged)?;
            sent.push_back(self.send(&event).await?);
        }
        Ok(())
    }

    async fn read_page(&mut self, after: Offset) -> Result<Vec<StoredEvent>, StoreError> {
        // Even a timer that is due waits for its next tick.
        if Instant::now() < self.next_read_at {
            sleep_until(self.next_read_at).await;
        }
        let read_at = Instant::now();
        let page = self.store.read(after, PAGE_EVENTS).await?;
        if page.len() < PAGE_EVENTS {
            self.next_read_at = read_at + READ_INTERVAL_MIN;
        }
        Ok(page)
    }

    async fn send(&self, event: &StoredEvent) -> Result<BoxFuture<'static, Acknowledged>, SessionError> {
        let offset = event.offset;
        let message = Message::new(self.log_id, event).map_err(|e| SessionError::Unpublishable(offset, e))?;
        let publish = PublishMessage::build().headers(message.headers).payload(message.body.into());
        let sent = self.bus.jetstream().send_publish(message.subject, publish).await;
        let acknowledged = sent.map_err(|error| self.unconfirmed_error(offset, &error))?;
        Ok(Box::pin(async move { Acknowledged { offset, response: acknowledged.await } }))
    }

    fn acknowledge(&self, acknowledged: Acknowledged) -> Result<(), SessionError> {
        let Acknowledged { offset, response } = acknowledged;
        let ack = response.map_err(|error| self.unconfirmed_error(offset, &error))?;
        if ack.duplicate || ack.sequence != offset.get() || ack.stream != self.stream.name() {
            let stored = if ack.duplicate { "it has stored before" } else { "it stored" };
            let why = format!("{stored} it as {} in `{}`", ack.sequence, ack.stream);
            return Err(SessionError::Unconfirmed(BusError::Refused {
                asked: format!("to store offset {offset}"),
                why,
            }));
        }
        self.position.send_replace(Some(offset));
        metrics::counter!("charter_published_events_total").increment(1);
        Ok(())
    }

    fn unconfirmed_error(&self, offset: Offset, error: &PublishError) -> SessionError {
        let request = format!("to store offset {offset}");
        SessionError::Unconfirmed(BusError::Refused { asked: request, why: error.to_string() })
    }

    /// Checks that the user may publish, with a message that the server must refuse to store.
    pub(super) async fn try_to_publish(&self) -> Result<(), BusError> {
        let subject = message::subject(self.log_id, "probe");
        // Neither condition can be met.
        let publish =
            PublishMessage::build().expected_stream("CHARTER_none").expected_last_sequence(NO_SEQUENCE);
        let attempt = async {
            match self.bus.jetstream().send_publish(subject.clone(), publish).await {
                Ok(refused) => drop(refused.await),
                Err(error) => tracing::debug!(%error, "the attempt could not be sent"),
            }
        };
        self.bus.unless_denied(&subject, attempt).await
    }
}

/// Waits until the log has grown.
async fn until_newer(versions: &mut watch::Receiver<Offset>) {
    if versions.changed().await.is_err() {
        // The log is being closed.
        std::future::pending().await
    }
}
