//! Timelines tell the histories of one log apart. A restore records where its history leaves the earlier history, and
//! the newest timeline is the installation. The files of other timelines stay as evidence.

use super::{
    BackupError,
    format::{LineReader, LineWriter},
    kept::split_name,
};
use charter_events::{Hash, LogId, Offset, Timestamp};
use charter_store::Store;
use serde::{Deserialize, Serialize};

const FORMAT: &str = "charter-timeline.v1";
/// The timeline of a log that was never restored. It has no file.
pub const FIRST_TIMELINE: u32 = 1;

/// The history that a restore began.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Timeline {
    pub log_id: LogId,
    pub number: u32,
    /// The timeline that was restored.
    pub parent: u32,
    /// The last event that the restore kept.
    pub fork: Offset,
    pub fork_hash: Hash,
    /// The hash of the event after the fork. A log is on this timeline if it has that event.
    pub first_hash: Hash,
    /// Whether the operator chose to abandon the later events. Otherwise they were unknown, or lacked proof.
    pub is_deliberate: bool,
    pub made_at: Timestamp,
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct TimelineLine {
    format: String,
    timeline: Timeline,
}

impl Timeline {
    /// Returns the name of the file that records the timeline.
    pub fn file_name(&self) -> String {
        format!("charter-{}-t{:04}.timeline", self.log_id, self.number)
    }

    /// Returns the number in the name of a timeline's file of this log, and `None` for other names.
    pub(super) fn number_in_name(name: &str, log_id: LogId) -> Option<u32> {
        let (_, rest) = split_name(name, ".timeline").filter(|(named, _)| *named == log_id)?;
        rest.strip_prefix('t')?.parse().ok()
    }

    pub(super) fn first(&self) -> Offset {
        self.fork.plus(1).unwrap_or(Offset::MAX)
    }

    pub(super) fn write(&self) -> Result<Vec<u8>, BackupError> {
        let mut file = Vec::new();
        let mut lines = LineWriter::new(&mut file);
        lines.line(&TimelineLine { format: FORMAT.to_owned(), timeline: *self })?;
        lines.end()?;
        Ok(file)
    }

    /// Reads the file of a timeline.
    ///
    /// # Errors
    /// [`BackupError::Line`].
    pub fn read(mut file: &[u8]) -> Result<Self, BackupError> {
        let mut lines = LineReader::new(&mut file);
        let timeline = lines.header(&[FORMAT], |line: &TimelineLine| &line.format)?.timeline;
        if !(FIRST_TIMELINE..timeline.number).contains(&timeline.parent) {
            return Err(lines.wrong("its parent is not an earlier timeline"));
        }
        lines.read_end()?;
        Ok(timeline)
    }
}

/// The recorded timelines of one log, oldest first.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Timelines(pub(super) Vec<Timeline>);

impl Timelines {
    pub fn all(&self) -> &[Timeline] {
        &self.0
    }

    /// Returns the number of the newest timeline.
    pub fn current(&self) -> u32 {
        self.0.last().map_or(FIRST_TIMELINE, |timeline| timeline.number)
    }

    /// Returns the restores that are part of a timeline's history, oldest first. An ancestor is left out if a later
    /// restore went back to before the ancestor began.
    pub fn lineage(&self, number: u32) -> Vec<&Timeline> {
        let mut lineage: Vec<&Timeline> = Vec::new();
        let mut wanted = number;
        for timeline in self.0.iter().rev() {
            if timeline.number != wanted {
                continue;
            }
            wanted = timeline.parent;
            if lineage.last().is_none_or(|later| timeline.fork < later.fork) {
                lineage.push(timeline);
            }
        }
        lineage.reverse();
        lineage
    }

    /// Returns the last offset at which two timelines have the same event. That is [`Offset::MAX`] for one timeline.
    pub fn last_shared(&self, timeline: u32, other: u32) -> Offset {
        let ours = self.lineage(timeline);
        let theirs = self.lineage(other);
        let of_only_one = self.0.iter().filter(|restore| ours.contains(restore) != theirs.contains(restore));
        of_only_one.map(|restore| restore.fork).min().unwrap_or(Offset::MAX)
    }

    /// Returns the timeline that a store's log is on.
    ///
    /// # Errors
    /// [`BackupError::Store`].
    pub async fn of_store(&self, store: &dyn Store) -> Result<u32, BackupError> {
        for timeline in self.0.iter().rev() {
            if hash_at(store, timeline.first()).await? == Some(timeline.first_hash) {
                return Ok(timeline.number);
            }
        }
        Ok(FIRST_TIMELINE)
    }
}

/// Returns the hash of a store's event, which covers the id of the log and all earlier events.
pub(super) async fn hash_at(store: &dyn Store, offset: Offset) -> Result<Option<Hash>, BackupError> {
    if offset == Offset::ZERO {
        return Ok(Some(Hash::ZERO));
    }
    let Some(before) = Offset::new(offset.get() - 1) else { return Ok(None) };
    Ok(store.hashes(before, 1).await?.into_iter().next())
}
