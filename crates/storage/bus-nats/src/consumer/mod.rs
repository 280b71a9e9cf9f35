//! Reads the log from the stream, each event once and in order. Owns the verification of the hash chain, and the choice
//! between the stream and the source. Must not know what an event means.
//!
//! The stream relays the log, so it can lack events, be unreachable, or hold invalid messages. The consumer goes by its
//! position: it ignores events up to it, accepts the next event if its hash and its link are valid, and treats a later
//! event as a gap, which it reads from the source. It also reads the source while the stream is unreachable for long,
//! and from time to time while the stream is silent, so that a stuck publisher does not stop it.
//!
//! An invalid message is taken for a fault of the stream: the consumer ignores the stream for a while and reads the
//! source. It fails only if the source itself contradicts the position.

mod options;
mod subscription;

use crate::{Bus, BusError, message};
use charter_backoff::Backoff;
use charter_events::{Head, LogId, Offset, StoredEvent, Timestamp};
use charter_store::{BoxError, chain::Verifier};
pub use options::{ConsumerError, ConsumerOptions, EventSource, Position};
use std::{sync::Arc, time::Duration};
use subscription::{StreamMessage, Subscription};
use tokio::{
    task::JoinHandle,
    time::{Instant, sleep_until},
};

/// Reads one log from the stream, for one reader.
pub struct Consumer {
    bus: Bus,
    log_id: LogId,
    verifier: Verifier,
    subscription: Subscription,
    source: Arc<dyn EventSource>,
    options: ConsumerOptions,
    /// The running read of the source.
    source_read: Option<JoinHandle<Result<Vec<StoredEvent>, BoxError>>>,
    /// When the source is read next, and when it was read last.
    next_source_read: Instant,
    last_source_read: Option<Instant>,
    source_pause: Backoff,
    /// The stream is not read before this time.
    subscribe_at: Instant,
    stream_pause: Backoff,
    distrust_pause: Backoff,
    /// The connection was lost. The stream is read as soon as it is back.
    disconnected: bool,
    /// The stream lacks the next event.
    missing: bool,
    /// The stream held an invalid message, and no valid new event since.
    distrusted: bool,
    /// The source still has to confirm the event at the position.
    confirm: bool,
    disconnected_since: Option<Instant>,
    failed: Option<ConsumerError>,
    gaps: u64,
    faults: u64,
    from_stream: bool,
    last_error: Option<String>,
}

impl std::fmt::Debug for Consumer {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Consumer").field("position", &self.position()).finish_non_exhaustive()
    }
}

impl Drop for Consumer {
    fn drop(&mut self) {
        if let Some(source_read) = &self.source_read {
            source_read.abort();
        }
    }
}

impl Consumer {
    /// Creates a consumer that continues after a position. The stream may be unreachable or not exist yet: it is
    /// subscribed to when events are read.
    pub fn new(bus: &Bus, position: Position, source: Arc<dyn EventSource>) -> Self {
        Self::build(bus, position, source, ConsumerOptions::default())
    }

    /// Replaces the options. Call this before the first read, because all counters start again.
    #[must_use]
    pub fn with_options(self, options: ConsumerOptions) -> Self {
        Self::build(&self.bus, self.position(), Arc::clone(&self.source), options)
    }

    fn build(bus: &Bus, position: Position, source: Arc<dyn EventSource>, options: ConsumerOptions) -> Self {
        let Position { log_id, offset, hash } = position;
        let batch_events_max = options.batch_events_max.clamp(1, 1_000);
        let first = options.reread_every;
        let now = Instant::now();
        Self {
            bus: bus.clone(),
            log_id,
            // The time of the event at the position is not known.
            verifier: Verifier::from_head(Head { log_id, offset, hash, recorded_at: Timestamp::MIN }),
            subscription: Subscription::new(bus.clone(), message::stream_name(log_id), batch_events_max),
            source,
            source_read: None,
            next_source_read: now + options.silence_max,
            last_source_read: None,
            source_pause: Backoff::new(first, options.pause_max),
            subscribe_at: now,
            stream_pause: Backoff::new(first / 8, options.pause_max),
            distrust_pause: Backoff::new(first, options.distrust_max),
            options: ConsumerOptions { batch_events_max, ..options },
            disconnected: false,
            missing: false,
            distrusted: false,
            confirm: false,
            disconnected_since: None,
            failed: None,
            gaps: 0,
            faults: 0,
            from_stream: false,
            last_error: None,
        }
    }

    /// Returns the position of the last event that was read.
    pub const fn position(&self) -> Position {
        let Head { offset, hash, .. } = self.verifier.head();
        Position { log_id: self.log_id, offset, hash }
    }

