//! The place of the backups and their key file, whether it is a folder or a bucket.

use super::in_bucket::{BucketBackups, key_file_name};
use async_trait::async_trait;
use charter_control::{BackupResult, BackupWatch, Backups, CompletedBackup, KeyFileStatus};
use charter_events::{LogId, Offset, Timestamp};
use charter_replay_tools::{
    Progress,
    backup::{BackupError, BackupFolder, KeptBackup, WrittenBackup},
};
use charter_store::{BoxError, Store};
use std::{
    fmt,
    fs::{self, File},
    sync::Arc,
};
use tokio::runtime::Handle;

/// Its own methods block on the disk. As [`Backups`] it moves that work off the threads that serve requests.
#[derive(Debug, Clone)]
pub enum BackupPlace {
    Folder(BackupFolder),
    Bucket(BucketBackups),
}

enum KeyPlace<'a> {
    Folder(BackupFolder),
    Bucket(&'a BucketBackups),
}

impl fmt::Display for BackupPlace {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Folder(folder) => folder.dir().display().fmt(f),
            Self::Bucket(remote) => remote.bucket.fmt(f),
        }
    }
}

impl BackupPlace {
    /// Lists the backups of all logs, in no order.
    pub async fn list(&self) -> Result<Vec<KeptBackup>, BoxError> {
        match self {
            Self::Folder(folder) => Ok(folder.list()?),
            Self::Bucket(remote) => remote.list().await,
        }
    }

    pub async fn open(&self, backup: &KeptBackup) -> Result<File, BoxError> {
        match self {
            Self::Folder(folder) => Ok(File::open(folder.dir().join(&backup.name))?),
            Self::Bucket(remote) => remote.download(&backup.name).await,
        }
    }

    pub(super) async fn delete(&self, backup: &KeptBackup) -> Result<(), BoxError> {
        match self {
            Self::Folder(folder) => match fs::remove_file(folder.dir().join(&backup.name)) {
                // Another server was faster.
                Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(()),
                removed => Ok(removed?),
            },
            Self::Bucket(remote) => Ok(remote.bucket.delete(&backup.name).await?),
        }
    }

    fn key_place(&self) -> KeyPlace<'_> {
        match self {
            Self::Folder(folder) => KeyPlace::Folder(folder.clone()),
            Self::Bucket(remote) if remote.local_keys.is_none() => KeyPlace::Bucket(remote),
            Self::Bucket(remote) => {
                KeyPlace::Folder(BackupFolder::new(remote.work_folder.clone(), remote.local_keys.clone()))
            }
        }
    }

    pub fn key_file_address(&self, log_id: LogId) -> String {
        match self.key_place() {
            KeyPlace::Folder(folder) => folder.keys_file(log_id).display().to_string(),
            KeyPlace::Bucket(remote) => remote.address_of(&key_file_name(log_id)),
        }
    }

    pub async fn open_key_file(&self, log_id: LogId) -> Result<File, BoxError> {
        match self.key_place() {
            KeyPlace::Folder(folder) => Ok(File::open(folder.keys_file(log_id))?),
            KeyPlace::Bucket(remote) => remote.download(&key_file_name(log_id)).await,
        }
    }

    /// Gives the key file another name, and writes a new key file from the store. Returns the old file's address.
    pub async fn set_key_file_aside(&self, store: &dyn Store, now: Timestamp) -> Result<String, BoxError> {
        let log_id = store.head().await?.log_id;
        let ending = format!(".before-restore-{}", now.as_micros() / 1_000_000);
        let address = self.key_file_address(log_id) + &ending;
        match self.key_place() {
            KeyPlace::Folder(folder) => fs::rename(folder.keys_file(log_id), &address)?,
            KeyPlace::Bucket(remote) => {
                let name = key_file_name(log_id);
                remote.bucket.copy(&name, &format!("{name}{ending}")).await?;
                remote.bucket.delete(&name).await?;
            }
        }
        self.write_key_file(store, log_id, now).await?;
        Ok(address)
    }

    /// Returns the number of keys.
    async fn write_key_file(
        &self,
        store: &dyn Store,
        log_id: LogId,
        now: Timestamp,
    ) -> Result<u64, BoxError> {
        match self.key_place() {
            KeyPlace::Folder(folder) => Ok(folder.replace_keys(store, log_id, now).await?.keys),
            KeyPlace::Bucket(remote) => {
                let copy = remote.copy_key_file(log_id).await?;
                let written = copy.folder.replace_keys(store, log_id, now).await?;
                remote.store_key_file(log_id, &copy).await?;
                Ok(written.keys)
            }
        }
    }

    /// Warns of a key file that is not updated any more, and so may hold keys of erased users.
    pub(crate) fn warn_about_old_key_file(&self, log_id: LogId) {
        if let Self::Folder(folder) = self
            && let Some(path) = folder.unused_keys_file(log_id)
        {
            tracing::warn!(path = %path.display(), "an old key file may have keys of deleted users: delete it");
        }
    }
}

#[async_trait]
impl Backups for BackupPlace {
    async fn take(
        &self,
        store: Arc<dyn Store>,
        now: Timestamp,
        watch: Arc<BackupWatch>,
    ) -> Result<CompletedBackup, BoxError> {
        let place = self.clone();
        run_blocking(async move {
            let mut progress = BackupProgress::default();
            let mut report = |at| progress.report(at, &watch);
            let WrittenBackup { file, written } = match &place {
                Self::Folder(folder) => folder.take_without_keys(store.as_ref(), now, &mut report).await?,
                Self::Bucket(remote) => remote.take(store.as_ref(), now, &mut report).await?,
            };
            let head = written.head;
            let result = BackupResult {
                file: file.display().to_string(),
                offset: head.offset,
                bytes: written.bytes,
                sha256: written.digest,
                keys_file: place.key_file_address(head.log_id),
                keys: place.write_key_file(store.as_ref(), head.log_id, now).await?,
            };
            Ok(CompletedBackup { head, result })
        })
        .await
    }

    async fn key_file_status(&self, store: Arc<dyn Store>) -> Result<KeyFileStatus, BoxError> {
        let place = self.clone();
        run_blocking(async move {
            let missing = match place.key_place() {
                KeyPlace::Folder(folder) => folder.keys_missing(store.as_ref()).await,
                KeyPlace::Bucket(remote) => {
                    let copy = remote.copy_key_file(store.head().await?.log_id).await?;
                    copy.folder.keys_missing(store.as_ref()).await
                }
            };
            match missing {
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
        let place = self.clone();
        run_blocking(async move {
            let remote = match place.key_place() {
                KeyPlace::Folder(folder) => {
                    return Ok(folder.refresh_keys(store.as_ref(), now).await.map(drop)?);
                }
                KeyPlace::Bucket(remote) => remote,
            };
            let log_id = store.head().await?.log_id;
            let copy = remote.copy_key_file(log_id).await?;
            if copy.folder.refresh_keys(store.as_ref(), now).await?.is_some() {
                remote.store_key_file(log_id, &copy).await?;
            }
            Ok(())
        })
        .await
    }
}

/// Runs the work on a thread that may block on a disk.
pub(super) async fn run_blocking<T: Send + 'static>(
    work: impl Future<Output = Result<T, BoxError>> + Send + 'static,
) -> Result<T, BoxError> {
    let runtime = Handle::current();
    tokio::task::spawn_blocking(move || runtime.block_on(work)).await?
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
