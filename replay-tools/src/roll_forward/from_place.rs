//! What a restore takes from the backups' place: the backup to begin with, later events, and timelines.

use super::{
    Goal, Sources,
    chains::{Chains, Link, Piece},
    proof::{TrustedHead, Witness},
    timelines::start_of,
};
use crate::backup::{
    BackupError, BadFile, BadFiles, Installation, KeptBackup, KeptSegment, Place, ProgressCallback, Timeline,
    Verified, read_events, verify,
};
use charter_events::Timestamp;
use std::{
    cmp::Reverse,
    fs::File,
    io::{self, BufReader},
};

/// The verified backup with which a restore begins.
pub struct Start {
    pub name: String,
    pub file: File,
    pub verified: Verified,
}

/// Returns the newest intact backup that is not after the goal's end, and adds the newer bad backups to `bad`. It is of
/// the current timeline, unless the operator has chosen the head of another timeline.
///
/// # Errors
/// If the place does not answer, or this build can't apply an event.
pub async fn choose_backup(
    place: &Place,
    installation: &Installation,
    goal: &Goal,
    bad: &mut BadFiles,
    progress: ProgressCallback<'_>,
) -> Result<Option<Start>, BackupError> {
    let timelines = &installation.timelines;
    let mut chosen = timelines.current();
    for &hash in &goal.trusted_hashes {
        if let Some(segment) = installation.segments.iter().find(|segment| segment.ends_with(hash)) {
            chosen = segment.timeline;
        } else if let Some(backup) = installation.backups.iter().find(|backup| backup.ends_with(hash)) {
            chosen = place.backup_timeline(backup, timelines).await?;
        }
    }
    for backup in installation.backups_to_try(goal.until) {
        let opening = async {
            let Some(file) = place.open_backup_of(installation, chosen, backup).await? else {
                return Ok(None);
            };
            if !goal.lacks_wrapping_key {
                backup.encryption.require_key(&format!("`{}`", backup.name))?;
            }
            let verified = verify(&mut BufReader::new(&file), place.wrapping(), &mut *progress)?;
            Ok(Some(Start { name: backup.name.clone(), file, verified }))
        };
        match opening.await {
            Ok(Some(start)) => return Ok(Some(start)),
            Ok(None) => {}
            Err(error) => bad.add_backup(installation, backup, error)?,
        }
    }
    Ok(None)
}

/// Returns the start of a restore from a place without a usable whole backup, if the place has segments.
///
/// # Errors
/// If the first segment or the secrets file can't be used. Only that file has the installation's keys then.
pub async fn start_of_segments(
    place: &Place,
    installation: &Installation,
) -> Result<Option<Start>, BackupError> {
    let log_id = installation.log_id;
    let Some(first_segment) = installation.segments.first() else { return Ok(None) };
    let secrets = place.secrets(log_id).await?;
    let secrets = secrets.ok_or_else(|| BackupError::Missing(place.secrets_file_address(log_id)))?;
    let file = place.first_backup(installation, &secrets).await?;
    let verified = verify(&mut BufReader::new(&file), place.wrapping(), &mut |_| true)?;
    Ok(Some(Start { name: first_segment.name.clone(), file, verified }))
}

impl Sources {
    /// Adds the key file. Of a damaged file, it adds the keys that can still be read.
    ///
    /// # Errors
    /// If the file is missing or archived, needs another wrapping key, or the place does not answer.
    pub async fn read_key_file(&mut self, place: &Place, goal: &Goal) -> Result<(), BackupError> {
        let log_id = self.backup.contents.head.log_id;
        match place.keys(log_id).await {
            Ok(Some(keys)) => self.add_key_file(keys),
            Ok(None) => Err(BackupError::Missing(place.key_file_address(log_id))),
            Err(damage @ BackupError::Keys { .. }) => {
                self.user_keys.extend(place.salvaged_keys(log_id).await?);
                self.keys_head = Some(Default::default());
                self.lost_files.push(damage.to_string());
                Ok(())
            }
            Err(encrypted @ BackupError::OtherWrappingKey(_)) if goal.lacks_wrapping_key => {
                self.lost_files.push(encrypted.to_string());
                Ok(())
            }
            Err(error) => Err(error),
        }
    }

