//! Errors of stores. Owns the one error type of the ports and the faults of a damaged log; must not know any database's
//! own errors except as a source.

use charter_events::Offset;

/// An error of a database, used as a source.
pub type BoxError = Box<dyn std::error::Error + Send + Sync>;

/// Formats an error and its causes in one line for a log message: the first line of each, without repetitions. Errors
/// of a store contain no secrets.
pub fn causes(error: &dyn std::error::Error) -> String {
    join_causes(error, |text| text.lines().next().unwrap_or_default())
}

/// Formats an error and its causes for a user: the whole text of each, without repetitions.
pub fn error_chain(error: &dyn std::error::Error) -> String {
    join_causes(error, |text| text)
}

fn join_causes(error: &dyn std::error::Error, shown_part: fn(&str) -> &str) -> String {
    let mut message = shown_part(&error.to_string()).to_owned();
    for cause in std::iter::successors(error.source(), |&cause| cause.source()) {
        let text = cause.to_string();
        let shown = shown_part(&text);
        if !message.ends_with(shown) {
            message.push_str(": ");
            message.push_str(shown);
        }
    }
    message
}

/// Why a store could not write or read.
#[derive(Debug, thiserror::Error)]
pub enum StoreError {
    /// The store can't be reached, is busy beyond its time limit, or failed on input or output. A retry may help.
    #[error("the database is unavailable: {what}")]
    Unavailable {
        /// The action that failed.
        what: &'static str,
        /// The database's error.
        #[source]
        source: Option<BoxError>,
    },
    /// The log, or the file that holds it, does not match what was written.
    #[error(transparent)]
    Damaged(#[from] Fault),
    /// The batch does not continue the log: another writer was faster, or the batch was made for another log.
    #[error("the log ends at offset {head}, but the batch continues after offset {continues}")]
    HeadMoved {
        /// The offset of the log's last event.
        head: Offset,
        /// The offset that the batch continues.
        continues: Offset,
    },
    /// A generation of a projection's tables is at another checkpoint than expected, not active, or removed: another
    /// worker was faster.
    #[error("the tables of `{projection}` were updated by another server")]
    CheckpointMoved { projection: String },
    /// The database refuses a row, and always will.
    #[error("a row of `{table}` can't be stored: {why}")]
    Row {
        table: String,
        /// The database's message.
        why: String,
    },
    /// The database was written by a newer build.
    #[error(
        "the database has schema {found}, and this build only supports schemas up to {known}: use the newer build"
    )]
    TooNew {
        /// The schema version of the database.
        found: i64,
        /// The newest schema version this build knows.
        known: i64,
    },
    /// The database was made by an older build, and the caller that opened it may not migrate it.
    #[error(
        "the database has schema {found}, and this build needs schema {known}: run `charter system migrate` first"
    )]
    NeedsMigration {
        /// The schema version of the database; 0 if it has no schema of Charter.
        found: i64,
        /// The schema version this build needs.
        known: i64,
    },
    /// Another server has the store open.
    #[error("`{0}` is in use by another server: stop that server first, or use another data folder")]
    InUse(String),
    /// There is no Charter store at this place, or it can't be opened.
    #[error("`{place}` can't be opened: {why}")]
    NotAStore {
        /// The folder, the file or the database's address without its password.
        place: String,
        why: String,
        /// The error of the database or the file system.
        #[source]
        source: Option<BoxError>,
    },
    /// The folder of snapshots can't be created or written to.
    #[error("snapshots can't be written to `{folder}`")]
    Snapshots {
        /// The path of the folder.
        folder: String,
        /// The file system's error.
        #[source]
        source: std::io::Error,
    },
    /// No space is left on the disk; nothing of the append was stored.
    #[error("the disk of the database is full")]
    Full,
    /// The store was opened for reading only.
    #[error("the database is open for reading only")]
    ReadOnly,
    /// The request itself is invalid: a bug of the calling program.
    #[error("the database refused this: {0}")]
    Refused(String),
    /// The store was closed.
    #[error("the database is closed")]
    Closed,
}

