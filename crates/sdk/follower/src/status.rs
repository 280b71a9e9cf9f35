//! The status of a follower, and the state that it is derived from. Must not know what events mean.

use crate::error::StoppedError;
use charter_events::{Hash, Head, LogId, Offset, Timestamp};
use std::time::{Duration, Instant};

/// Where the events come from.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Source {
    /// From the stream on NATS JetStream.
    Nats,
    /// From the server, over HTTP.
    Http,
}

impl Source {
    /// Returns the name that logs show.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Nats => "nats",
            Self::Http => "http",
        }
    }
}

/// The status of a follower.
#[derive(Debug, Clone)]
pub struct Status {
    /// The id of the log.
    pub log_id: LogId,
    /// The current policy version.
    pub version: Offset,
    /// The hash of the event at this version.
    pub hash: Hash,
    /// When that event was recorded.
    pub recorded_at: Timestamp,
    /// Where the events come from.
    pub source: Source,
    /// Whether that connection is established.
    pub connected: bool,
    /// The newest known version of the server; never lower than `version`.
    pub server_version: Offset,
    /// The time since the server last confirmed this state. The head is checked every
    /// [`FollowerConfig::check_every`](crate::FollowerConfig::check_every), so a few seconds are normal.
    pub age: Duration,
    /// The time since the server or the stream last sent anything. That confirms the connection, not the state.
    pub last_contact: Duration,
    /// How many events were applied since it started.
    pub applied: u64,
    /// How often events were missing from the stream and were read over HTTP.
    pub gaps: u64,
    /// The current error, which is retried; `None` if there is none.
    pub last_error: Option<String>,
    /// Why the follower has stopped permanently.
    pub stopped: Option<StoppedError>,
}

/// The connection state that [`Status`] is derived from.
pub(crate) struct StatusTracker {
    pub(crate) source: Source,
    pub(crate) connected: bool,
    pub(crate) server_version: Offset,
    pub(crate) last_contact: Instant,
    pub(crate) applied: u64,
    pub(crate) own_gaps: u64,
    pub(crate) stream_gaps: u64,
    /// The error that prevents following the log.
    pub(crate) error: Option<String>,
    /// The error that prevents confirming the state.
    pub(crate) check_error: Option<String>,
    /// The error that prevents reading the stream. The log is followed over HTTP then.
    pub(crate) stream_error: Option<String>,
}

impl StatusTracker {
    pub(crate) fn new(server_version: Offset) -> Self {
        Self {
            source: Source::Http,
            connected: false,
            server_version,
            last_contact: Instant::now(),
            applied: 0,
            own_gaps: 0,
            stream_gaps: 0,
            error: None,
            check_error: None,
            stream_error: None,
        }
    }

    pub(crate) fn status(&self, head: Head, age: Duration, stopped: Option<StoppedError>) -> Status {
        let error = self.error.as_ref().or(self.check_error.as_ref()).or(self.stream_error.as_ref());
        Status {
            log_id: head.log_id,
            version: head.offset,
            hash: head.hash,
            recorded_at: head.recorded_at,
            source: self.source,
            connected: self.connected,
            server_version: self.server_version.max(head.offset),
            age,
            last_contact: self.last_contact.elapsed(),
            applied: self.applied,
            gaps: self.own_gaps.saturating_add(self.stream_gaps),
            last_error: error.cloned(),
            stopped,
        }
    }
}