    /// Returns how often events were read from the source because the stream lacked them.
    pub const fn gaps(&self) -> u64 {
        self.gaps
    }

    /// Returns how often the stream held an invalid message: an event of another history, a changed event, or no event.
    pub const fn stream_faults(&self) -> u64 {
        self.faults
    }

    /// Returns whether the last batch came from the stream, not from the source.
    pub const fn from_stream(&self) -> bool {
        self.from_stream
    }

    /// Returns the error that currently prevents reading the stream or the source.
    pub fn last_error(&self) -> Option<&str> {
        self.last_error.as_deref()
    }

    /// Returns for how long the stream has not been read; `None` while it is.
    pub fn disconnected_for(&self) -> Option<Duration> {
        self.disconnected_since.map(|since| since.elapsed())
    }

    /// Waits for the next events and returns at least one, verified and without gaps. The events of one command may be
    /// split over several batches. Cancelling the future loses no events.
    ///
    /// # Errors
    /// [`ConsumerError`]. Every later call returns the same error.
    pub async fn next_batch(&mut self) -> Result<Vec<StoredEvent>, ConsumerError> {
        loop {
            if let Some(error) = &self.failed {
                return Err(error.clone());
            }
            let can_subscribe = Instant::now() >= self.subscribe_at;
            let after = self.verifier.head().offset;
            let events = tokio::select! {
                biased;
                page = finished_read(&mut self.source_read) => {
                    self.source_read = None;
                    self.accept_page(page)
                }
                messages = self.subscription.next(after), if can_subscribe => self.accept_messages(messages),
                () = self.bus.wait_for_connection(true), if self.disconnected => {
                    self.disconnected = false;
                    self.subscribe_at = Instant::now();
                    Vec::new()
                }
                () = sleep_until(self.next_source_read), if self.source_read.is_none() => {
                    self.start_source_read();
                    Vec::new()
                }
                () = sleep_until(self.subscribe_at), if !can_subscribe => Vec::new(),
            };
            if !events.is_empty() {
                return Ok(events);
            }
        }
    }

    /// Starts to read the source after the position. If the event at the position must be confirmed, it is read too.
    fn start_source_read(&mut self) {
        let source = self.source.clone();
        let limit = self.options.batch_events_max;
        let last = self.verifier.head().offset;
        // A silent stream may belong to another history, so the position is confirmed as well.
        let confirm = self.confirm || (!self.missing && self.disconnected_since.is_none());
        let before = last.get().checked_sub(u64::from(confirm)).and_then(Offset::new);
        let after = before.unwrap_or(last);
        self.last_source_read = Some(Instant::now());
        self.source_read = Some(tokio::spawn(async move { source.events_after(after, limit).await }));
    }

    /// Returns those of the stream's messages that continue from the position.
    fn accept_messages(&mut self, messages: Result<Vec<StreamMessage>, BusError>) -> Vec<StoredEvent> {
        let messages = match messages {
            Ok(messages) => messages,
            Err(error) => {
                self.disconnected = !self.bus.is_connected();
                self.handle_disconnect(&error.to_string());
                return Vec::new();
            }
        };
        let mut events = Vec::new();
        for StreamMessage { sequence, event } in messages {
            let last = self.verifier.head().offset;
            let result = match event {
                Ok(event) if Some(event.offset) > last.plus(1) => {
                    self.handle_gap(last);
                    break;
                }
                Ok(event) => self.accept(&event).map(|new| events.extend(new.then_some(event))),
                // An invalid message does not matter if its offset was already read.
                Err(_) if sequence <= last.get() => Ok(()),
                Err(why) => {
                    self.distrust(&format!("message {sequence} is not an event: {why}"));
                    break;
                }
            };
            if let Err(error) = result {
                self.distrust(&error.to_string());
                break;
            }
        }
        if self.subscription.is_active() {
            self.handle_success(!events.is_empty());
        }
        self.from_stream |= !events.is_empty();
        events
    }

    /// Updates the state after the stream was read successfully.
    fn handle_success(&mut self, has_new_events: bool) {
        if has_new_events {
            self.missing = false;
            self.distrusted = false;
            self.stream_pause.reset();
            self.distrust_pause.reset();
        }
        if !self.missing && !self.distrusted {
            self.disconnected_since = None;
            self.next_source_read = Instant::now() + self.options.silence_max;
            self.clear_error();
        }
    }

