//! Backs up new events as segments, soon after a change or at a set interval, and once more when the server stops.

use super::place::{report_failure, run_blocking};
use charter_control::{ControlPlane, PeriodicWork};
use charter_events::Offset;
use charter_replay_tools::backup::{BackupError, BadFile, Place, SegmentWriter};
use charter_store::BoxError;
use std::{sync::Arc, time::Duration};
use tokio::{sync::Mutex, time::Instant};

/// Segments are merged, and one segment is checked, once in this many rounds.
const ROUNDS_PER_UPKEEP: usize = 10;
/// A failed round is repeated after this time, so that one failure does not double the events at risk.
const RETRY_PAUSE: Duration = Duration::from_secs(10);
/// How long a stopping server waits for its last segment.
const LAST_ROUND_MAX: Duration = Duration::from_secs(5);

/// The times between the beginnings of two rounds.
#[derive(Debug, Clone, Copy)]
pub(super) struct Pace {
    pub(super) after_change: Duration,
    without_change: Duration,
}

impl Pace {
    /// The short pause bounds the requests of a busy installation. A round without new events finds deleted files, and
    /// the few secrets that change without an event.
    pub(super) const SOON: Self =
        Self { after_change: Duration::from_secs(3), without_change: Duration::from_secs(60) };

    pub(super) fn every(seconds: u32) -> Self {
        let pause = Duration::from_secs(seconds.into());
        Self { after_change: pause, without_change: pause }
    }
}

#[derive(Clone)]
pub(super) struct Segments {
    control: ControlPlane,
    writer: Arc<Mutex<SegmentWriter>>,
    is_store_shared: bool,
    pub(super) pace: Pace,
    /// When the next round begins if the log has grown, and when it begins otherwise.
    due_after_change: Instant,
    due_without_change: Instant,
    /// The policy's version at the beginning of the last round.
    version: Offset,
    rounds: usize,
}

impl PeriodicWork for Segments {
    const PAUSE: Duration = Duration::from_millis(100);

    async fn round(&mut self) {
        let version = self.control.version();
        let due = if version == self.version { self.due_without_change } else { self.due_after_change };
        if Instant::now() < due || !takes_backups(&self.control, self.is_store_shared).await {
            return;
        }
        self.version = version;
        self.due_after_change = Instant::now() + self.pace.after_change;
        self.due_without_change = Instant::now() + self.pace.without_change;
        if let Err(error) = self.write().await {
            let retry_at = Instant::now() + RETRY_PAUSE;
            self.due_after_change = self.due_after_change.min(retry_at);
            self.due_without_change = self.due_without_change.min(retry_at);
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
    pub(super) fn new(control: &ControlPlane, place: Place, pace: Pace, is_store_shared: bool) -> Self {
        // Rounds are counted from the clock, so that a server that restarts often does not check the same segments.
        let seconds = u64::try_from(control.now().as_micros() / 1_000_000).unwrap_or_default();
        Self {
            control: control.clone(),
            writer: Arc::new(Mutex::new(SegmentWriter::new(place))),
            is_store_shared,
            pace,
            due_after_change: Instant::now(),
            due_without_change: Instant::now(),
            version: Offset::ZERO,
            rounds: usize::try_from(seconds / pace.after_change.as_secs()).unwrap_or_default(),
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

    /// Writes bad files again from the store, and fills the gaps between the segments.
    pub(super) async fn mend(&self, files: Vec<BadFile>) -> Result<(), BoxError> {
        let store = self.control.store();
        let mut writer = Arc::clone(&self.writer).lock_owned().await;
        run_blocking(async move { Ok(writer.mend_files(store.as_ref(), &files).await?) }).await?;
        self.write().await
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
                tracing::warn!(
                    path,
                    "a damaged or outdated key file was set aside: delete it once you have checked the users"
                );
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
