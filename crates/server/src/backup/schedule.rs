//! Takes backups on a schedule, deletes old backups, and says how far the stream may be trimmed.
//!
//! The place says when the last backup was taken. So the schedule outlasts restarts, all servers share it, and a place
//! that is new or was emptied gets a backup at once.

use super::{
    place::{BackupPlace, report_failure, run_blocking},
    replacement,
    schedule_options::ScheduleArgs,
    segments::{Pace, Segments, takes_backups},
};
use crate::{error::error_chain, store::StoreLocation};
use charter_control::{BackupError, ControlPlane, OperationError, PeriodicWork, RequestMeta};
use charter_events::{Offset, Timestamp, Via};
use charter_replay_tools::backup::{Coverage, Examiner, KeptBackup, Place, check};
use charter_store::BoxError;
use std::{io::BufReader, sync::Arc, time::Duration};
use tokio::{
    sync::{Mutex, watch},
    time::Instant,
};
use tokio_util::sync::CancellationToken;

/// The place is read at least this often.
const READ_SECONDS_MAX: u32 = 60;
/// A backup that has failed is tried again after this time, or at its next turn if that is sooner.
const RETRY_SECONDS_MAX: u32 = 15 * 60;
/// Backups count as stopped once they are twice their interval and this time behind.
const LATE_SECONDS_MAX: u32 = 60;

impl ScheduleArgs {
    /// Starts the backups that are configured. The metrics follow the place even without a schedule.
    pub(crate) async fn start(
        &self,
        control: &ControlPlane,
        place: Option<&BackupPlace>,
        location: &StoreLocation,
    ) -> RunningBackups {
        let place = place.map(BackupPlace::place);
        let replaced = replacement::watch(control, place.clone()).await;
        let pace = self.backup_changes_every.map(Pace::every).or(self.every_seconds().map(|_| Pace::SOON));
        let segments = place.clone().zip(pace);
        let segments =
            segments.map(|(place, pace)| Segments::new(control, place, pace, location.is_shared()));
        if let Some(segments) = segments.clone() {
            control.spawn(segments.repeat_until(control.stop_signal().clone()));
        }
        let (sender, trimmable) = watch::channel(Offset::ZERO);
        let schedule = Schedule {
            args: self.clone(),
            control: control.clone(),
            place,
            location: location.clone(),
            started_at: control.now(),
            segments: segments.clone(),
            examiner: Arc::default(),
            coverage: None,
            read_after: None,
            next_read: Instant::now(),
            next_attempt: Instant::now(),
            trimmable: sender,
            next_trim_check: Instant::now(),
        };
        schedule.record_metrics();
        control.spawn(schedule.repeat_until(control.stop_signal().clone()));
        RunningBackups { trimmable: self.nats_trim.then_some(trimmable), replaced, segments }
    }
}

pub(crate) struct RunningBackups {
    /// The offset up to which the stream may be trimmed, if trimming is on.
    pub(crate) trimmable: Option<watch::Receiver<Offset>>,
    /// Is cancelled once a restore has replaced this installation.
    pub(crate) replaced: CancellationToken,
    segments: Option<Segments>,
}

impl RunningBackups {
    /// Backs up the last events, after the server has completed its commands.
    pub(crate) async fn finish(self) {
        if let Some(segments) = self.segments.filter(|_| !self.replaced.is_cancelled()) {
            segments.finish().await;
        }
    }
}

struct Schedule {
    args: ScheduleArgs,
    control: ControlPlane,
    place: Option<Place>,
    location: StoreLocation,
    started_at: Timestamp,
    segments: Option<Segments>,
    examiner: Arc<Mutex<Examiner>>,
    /// What the place had when it could last be read.
    coverage: Option<Coverage>,
    /// The log's last backup when the place was read. A later backup is only a reason to read the place again.
    read_after: Option<Timestamp>,
    next_read: Instant,
    next_attempt: Instant,
    trimmable: watch::Sender<Offset>,
    next_trim_check: Instant,
}

impl PeriodicWork for Schedule {
    const PAUSE: Duration = Duration::from_secs(1);

