//! What the clients were told, kept outside the servers.

use std::{collections::BTreeMap, time::Instant};

#[derive(Debug, Default)]
pub(super) struct Record {
    /// The version in the response to each command, by the command's name, which is also its key and its reason.
    pub(super) acknowledged: BTreeMap<String, u64>,
    /// When the highest acknowledged version rose, and to which.
    highest_versions: Vec<(Instant, u64)>,
    /// Attempts of commands that got 503.
    pub(super) unavailable: usize,
    /// Attempts of commands that got no response.
    pub(super) unanswered: usize,
    /// Decisions that were compared with this record.
    pub(super) decisions: usize,
    /// Commands that a fault removed from the log on purpose.
    pub(super) removed: usize,
}

impl Record {
    pub(super) fn acknowledge(&mut self, name: &str, version: u64) {
        self.acknowledged.insert(name.to_owned(), version);
        if version > self.version() {
            self.highest_versions.push((Instant::now(), version));
        }
    }

    /// The highest version that was acknowledged.
    pub(super) fn version(&self) -> u64 {
        self.highest_versions.last().map_or(0, |(_, version)| *version)
    }

    /// The highest version that was acknowledged before a time.
    pub(super) fn version_before(&self, time: Instant) -> u64 {
        let earlier = self.highest_versions.partition_point(|(at, _)| *at < time);
        self.highest_versions[..earlier].last().map_or(0, |(_, version)| *version)
    }

    /// Forgets the commands after an offset, once the operator has accepted their loss.
    pub(super) fn forget_after(&mut self, offset: u64) {
        let before = self.acknowledged.len();
        self.acknowledged.retain(|_, version| *version <= offset);
        self.highest_versions.retain(|(_, version)| *version <= offset);
        self.removed += before - self.acknowledged.len();
    }
}
