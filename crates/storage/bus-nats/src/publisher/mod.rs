//! Publishes the log. Owns the leadership, the pauses between attempts, the alarm about a fork and the metrics. Must
//! not know how a message is sent; [`session`] does.
//!
//! No command waits for this: commands are answered without NATS too, and missed events are published later. The
//! store's leadership lets one server publish at a time. Two servers that both believe they lead do no harm, because
//! each message names the sequence it expects.

mod lag;
mod session;
mod status_log;

use crate::{Bus, BusError, Fork, stream::LogStream};
use charter_backoff::Backoff;
use charter_events::{LogId, Offset};
use charter_store::{Leadership, Store, Task, causes};
use session::{Session, SessionError};
use status_log::StatusLog;
use std::{num::NonZeroU64, sync::Arc, time::Duration};
use tokio::{sync::watch, time::sleep};
use tokio_util::sync::CancellationToken;

/// The most unacknowledged messages at a time, whatever the options say.
const IN_FLIGHT_MESSAGES_MAX: usize = 256;

/// Limits and intervals of a publisher.
#[derive(Debug, Clone)]
pub struct PublisherOptions {
    /// How long the server recognises a duplicate message by its id. The expected sequence already prevents
    /// duplicates, so the default is the least that NATS takes: a cluster before 2.12 also remembers the id of a
    /// message that it refused, and publishing would pause this long after a change of leader.
    pub duplicate_window: Duration,
    /// How many messages may be unacknowledged at a time, 1 to 256.
    pub in_flight_messages_max: usize,
    /// How often a server tries to become the leader, and how often the leader checks that it still is.
    pub lead_every: Duration,
    /// How often the stream is checked, at least.
    pub look_every: Duration,
    /// How often the stream is checked while it is forked or can't be used.
    pub forked_look_every: Duration,
    /// The longest pause after a temporary failure; the first is a 64th of it.
    pub pause_max: Duration,
}

impl Default for PublisherOptions {
    fn default() -> Self {
        Self {
            duplicate_window: Duration::from_millis(100),
            in_flight_messages_max: 128,
            lead_every: Duration::from_secs(3),
            look_every: Duration::from_secs(5),
            forked_look_every: Duration::from_secs(10),
            pause_max: Duration::from_secs(5),
        }
    }
}

/// Publishes the log of one server's store.
pub struct Publisher {
    bus: Bus,
    store: Arc<dyn Store>,
    log_id: LogId,
    versions: watch::Receiver<Offset>,
    options: PublisherOptions,
    stream_bytes_max: Option<NonZeroU64>,
    trimmed_up_to: Option<watch::Receiver<Offset>>,
}

impl std::fmt::Debug for Publisher {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Publisher").field("log_id", &self.log_id).finish_non_exhaustive()
    }
}

impl Publisher {
    /// Creates a publisher for the log in `store`. `versions` reports the log's head.
    pub fn new(bus: Bus, store: Arc<dyn Store>, log_id: LogId, versions: watch::Receiver<Offset>) -> Self {
        Self {
            bus,
            store,
            log_id,
            versions,
            options: PublisherOptions::default(),
            stream_bytes_max: None,
            trimmed_up_to: None,
        }
    }

    /// Limits the size of the stream, which some accounts require. A full stream refuses messages and deletes none.
    #[must_use]
    pub fn with_stream_bytes_max(self, stream_bytes_max: Option<NonZeroU64>) -> Self {
        Self { stream_bytes_max, ..self }
    }

    /// Deletes the messages up to an offset from the stream, whenever the offset rises. The last message always stays.
    ///
    /// This needs the right `$JS.API.STREAM.PURGE.S`, and a stream that a publisher with trimming has created. Other
    /// streams forbid purges, and cause only a warning.
    #[must_use]
    pub fn with_trimming(self, up_to: watch::Receiver<Offset>) -> Self {
        Self { trimmed_up_to: Some(up_to), ..self }
    }

    /// Replaces the options.
    #[must_use]
    pub fn with_options(self, options: PublisherOptions) -> Self {
        let max = options.in_flight_messages_max.clamp(1, IN_FLIGHT_MESSAGES_MAX);
        Self { options: PublisherOptions { in_flight_messages_max: max, ..options }, ..self }
    }

    /// Creates or checks the stream, and tests every permission that publishing needs. Publishes nothing.
    ///
    /// # Errors
    /// As [`connect`](crate::connect); [`BusError::Forbidden`], [`BusError::Stream`], [`BusError::Fork`].
    pub async fn prepare(&self) -> Result<(), BusError> {
        let position = watch::Sender::new(None);
        let mut session = Session::new(self, &position);
        match session.resume().await {
            Ok(()) => session.try_to_publish().await,
            Err(SessionError::Bus(error)) => Err(error),
            // Errors of the store are reported wherever the store is used.
            Err(
                SessionError::Store(_)
                | SessionError::Unpublishable(..)
                | SessionError::Unconfirmed(_)
                | SessionError::CheckDue,
            ) => Ok(()),
        }
    }