    async fn round(&mut self) {
        let Some(place) = self.place.clone() else { return self.record_metrics() };
        let recorded_backup = self.control.policy().last_backup_at();
        if Instant::now() >= self.next_read || self.read_after != recorded_backup {
            self.read_after = recorded_backup;
            let intervals = [self.args.every_seconds(), self.args.backup_changes_every];
            self.next_read = in_seconds(intervals.into_iter().flatten().fold(READ_SECONDS_MAX, u32::min));
            let read = self.read_and_mend(&place).await;
            self.record_metrics();
            self.control.report_backups(self.segments.is_some() && (read.is_err() || self.has_stopped()));
            match read {
                Ok(backups) => self.tidy(&place, &backups).await,
                Err(error) => {
                    self.trimmable.send_replace(Offset::ZERO);
                    report_failure("listing", "the place of the backups can't be used", &error);
                }
            }
        }
        if let Some(every_seconds) = self.args.every_seconds()
            && self.is_due(every_seconds)
            && self.control.accepts_commands()
            && takes_backups(&self.control, self.location.is_shared()).await
        {
            self.next_attempt = in_seconds(every_seconds.min(RETRY_SECONDS_MAX));
            self.start_backup().await;
        }
    }
}

impl Schedule {
    async fn read_and_mend(&mut self, place: &Place) -> Result<Vec<KeptBackup>, BoxError> {
        let backups = self.read(place.clone()).await?;
        let Some(restorable) = self.coverage.as_ref().map(|coverage| &coverage.restorable) else {
            return Ok(backups);
        };
        let Some(segments) = &self.segments else { return Ok(backups) };
        // A bad whole backup stays as it is, and the next backup takes its place.
        let has_work = !restorable.faults().is_empty()
            || restorable.bad_files.iter().any(|file| KeptBackup::named(&file.name, None).is_none());
        if !has_work
            || !self.control.accepts_commands()
            || !takes_backups(&self.control, self.location.is_shared()).await
        {
            return Ok(backups);
        }
        if let Err(error) = segments.mend(restorable.bad_files.clone()).await {
            report_failure("check", "the bad files of the place can't be written again", &error);
        }
        self.read(place.clone()).await
    }

    fn has_stopped(&self) -> bool {
        let Some(coverage) = self.coverage.as_ref().filter(|_| !self.control.accounts().setup_is_open())
        else {
            return false;
        };
        let pause = self.segments.as_ref().map_or(0, |segments| segments.pace.after_change.as_secs());
        let is_late = |last: Option<Timestamp>, every_seconds: u32| {
            let allowed = every_seconds.saturating_mul(2).saturating_add(LATE_SECONDS_MAX);
            last.unwrap_or(self.started_at).plus_seconds(allowed) < self.control.now()
        };
        coverage.has_fault()
            || is_late(coverage.restorable_until(), u32::try_from(pause).unwrap_or(u32::MAX))
            || self
                .args
                .every_seconds()
                .is_some_and(|seconds| is_late(coverage.last_whole_backup_at(), seconds))
    }

    /// Reads the place, and returns the whole backups of this history. A backup of a history that a restore has
    /// replaced is evidence, and is left alone.
    async fn read(&mut self, place: Place) -> Result<Vec<KeptBackup>, BoxError> {
        let store = self.control.store();
        let now = self.control.now();
        let mut examiner = Arc::clone(&self.examiner).lock_owned().await;
        let coverage =
            run_blocking(async move { Ok(examiner.coverage(&place, store.as_ref(), now).await?) }).await?;
        let known_files =
            self.coverage.as_ref().map(|known| known.restorable.bad_files.as_slice()).unwrap_or_default();
        for file in coverage.restorable.bad_files.iter().filter(|file| !known_files.contains(file)) {
            report_failure("check", "a restore could not use a file of the place", &file.why.as_str().into());
        }
        if self.coverage.is_none() {
            for log_id in &coverage.other_logs {
                tracing::warn!(
                    %log_id,
                    "the place has backups of another installation, which `charter system backup ls` shows: if this \
                     server has lost its data, stop it and restore them"
                );
            }
        }
        // A new backup shows that the last attempt has succeeded, so no retry has to be waited for.
        if coverage.last_whole_backup_at() > self.last_whole_backup_at() {
            self.next_attempt = Instant::now();
        }
        Ok(self.coverage.insert(coverage).backups.clone())
    }

