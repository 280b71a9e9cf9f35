//! Takes whole backups into the configured place, whether it is a folder or a bucket.

use super::in_bucket::{BucketFiles, Scratch};
use async_trait::async_trait;
use charter_control::{
    BackupResult, BackupWatch, Backups, Clock, CompletedBackup, KeyFileStatus, SystemClock,
};
use charter_events::{LogId, Offset, Timestamp};
use charter_replay_tools::{
    Progress,
    backup::{BackupError, BackupFolder, Place, ProgressCallback},
};
use charter_store::{BoxError, Store};
use std::{fmt, fs, path::PathBuf, sync::Arc};
use tokio::runtime::Handle;
use tokio_util::sync::CancellationToken;

/// Its own methods block on the disk. As [`Backups`] it moves that work off the threads that serve requests.
#[derive(Debug, Clone)]
pub struct BackupPlace {
    pub(super) place: Place,
    pub(super) target: Target,
    /// Whether a backup leaves the key file alone, because the place still belongs to another history.
    pub(super) is_foreign: bool,
}

/// What an address in the settings names.
#[derive(Debug, Clone)]
pub(super) enum Target {
    Local(PathBuf),
    Bucket(BucketFiles),
}

impl fmt::Display for BackupPlace {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.place.fmt(f)
    }
}

impl BackupPlace {
    /// Returns the place for reading its files.
    pub fn place(&self) -> Place {
        self.place.clone()
    }

    /// Returns the place for the one backup that precedes [`Place::take_back`].
    #[must_use]
    pub fn before_taking_back(&self) -> Self {
        Self { is_foreign: true, ..self.clone() }
    }

    /// Whether the place is a folder that the first backup has yet to create.
    pub fn is_missing_folder(&self) -> bool {
        matches!(&self.target, Target::Local(dir) if !dir.exists())
    }

    /// Gives the key file another name, and writes a new key file from the store. Returns the old file's address.
    pub async fn set_key_file_aside(&self, store: &dyn Store, now: Timestamp) -> Result<String, BoxError> {
        Ok(self.place.set_key_file_aside(store, now).await?)
    }

    /// Warns of a key file that is not updated any more, and so may hold keys of erased users.
    pub(crate) fn warn_about_old_key_file(&self, log_id: LogId) {
        let Target::Local(dir) = &self.target else { return };
        let folder = BackupFolder::new(dir.clone(), Some(self.place.key_file_address(log_id).into()));
        if let Some(path) = folder.unused_keys_file(log_id) {
            tracing::warn!(path = %path.display(), "an old key file may have keys of deleted users: delete it");
        }
    }

    /// The key file is written before the upload, and a backup without its keys is removed. Otherwise each retry would
    /// add a backup that can't be used.
    async fn write_backup(
        &self,
        store: &dyn Store,
        now: Timestamp,
        is_scheduled: bool,
        progress: ProgressCallback<'_>,
    ) -> Result<CompletedBackup, BoxError> {
        let scratch;
        let dir = match &self.target {
            Target::Local(dir) => dir.clone(),
            Target::Bucket(bucket) => {
                scratch = Scratch::take(&bucket.work_folder, "backup")?;
                scratch.path.clone()
            }
        };
        let folder = BackupFolder::new(dir, None).with_wrapping(self.place.wrapping().clone());
        let backup = folder.take_without_keys(store, now, is_scheduled, progress).await?;
        let written = match self.is_foreign {
            true => Ok(0),
            false => self.place.replace_keys(store, now).await.map(|written| written.keys),
        };
        let keys = match written {
            Ok(keys) => keys,
            Err(error) => {
                fs::remove_file(&backup.file)?;
                return Err(error.into());
            }
        };
        let file = match &self.target {
            Target::Local(_) => backup.file.display().to_string(),
            Target::Bucket(bucket) => bucket.upload(&backup).await?,
        };
        let head = backup.written.head;
        let result = BackupResult {
            file,
            offset: head.offset,
            bytes: backup.written.bytes,
            sha256: backup.written.digest,
            keys_file: self.place.key_file_address(head.log_id),
            keys,
        };
        Ok(CompletedBackup { head, result })
    }
}

#[async_trait]
impl Backups for BackupPlace {
    async fn take(
        &self,
        store: Arc<dyn Store>,
        now: Timestamp,
        is_scheduled: bool,
        watch: Arc<BackupWatch>,
    ) -> Result<CompletedBackup, BoxError> {
        let place = self.clone();
        run_blocking(async move {
            let mut progress = BackupProgress::default();
            let mut report = |at| progress.report(at, &watch);
            place.write_backup(store.as_ref(), now, is_scheduled, &mut report).await
        })
        .await
    }

    async fn key_file_status(&self, store: Arc<dyn Store>) -> Result<KeyFileStatus, BoxError> {
        if self.is_foreign {
            return Ok(KeyFileStatus::ThisInstallation { missing: Vec::new() });
        }
        let place = self.place();
        run_blocking(async move {
            place.require_current(store.as_ref()).await?;
            if let Some(path) = place.mend_key_file(store.as_ref(), SystemClock.now()).await? {
                tracing::warn!(
                    path,
                    "a damaged key file was set aside: delete it once you have checked the users"
                );
            }
            match place.keys_missing(store.as_ref()).await {
                Ok(missing) => Ok(KeyFileStatus::ThisInstallation { missing }),
                Err(error @ BackupError::ForeignKeys { .. }) => {
                    Ok(KeyFileStatus::OtherInstallation { why: error.to_string() })
                }
                Err(error) => Err(error.into()),
            }
        })
        .await
    }

    async fn refresh_keys(&self, store: Arc<dyn Store>, now: Timestamp) -> Result<(), BoxError> {
        let Self { place, target, .. } = self.clone();
        run_blocking(async move {
            if let Target::Local(dir) = target {
                BackupFolder::new(dir, None).remove_unfinished(store.head().await?.log_id)?;
            }
            place.refresh_keys(store.as_ref(), now).await?;
            Ok(())
        })
        .await
    }
}

/// Runs the work on a thread that may block on a disk. If the caller stops waiting, the work ends where it next waits,
/// so that a bucket that does not answer can't delay the end of the process.
pub(super) async fn run_blocking<T: Send + 'static>(
    work: impl Future<Output = Result<T, BoxError>> + Send + 'static,
) -> Result<T, BoxError> {
    let runtime = Handle::current();
    let abandoned = CancellationToken::new();
    let _guard = abandoned.clone().drop_guard();
    let result =
        tokio::task::spawn_blocking(move || runtime.block_on(abandoned.run_until_cancelled(work))).await?;
    result.ok_or(BackupError::Cancelled)?
}

/// A backup is written and then read back, so every event counts twice.
#[derive(Default)]
pub(super) struct BackupProgress {
    last: Offset,
    reads_back: bool,
}

impl BackupProgress {
    pub(super) fn report(&mut self, Progress { at, end }: Progress, watch: &BackupWatch) -> bool {
        self.reads_back |= at < self.last;
        self.last = at;
        let before = if self.reads_back { end.get() } else { 0 };
        watch.report(before.saturating_add(at.get()), end.get().saturating_mul(2))
    }
}

/// Counts and logs a failure of the background work in the place. `step` is the label of the metric.
pub(super) fn report_failure(step: &'static str, message: &str, error: &BoxError) {
    metrics::counter!("charter_backup_failures_total", "step" => step).increment(1);
    tracing::error!(error = crate::error::error_chain(error.as_ref()), "{message}");
}
