//! The port of snapshots: a stored state at an offset, so that a start need not replay the whole log. A snapshot can
//! always be made again, so a doubtful one is skipped. Must not know what the state is.

use crate::{error::StoreError, snapshot_body::SnapshotBody};
use async_trait::async_trait;
use charter_events::{Hash, LogId, Offset};

/// The metadata of a snapshot.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SnapshotHeader {
    /// The format of the body.
    pub format: u16,
    /// The version of the code that computed the state, at most 64 bytes. Another version may compute another state.
    pub code_version: String,
    pub log_id: LogId,
    /// The offset of the last event in the state; never 0.
    pub offset: Offset,
    /// The hash of that event.
    pub hash: Hash,
}

/// A state at an offset of the log.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Snapshot {
    pub header: SnapshotHeader,
    /// The state, in the format of the header.
    pub body: SnapshotBody,
}

/// Selects the snapshots that a reader can use.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SnapshotFilter {
    /// The format of the body that the reader supports.
    pub format: u16,
    /// The reader's code version.
    pub code_version: String,
    /// The highest offset; for historical questions.
    pub at_most: Option<Offset>,
}

/// The result of a search for a snapshot.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct SnapshotSearch {
    /// The newest usable snapshot.
    pub snapshot: Option<Snapshot>,
    /// Newer snapshots that are not usable, with the reasons, for the log.
    pub skipped: Vec<SkippedSnapshot>,
}

/// A snapshot that is not usable.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SkippedSnapshot {
    pub name: String,
    pub why: String,
}

/// Stores snapshots.
#[async_trait]
pub trait SnapshotStore: Send + Sync {
    /// Saves a snapshot. Retains the newest [`SNAPSHOTS_KEPT`](crate::SNAPSHOTS_KEPT) and older ones at growing
    /// distances, and deletes the others. Snapshots beyond its offset are deleted too: snapshots are saved as the log
    /// grows, so these belong to another history, for instance from before a backup was restored. The snapshot is
    /// durable when the call returns. An interrupted call leaves nothing that would be loaded.
    ///
    /// # Errors
    /// [`StoreError::ReadOnly`], [`StoreError::Full`], [`StoreError::Unavailable`]. None of them affects the log.
    async fn save(&self, snapshot: Snapshot) -> Result<(), StoreError>;

    /// Saves a snapshot of an earlier version than the log's head, and deletes no other. The next
    /// [`save`](Self::save) decides whether it is retained.
    ///
    /// # Errors
    /// Those of [`save`](Self::save).
    async fn save_earlier(&self, snapshot: Snapshot) -> Result<(), StoreError>;

    /// Returns the newest complete snapshot of this log that matches the filter and whose event is in the log with the
    /// same hash.
    ///
    /// # Errors
    /// [`StoreError::Unavailable`] if the log can't be read. Damaged snapshots are no error.
    async fn latest(&self, filter: &SnapshotFilter) -> Result<SnapshotSearch, StoreError>;
}

/// Why a header does not match the filter; `None` if it does.
pub(crate) fn mismatch(header: &SnapshotHeader, log_id: LogId, filter: &SnapshotFilter) -> Option<String> {
    if header.log_id != log_id {
        Some(format!("it belongs to log {}", header.log_id))
    } else if header.format != filter.format {
        Some(format!("its format is {}, not {}", header.format, filter.format))
    } else if header.code_version != filter.code_version {
        Some(format!("it was made by version `{}`", header.code_version))
    } else {
        None
    }
}
