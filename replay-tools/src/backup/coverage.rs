//! Compares what a restore would give with the log of a store.

use super::{
    BackupError, Examiner, Installation, KeptBackup, Place, Restorable, restorable::Examined,
    timeline::hash_at,
};
use charter_events::{LogId, Offset, Timestamp};
use charter_store::Store;

#[derive(Debug, Clone)]
pub struct Coverage {
    pub restorable: Restorable,
    /// The whole backups of the store's history that are not known to be bad, by their last event.
    pub backups: Vec<KeptBackup>,
    /// The time of the first event that the restore would lack, or the time of the comparison if it would lack none.
    complete_at: Option<Timestamp>,
    /// The address of the newest segment, if the store lacks its events. No further segment is written then.
    pub foreign_segment: Option<String>,
    /// Whether the key file is intact, and of the store's history.
    pub has_key_file: bool,
    /// The size of all segments.
    pub segment_bytes: u64,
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
        let has_secrets = self.has_key_file && self.restorable.secrets_file_fault.is_none();
        self.complete_at.filter(|_| has_secrets).max(self.last_whole_backup_at())
    }

    /// Whether a file that a restore needs is bad or missing, or the place takes no further segment.
    pub fn has_fault(&self) -> bool {
        self.foreign_segment.is_some() || !self.restorable.faults().is_empty()
    }
}

impl Examiner {
    /// Compares a place with a store.
    ///
    /// # Errors
    /// If either does not answer, and [`BackupError::Replaced`].
    pub async fn coverage(
        &mut self,
        place: &Place,
        store: &dyn Store,
        now: Timestamp,
    ) -> Result<Coverage, BackupError> {
        let log_id = store.head().await?.log_id;
        let Examined { installation, restorable, other_logs } =
            self.list_and_examine(place, log_id, now).await?;
        place.require_newest_of(&installation, store).await?;
        let foreign_segment = foreign_segment(place, &installation, store).await?;
        let mut complete_at = None;
        if !installation.segments.is_empty() && restorable.last > Offset::ZERO && foreign_segment.is_none() {
            let first_missing = store.read(restorable.last, 1).await?.pop();
            complete_at = Some(first_missing.map_or(now, |event| event.recorded_at));
        }
        let segment_bytes = installation.segments.iter().map(|segment| segment.bytes).sum();
        let mut backups = Vec::new();
        for backup in installation.backups {
            if backup.made_at.is_some()
                && restorable.bad_files.iter().all(|bad| bad.name != backup.name)
                && hash_at(store, backup.offset).await?.is_some_and(|hash| backup.ends_with(hash))
            {
                backups.push(backup);
            }
        }
        let has_key_file = restorable.key_file_fault.is_none()
            && match place.has_own_key_file(store, log_id).await {
                Err(BackupError::ForeignKeys { .. }) => false,
                result => result?,
            };
        Ok(Coverage {
            restorable,
            backups,
            complete_at,
            foreign_segment,
            has_key_file,
            segment_bytes,
            other_logs,
        })
    }
}

async fn foreign_segment(
    place: &Place,
    installation: &Installation,
    store: &dyn Store,
) -> Result<Option<String>, BackupError> {
    let own_timeline =
        installation.segments.iter().filter(|it| it.timeline == installation.timelines.current());
    let Some(newest) = own_timeline.max_by_key(|segment| segment.last) else { return Ok(None) };
    let is_in_store = hash_at(store, newest.last).await?.is_some_and(|hash| newest.ends_with(hash));
    Ok((!is_in_store).then(|| place.file(&newest.name).address()))
}
