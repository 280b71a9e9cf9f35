//! The configuration of the engine. Every bound has its unit in its name.

use crate::clock::{Clock, SystemClock};
use charter_commands::Limits;
use charter_events::Offset;
use std::{sync::Arc, time::Duration};

/// The progress of the start.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct StartProgress {
    /// The last event that was applied.
    pub done: Offset,
    /// The last event of the log.
    pub total: Offset,
}

/// A function that is called repeatedly with the progress of the start.
pub type StartProgressFn = Arc<dyn Fn(StartProgress) + Send + Sync>;

/// What a server publishes about itself to the other servers.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ServerInfo {
    /// The build, such as `0.1.0`; at most 64 bytes.
    pub build: String,
    /// Further entries of the lease, by which the crates above the engine describe this server.
    pub notes: Vec<String>,
}

impl Default for ServerInfo {
    fn default() -> Self {
        Self { build: env!("CARGO_PKG_VERSION").to_owned(), notes: Vec::new() }
    }
}

#[derive(Clone)]
pub struct EngineConfig {
    /// The limits of the model.
    pub limits: Limits,
    pub clock: Arc<dyn Clock>,
    /// Called with the progress of the start.
    pub progress: Option<StartProgressFn>,
    /// How many commands may wait for the writer.
    pub queue_commands_max: usize,
    /// How many commands one transaction contains at most.
    pub batch_commands_max: usize,
    /// How many events the slowest reader of the log may be behind before commands are slowed.
    pub backlog_events: u32,
    /// How long a read waits for the version it requires.
    pub version_wait: Duration,
    /// A snapshot is written after this many events, …
    pub snapshot_every_events: u64,
    /// … and after this time if there was any event.
    pub snapshot_every: Duration,
    /// How often both conditions for a snapshot are checked.
    pub snapshot_check_every: Duration,
    /// How often the log is polled for events of other servers. None when only one server can write.
    pub follow_every: Option<Duration>,
    /// How long the store may take to return the head before it counts as unreachable.
    pub store_wait: Duration,
    /// How long to wait for the lock of the head while other servers hold it.
    pub lock_wait: Duration,
    /// How long this server answers checks from its last policy while the store is unreachable.
    pub stale_decisions: Duration,
    /// What this server publishes about itself to the other servers.
    pub server: ServerInfo,
    /// False for a command on the host. Its lease then causes no gap in the decision log.
    pub answers_checks: bool,
    /// A server that has not renewed its lease for this time counts as stopped.
    pub lease_duration: Duration,
    /// How often a server renews its lease.
    pub lease_renew_every: Duration,
    /// The whole log is verified again this long after the start or the last verification. Never when absent.
    pub verify_every: Option<Duration>,
    /// How many events a second that repeated verification reads.
    pub verify_events_per_second: u32,
    /// Guards that a test disables, to see that it detects their absence.
    #[cfg(feature = "failpoints")]
    pub disabled_guards: charter_commands::Guards,
    /// What a test does at each step of the writer.
    #[cfg(feature = "failpoints")]
    pub hooks: Option<Arc<dyn crate::failpoints::Hooks>>,
    /// A bug that a test puts into the engine, to see that it is detected.
    #[cfg(feature = "failpoints")]
    pub seeded_bug: Option<crate::failpoints::Bug>,
}

impl Default for EngineConfig {
    fn default() -> Self {
        Self {
            limits: Limits::default(),
            clock: Arc::new(SystemClock),
            progress: None,
            queue_commands_max: 4_096,
            batch_commands_max: 128,
            backlog_events: 50_000,
            // Stay below the SDKs' timeout of 5 seconds, so that they get the refusal instead of timing out.
            version_wait: Duration::from_secs(4),
            snapshot_every_events: 50_000,
            snapshot_every: Duration::from_secs(30 * 60),
            snapshot_check_every: Duration::from_secs(60),
            follow_every: None,
            store_wait: Duration::from_secs(2),
            lock_wait: Duration::from_secs(10),
            stale_decisions: Duration::from_secs(10),
            server: ServerInfo::default(),
            answers_checks: true,
            lease_duration: Duration::from_secs(10),
            lease_renew_every: Duration::from_secs(3),
            verify_every: Some(Duration::from_secs(24 * 3_600)),
            verify_events_per_second: 20_000,
            #[cfg(feature = "failpoints")]
            disabled_guards: charter_commands::Guards::NONE,
            #[cfg(feature = "failpoints")]
            hooks: None,
            #[cfg(feature = "failpoints")]
            seeded_bug: crate::failpoints::Bug::from_environment(),
        }
    }
}
