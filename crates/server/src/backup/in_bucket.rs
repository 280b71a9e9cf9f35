//! Backups in a bucket. Each file is written and verified in a local folder, and then copied. These calls block.

use charter_deploy_bucket::{Bucket, Revision};
use charter_events::{LogId, Timestamp};
use charter_replay_tools::backup::{
    BackupError, BackupFolder, KeptBackup, ProgressCallback, WrittenBackup, check,
};
use charter_store::{BoxError, RecordKind, Store, snapshot_files::make_dir};
use std::{
    fs::{self, File},
    io::{self, BufReader, Seek},
    path::{Path, PathBuf},
};

/// Enough for seven million users.
const KEY_FILE_BYTES_MAX: usize = 1 << 30;

#[derive(Debug, Clone)]
pub struct BucketBackups {
    pub(super) bucket: Bucket,
    pub(super) work_folder: PathBuf,
    /// The key file, if it is not kept in the bucket.
    pub(super) local_keys: Option<PathBuf>,
    pub(super) further_records: Vec<RecordKind>,
}

/// An empty folder for one process at a time. It is removed afterwards, because its files are secret.
struct Scratch {
    path: PathBuf,
    _lock: File,
}

impl Scratch {
    fn take(parent: &Path, name: &str) -> io::Result<Self> {
        make_dir(parent)?;
        let lock = File::create(parent.join(format!("{name}.lock")))?;
        lock.lock()?;
        let path = parent.join(name);
        // A process that was killed has left its files.
        if path.try_exists()? {
            fs::remove_dir_all(&path)?;
        }
        make_dir(&path)?;
        Ok(Self { path, _lock: lock })
    }
}

impl Drop for Scratch {
    fn drop(&mut self) {
        if let Err(error) = fs::remove_dir_all(&self.path) {
            tracing::warn!(%error, path = %self.path.display(), "the local copy of a backup can't be removed");
        }
    }
}

/// A local copy of the bucket's key file.
pub(super) struct KeyFileCopy {
    pub(super) folder: BackupFolder,
    revision: Option<Revision>,
    _scratch: Scratch,
}

pub(super) fn key_file_name(log_id: LogId) -> String {
    format!("charter-{log_id}.keys")
}

impl BucketBackups {
    pub(super) fn address_of(&self, name: &str) -> String {
        let address = self.bucket.to_string();
        let without_options = address.split('?').next().unwrap_or_default();
        format!("{}/{name}", without_options.trim_end_matches('/'))
    }

    pub(super) async fn take(
        &self,
        store: &dyn Store,
        now: Timestamp,
        progress: ProgressCallback<'_>,
    ) -> Result<WrittenBackup, BoxError> {
        let scratch = Scratch::take(&self.work_folder, "backup")?;
        let folder = BackupFolder::new(scratch.path.clone(), None).with_records(self.further_records.clone());
        let WrittenBackup { file, written } = folder.take_without_keys(store, now, progress).await?;
        let name = file.file_name().unwrap_or_default().to_string_lossy();
        self.bucket.upload(&name, &mut File::open(&file)?).await?;
        fs::remove_file(&file)?;

        let read_back = check(&mut BufReader::new(self.download(&name).await?), &mut |_| true);
        if !read_back.is_ok_and(|contents| contents.digest == written.digest) {
            self.bucket.delete(&name).await?;
            return Err(BackupError::Changed.into());
        }
        Ok(WrittenBackup { file: self.address_of(&name).into(), written })
    }

    /// Returns a copy that has no name, and so disappears with the process.
    pub(super) async fn download(&self, name: &str) -> Result<File, BoxError> {
        // A preview of a restore must not create the data folder.
        let folder = if self.work_folder.is_dir() { self.work_folder.clone() } else { std::env::temp_dir() };
        let mut file = tempfile::tempfile_in(folder)?;
        self.bucket.download(name, &mut file).await?;
        file.rewind()?;
        Ok(file)
    }

    pub(super) async fn list(&self) -> Result<Vec<KeptBackup>, BoxError> {
        let entries = self.bucket.list("").await?;
        let backups = entries.iter().filter_map(|entry| {
            KeptBackup::named(&entry.name, Timestamp::from_micros(entry.written_at.timestamp_micros()))
        });
        Ok(backups.collect())
    }

    pub(super) async fn copy_key_file(&self, log_id: LogId) -> Result<KeyFileCopy, BoxError> {
        let scratch = Scratch::take(&self.work_folder, "keys")?;
        let folder = BackupFolder::new(scratch.path.clone(), None);
        let object = self.bucket.get(&key_file_name(log_id), KEY_FILE_BYTES_MAX).await?;
        if let Some(object) = &object {
            fs::write(folder.keys_file(log_id), &object.bytes)?;
        }
        Ok(KeyFileCopy { folder, revision: object.map(|object| object.revision), _scratch: scratch })
    }

    /// Fails if another server has replaced the key file meanwhile: the copy may have a key that was erased since.
    pub(super) async fn store_key_file(&self, log_id: LogId, copy: &KeyFileCopy) -> Result<(), BoxError> {
        let bytes = fs::read(copy.folder.keys_file(log_id))?;
        self.bucket.replace(&key_file_name(log_id), copy.revision.as_ref(), bytes.into()).await?;
        Ok(())
    }
}
