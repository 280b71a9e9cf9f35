//! The backup folder as configured on the command line, and the control plane's access to it. File operations run on
//! blocking threads, not on those that serve requests.

#[cfg(test)]
mod tests;

use crate::{
    error::{Result, ServerError},
    input::path_or_empty,
    store::StoreLocation,
};
use async_trait::async_trait;
use charter_control::{BackupResult, BackupWatch, Backups, CompletedBackup, KeyFileStatus};
use charter_events::{LogId, Offset, Timestamp};
use charter_replay_tools::{
    Progress,
    backup::{BackupError, BackupFolder, TakenBackup},
};
use charter_store::{BoxError, Store};
use std::{
    future::Future,
    path::{Path, PathBuf},
    sync::Arc,
};
use tokio::runtime::Handle;

#[derive(Debug, Clone, clap::Args)]
pub struct FolderArgs {
    /// Folder for backups; by default `backups` in the data folder, and none with a database. `none` turns backups off
    #[arg(long, env = "CHARTER_BACKUPS", value_name = "FOLDER", value_parser = path_or_empty())]
    backups: Option<PathBuf>,
    /// File for the users' keys, which each backup replaces; by default in the folder for backups. Keep no older copy:
    /// it decrypts the names of users who were erased since
    #[arg(long, env = "CHARTER_BACKUP_KEYS", value_name = "FILE", value_parser = path_or_empty())]
    backup_keys: Option<PathBuf>,
}

impl FolderArgs {
    /// Returns the backup folder. A data folder has one by default; a database only has one if it is named.
    pub fn folder(&self, location: &StoreLocation) -> Option<BackupFolder> {
        let given = self.backups.as_deref().filter(|path| !path.as_os_str().is_empty());
        let dir = match (given, location) {
            (Some(path), _) if path == Path::new("none") => return None,
            (Some(path), _) => path.to_owned(),
            (None, StoreLocation::Folder(data)) => data.join("backups"),
            (None, StoreLocation::Database { .. }) => return None,
        };
        let keys = self.backup_keys.clone().filter(|path| !path.as_os_str().is_empty());
        Some(BackupFolder::new(dir, keys))
    }

    /// Warns if an old file of user keys is left behind. It is not updated any more, so it may hold keys of erased
    /// users.
    pub(crate) fn warn_about_old_keys_file(&self, location: &StoreLocation, log_id: LogId) {
        let old_file = self.folder(location).and_then(|folder| folder.unused_keys_file(log_id));
        if let Some(path) = old_file {
            let path = path.display();
            tracing::warn!(%path, "an old key file may have keys of deleted users: delete it");
        }
    }

    /// Returns the backup folder; it is an error if there is none.
    pub fn required_folder(&self, location: &StoreLocation) -> Result<BackupFolder> {
        self.folder(location)
            .ok_or_else(|| ServerError::usage("no folder for backups is set").hint("use `--backups FOLDER`"))
    }
}

/// The control plane's access to a backup folder.
pub struct FolderBackups(pub BackupFolder);

#[async_trait]
impl Backups for FolderBackups {
    async fn take(
        &self,
        store: Arc<dyn Store>,
        now: Timestamp,
        watch: Arc<BackupWatch>,
    ) -> Result<CompletedBackup, BoxError> {
        let folder = self.0.clone();
        let taken = run_blocking(async move {
            let mut backup_progress = BackupProgress::default();
            folder.take(store.as_ref(), now, &mut |at| backup_progress.report(at, &watch)).await
        });
        let taken = taken.await?;
        Ok(CompletedBackup { head: taken.head, result: result(&taken) })
    }

    async fn key_file_status(&self, store: Arc<dyn Store>) -> Result<KeyFileStatus, BoxError> {
        let folder = self.0.clone();
        let work = async move {
            match folder.keys_missing(store.as_ref()).await {
                Ok(missing) => Ok(KeyFileStatus::ThisInstallation { missing }),
                Err(error @ BackupError::ForeignKeys { .. }) => {
                    Ok(KeyFileStatus::OtherInstallation { why: error.to_string() })
                }
                Err(error) => Err(error),
            }
        };
        run_blocking(work).await
    }

    async fn refresh_keys(&self, store: Arc<dyn Store>, now: Timestamp) -> Result<(), BoxError> {
        let folder = self.0.clone();
        run_blocking(async move { folder.refresh_keys(store.as_ref(), now).await.map(drop) }).await
    }
}

/// Runs the work on a thread that may block on a disk.
async fn run_blocking<T: Send + 'static>(
    work: impl Future<Output = Result<T, BackupError>> + Send + 'static,
) -> Result<T, BoxError> {
    let runtime = Handle::current();
    Ok(tokio::task::spawn_blocking(move || runtime.block_on(work)).await??)
}

/// A backup is written and then read back, so every event counts twice.
#[derive(Default)]
struct BackupProgress {
    last: Offset,
    reads_back: bool,
}

impl BackupProgress {
    fn report(&mut self, Progress { at, end }: Progress, watch: &BackupWatch) -> bool {
        self.reads_back |= at < self.last;
        self.last = at;
        let before = if self.reads_back { end.get() } else { 0 };
        watch.report(before.saturating_add(at.get()), end.get().saturating_mul(2))
    }
}

fn result(taken: &TakenBackup) -> BackupResult {
    let TakenBackup { head, digest, bytes, file, keys_file, keys } = taken;
    BackupResult {
        file: file.display().to_string(),
        offset: head.offset,
        bytes: *bytes,
        sha256: *digest,
        keys_file: keys_file.display().to_string(),
        keys: *keys,
    }
}
