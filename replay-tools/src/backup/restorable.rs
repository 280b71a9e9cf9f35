//! Finds the bad and the missing files among those that a restore would use. That is cheap enough for a server to do
//! every minute, and so the metrics and `/readyz` take this answer. The module `roll_forward::rehearsal` has the exact
//! answer, which also notices a file that is older than its neighbours.

use super::{
    BackupError, BadFile, BadFiles, Installation, KeptBackup, Place, SegmentPart, check, place::logs_in,
    place_file::PlaceFile,
};
use charter_events::{LogId, Offset, Timestamp};
use std::{collections::HashMap, io::BufReader};

/// A segment or a whole backup never changes, so it is read again only after this time.
const TRUSTED_SECONDS: u32 = 24 * 3_600;
/// A key file with more keys than this is read only once in [`LARGE_FILES_TRUSTED_SECONDS`], and so is its secrets
/// file.
const SMALL_FILE_KEYS_MAX: usize = 10_000;
const LARGE_FILES_TRUSTED_SECONDS: u32 = 3_600;
/// A server writes the key file and the secrets file first, and their segment within this time.
const SEGMENT_FOLLOWS_SECONDS: u32 = 60;

/// What a restore from only the place would give.
#[derive(Debug, Clone, Default)]
pub struct Restorable {
    /// The whole backup with which the restore would begin. Without it, the restore begins with the first segment.
    pub whole_backup: Option<KeptBackup>,
    /// The last event that the restore would reach, or 0 if it can't begin.
    pub last: Offset,
    /// The last event that any file of the current history has, or has had.
    pub last_known: Offset,
    /// All bad files that the restore would meet, also those that another file makes up for.
    pub bad_files: Vec<BadFile>,
    pub key_file_fault: Option<String>,
    pub secrets_file_fault: Option<String>,
    pub timeline_fault: Option<String>,
}

impl Restorable {
    /// Notes the event at which the key file or the secrets file was written.
    fn note_head(&mut self, installation: &Installation, head: Offset, made_at: Timestamp, now: Timestamp) {
        if installation.timelines.all().iter().any(|timeline| timeline.made_at > made_at) {
            return;
        }
        if !installation.segments.is_empty() && made_at.plus_seconds(SEGMENT_FOLLOWS_SECONDS) < now {
            self.last_known = self.last_known.max(head);
        }
    }

    /// Returns why the restore would fail, or would be incomplete. A place without any backup has no fault.
    pub fn faults(&self) -> Vec<String> {
        let first_missing = self.last.get() + 1;
        let gap = (self.last < self.last_known).then(|| {
            format!(
                "no intact file continues the log at event {first_missing}, although it reached {}",
                self.last_known
            )
        });
        let of_files = [&self.key_file_fault, &self.secrets_file_fault, &self.timeline_fault];
        gap.into_iter().chain(of_files.into_iter().flatten().cloned()).collect()
    }
}

/// Reads the files of a place. It remembers which files were intact, so that a server can ask every minute.
#[derive(Debug, Default)]
pub struct Examiner {
    /// Until when each file counts as intact.
    intact_until: HashMap<String, Timestamp>,
    /// The whole backups of other timelines, with the timeline that was current then.
    abandoned_backups: HashMap<String, u32>,
}

impl Examiner {
    /// # Errors
    /// If the place does not answer. A bad file is part of the answer.
    pub async fn examine(
        &mut self,
        place: &Place,
        log_id: LogId,
        now: Timestamp,
    ) -> Result<Restorable, BackupError> {
        Ok(self.list_and_examine(place, log_id, now).await?.restorable)
    }

    pub(super) async fn list_and_examine(
        &mut self,
        place: &Place,
        log_id: LogId,
        now: Timestamp,
    ) -> Result<Examined, BackupError> {
        match self.try_to_examine(place, log_id, now).await {
            // A server has merged segments since the listing.
            Err(BackupError::Missing(_)) => self.try_to_examine(place, log_id, now).await,
            examined => examined,
        }
    }

    async fn try_to_examine(
        &mut self,
        place: &Place,
        log_id: LogId,
        now: Timestamp,
    ) -> Result<Examined, BackupError> {
        self.intact_until.retain(|_, until| now < *until);
        let listing = place.listing().await?;
        let installation = place.installation_in(&listing, log_id).await?;
        let mut bad = BadFiles::default();
        let whole_backup = self.newest_intact_backup(place, &installation, &mut bad, now).await?;
        let parts = installation.segments_of(installation.timelines.current());
        let start = whole_backup.as_ref().map_or(Offset::ZERO, |backup| backup.offset);
        let last = self.end_of_segments(place, &parts, start, &mut bad, now).await?;
        let last_known = parts.iter().map(|part| part.last).fold(last.max(bad.last_event), Ord::max);
        bad.files.extend(installation.bad_timelines.iter().map(|timeline| timeline.file.clone()));
        let mut restorable = Restorable {
            whole_backup,
            last,
            last_known,
            bad_files: bad.files,
            timeline_fault: installation.unknown_timeline().map(|file| file.why.clone()),
            ..Restorable::default()
        };
        if last_known > Offset::ZERO {
            self.read_secret_files(place, &installation, &mut restorable, now).await?;
        }
        let other_logs = logs_in(&listing).into_iter().filter(|other| *other != log_id).collect();
        Ok(Examined { installation, restorable, other_logs })
    }

