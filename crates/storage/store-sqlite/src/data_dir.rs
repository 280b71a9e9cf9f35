//! The data folder of a store: its files, their permissions, and the lock of the one server.

use charter_store::{StoreError, snapshot_files::make_dir};
use std::{
    fs::{File, OpenOptions, TryLockError},
    io,
    path::{Path, PathBuf},
};

#[derive(Clone)]
pub(crate) struct DataDir {
    dir: PathBuf,
}

/// The locks of the one server, which are released when this is dropped.
pub(crate) struct FolderLock {
    /// The folder itself, which stays locked if `server.lock` is deleted.
    _folder: Option<File>,
    /// `server.lock`, for file systems that can't lock a folder.
    _file: File,
}

impl DataDir {
    pub(crate) fn new(dir: &Path) -> Self {
        Self { dir: dir.to_owned() }
    }

    pub(crate) fn database(&self) -> PathBuf {
        self.dir.join("charter.db")
    }

    /// Whether the database's file has any bytes. SQLite deletes the write-ahead log of an empty file, even if it only
    /// opens it for reading.
    pub(crate) fn has_database(&self) -> bool {
        self.database().metadata().is_ok_and(|file| file.is_file() && file.len() > 0)
    }

    /// The file with the projection tables.
    pub(crate) fn tables(&self) -> PathBuf {
        self.dir.join("tables.db")
    }

    /// The name that an unusable file of tables gets.
    pub(crate) fn tables_backup(&self) -> PathBuf {
        self.dir.join("tables.db.aside")
    }

    /// A marker file that exists after the file of tables was found damaged.
    pub(crate) fn tables_damaged(&self) -> PathBuf {
        self.dir.join("tables.db.damaged")
    }

    pub(crate) fn snapshots(&self) -> PathBuf {
        self.dir.join("snapshots")
    }

    /// Creates the folder (0700) if it is missing.
    pub(crate) fn make_folder(&self) -> Result<(), StoreError> {
        make_dir(&self.dir).map_err(|e| self.io_error("the folder can't be created", e))
    }

    /// Creates the database's file (0600) if it is missing; an existing one is not changed. SQLite gives its other
    /// files the same permissions. Only the holder of the lock may call this.
    pub(crate) fn make_database(&self, _lock: &FolderLock) -> Result<(), StoreError> {
        make_file(&self.database()).map_err(|e| self.io_error("the file can't be created", e))
    }

    /// Creates the file of tables (0600) if it is missing.
    pub(crate) fn make_tables(&self) -> io::Result<()> {
        make_file(&self.tables())
    }

    /// Locks the folder for this server.
    pub(crate) fn lock(&self) -> Result<FolderLock, StoreError> {
        Ok(FolderLock { _folder: self.lock_folder()?, _file: self.lock_file()? })
    }

    /// Returns `None` on a file system that can't lock a folder.
    fn lock_folder(&self) -> Result<Option<File>, StoreError> {
        let folder = File::open(&self.dir).map_err(TryLockError::Error);
        match folder.and_then(|folder| folder.try_lock().map(|()| folder)) {
            Ok(folder) => Ok(Some(folder)),
            Err(TryLockError::WouldBlock) => Err(StoreError::InUse(self.dir.display().to_string())),
            Err(TryLockError::Error(error)) => {
                tracing::warn!(%error, "the data folder itself can't be locked: never delete `server.lock`");
                Ok(None)
            }
        }
    }

    fn lock_file(&self) -> Result<File, StoreError> {
        let path = self.dir.join("server.lock");
        let mut options = OpenOptions::new();
        // It is never truncated, because it may belong to another server.
        options.write(true).create(true).truncate(false);
        #[cfg(unix)]
        std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
        let file = options.open(&path).map_err(|e| self.io_error("the lock file can't be opened", e))?;
        match file.try_lock() {
            Ok(()) => Ok(file),
            Err(TryLockError::WouldBlock) => Err(StoreError::InUse(self.dir.display().to_string())),
            Err(TryLockError::Error(e)) => Err(self.io_error("the lock can't be acquired", e)),
        }
    }

    pub(crate) fn not_a_store(&self, why: impl Into<String>) -> StoreError {
        StoreError::NotAStore { place: self.dir.display().to_string(), why: why.into(), source: None }
    }

    fn io_error(&self, why: &str, source: io::Error) -> StoreError {
        match source.kind() {
            io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded => StoreError::Full,
            _ => StoreError::NotAStore {
                place: self.dir.display().to_string(),
                why: why.to_owned(),
                source: Some(source.into()),
            },
        }
    }
}

fn make_file(path: &Path) -> io::Result<()> {
    let mut options = OpenOptions::new();
    options.write(true).create_new(true);
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    match options.open(path) {
        Err(e) if e.kind() != io::ErrorKind::AlreadyExists => Err(e),
        _ => Ok(()),
    }
}
