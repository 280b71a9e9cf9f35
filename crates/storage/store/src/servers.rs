//! The port by which several servers coordinate on one store: which servers are running and which events they can read,
//! which one does a task that only one should do, what time the store has, and a notification when the log has new
//! events. The log's integrity does not depend on any of this: the lock on its head ensures that.
//!
//! The default implementations are for a store that only one server can open.

use crate::{error::StoreError, log::LogStore};
use async_trait::async_trait;
use charter_events::{Head, Offset, Timestamp};
use std::time::Duration;
use uuid::Uuid;

/// The most running servers on one store that are returned.
pub const SERVERS_MAX: usize = 256;
/// The longest build name, in bytes.
pub const BUILD_BYTES_MAX: usize = 64;
/// The longest list of event types, in bytes.
pub const EVENT_TYPES_BYTES_MAX: usize = 64 * 1024;

/// A lease by which a server reports that it is running, until it expires.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Lease {
    /// The server's id. Each start has a new one.
    pub server: Uuid,
    /// The server's build, such as `0.1.0`; at most [`BUILD_BYTES_MAX`] bytes.
    pub build: String,
    /// When the server started.
    pub started_at: Timestamp,
    /// The policy version that the server currently evaluates.
    pub version: Offset,
    /// The event types that the server can read, each as `grant.issued.v1`. Other types are not written while the
    /// server is running. The list also has notes about the server.
    pub event_types: Vec<String>,
    /// The server counts as running until just before this time.
    pub expires_at: Timestamp,
}

impl Lease {
    /// A command on the host, such as a backup, lists this among its event types.
    pub const ANSWERS_NO_CHECKS: &'static str = "answers_no_checks";

    /// Whether the lease belongs to a server, and not to a command that has opened the store for itself.
    pub fn answers_checks(&self) -> bool {
        !self.event_types.iter().any(|name| name == Self::ANSWERS_NO_CHECKS)
    }

    /// Checks the limits of a lease.
    ///
    /// # Errors
    /// [`StoreError::Refused`].
    pub fn check(&self) -> Result<(), StoreError> {
        let event_types_bytes: usize = self.event_types.iter().map(String::len).sum();
        if self.build.len() > BUILD_BYTES_MAX || event_types_bytes > EVENT_TYPES_BYTES_MAX {
            return Err(StoreError::Refused("a lease that says too much".into()));
        }
        Ok(())
    }
}

/// The current head of the log and the store's time.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct StoreStatus {
    /// The head of the log.
    pub head: Head,
    /// The store's time; `None` if it has no clock.
    pub now: Option<Timestamp>,
}

/// A task that one server does at a time. If two did it, that would be waste, never wrong.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Task {
    /// Publishes the log on NATS.
    Publish,
    /// Does timed work: expiries, erasures, and deleting old rows.
    Housekeeping,
    /// Keeps the projection tables of the database up to date.
    Tables,
    /// Keeps the tables up to date that the running servers of an older release don't have. The number tells releases
    /// apart.
    NewerTables(u16),
    /// Sending events to the webhook.
    Webhook,
}

/// The leadership of a task. Dropping it releases the leadership, and a server that is paused loses it.
#[async_trait]
pub trait Leadership: Send + Sync {
    /// Checks with the store whether this server still has the leadership.
    async fn is_held(&mut self) -> bool;
}

/// Notifications by other servers that the log has new events.
#[async_trait]
pub trait HeadNotifications: Send {
    /// Waits until the log may have new events. Notifications can be lost, so callers also have to poll.
    ///
    /// # Errors
    /// [`StoreError::Unavailable`]: no further notification will arrive; call [`ServerStore::head_notifications`]
    /// again.
    async fn next(&mut self) -> Result<(), StoreError>;
}

/// Coordinates several servers on one store.
#[async_trait]
pub trait ServerStore: LogStore {
    /// Returns the head of the log and the store's time.
    ///
    /// # Errors
    /// As [`LogStore::head`].
    async fn poll(&self) -> Result<StoreStatus, StoreError> {
        Ok(StoreStatus { head: self.head().await?, now: None })
    }

    /// Renews a server's lease for a duration, and returns the leases of all running servers including this one, at
    /// most [`SERVERS_MAX`]. `now` is used only if the store has no clock. `lease.expires_at` is ignored.
    ///
    /// # Errors
    /// [`StoreError::Unavailable`], [`StoreError::ReadOnly`], [`StoreError::Refused`] for a lease over its limits.
    async fn renew_lease(
        &self,
        lease: &Lease,
        now: Timestamp,
        duration: Duration,
    ) -> Result<Vec<Lease>, StoreError> {
        lease.check()?;
        let micros = i64::try_from(duration.as_micros()).unwrap_or(i64::MAX);
        Ok(vec![Lease { expires_at: now.saturating_add_micros(micros), ..lease.clone() }])
    }

    /// Ends a server's lease. No-op if it has none.
    ///
    /// # Errors
    /// As [`ServerStore::renew_lease`].
    async fn end_lease(&self, _server: Uuid) -> Result<(), StoreError> {
        Ok(())
    }

    /// Returns the leases of the running servers, at most [`SERVERS_MAX`]. The result is empty if only one server can
    /// open the store.
    ///
    /// # Errors
    /// [`StoreError::Unavailable`].
    async fn active_servers(&self, _now: Timestamp) -> Result<Vec<Lease>, StoreError> {
        Ok(Vec::new())
    }

    /// Acquires the leadership of a task; returns `None` if another server has it. It never waits for the other server.
    ///
    /// # Errors
    /// [`StoreError::Unavailable`].
    async fn acquire_leadership(&self, _task: Task) -> Result<Option<Box<dyn Leadership>>, StoreError> {
        Ok(Some(Box::new(SoleLeader)))
    }

    /// Notifies the other servers of a new head. It is best effort and not part of any append; failures are not
    /// reported.
    async fn notify_head(&self, _head: Offset) {}

    /// Subscribes to notifications of new heads.
    ///
    /// # Errors
    /// [`StoreError::Unavailable`].
    async fn head_notifications(&self) -> Result<Box<dyn HeadNotifications>, StoreError> {
        Ok(Box::new(NoNotifications))
    }
}

/// The leadership in a store that only one server can open.
#[derive(Debug)]
struct SoleLeader;

#[async_trait]
impl Leadership for SoleLeader {
    async fn is_held(&mut self) -> bool {
        true
    }
}

/// The notifications of a store that only one server can open: there are none.
#[derive(Debug)]
struct NoNotifications;

#[async_trait]
impl HeadNotifications for NoNotifications {
    async fn next(&mut self) -> Result<(), StoreError> {
        std::future::pending().await
    }
}
