//! The errors of a follower. No message repeats a secret.

use charter_events::{LogId, Offset};
use std::time::Duration;

/// Why a follower can't start, or can't follow the server at present.
#[derive(Debug, Clone, thiserror::Error)]
pub enum FollowerError {
    /// The server's address is invalid.
    #[error("the server's address is not valid: {why}. It looks like `http://127.0.0.1:7400`")]
    Address {
        /// What is wrong with it.
        why: String,
    },
    /// The token has characters that no token has.
    #[error("the token has invalid characters")]
    Token,
    /// The server can't be reached.
    #[error("`{server}` can't be reached: {why}")]
    Unreachable {
        /// The server's address.
        server: String,
        /// The innermost cause.
        why: String,
    },
    /// The server does not accept the token (401).
    #[error(
        "`{server}` does not accept the token: it is unknown, expired or revoked, or its user is not active"
    )]
    Unauthenticated {
        /// The server's address.
        server: String,
    },
    /// The token's user may not read the log (403).
    #[error(
        "the token can't read the log: its user needs the permission `core.audit.read` platform-wide{narrow}"
    )]
    Forbidden {
        /// Empty, or a note that the token's own permissions exclude this one.
        narrow: &'static str,
    },
    /// The response is not that of a Charter server.
    #[error("`{server}` does not answer as a Charter server: {why}")]
    NotAServer {
        /// The server's address.
        server: String,
        /// What is wrong with the response.
        why: String,
    },
    /// The server rejected the request for another reason.
    #[error("`{server}` returned {status} `{code}`")]
    Refused {
        /// The server's address.
        server: String,
        /// The HTTP status.
        status: u16,
        /// The error code; `none` if the response has none.
        code: String,
    },
    /// The follower has stopped permanently.
    #[error(transparent)]
    Stopped(#[from] StoppedError),
}

/// Why a follower has stopped permanently. It keeps its version and refuses all checks. No event is skipped, because a
/// skipped event could be a revocation.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum StoppedError {
    /// The log continues differently than this follower read it: a database was restored or rewritten.
    #[error("the log has another history from offset {offset} on than the one read before")]
    Fork {
        /// An offset at which it differs.
        offset: Offset,
    },
    /// The server has another log now.
    #[error(
        "the server now has log {found}, not {known}: use another folder for this follower, or the earlier server"
    )]
    OtherLog {
        /// The log that was followed.
        known: LogId,
        /// The log that is there.
        found: LogId,
    },
    /// An event was changed after it was written.
    #[error("the event at offset {offset} is damaged: {what}")]
    Damaged {
        /// The event's offset.
        offset: Offset,
        /// What is wrong with it.
        what: String,
    },
    /// This build can't read an event: a newer server wrote it.
    #[error("this build can't read the event at offset {offset} ({what}): use a newer one")]
    UnknownEvent {
        /// The event's offset.
        offset: Offset,
        /// Why it can't be read.
        what: String,
    },
    /// An event contradicts those before it.
    #[error("the event at offset {offset} contradicts earlier events: {what}")]
    Inconsistent {
        /// The event's offset.
        offset: Offset,
        /// What the contradiction is.
        what: String,
    },
}

impl StoppedError {
    /// Returns a stable code for logs and metrics.
    pub const fn code(&self) -> &'static str {
        match self {
            Self::Fork { .. } => "log_forked",
            Self::OtherLog { .. } => "other_log",
            Self::Damaged { .. } => "log_damaged",
            Self::UnknownEvent { .. } => "event_unknown",
            Self::Inconsistent { .. } => "log_inconsistent",
        }
    }
}

/// Why a check was refused: the local state could lack a revocation.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum StaleError {
    /// The server has not confirmed the state for too long.
    #[error("the server has not confirmed the state for {}, and the limit is {}", seconds(.age), seconds(.max))]
    Stale {
        /// The time since the last confirmation.
        age: Duration,
        /// The limit: [`FollowerConfig::stale_max`](crate::FollowerConfig::stale_max).
        max: Duration,
    },
    /// The follower has stopped permanently.
    #[error(transparent)]
    Stopped(#[from] StoppedError),
    /// The server itself may lack a change in an application's tables.
    #[error("{0}")]
    Sync(Box<charter_policy::StaleData>),
}

fn seconds(duration: &Duration) -> String {
    format!("{:.1} s", duration.as_secs_f64())
}

/// Why a version was not reached.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum VersionWaitError {
    /// The wait timed out.
    #[error("version {wanted} was not reached in time: the follower is at version {at}{}", shown(.why))]
    InTime {
        /// The requested version.
        wanted: Offset,
        /// The current version.
        at: Offset,
        /// Why the server could not be reached, if that was the cause.
        why: Option<String>,
    },
    /// The follower stopped before it reached the version.
    #[error("version {wanted} can't be reached: the follower stopped at version {at} ({stopped})")]
    Stopped {
        /// The requested version.
        wanted: Offset,
        /// The current version.
        at: Offset,
        /// Why it stopped.
        stopped: StoppedError,
    },
}

fn shown(why: &Option<String>) -> String {
    why.as_ref().map(|why| format!(" ({why})")).unwrap_or_default()
}