    /// Adds the timelines, the segments of all timelines, and the secrets file. `bad` has the backups that were passed
    /// over. The place is read before any other source of events.
    ///
    /// # Errors
    /// If the place does not answer, or the events can't be kept. A bad file is only noted.
    pub async fn read_place(
        &mut self,
        place: &Place,
        installation: &Installation,
        bad: BadFiles,
    ) -> Result<(), BackupError> {
        self.bad_files = bad;
        self.lost_files.extend(installation.unknown_timeline().map(|file| file.why.clone()));
        self.read_segments(place, installation).await?;
        match place.secrets(installation.log_id).await {
            Ok(Some(secrets)) => self.add_secrets(secrets),
            Ok(None) if installation.segments.is_empty() => {}
            Ok(None) => {
                let missing = BackupError::Missing(place.secrets_file_address(installation.log_id));
                self.lost_files.push(missing.to_string());
            }
            Err(error) if error.is_bad_file() || matches!(error, BackupError::OtherKeys { .. }) => {
                self.lost_files.push(error.to_string());
            }
            Err(error) => return Err(error),
        }
        Ok(())
    }

    async fn read_segments(&mut self, place: &Place, installation: &Installation) -> Result<(), BackupError> {
        // The numbers give the order of timelines, even if a clock was wrong.
        let mut earliest = Timestamp::MIN;
        for timeline in installation.timelines.all() {
            let made_at = timeline.made_at.max(earliest);
            earliest = made_at.saturating_add_micros(1);
            self.timelines.push(Timeline { made_at, ..*timeline });
        }
        let base = self.spool.base().offset;
        let mut segments: Vec<_> = installation.segments.iter().filter(|kept| kept.last >= base).collect();
        segments.sort_by_key(|kept| (kept.timeline, kept.first, Reverse(kept.last)));
        for kept in segments {
            if let Err(error) = self.read_segment(place, kept).await {
                let timelines = &installation.timelines;
                let last = kept.last.min(timelines.last_shared(timelines.current(), kept.timeline));
                self.bad_files.add(BadFile::of(&kept.name, error)?, last);
            }
        }
        Ok(())
    }

    async fn read_segment(&mut self, place: &Place, kept: &KeptSegment) -> Result<(), BackupError> {
        let segment = place.read_segment(kept).await?;
        // The new head proves all that the head of the preceding segment proves.
        self.heads.pop_if(|head| head.witness == Witness::Place && head.link == Link::from(segment.previous));
        let first_new_head = self.heads.len();
        for event in &segment.events {
            self.add_event(event)?;
            self.trust_if_restore(event);
        }
        self.trust_file(&kept.name, segment.last.into(), segment.last.recorded_at)?;
        // A segment was written while its timeline was the newest, whatever times its events have.
        for head in self.heads.iter_mut().skip(first_new_head) {
            for timeline in &self.timelines {
                head.seen_at = match timeline.number > kept.timeline {
                    true => head.seen_at.min(timeline.made_at.saturating_add_micros(-1)),
                    false => head.seen_at.max(timeline.made_at),
                };
            }
        }
        Ok(())
    }

    /// Adds the events of the backups that go further than the restored backup and the segments.
    ///
    /// # Errors
    /// As [`Self::read_place`].
    pub async fn read_later_backups(
        &mut self,
        place: &Place,
        installation: &Installation,
    ) -> Result<(), BackupError> {
        for kept in installation.backups.iter().rev() {
            if kept.offset <= self.spool.base().offset || self.has_proof_of(kept)? {
                continue;
            }
            let first_new_head = self.heads.len();
            let read = place.open_backup(kept).await.and_then(|file| {
                read_events(&mut BufReader::new(file), |event| {
                    self.trust_if_restore(&event);
                    self.add_event(&event)
                })
            });
            match read {
                Ok(contents) => self.trust_file(&kept.name, contents.head.into(), contents.made_at)?,
                Err(error) => {
                    self.heads.truncate(first_new_head);
                    self.bad_files.add_backup(installation, kept, error)?;
                }
            }
        }
        Ok(())
    }

    fn has_proof_of(&self, backup: &KeptBackup) -> io::Result<bool> {
        let offset = backup.offset;
        for run in self.spool.runs().iter().filter(|run| Piece::whole(**run).has(offset)) {
            let hash = self.spool.hash_in_run(run, offset)?;
            if offset <= self.place_end && backup.ends_with(hash) && self.reaches(Link { offset, hash })? {
                return Ok(true);
            }
        }
        Ok(false)
    }

    fn trust_file(&mut self, name: &str, last: Link, seen_at: Timestamp) -> io::Result<()> {
        self.trust(Witness::Place, &format!("`{name}`"), last, seen_at);
        if self.reaches(last)? {
            self.place_end = self.place_end.max(last.offset);
        }
        Ok(())
    }

    /// Whether any source has events of a timeline, or of a later timeline.
    pub(super) fn is_continued(&self, timeline: &Timeline) -> io::Result<bool> {
        let start = start_of(timeline);
        let is_later_file =
            |head: &TrustedHead| head.witness == Witness::Place && head.seen_at >= timeline.made_at;
        Ok(self.heads.iter().any(is_later_file)
            || self.spool.hash_in_backup(start.offset) == Some(start.hash)
            || self.spool.run_with(start)?.is_some())
    }
}
