//! The state that all clones of a follower share: the current policy, the fold behind it, and the connection state.
//! Ensures that versions never decrease and that a stop is permanent.

use crate::{
    api::{Api, PAGE_EVENTS},
    config::FollowerConfig,
    error::{FollowerError, StaleError, StoppedError},
    fold::{Applied, Fold},
    freshness::Freshness,
    status::{Source, Status, StatusTracker},
};
use arc_swap::ArcSwap;
use charter_events::{Head, Offset, StoredEvent, UserId};
use charter_policy::{Policy, SyncProgress};
use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Instant,
};
use tokio::sync::{broadcast, watch};

/// How many events are buffered for a receiver of [`Follower::events`](crate::Follower::events); a slower one loses
/// some.
const EVENTS_WAITING_MAX: usize = 4_096;

/// A policy and the log's head at its version.
pub(crate) struct State {
    pub(crate) policy: Arc<Policy>,
    pub(crate) head: Head,
}

/// The follower's copy of the policy, and what keeps it current.
pub(crate) struct Replica {
    pub(crate) api: Api,
    pub(crate) config: FollowerConfig,
    pub(crate) freshness: Freshness,
    /// The last report of each synchronized application.
    pub(crate) sync_reports: ArcSwap<BTreeMap<UserId, SyncProgress>>,
    state: ArcSwap<State>,
    fold: Mutex<Fold>,
    tracker: Mutex<StatusTracker>,
    version: watch::Sender<Offset>,
    events: broadcast::Sender<Arc<StoredEvent>>,
    /// Held while missing events are read over HTTP, so that one caller reads them for all.
    reading: tokio::sync::Mutex<()>,
    /// Held while the head is requested for callers that wait for a version. Holds the time of the last request.
    pub(crate) head_requested: tokio::sync::Mutex<Option<Instant>>,
    /// How many consecutive checks found events that had not arrived.
    pub(crate) stalled_checks: watch::Sender<u32>,
}

impl Replica {
    pub(crate) fn new(api: Api, config: FollowerConfig, policy: Policy, head: Head) -> Self {
        let fold = Fold::new(policy.clone(), head);
        Self {
            api,
            freshness: Freshness::new(config.stale_max),
            config,
            sync_reports: ArcSwap::default(),
            state: ArcSwap::from_pointee(State { policy: Arc::new(policy), head }),
            fold: Mutex::new(fold),
            tracker: Mutex::new(StatusTracker::new(head.offset)),
            version: watch::Sender::new(head.offset),
            events: broadcast::Sender::new(EVENTS_WAITING_MAX),
            reading: tokio::sync::Mutex::default(),
            head_requested: tokio::sync::Mutex::default(),
            stalled_checks: watch::Sender::new(0),
        }
    }

    pub(crate) fn state(&self) -> Arc<State> {
        self.state.load_full()
    }

    /// Returns the current state if it is recent enough for decisions.
    pub(crate) fn fresh_state(&self) -> Result<Arc<State>, StaleError> {
        // Checked first: a state that is published meanwhile can only be newer.
        self.freshness.check().map(|()| self.state())
    }

    pub(crate) fn version(&self) -> Offset {
        self.state.load().head.offset
    }

    pub(crate) fn versions(&self) -> watch::Receiver<Offset> {
        self.version.subscribe()
    }

    pub(crate) fn events(&self) -> broadcast::Receiver<Arc<StoredEvent>> {
        self.events.subscribe()
    }

    /// Returns the last applied event, which may belong to an unfinished command.
    pub(crate) fn fold_head(&self) -> Head {
        self.fold().head()
    }

    pub(crate) fn status(&self) -> Status {
        let stopped = self.freshness.stopped().cloned();
        let age = self.freshness.age();
        let head = self.state.load().head;
        self.tracker().status(head, age, stopped)
    }

    /// Records that events arrive from a source.
    pub(crate) fn set_connected(&self, source: Source) {
        let mut tracker = self.tracker();
        if !tracker.connected || tracker.source != source {
            tracing::info!(source = source.as_str(), "connected to the log");
        }
        tracker.source = source;
        tracker.connected = true;
        tracker.error = None;
    }

    /// Records an error that interrupts following. It is retried.
    pub(crate) fn set_error(&self, what: String) {
        let mut tracker = self.tracker();
        if tracker.error.as_ref() != Some(&what) {
            tracing::warn!(why = what, "new events can't be read now");
        }
        tracker.connected = false;
        tracker.error = Some(what);
    }

    /// Records the error that prevents reading the stream, or that there is none.
    pub(crate) fn set_stream_error(&self, what: Option<String>) {
        let mut tracker = self.tracker();
        if let Some(what) = what.as_ref().filter(|what| tracker.stream_error.as_ref() != Some(what)) {
            tracing::warn!(why = what, "the stream can't be read: events are read over HTTP");
        }
        tracker.stream_error = what;
    }

    /// Records the error that prevents confirming the state, or that there is none.
    pub(crate) fn set_check_error(&self, what: Option<String>) {
        let mut tracker = self.tracker();
        if let Some(what) = what.as_ref().filter(|what| tracker.check_error.as_ref() != Some(what)) {
            tracing::warn!(why = what, "the server can't confirm the state now");
        }
        tracker.check_error = what;
    }

