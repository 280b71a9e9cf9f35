//! Finds the whole backup with which a restore begins, and notes the bad files that it passes over.

use super::{BackupError, BadFile, Installation, KeptBackup, Place};
use charter_events::{Offset, Timestamp};
use charter_store::AsOf;
use std::{cmp::Reverse, fs::File};

/// The files that were passed over.
#[derive(Debug, Clone, Default)]
pub struct BadFiles {
    pub files: Vec<BadFile>,
    /// The last event of the current history that any of the files had.
    pub last_event: Offset,
}

impl BadFiles {
    /// Notes why a whole backup can't be used.
    ///
    /// # Errors
    /// The error itself, if a second attempt could succeed.
    pub fn add_backup(
        &mut self,
        installation: &Installation,
        backup: &KeptBackup,
        error: BackupError,
    ) -> Result<(), BackupError> {
        let file = match (&backup.fault, error) {
            // The listing could not read this one file either, although the place answers.
            (Some(why), BackupError::Place { .. }) => BadFile { name: backup.name.clone(), why: why.clone() },
            (_, error) => BadFile::of(&backup.name, error)?,
        };
        let timelines = installation.timelines.lineage(installation.timelines.current());
        let later_forks = timelines.iter().filter(|it| backup.made_at < Some(it.made_at)).map(|it| it.fork);
        self.add(file, later_forks.fold(backup.offset, Ord::min));
        Ok(())
    }

    pub(crate) fn add(&mut self, file: BadFile, last_event: Offset) {
        self.last_event = self.last_event.max(last_event);
        if self.files.iter().all(|known| known.name != file.name) {
            self.files.push(file);
        }
    }
}

impl Installation {
    /// Returns the whole backups that are not after `until`, beginning with the newest.
    pub fn backups_to_try(&self, until: Option<AsOf>) -> Vec<&KeptBackup> {
        let is_early_enough = |backup: &&KeptBackup| match until {
            None => true,
            Some(AsOf::Offset(offset)) => backup.offset <= offset,
            Some(AsOf::Time(time)) => backup.made_at.is_some_and(|made_at| made_at <= time),
        };
        let mut backups: Vec<_> = self.backups.iter().filter(is_early_enough).collect();
        backups.sort_by_cached_key(|backup| Reverse((self.likely_time(backup), backup.offset)));
        backups
    }

    /// A backup without a time is taken to be as new as the newest shorter backup. So a restore reports a damaged
    /// newest backup, and never asks for an old archived backup.
    fn likely_time(&self, backup: &KeptBackup) -> Option<Timestamp> {
        let shorter = self.backups.iter().filter(|other| other.offset <= backup.offset);
        backup.made_at.or_else(|| shorter.filter_map(|other| other.made_at).max())
    }
}

impl Place {
    /// Opens a whole backup, if all its events belong to a timeline.
    pub async fn open_backup_of(
        &self,
        installation: &Installation,
        timeline: u32,
        backup: &KeptBackup,
    ) -> Result<Option<File>, BackupError> {
        let timelines = &installation.timelines;
        if backup.offset > timelines.last_shared(timeline, self.backup_timeline(backup, timelines).await?) {
            return Ok(None);
        }
        self.open_backup(backup).await.map(Some)
    }
}
