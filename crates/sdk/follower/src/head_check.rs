//! Compares the server's head with the local state. Only this confirms that checks are up to date, and it finds missing
//! events and logs that were reset. Must not know how events arrive.

use crate::{
    api::LogState,
    error::{FollowerError, StoppedError},
    replica::Replica,
};
use charter_events::{Head, Offset, UserId};
use charter_policy::SyncProgress;
use std::{
    collections::BTreeMap,
    sync::Arc,
    time::{Duration, Instant},
};
use tokio::time::{Instant as TokioInstant, MissedTickBehavior, interval, interval_at, sleep, timeout};

/// The timeout of a request for the head while other work continues.
pub(crate) const CHECK_MAX: Duration = Duration::from_secs(2);
/// How long an event may take to arrive before it is read from the server.
const ARRIVAL_MAX: Duration = Duration::from_millis(500);
/// How often missing events are then read.
const READS_MAX: u32 = 10;
/// The longest time between checks.
const CHECK_EVERY_MAX: Duration = Duration::from_secs(3_600);
/// How often the metrics are recorded.
const RECORD_EVERY: Duration = Duration::from_secs(1);

/// The server's head.
pub(crate) struct ServerHead {
    head: Head,
    /// When it was requested.
    requested_at: Instant,
    /// For how long the server itself had been cut off from its store.
    stale: Duration,
    /// Whether it was behind the local state at that time.
    is_behind: bool,
    sync: Arc<BTreeMap<UserId, SyncProgress>>,
}

impl Replica {
    /// Requests the server's head and compares it with the local state. Stops the follower if there are two histories.
    pub(crate) async fn fetch_head(&self, wait: Duration) -> Result<ServerHead, FollowerError> {
        let before = self.fold_head();
        let requested_at = Instant::now();
        let LogState { head, stale, sync } = self.api.head(wait).await?;
        if head.log_id != before.log_id {
            return Err(self
                .stop(StoppedError::OtherLog { known: before.log_id, found: head.log_id })
                .into());
        }
        let known = self.fold().recent_hash(head.offset);
        if known.is_some_and(|known| known != head.hash) {
            return Err(self.stop(StoppedError::Fork { offset: head.offset }).into());
        }
        let mut tracker = self.tracker();
        tracker.last_contact = Instant::now();
        tracker.server_version = tracker.server_version.max(head.offset);
        Ok(ServerHead {
            head,
            requested_at,
            stale,
            is_behind: head.offset < before.offset,
            sync: Arc::new(sync),
        })
    }

    /// Requests the server's head, reads missing events, and confirms the state.
    pub(crate) async fn check(&self, wait: Duration) -> Result<(), FollowerError> {
        let server_head = self.fetch_head(wait).await?;
        self.read_to(server_head.head.offset).await?;
        self.confirm(&server_head);
        Ok(())
    }

    /// Reads events up to the server's head. The server may report a head shortly before it returns the events.
    async fn read_to(&self, end: Offset) -> Result<(), FollowerError> {
        for _ in 0..READS_MAX {
            if self.version() >= end {
                break;
            }
            self.catch_up(Some(end)).await?;
            if self.version() < end {
                sleep(ARRIVAL_MAX / READS_MAX).await;
            }
        }
        Ok(())
    }

    /// Confirms the local state if it equals the server's.
    fn confirm(&self, server_head: &ServerHead) {
        let ServerHead { head, requested_at, stale, is_behind, .. } = *server_head;
        let (known, at) = {
            let fold = self.fold();
            (fold.recent_hash(head.offset), fold.head().offset)
        };
        if is_behind {
            let end = head.offset;
            let why = "it is behind other servers, or was restored from a backup";
            return self.set_check_error(Some(format!("the server's log ends at {end}, before {at}: {why}")));
        }
        if known != Some(head.hash) {
            let what =
                format!("the server's log has events up to {}, but they have not arrived", head.offset);
            return self.set_check_error(Some(what));
        }
        // A report holds only together with the events before it.
        self.sync_reports.store(Arc::clone(&server_head.sync));
        self.freshness.confirm(requested_at, stale);
        self.set_check_error(None);
    }

    /// Checks whether events arrive by themselves, and reads those that don't arrive in time.
    async fn check_arrival(&self) -> Result<(), FollowerError> {
        let server_head = self.fetch_head(CHECK_MAX).await?;
        let end = server_head.head.offset;
        let mut versions = self.versions();
        let arrived = self.fold_head().offset >= end
            || timeout(ARRIVAL_MAX, versions.wait_for(|version| *version >= end)).await.is_ok();
        self.stalled_checks.send_modify(|count| *count = if arrived { 0 } else { count.saturating_add(1) });
        self.read_to(end).await?;
        self.confirm(&server_head);
        Ok(())
    }
}

/// Checks the head periodically, until the follower has stopped.
pub(crate) async fn run(replica: &Replica) {
    // Several checks have to fit into `stale_max`.
    let every = replica.config.stale_max.map_or(Duration::MAX, |max| max / 3).min(replica.config.check_every);
    let every = every.clamp(Duration::from_millis(1), CHECK_EVERY_MAX);
    let mut ticks = interval_at(TokioInstant::now() + every, every);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        ticks.tick().await;
        match replica.check_arrival().await {
            Ok(()) => {}
            Err(FollowerError::Stopped(_)) => return,
            Err(error) => replica.set_check_error(Some(error.to_string())),
        }
    }
}

/// Records the age of the state, until it is cancelled.
pub(crate) async fn record_metrics(replica: &Replica) {
    metrics::gauge!("charter_follower_stopped").set(0.0);
    let mut ticks = interval(RECORD_EVERY);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        ticks.tick().await;
        metrics::gauge!("charter_follower_stale_seconds").set(replica.freshness.age().as_secs_f64());
    }
}