    /// Schedules the next attempts after the stream could not be read.
    fn handle_disconnect(&mut self, why: &str) {
        self.warn(why);
        let since = *self.disconnected_since.get_or_insert_with(Instant::now);
        self.subscribe_at = Instant::now() + self.stream_pause.next_pause();
        let earliest = self.last_source_read.map_or(since, |at| at + self.options.reread_every);
        self.next_source_read = self.next_source_read.min((since + self.options.away_max).max(earliest));
    }

    /// Handles a message whose offset is too high.
    fn handle_gap(&mut self, last: Offset) {
        // Subscribes again from the position first. If the stream still starts too late, it lacks the event.
        let is_missing = self.subscription.started_after() == last;
        self.subscription.stop();
        if is_missing {
            if !self.missing {
                self.count_gap();
                self.next_source_read = Instant::now();
            }
            self.missing = true;
            self.subscribe_at = Instant::now() + self.stream_pause.next_pause();
        }
    }

    /// Handles an invalid message: ignores the stream for a while, and reads the source instead.
    fn distrust(&mut self, why: &str) {
        self.subscription.stop();
        self.warn(&format!("it contains an invalid message: {why}"));
        metrics::counter!("charter_follower_stream_faults_total").increment(1);
        self.faults = self.faults.saturating_add(1);
        self.disconnected_since.get_or_insert_with(Instant::now);
        self.distrusted = true;
        self.confirm = true;
        self.subscribe_at = Instant::now() + self.distrust_pause.next_pause();
        self.next_source_read = Instant::now();
    }

    /// Verifies an event. Returns whether it is the next one; `false` if it was already read.
    fn accept(&mut self, event: &StoredEvent) -> Result<bool, ConsumerError> {
        let last = self.verifier.head();
        if event.offset < last.offset || event.offset == Offset::ZERO {
            return Ok(false);
        }
        let is_next = last.offset.plus(1) == Some(event.offset);
        let forks = if is_next { event.prev_hash != last.hash } else { event.hash != last.hash };
        if forks && last.offset > Offset::ZERO && (is_next || event.offset == last.offset) {
            return Err(ConsumerError::Fork { offset: last.offset });
        }
        if event.offset == last.offset {
            return Ok(false);
        }
        self.verifier.next(event)?;
        Ok(true)
    }

    /// Returns those events of a page of the source that continue from the position.
    fn accept_page(&mut self, page: Result<Vec<StoredEvent>, BoxError>) -> Vec<StoredEvent> {
        let page = match page {
            Ok(page) => page,
            Err(error) => {
                self.warn(&format!("the source can't be read: {error}"));
                self.next_source_read = Instant::now() + self.source_pause.next_pause();
                return Vec::new();
            }
        };
        self.source_pause.reset();
        self.confirm &= page.is_empty();
        let is_full = page.len() >= self.options.batch_events_max;
        let mut events = Vec::with_capacity(page.len());
        for event in page {
            match self.accept(&event) {
                Ok(new) => events.extend(new.then_some(event)),
                Err(error) => {
                    self.failed = Some(error);
                    break;
                }
            }
        }
        if !events.is_empty() {
            self.from_stream = false;
            if !self.missing && self.disconnected_since.is_none() {
                self.count_gap();
                self.missing = is_full;
            }
        }
        self.schedule_source_read(is_full, !events.is_empty());
        events
    }

    /// Schedules the next read of the source after a page.
    fn schedule_source_read(&mut self, is_full: bool, is_new: bool) {
        let now = Instant::now();
        if self.missing && is_new && !is_full {
            self.missing = false;
            if !self.distrusted {
                self.subscribe_at = now;
            }
        }
        self.next_source_read = now
            + match (is_full && is_new, self.missing || self.disconnected_since.is_some()) {
                (true, _) => Duration::ZERO,
                (false, true) => self.options.reread_every,
                (false, false) => self.options.silence_max,
            };
    }

    fn count_gap(&mut self) {
        self.gaps = self.gaps.saturating_add(1);
        metrics::counter!("charter_follower_gaps_total").increment(1);
    }

    fn warn(&mut self, text: &str) {
        if self.last_error.as_deref() != Some(text) {
            tracing::warn!(code = "stream_not_read", "the stream can't be read: {text}");
            self.last_error = Some(text.to_owned());
        }
    }

    fn clear_error(&mut self) {
        if self.last_error.take().is_some() {
            tracing::info!("the stream can be read again");
        }
    }
}

/// Waits for the running read of the source, or forever if there is none.
async fn finished_read(
    source_read: &mut Option<JoinHandle<Result<Vec<StoredEvent>, BoxError>>>,
) -> Result<Vec<StoredEvent>, BoxError> {
    match source_read {
        Some(source_read) => source_read.await.unwrap_or_else(|error| Err(error.into())),
        None => std::future::pending().await,
    }
}