    /// Publishes until `stop` is cancelled. Failures are retried, and each new reason is logged once. Calls `alarm`
    /// with the fork if the stream holds another history than the log, and with `None` when it no longer does or
    /// another server publishes.
    pub async fn run(self, stop: CancellationToken, alarm: impl Fn(Option<Fork>) + Send + Sync) {
        let mut log = StatusLog::new(&alarm);
        stop.run_until_cancelled(self.lead(&mut log)).await;
        log.stop();
    }

    /// Publishes while this server is the leader.
    async fn lead(&self, log: &mut StatusLog<'_>) {
        loop {
            match self.store.acquire_leadership(Task::Publish).await {
                Ok(Some(lead)) => {
                    metrics::gauge!("charter_publisher_leads").set(1.0);
                    let position = watch::Sender::new(None);
                    tokio::select! {
                        () = until_lost(lead, self.options.lead_every) => {}
                        () = self.publish(&position, log) => {}
                        () = lag::record(&*self.store, self.versions.clone(), position.subscribe()) => {}
                    }
                    log.stop();
                }
                Ok(None) => log.other_server_publishes(),
                Err(error) => log.warn(&causes(&error), error.code()),
            }
            tokio::join!(sleep(self.options.lead_every), self.observe_lag());
        }
    }

    /// Records the lag while another server publishes, or should.
    async fn observe_lag(&self) {
        // Without a connection, requests would pile up in the client.
        if !self.bus.is_connected() {
            return lag::record_unknown();
        }
        let stream = LogStream::new(self.bus.clone(), self.log_id, self.options.duplicate_window);
        let version = *self.versions.borrow();
        lag::observe(&*self.store, &stream, version, self.options.lead_every).await;
    }

    /// Publishes until it is cancelled.
    async fn publish(&self, position: &watch::Sender<Option<Offset>>, log: &mut StatusLog<'_>) {
        let mut session = Session::new(self, position);
        let mut failures = 0_u32;
        loop {
            self.wait_for_connection(log).await;
            let mut error = session.resume().await.err();
            let before = *position.borrow();
            if error.is_none() {
                log.fork_resolved();
                error = Some(session.publish(log).await);
            }
            let Some(error) = error else { continue };
            let progressed = matches!(error, SessionError::CheckDue) || *position.borrow() > before;
            failures = if progressed { 0 } else { failures.saturating_add(1) };
            if let Some(pause) = self.handle_error(error, failures, log) {
                sleep(pause).await;
            }
        }
    }

    /// Logs an error, and returns how long to wait before the next attempt.
    fn handle_error(&self, error: SessionError, failures: u32, log: &mut StatusLog<'_>) -> Option<Duration> {
        let pause =
            Backoff::new(self.options.pause_max / 64, self.options.pause_max).after_failures(failures);
        match error {
            // Another publisher, or a stream that was created again or restored. The next check finds out.
            SessionError::CheckDue => return None,
            SessionError::Unconfirmed(_) if failures < 2 => return None,
            SessionError::Unconfirmed(error) => log.warn(&error, error.code()),
            SessionError::Store(error) => log.warn(&causes(&error), error.code()),
            SessionError::Unpublishable(offset, error) => {
                log.warn(
                    &format!("the event at offset {offset} can't be published: {error}"),
                    "unpublishable",
                );
                return Some(self.options.forked_look_every);
            }
            SessionError::Bus(BusError::Fork(fork)) => {
                log.report_fork(fork);
                return Some(self.options.forked_look_every);
            }
            SessionError::Bus(error) => {
                log.warn(&error, error.code());
                return Some(if error.is_unreachable() { pause } else { self.options.forked_look_every });
            }
        }
        Some(pause)
    }

    /// Waits for the connection, and logs a warning if that takes long or the reason changes.
    async fn wait_for_connection(&self, log: &mut StatusLog<'_>) {
        let warn_every = self.options.pause_max;
        while tokio::time::timeout(warn_every, self.bus.wait_for_connection(true)).await.is_err() {
            let error = self.bus.unreachable("not connected");
            log.warn(&error, error.code());
        }
    }
}

/// Waits until the leadership is lost.
async fn until_lost(mut lead: Box<dyn Leadership>, check_every: Duration) {
    loop {
        sleep(check_every).await;
        if !lead.is_held().await {
            return;
        }
    }
}
