//! Audit entries for what operators do, and for what a command is for.

use super::entry::Entry;
use charter_events::{
    BackupRestored, BackupTaken, ClockCorrected, Hash, HistoryEvent, KeyRotated, Offset, ProjectionRebuilt,
    ProjectionSkipped,
};

impl Entry<'_> {
    pub(super) fn projection_rebuilt(self, e: &ProjectionRebuilt) -> Self {
        self.projection(e.projection.as_str())
            .new_value("version", e.version)
            .new_value("generation", e.generation)
            .new_value("up_to", e.up_to.get())
            .new_value("digest", e.digest.to_string())
            .optional_new_value("differed", e.differed.then_some(true))
            .asked_by(e.asked_by)
    }

    pub(super) fn projection_skipped(self, e: &ProjectionSkipped) -> Self {
        self.projection(e.projection.as_str()).new_value("skipped", e.skipped.get())
    }

    pub(super) fn backup_taken(self, e: &BackupTaken) -> Self {
        self.backup(e.head, e.hash, e.digest).asked_by(e.asked_by)
    }

    pub(super) fn backup_restored(self, e: &BackupRestored) -> Self {
        self.backup(e.head, e.hash, e.digest).optional_new_value("complete", e.complete.then_some(true))
    }

    pub(super) fn clock_corrected(self, e: &ClockCorrected) -> Self {
        self.old_value("time", e.from.to_string()).new_value("time", e.to.to_string())
    }

    pub(super) fn key_rotated(self, e: &KeyRotated) -> Self {
        self.new_value("key", e.key.as_str())
            .new_value("generation", e.generation)
            .optional_new_value("overlap_until", e.overlap_until.map(|until| until.to_string()))
            .optional_old_value("verifier_key", e.replaced_verifier_key.as_deref())
            .optional_new_value("verifier_key", e.verifier_key.as_deref())
            .search_term(e.key.as_str())
    }

    pub(super) fn history_event(self, event: HistoryEvent<'_>) -> Self {
        match event {
            HistoryEvent::Undone(e) => self.new_value("first", e.first.get()).new_value("last", e.last.get()),
            HistoryEvent::SetApplied(e) => self.new_value("set", e.set.as_str()),
            HistoryEvent::GrantRestored(e) => {
                let original = e.restores.to_string();
                self.grant(e.grant).search_term(&original).new_value("restores", original)
            }
        }
    }

    fn projection(self, name: &str) -> Self {
        self.new_value("projection", name).search_term(name)
    }

    fn backup(self, head: Offset, hash: Hash, digest: Hash) -> Self {
        self.new_value("head", head.get())
            .new_value("hash", hash.to_string())
            .new_value("digest", digest.to_string())
    }
}
