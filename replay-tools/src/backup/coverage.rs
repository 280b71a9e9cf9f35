//! How much of a store's log its place has. The schedule, the metrics and the doctor all use this one answer. It comes
//! from the names and first lines of the files, so it does not show damage further inside a file.

use super::{BackupError, KeptBackup, Place, SegmentPart, place::logs_in, timeline::hash_at};
use charter_events::{LogId, Offset, Timestamp};
use charter_store::Store;

#[derive(Debug, Clone)]
pub struct Coverage {
    /// The whole backups of the store's history whose first line is intact, by their last event.
    pub backups: Vec<KeptBackup>,
    /// The last event that the segments reach from the first event without a gap.
    pub segments_end: Offset,
    /// The segments have every event from before this time. `None` without segments.
    pub segments_complete_at: Option<Timestamp>,
    /// The address of the newest segment, if the store lacks its events. No further segment is written then.
    pub foreign_segment: Option<String>,
    pub has_key_file: bool,
    pub has_secrets_file: bool,
    /// The other installations that have backups in the place.
    pub other_logs: Vec<LogId>,
}

impl Coverage {
    /// Returns the time of the newest whole backup. A backup without its key file does not count.
    pub fn last_whole_backup_at(&self) -> Option<Timestamp> {
        self.backups.last().filter(|_| self.has_key_file)?.made_at
    }

    /// Returns the latest time to which the files can restore the installation.
    pub fn restorable_until(&self) -> Option<Timestamp> {
        let by_segments = self.segments_complete_at.filter(|_| self.has_key_file && self.has_secrets_file);
        by_segments.max(self.last_whole_backup_at())
    }
}

impl Place {
    /// Compares the place with a store. Fails if a restore has replaced that store.
    pub async fn coverage(&self, store: &dyn Store, now: Timestamp) -> Result<Coverage, BackupError> {
        let log_id = store.head().await?.log_id;
        let listing = self.listing().await?;
        let found = self.installation_in(&listing, log_id).await?;
        self.require_newest_of(&found.timelines, store).await?;
        let parts = found.segments_of(found.timelines.current());
        let foreign_segment = self.foreign_segment(store, &parts, found.timelines.current()).await?;
        let segments_end = self.segments_end(store, parts).await?;
        let first_missing = store.read(segments_end, 1).await?.pop();
        let complete_at = first_missing.map_or(now, |event| event.recorded_at);
        let mut backups = Vec::new();
        for backup in found.backups {
            if backup.made_at.is_some()
                && hash_at(store, backup.offset).await?.is_some_and(|hash| backup.ends_with(hash))
            {
                backups.push(backup);
            }
        }
        let has_key_file = match self.has_own_key_file(store, log_id).await {
            Err(BackupError::ForeignKeys { .. } | BackupError::Keys { .. }) => false,
            result => result?,
        };
        Ok(Coverage {
            backups,
            segments_end,
            segments_complete_at: (segments_end > Offset::ZERO).then_some(complete_at),
            foreign_segment,
            has_key_file,
            has_secrets_file: self.secrets_file(log_id).read_start().await?.is_some(),
            other_logs: logs_in(&listing).into_iter().filter(|other| *other != log_id).collect(),
        })
    }

    async fn foreign_segment(
        &self,
        store: &dyn Store,
        parts: &[SegmentPart],
        timeline: u32,
    ) -> Result<Option<String>, BackupError> {
        let own_timeline =
            parts.iter().map(|part| &part.segment).filter(|segment| segment.timeline == timeline);
        let Some(newest) = own_timeline.max_by_key(|segment| segment.last) else { return Ok(None) };
        let is_in_store = hash_at(store, newest.last).await?.is_some_and(|hash| newest.ends_with(hash));
        Ok((!is_in_store).then(|| self.file(&newest.name).address()))
    }

    async fn segments_end(&self, store: &dyn Store, parts: Vec<SegmentPart>) -> Result<Offset, BackupError> {
        let mut chain: Vec<SegmentPart> = Vec::new();
        for part in parts {
            let end = chain.last().map_or(Offset::ZERO, |part| part.last);
            if part.segment.previous() <= end && part.last > end {
                chain.push(part);
            }
        }
        while let Some(SegmentPart { segment, last }) = chain.pop() {
            let hash = match self.segment_end(&segment).await {
                Ok(end) => end.hash,
                Err(BackupError::Damaged { .. } | BackupError::Missing(_)) => continue,
                Err(error) => return Err(error),
            };
            // A segment that a restore has cut ends with an abandoned event, which the store does not have.
            if last < segment.last || hash_at(store, last).await? == Some(hash) {
                return Ok(last);
            }
        }
        Ok(Offset::ZERO)
    }
}
