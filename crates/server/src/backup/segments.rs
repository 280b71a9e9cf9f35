//! Backs up new events as segments at a short interval, and once more when the server stops.

use super::place::{report_failure, run_blocking};
use charter_control::{ControlPlane, PeriodicWork};
use charter_replay_tools::backup::{BackupError, Place, SegmentWriter};
use charter_store::BoxError;
use std::{sync::Arc, time::Duration};
use tokio::{sync::Mutex, time::Instant};

/// Segments are merged, and one segment is checked, once in this many rounds.
const ROUNDS_PER_UPKEEP: usize = 10;
/// A failed round is repeated after this time, so that one failure does not double the events at risk.
const RETRY_PAUSE: Duration = Duration::from_secs(10);
/// How long a stopping server waits for its last segment.
const LAST_ROUND_MAX: Duration = Duration::from_secs(5);

#[derive(Clone)]
pub(super) struct Segments {
    control: ControlPlane,
    writer: Arc<Mutex<SegmentWriter>>,
    is_store_shared: bool,
    every: Duration,
    next_round: Instant,
    rounds: usize,
}

impl PeriodicWork for Segments {
    const PAUSE: Duration = Duration::from_millis(250);

    async fn round(&mut self) {
        if Instant::now() < self.next_round || !takes_backups(&self.control, self.is_store_shared).await {
            return;
        }
        self.next_round = Instant::now() + self.every;
        if let Err(error) = self.write().await {
            self.next_round = self.next_round.min(Instant::now() + RETRY_PAUSE);
            return report_failure("segment", "new events can't be backed up", &error);
        }
        self.rounds = self.rounds.wrapping_add(1);
        // A damaged log may need its segments as they are.
        if self.rounds.is_multiple_of(ROUNDS_PER_UPKEEP)
            && self.control.accepts_commands()
            && let Err(error) = self.check_and_merge().await
        {
            report_failure("merge", "segments can't be checked and merged", &error);
        }
    }
}

impl Segments {
    pub(super) fn new(
        control: &ControlPlane,
        place: Place,
        every_seconds: u32,
        is_store_shared: bool,
    ) -> Self {
        // Rounds are counted from the clock, so that a server that restarts often does not check the same segments.
        let rounds = control.now().as_micros() / 1_000_000 / i64::from(every_seconds);
        Self {
            control: control.clone(),
            writer: Arc::new(Mutex::new(SegmentWriter::new(place))),
            is_store_shared,
            every: Duration::from_secs(every_seconds.into()),
            next_round: Instant::now(),
            rounds: usize::try_from(rounds).unwrap_or_default(),
        }
    }

    /// Backs up the events of the last commands. Every server does this, because it may be the last server to stop.
    pub(super) async fn finish(&self) {
        if self.control.accounts().setup_is_open() {
            return;
        }
        let written = tokio::time::timeout(LAST_ROUND_MAX, self.write()).await;
        if let Err(error) = written.unwrap_or_else(|elapsed| Err(elapsed.into())) {
            report_failure("segment", "the last events were not backed up before the stop", &error);
        }
    }

    async fn write(&self) -> Result<(), BoxError> {
        let control = self.control.clone();
        let mut writer = Arc::clone(&self.writer).lock_owned().await;
        run_blocking(async move {
            let store = control.store();
            let mut round = writer.round(store.as_ref(), &control.policy(), control.now()).await;
            if matches!(round, Err(BackupError::KeysWouldBeLost(_))) {
                // The keys may be of users who were erased after that policy was taken.
                let policy = control.wait_for_version(store.head().await?.offset).await?;
                round = writer.round(store.as_ref(), &policy, control.now()).await;
            }
            if let Some(path) = round?.old_key_file {
                tracing::warn!(path, "the key file from before a restore or a loss was set aside: delete it once you have checked the users");
            }
            Ok(())
        })
        .await
    }

    async fn check_and_merge(&self) -> Result<(), BoxError> {
        let store = self.control.store();
        let turn = self.rounds / ROUNDS_PER_UPKEEP;
        let mut writer = Arc::clone(&self.writer).lock_owned().await;
        run_blocking(async move {
            if let Some(damage) = writer.check_one(store.as_ref(), turn).await? {
                report_failure("check", "a damaged segment was written again", &damage.into());
            }
            let deleted = writer.merge(store.as_ref()).await?;
            if deleted > 0 {
                tracing::debug!(deleted, "small segments were merged");
            }
            Ok(())
        })
        .await
    }
}

/// Whether this server takes the backups now. Nothing is backed up before the setup, because a server that restarts on
/// an empty disk would put an empty installation beside the backups of the lost installation.
pub(super) async fn takes_backups(control: &ControlPlane, is_store_shared: bool) -> bool {
    (!is_store_shared || control.leads_housekeeping().await) && !control.accounts().setup_is_open()
}