    /// Records that the server or the stream sent something.
    pub(crate) fn record_contact(&self) {
        self.tracker().last_contact = Instant::now();
    }

    /// Adds gaps that the consumer of the stream has found.
    pub(crate) fn add_stream_gaps(&self, found: u64) {
        let mut tracker = self.tracker();
        tracker.stream_gaps = tracker.stream_gaps.saturating_add(found);
    }

    pub(crate) fn stop(&self, stopped: StoppedError) -> StoppedError {
        if self.freshness.stop(stopped.clone()) {
            tracing::error!(code = stopped.code(), why = %stopped, "the follower stopped");
            metrics::gauge!("charter_follower_stopped").set(1.0);
        }
        self.tracker().connected = false;
        // This wakes the callers that wait for a version.
        self.version.send_modify(|_| ());
        self.freshness.stopped().cloned().unwrap_or(stopped)
    }

    /// Applies events from the server and publishes the new state. Events may overlap earlier ones. Returns `false` if
    /// events before them are missing.
    pub(crate) fn feed(&self, events: &[StoredEvent]) -> Result<bool, StoppedError> {
        match self.apply(events)? {
            (_, Some(stopped)) => Err(self.stop(stopped)),
            (complete, None) => Ok(complete),
        }
    }

    /// Applies events from any source and publishes the new state. Returns whether there was no gap before them, and
    /// why further events can't be applied.
    fn apply(&self, events: &[StoredEvent]) -> Result<(bool, Option<StoppedError>), StoppedError> {
        let mut fold = self.fold();
        if let Some(stopped) = self.freshness.stopped() {
            return Err(stopped.clone());
        }
        let Applied { publish, indexes, missing_after, stopped, .. } = fold.feed(events);
        if !indexes.is_empty() {
            let mut tracker = self.tracker();
            tracker.applied = tracker.applied.saturating_add(indexes.len() as u64);
            tracker.last_contact = Instant::now();
        }
        let newest = publish.as_ref().map(|(_, head)| head.offset);
        if let Some((policy, head)) = publish {
            self.state.store(Arc::new(State { policy: Arc::new(policy), head }));
        }
        if self.events.receiver_count() > 0 {
            for event in indexes.iter().filter_map(|index| events.get(*index)) {
                drop(self.events.send(Arc::new(event.clone())));
            }
        }
        if let Some(version) = newest {
            self.version.send_replace(version);
            #[expect(
                clippy::cast_precision_loss,
                reason = "a gauge is a float; offsets stay far below 2^53"
            )]
            metrics::gauge!("charter_follower_version").set(version.get() as f64);
        }
        Ok((missing_after.is_none(), stopped))
    }

    /// Applies events of the server's stream, and reads missing events before them.
    pub(crate) async fn feed_stream(&self, events: &[StoredEvent]) -> Result<(), FollowerError> {
        if self.feed(events)? {
            return Ok(());
        }
        self.fill_gap().await?;
        // The events are in the log, so they were read together with the missing ones.
        self.feed(events).map(drop).map_err(FollowerError::from)
    }

    /// Applies events from NATS. An invalid event there does not stop the follower, because only the server's log
    /// counts.
    pub(crate) async fn feed_relayed(&self, events: &[StoredEvent]) -> Result<(), FollowerError> {
        let fault = match self.apply(events)? {
            (true, fault) => fault,
            (false, Some(fault)) => Some(fault),
            (false, None) => {
                self.fill_gap().await?;
                self.apply(events)?.1
            }
        };
        match fault {
            None => Ok(()),
            Some(fault) => Err(FollowerError::Unreachable {
                server: "the log on NATS".to_owned(),
                why: format!("it contains an invalid event: {fault}"),
            }),
        }
    }

    async fn fill_gap(&self) -> Result<(), FollowerError> {
        metrics::counter!("charter_follower_gaps_total").increment(1);
        {
            let mut tracker = self.tracker();
            tracker.own_gaps = tracker.own_gaps.saturating_add(1);
        }
        tracing::warn!(after = %self.fold_head().offset, "events are missing from the stream: they are read over HTTP");
        self.catch_up(None).await
    }

    /// Reads events over HTTP up to a version that the server has, or until there are no more.
    pub(crate) async fn catch_up(&self, to: Option<Offset>) -> Result<(), FollowerError> {
        let _guard = self.reading.lock().await;
        loop {
            if to.is_some_and(|to| self.version() >= to) {
                return Ok(());
            }
            let page = self.api.page(self.fold_head().offset, PAGE_EVENTS).await?;
            if page.is_empty() {
                return Ok(());
            }
            if !self.feed(&page)? {
                return Err(FollowerError::NotAServer {
                    server: self.api.server.clone(),
                    why: "its pages have gaps".to_owned(),
                });
            }
        }
    }

    pub(crate) fn fold(&self) -> MutexGuard<'_, Fold> {
        self.fold.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn tracker(&self) -> MutexGuard<'_, StatusTracker> {
        self.tracker.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
