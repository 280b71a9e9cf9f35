//! The operations that backups need of a folder or a bucket, and their implementation for a folder.

use async_trait::async_trait;
use charter_replace_file::{Access, Replacement, replace_file};
use charter_store::{BoxError, snapshot_files::make_dir};
use std::{
    fmt,
    fs::{self, File, OpenOptions},
    io::{self, Read, Write},
    path::{Path, PathBuf},
};

/// The name of a key file that was set aside continues with this text and a number.
pub(super) const SET_ASIDE_MARK: &str = ".before-restore-";

/// A file in a listing. It has no time, because copying a folder or a bucket changes the times of its files.
#[derive(Debug, Clone)]
pub struct ListedFile {
    pub name: String,
    pub bytes: u64,
}

/// The error of [`Files`] for a file whose content a bucket has moved into an archive.
#[derive(Debug, thiserror::Error)]
#[error("the file is archived")]
pub struct ArchivedFile;

/// A folder or a bucket. The calls may block on a disk.
#[async_trait]
pub trait Files: fmt::Debug + fmt::Display + Send + Sync {
    /// Returns the path or the URL of a file, for messages.
    fn address(&self, name: &str) -> String;

    async fn list(&self) -> Result<Vec<ListedFile>, BoxError>;

    /// Reads a file up to its end or up to `bytes_max`. Returns `None` if the file does not exist.
    async fn read(&self, name: &str, bytes_max: u64) -> Result<Option<Vec<u8>>, BoxError>;

    /// Opens a file that may not fit into memory, or a local copy of that file.
    async fn open(&self, name: &str) -> Result<File, BoxError>;

    /// Creates or replaces a file, whole or not at all.
    async fn put(&self, name: &str, bytes: &[u8]) -> Result<(), BoxError>;

    /// Deletes a file, if it exists.
    async fn delete(&self, name: &str) -> Result<(), BoxError>;

    /// Waits for the other writers of a file, and excludes them until the result is dropped. A bucket has no locks.
    fn lock(&self, _name: &str) -> io::Result<Option<File>> {
        Ok(None)
    }

    /// Like [`Self::put`], for a secret file whose lock the caller holds. [`Self::remove_unfinished`] finds what a
    /// crash leaves of the new content.
    async fn put_locked(&self, name: &str, bytes: &[u8]) -> Result<(), BoxError> {
        self.put(name, bytes).await
    }

    fn remove_unfinished(&self, _name: &str) -> io::Result<()> {
        Ok(())
    }
}

/// A folder, which is created at the first write. Only the owner can read its files.
#[derive(Debug)]
pub struct FolderFiles(pub PathBuf);

impl fmt::Display for FolderFiles {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.0.display())
    }
}

impl FolderFiles {
    fn unfinished(&self, name: &str) -> PathBuf {
        self.0.join(format!("{name}.new"))
    }
}

#[async_trait]
impl Files for FolderFiles {
    fn address(&self, name: &str) -> String {
        self.0.join(name).display().to_string()
    }

    async fn list(&self) -> Result<Vec<ListedFile>, BoxError> {
        let mut files = Vec::new();
        // The folder of a key file with a bare name is the empty path, which can't be listed by itself.
        for entry in if_exists(fs::read_dir(self.0.join(".")))?.into_iter().flatten() {
            let entry = entry?;
            let Ok(name) = entry.file_name().into_string() else { continue };
            if (name.starts_with("charter-") || name.contains(SET_ASIDE_MARK))
                && let Some(metadata) = if_exists(fs::metadata(entry.path()))?.filter(fs::Metadata::is_file)
            {
                files.push(ListedFile { name, bytes: metadata.len() });
            }
        }
        Ok(files)
    }

    async fn read(&self, name: &str, bytes_max: u64) -> Result<Option<Vec<u8>>, BoxError> {
        let Some(file) = if_exists(File::open(self.0.join(name)))? else { return Ok(None) };
        let mut bytes = Vec::new();
        file.take(bytes_max).read_to_end(&mut bytes)?;
        Ok(Some(bytes))
    }

    async fn open(&self, name: &str) -> Result<File, BoxError> {
        Ok(File::open(self.0.join(name))?)
    }

    async fn put(&self, name: &str, bytes: &[u8]) -> Result<(), BoxError> {
        make_dir(&self.0)?;
        Ok(replace_file(&self.0.join(name), bytes, Access::OwnerOnly)?)
    }

    async fn delete(&self, name: &str) -> Result<(), BoxError> {
        if_exists(fs::remove_file(self.0.join(name)))?;
        Ok(())
    }

    fn lock(&self, name: &str) -> io::Result<Option<File>> {
        make_dir(&self.0)?;
        let file = open_lock(&self.0.join(format!("{name}.lock")))?;
        file.lock()?;
        Ok(Some(file))
    }

    async fn put_locked(&self, name: &str, bytes: &[u8]) -> Result<(), BoxError> {
        let mut replacement = Replacement::begin(&self.unfinished(name), Access::OwnerOnly)?;
        replacement.write_all(bytes)?;
        Ok(replacement.finish(&self.0.join(name))?)
    }

    fn remove_unfinished(&self, name: &str) -> io::Result<()> {
        let unfinished = self.unfinished(name);
        if unfinished.try_exists()? {
            let _lock = self.lock(name)?;
            if_exists(fs::remove_file(unfinished))?;
        }
        Ok(())
    }
}

fn if_exists<T>(result: io::Result<T>) -> io::Result<Option<T>> {
    match result {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        result => result.map(Some),
    }
}

/// Opens or creates a file to lock, which only its owner can access.
pub(super) fn open_lock(path: &Path) -> io::Result<File> {
    let mut options = OpenOptions::new();
    options.write(true).create(true).truncate(false);
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    options.open(path)
}