    async fn newest_intact_backup(
        &mut self,
        place: &Place,
        installation: &Installation,
        bad: &mut BadFiles,
        now: Timestamp,
    ) -> Result<Option<KeptBackup>, BackupError> {
        for backup in installation.backups_to_try(None) {
            match self.is_start(place, installation, backup, now).await {
                Ok(true) => return Ok(Some(backup.clone())),
                Ok(false) => {}
                Err(error) => bad.add_backup(installation, backup, error)?,
            }
        }
        Ok(None)
    }

    async fn is_start(
        &mut self,
        place: &Place,
        installation: &Installation,
        backup: &KeptBackup,
        now: Timestamp,
    ) -> Result<bool, BackupError> {
        let timeline = installation.timelines.current();
        let name_on_timeline = format!("{} {timeline}", backup.name);
        if self.intact_until.contains_key(&name_on_timeline) {
            return Ok(true);
        }
        if self.abandoned_backups.get(&backup.name) == Some(&timeline) {
            return Ok(false);
        }
        let Some(file) = place.open_backup_of(installation, timeline, backup).await? else {
            self.abandoned_backups.insert(backup.name.clone(), timeline);
            return Ok(false);
        };
        backup.encryption.require_key(&format!("`{}`", backup.name))?;
        check(&mut BufReader::new(file), &mut |_| true)?;
        self.intact_until.insert(name_on_timeline, now.plus_seconds(TRUSTED_SECONDS));
        Ok(true)
    }

    async fn end_of_segments(
        &mut self,
        place: &Place,
        parts: &[SegmentPart],
        start: Offset,
        bad: &mut BadFiles,
        now: Timestamp,
    ) -> Result<Offset, BackupError> {
        let mut end = start;
        let mut readable_end = start;
        // The segments after a gap are read too, so that a server can write all bad segments again at once.
        for SegmentPart { segment, last } in parts {
            if *last <= readable_end {
                continue;
            }
            if !self.intact_until.contains_key(&segment.name) {
                if let Err(error) = place.read_segment(segment).await {
                    bad.add(BadFile::of(&segment.name, error)?, *last);
                    continue;
                }
                self.intact_until.insert(segment.name.clone(), now.plus_seconds(TRUSTED_SECONDS));
            }
            readable_end = *last;
            if segment.previous() <= end {
                end = *last;
            }
        }
        Ok(end)
    }

    async fn read_secret_files(
        &mut self,
        place: &Place,
        installation: &Installation,
        restorable: &mut Restorable,
        now: Timestamp,
    ) -> Result<(), BackupError> {
        let log_id = installation.log_id;
        let key_file = place.key_file(log_id);
        let secrets_file = place.secrets_file(log_id);
        let is_trusted = self.intact_until.contains_key(&key_file.name);
        let mut key_count = 0;
        let has_keys = match is_trusted {
            true => key_file.read_start().await.map(|start| start.is_some()),
            false => place.keys(log_id).await.map(|found| {
                let Some(keys) = found else { return false };
                key_count = keys.keys.len();
                restorable.note_head(installation, keys.head, keys.made_at, now);
                true
            }),
        };
        let has_secrets = match is_trusted {
            true => secrets_file.read_start().await.map(|start| start.is_some()),
            false => place.secrets(log_id).await.map(|found| {
                found.inspect(|it| restorable.note_head(installation, it.head, it.made_at, now)).is_some()
            }),
        };
        let needs_secrets = !installation.segments.is_empty();
        let mut fault_of = |file: &PlaceFile<'_>, is_found: Result<bool, BackupError>| {
            let bad = match is_found {
                Ok(true) => return Ok::<_, BackupError>(None),
                Ok(false) => BadFile { name: file.name.clone(), why: file.missing().to_string() },
                Err(BackupError::OtherKeys { .. }) => {
                    BadFile::of(&file.name, file.damaged("it is of another log"))?
                }
                Err(error) => BadFile::of(&file.name, error)?,
            };
            restorable.bad_files.push(bad.clone());
            Ok(Some(bad.why))
        };
        let key_file_fault = fault_of(&key_file, has_keys)?;
        let secrets_file_fault =
            fault_of(&secrets_file, has_secrets.map(|is_found| is_found || !needs_secrets))?;
        if key_count > SMALL_FILE_KEYS_MAX
            && secrets_file_fault.is_none()
            && restorable.last == restorable.last_known
        {
            self.intact_until.insert(key_file.name, now.plus_seconds(LARGE_FILES_TRUSTED_SECONDS));
        }
        restorable.key_file_fault = key_file_fault;
        restorable.secrets_file_fault = secrets_file_fault;
        Ok(())
    }
}

pub(super) struct Examined {
    pub(super) installation: Installation,
    pub(super) restorable: Restorable,
    /// The other installations that have backups in the place.
    pub(super) other_logs: Vec<LogId>,
}