    fn last_whole_backup_at(&self) -> Option<Timestamp> {
        self.coverage.as_ref()?.last_whole_backup_at()
    }

    fn is_due(&self, every_seconds: u32) -> bool {
        // A backup lies in the future after a correction of the clock.
        let now = self.control.now();
        let is_recent =
            self.last_whole_backup_at().is_some_and(|at| (at..at.plus_seconds(every_seconds)).contains(&now));
        !is_recent && Instant::now() >= self.next_attempt
    }

    fn record_metrics(&self) {
        let seconds = |time: Timestamp| (time.as_micros() / 1_000_000) as f64;
        let restorable_until = match self.place {
            Some(_) => self.coverage.as_ref().and_then(Coverage::restorable_until),
            // A server without a place knows only from the log that `backup --offline` has run.
            None => self.control.policy().last_backup_at(),
        };
        metrics::gauge!("charter_last_backup_timestamp_seconds").set(restorable_until.map_or(0.0, seconds));
        if self.segments.is_some() {
            let lag = seconds(self.control.now()) - seconds(restorable_until.unwrap_or(self.started_at));
            metrics::gauge!("charter_backup_lag_seconds").set(lag.max(0.0));
        }
    }

    async fn start_backup(&self) {
        match self.control.start_backup(None, RequestMeta::new(Via::System)).await {
            Ok(_) | Err(BackupError::Operation(OperationError::Running { .. })) => {}
            Err(error) => {
                metrics::counter!("charter_backups_total", "outcome" => "failed").increment(1);
                tracing::error!(error = error_chain(&error), "the scheduled backup can't be started");
            }
        }
    }

    async fn tidy(&mut self, place: &Place, backups: &[KeptBackup]) {
        // A damaged log may need its oldest backup.
        if self.args.every_seconds().is_none() || !self.control.accepts_commands() {
            return;
        }
        let database_bytes = self.location.bytes(self.control.store().as_ref()).await;
        let segment_bytes = self.coverage.as_ref().map_or(0, |coverage| coverage.segment_bytes);
        let outdated = self.args.retention(database_bytes, segment_bytes).outdated(backups);
        let mut oldest_kept = None;
        for backup in backups {
            if !outdated.contains(&backup) || !delete(place.clone(), backup.clone()).await {
                oldest_kept = oldest_kept.or(Some(backup));
            }
        }
        if self.args.nats_trim {
            self.allow_trimming(place.clone(), oldest_kept.cloned()).await;
        }
    }

    /// Lets the stream be trimmed up to the end of a backup, once that whole backup was read and found intact.
    async fn allow_trimming(&mut self, place: Place, backup: Option<KeptBackup>) {
        if backup.as_ref().is_some_and(|backup| backup.offset == *self.trimmable.borrow()) {
            return;
        }
        self.trimmable.send_replace(Offset::ZERO);
        let Some(backup) = backup.filter(|_| Instant::now() >= self.next_trim_check) else { return };
        let message = format!("the stream is not trimmed, because `{}` can't be verified", backup.name);
        let stop = self.control.stop_signal().clone();
        let checked = run_blocking(async move {
            let mut file = BufReader::new(place.open_backup(&backup).await?);
            Ok(check(&mut file, &mut |_| !stop.is_cancelled())?)
        });
        match checked.await {
            Ok(contents) => {
                self.trimmable.send_replace(contents.head.offset);
            }
            Err(error) => {
                self.next_trim_check = in_seconds(RETRY_SECONDS_MAX);
                report_failure("check", &message, &error);
            }
        }
    }
}

/// Returns whether the backup is gone.
async fn delete(place: Place, backup: KeptBackup) -> bool {
    let name = backup.name.clone();
    let deleted = run_blocking(async move { Ok(place.delete_backup(&backup).await?) }).await;
    match &deleted {
        Ok(()) => tracing::info!(name, "an old backup was deleted"),
        Err(error) => report_failure("deletion", "old backups can't be deleted", error),
    }
    deleted.is_ok()
}

fn in_seconds(seconds: u32) -> Instant {
    Instant::now() + Duration::from_secs(seconds.into())
}
