//! Takes backups on a schedule, deletes old backups, and says how far the stream may be trimmed.
//!
//! The log says when the last backup was taken, so the schedule outlasts restarts, and all servers share it.

use super::place::{BackupPlace, run_blocking};
use crate::{
    error::{Result, ServerError, error_chain},
    input::parse_seconds,
};
use charter_control::{BackupError, ControlPlane, OperationError, PeriodicWork, RequestMeta};
use charter_events::{Offset, Timestamp, Via};
use charter_replay_tools::backup::{KeptBackup, outdated_backups};
use charter_store::{BoxError, Store};
use std::time::Duration;
use tokio::{sync::watch, time::Instant};

/// A backup that has failed is tried again after this time, or at its next turn if that is sooner.
const RETRY_SECONDS_MAX: u32 = 15 * 60;

#[derive(Debug, Clone, clap::Args)]
pub(crate) struct ScheduleArgs {
    /// Take a backup whenever the last backup is this old, such as `1d` or `6h`, and delete old backups
    #[arg(long, env = "CHARTER_BACKUP_EVERY", value_name = "LENGTH", value_parser = parse_seconds)]
    backup_every: Option<u32>,
    /// For how many days `--backup-every` keeps backups: one a day for a week, and then one a week. The three newest
    /// always stay
    #[arg(long, env = "CHARTER_BACKUP_DAYS", value_name = "DAYS", default_value_t = 90)]
    backup_days: u32,
    /// Delete events from the stream once they are in the oldest kept backup. This needs `--backup-every`
    #[arg(long, env = "CHARTER_NATS_TRIM")]
    nats_trim: bool,
}

impl ScheduleArgs {
    pub(crate) fn check(&self, place: Option<&BackupPlace>) -> Result<()> {
        if self.backup_every.is_some() && place.is_none() {
            return Err(
                ServerError::usage("`--backup-every` needs a place for the backups").hint("set `--backups`")
            );
        }
        if self.nats_trim && self.backup_every.is_none() {
            return Err(ServerError::usage("`--nats-trim` follows the scheduled backups")
                .hint("set `--backup-every`"));
        }
        Ok(())
    }

    /// Starts the schedule, if there is one. Returns the offset up to which the stream may be trimmed.
    pub(crate) fn start(
        &self,
        control: &ControlPlane,
        place: Option<BackupPlace>,
    ) -> watch::Receiver<Offset> {
        let (sender, trimmable) = watch::channel(Offset::ZERO);
        if let Some((every_seconds, place)) = self.backup_every.zip(place) {
            let schedule = Schedule {
                control: control.clone(),
                place,
                every_seconds,
                days: self.backup_days,
                trimmable: self.nats_trim.then_some(sender),
                next_attempt: Instant::now(),
                tidied_after: None,
            };
            control.spawn(schedule.repeat_until(control.stop_signal().clone()));
        }
        trimmable
    }
}

struct Schedule {
    control: ControlPlane,
    place: BackupPlace,
    every_seconds: u32,
    days: u32,
    trimmable: Option<watch::Sender<Offset>>,
    next_attempt: Instant,
    /// The backup after which old backups were last deleted.
    tidied_after: Option<Timestamp>,
}

impl PeriodicWork for Schedule {
    const PAUSE: Duration = Duration::from_secs(1);

    async fn round(&mut self) {
        // A damaged log may need its oldest backup.
        if !self.control.accepts_commands() {
            return;
        }
        let last_backup_at = self.control.policy().last_backup_at();
        if self.tidied_after != last_backup_at {
            self.tidied_after = last_backup_at;
            self.tidy().await;
        }
        // A backup lies in the future after a correction of the clock.
        let now = self.control.now();
        let is_recent =
            last_backup_at.is_some_and(|at| (at..at.plus_seconds(self.every_seconds)).contains(&now));
        if !is_recent && Instant::now() >= self.next_attempt && self.control.leads_housekeeping().await {
            self.start_backup().await;
        }
    }
}

impl Schedule {
    async fn start_backup(&mut self) {
        self.next_attempt =
            Instant::now() + Duration::from_secs(self.every_seconds.min(RETRY_SECONDS_MAX).into());
        match self.control.start_backup(None, RequestMeta::new(Via::System)).await {
            Ok(_) | Err(BackupError::Operation(OperationError::Running { .. })) => {}
            Err(error) => {
                metrics::counter!("charter_backups_total", "outcome" => "failed").increment(1);
                tracing::error!(error = error_chain(&error), "the scheduled backup can't be started");
            }
        }
    }

    async fn tidy(&self) {
        let place = self.place.clone();
        let store = self.control.store();
        let days = self.days;
        match run_blocking(async move { delete_outdated(&place, store.as_ref(), days).await }).await {
            Ok(oldest_kept) => {
                if let Some(trimmable) = &self.trimmable {
                    trimmable.send_replace(oldest_kept);
                }
            }
            Err(error) => {
                tracing::error!(error = error_chain(error.as_ref()), "old backups can't be deleted")
            }
        }
    }
}

/// Returns the last event of the oldest backup that stays. A backup of a history that a restore has replaced is
/// evidence, and is left alone.
async fn delete_outdated(place: &BackupPlace, store: &dyn Store, days: u32) -> Result<Offset, BoxError> {
    let mut backups = Vec::new();
    for backup in place.list().await? {
        if is_of_history(&backup, store).await? {
            backups.push(backup);
        }
    }
    let outdated = outdated_backups(&backups, days);
    for backup in &outdated {
        place.delete(backup).await?;
        tracing::info!(name = backup.name, "an old backup was deleted");
    }
    let kept = backups.iter().filter(|backup| !outdated.contains(backup));
    Ok(kept.map(|backup| backup.offset).min().unwrap_or(Offset::ZERO))
}

/// The hash of an event covers the id of its log, and all events before it.
async fn is_of_history(backup: &KeptBackup, store: &dyn Store) -> Result<bool, BoxError> {
    let Some(before) = backup.offset.get().checked_sub(1).and_then(Offset::new) else { return Ok(false) };
    Ok(store.hashes(before, 1).await?.first().is_some_and(|hash| backup.ends_with(*hash)))
}