impl StoreError {
    /// A stable error code for logs, metrics and clients.
    pub const fn code(&self) -> &'static str {
        match self {
            Self::Unavailable { .. } => "store_unavailable",
            Self::Damaged(_) => "log_damaged",
            Self::HeadMoved { .. } => "head_moved",
            Self::CheckpointMoved { .. } => "checkpoint_moved",
            Self::Row { .. } => "row_refused",
            Self::TooNew { .. } => "store_too_new",
            Self::NeedsMigration { .. } => "store_needs_migration",
            Self::InUse(_) => "store_in_use",
            Self::NotAStore { .. } => "not_a_store",
            Self::Snapshots { .. } => "snapshots_unwritable",
            Self::Full => "store_full",
            Self::ReadOnly => "store_read_only",
            Self::Refused(_) => "store_refused",
            Self::Closed => "store_closed",
        }
    }

    /// Makes a [`StoreError::Unavailable`] with its cause.
    pub fn unavailable(what: &'static str, source: impl Into<BoxError>) -> Self {
        Self::Unavailable { what, source: Some(source.into()) }
    }

    /// The fault, if the log is damaged.
    pub const fn fault(&self) -> Option<&Fault> {
        match self {
            Self::Damaged(fault) => Some(fault),
            _ => None,
        }
    }
}

/// The first fault found in a log.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("the log is damaged at offset {offset}: {what}")]
pub struct Fault {
    /// The first bad offset; 0 if it is unknown.
    pub offset: Offset,
    /// The kind of fault at that offset.
    pub what: FaultKind,
}

impl Fault {
    /// Makes a fault at an offset.
    pub const fn new(offset: Offset, what: FaultKind) -> Self {
        Self { offset, what }
    }
}

/// The kinds of damage a log can have.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum FaultKind {
    /// The event's record has another hash than the stored one.
    #[error("the event does not match its hash")]
    HashMismatch,
    /// The event names another hash than its predecessor's.
    #[error("the event does not follow from its predecessor")]
    BrokenLink,
    /// No event has this offset, though there are later events or the head is beyond it.
    #[error("the event is missing")]
    Missing,
    /// Two events have the same offset, or events are out of order.
    #[error("offset {found} is in its place")]
    Unordered {
        /// The offset that was found.
        found: Offset,
    },
    /// The event's index in its command does not follow from its predecessor's.
    #[error("the event's index in its command does not follow from its predecessor")]
    CommandIndex,
    /// The event has an earlier time than its predecessor.
    #[error("the event was recorded before its predecessor")]
    TimeGoesBack,
    /// The row can't be decoded as an event.
    #[error("the event can't be read: {0}")]
    Unreadable(String),
    /// The stored head has another hash or time than the event at its offset.
    #[error("the recorded head does not match the last event")]
    HeadMismatch,
    /// An event has a higher offset than the stored head.
    #[error("the event is after the recorded head")]
    BeyondHead,
    /// The database file itself is damaged.
    #[error("the database file is damaged: {0}")]
    File(String),
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io;

    #[test]
    fn causes_are_joined_in_one_line_without_repetition() {
        let refused = || io::Error::new(io::ErrorKind::ConnectionRefused, "127.0.0.1:5432: refused\nhint");
        let with_cause = StoreError::unavailable("reading the head", refused());
        assert_eq!(
            causes(&with_cause),
            "the database is unavailable: reading the head: 127.0.0.1:5432: refused"
        );
        let repeated = StoreError::unavailable("reading", io::Error::other("reading"));
        assert_eq!(causes(&repeated), "the database is unavailable: reading");
        let without_cause = StoreError::Unavailable { what: "reading", source: None };
        assert_eq!(causes(&without_cause), "the database is unavailable: reading");
    }
}
