//! Backups in a bucket, which has to offer only put, get, list and delete. These calls block.

use async_trait::async_trait;
use charter_deploy_bucket::{Bucket, Error};
use charter_replay_tools::backup::{ArchivedFile, BackupError, Files, ListedFile, WrittenBackup, check};
use charter_store::{BoxError, snapshot_files::make_dir};
use std::{
    fmt,
    fs::{self, File},
    io::{self, BufReader, Seek},
    path::{Path, PathBuf},
};

#[derive(Debug, Clone)]
pub(super) struct BucketFiles {
    pub(super) bucket: Bucket,
    /// Where a whole backup is written and verified before it is uploaded.
    pub(super) work_folder: PathBuf,
}

/// An empty folder for one process at a time. It is removed afterwards, because its files are secret.
pub(super) struct Scratch {
    pub(super) path: PathBuf,
    _lock: File,
}

impl Scratch {
    pub(super) fn take(parent: &Path, name: &str) -> io::Result<Self> {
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

impl BucketFiles {
    /// Moves a local backup into the bucket, and verifies the bucket's copy. Returns the address of that copy.
    pub(super) async fn upload(&self, backup: &WrittenBackup) -> Result<String, BoxError> {
        let name = backup.file.file_name().unwrap_or_default().to_string_lossy();
        self.bucket.upload(&name, &mut File::open(&backup.file)?).await?;
        fs::remove_file(&backup.file)?;

        let read_back = check(&mut BufReader::new(self.open(&name).await?), &mut |_| true);
        if !read_back.is_ok_and(|contents| contents.digest == backup.written.digest) {
            self.bucket.delete(&name).await?;
            return Err(BackupError::Changed.into());
        }
        Ok(self.address(&name))
    }
}

impl fmt::Display for BucketFiles {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.bucket)
    }
}

#[async_trait]
impl Files for BucketFiles {
    fn address(&self, name: &str) -> String {
        let address = self.bucket.to_string();
        let without_options = address.split('?').next().unwrap_or_default();
        format!("{}/{name}", without_options.trim_end_matches('/'))
    }

    async fn list(&self) -> Result<Vec<ListedFile>, BoxError> {
        let entries = self.bucket.list("").await?;
        Ok(entries.into_iter().map(|entry| ListedFile { name: entry.name, bytes: entry.bytes }).collect())
    }

    async fn read(&self, name: &str, bytes_max: u64) -> Result<Option<Vec<u8>>, BoxError> {
        self.bucket.get_start(name, bytes_max).await.map_err(read_failure)
    }

    /// Returns a copy that has no name, and so disappears with the process.
    async fn open(&self, name: &str) -> Result<File, BoxError> {
        // A preview of a restore must not create the data folder.
        let folder = if self.work_folder.is_dir() { self.work_folder.clone() } else { std::env::temp_dir() };
        let mut file = tempfile::tempfile_in(folder)?;
        self.bucket.download(name, &mut file).await.map_err(read_failure)?;
        file.rewind()?;
        Ok(file)
    }

    async fn put(&self, name: &str, bytes: &[u8]) -> Result<(), BoxError> {
        Ok(self.bucket.upload(name, &mut io::Cursor::new(bytes)).await?)
    }

    async fn delete(&self, name: &str) -> Result<(), BoxError> {
        Ok(self.bucket.delete(name).await?)
    }
}

fn read_failure(error: Error) -> BoxError {
    if error == Error::Archived { ArchivedFile.into() } else { error.into() }
}
