//! What a restore takes from the backups' place: the backup to begin with, later events, and timelines.

use super::{
    Goal, Sources,
    chains::{Chains, Link, Piece},
    proof::{TrustedHead, Witness},
    timelines::start_of,
};
use crate::backup::{BackupError, Installation, KeptBackup, KeptSegment, Place, Timeline, read_events};
use charter_events::Timestamp;
use charter_store::AsOf;
use std::{
    cmp::Reverse,
    io::{self, BufReader},
};

/// Returns the newest backup that is not after the goal's end. It is of the current timeline, unless the operator
/// has chosen the head of another timeline.
///
/// # Errors
/// If a backup can't be read.
pub async fn choose_backup<'a>(
    place: &Place,
    installation: &'a Installation,
    goal: &Goal,
) -> Result<Option<&'a KeptBackup>, BackupError> {
    let is_early_enough = |backup: &&KeptBackup| match goal.until {
        None => true,
        Some(AsOf::Offset(offset)) => backup.offset <= offset,
        Some(AsOf::Time(time)) => backup.made_at.is_some_and(|made_at| made_at <= time),
    };
    let mut backups: Vec<_> = installation.backups.iter().filter(is_early_enough).collect();
    // A backup whose time can't be read may be the newest. It is chosen, so that its damage is reported.
    backups.sort_by_key(|backup| Reverse((backup.made_at.is_none(), backup.made_at, backup.offset)));
    let timelines = &installation.timelines;
    let mut chosen = timelines.current();
    for &hash in &goal.trusted_hashes {
        if let Some(segment) = installation.segments.iter().find(|segment| segment.ends_with(hash)) {
            chosen = segment.timeline;
        } else if let Some(backup) = installation.backups.iter().find(|backup| backup.ends_with(hash)) {
            chosen = place.backup_timeline(backup, timelines).await?;
        }
    }
    for backup in backups {
        let timeline = place.backup_timeline(backup, timelines).await?;
        if backup.offset <= timelines.last_shared(chosen, timeline) {
            return Ok(Some(backup));
        }
    }
    Ok(None)
}

/// Whether a file itself is at fault. After any other error, a second attempt could restore more.
const fn is_damage(error: &BackupError) -> bool {
    matches!(error, BackupError::Line { .. } | BackupError::Chain { .. } | BackupError::Damaged { .. })
}

impl Sources {
    /// Adds the timelines, and the segments of all timelines. The place is read before any other source of events.
    ///
    /// # Errors
    /// If the place does not answer, or the events can't be kept. A damaged segment is only noted.
    pub async fn read_segments(
        &mut self,
        place: &Place,
        installation: &Installation,
    ) -> Result<(), BackupError> {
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
            match self.read_segment(place, kept).await {
                Err(error) if is_damage(&error) => {
                    let timelines = &installation.timelines;
                    self.add_unreadable(
                        kept.last.min(timelines.last_shared(timelines.current(), kept.timeline)),
                    );
                    self.unread.push(error.to_string());
                }
                read => read?,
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
    /// As [`Self::read_segments`].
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
            let mut input = BufReader::new(place.open_backup(kept).await?);
            let read = read_events(&mut input, |event| {
                self.trust_if_restore(&event);
                self.add_event(&event)
            });
            match read {
                Ok(contents) => self.trust_file(&kept.name, contents.head.into(), contents.made_at)?,
                Err(error) if is_damage(&error) => {
                    self.heads.truncate(first_new_head);
                    self.unread.push(format!("`{}`: {error}", kept.name));
                }
                Err(error) => return Err(error),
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
