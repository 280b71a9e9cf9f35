//! The folder of the backups. Only one backup is written at a time, and a file gets its name only after it was read
//! back and verified.

use super::{
    BackupError, Encoding, Place, ProgressCallback, check,
    files::open_lock,
    kept::HASH_DIGITS,
    keys::KeysWritten,
    write::{Written, write},
};
use charter_events::{Hash, Head, LogId, Timestamp};
use charter_replace_file::{Access, Replacement};
use charter_store::{Store, WrappingKeys, snapshot_files::make_dir};
use std::{
    fs::{self, File, TryLockError},
    io::{self, BufReader, BufWriter, Write},
    path::{Path, PathBuf},
};

/// How many backups of the same head may exist.
const SAME_HEAD_MAX: u32 = 1_000;

/// The folder for backups, and the path of the key file.
#[derive(Debug, Clone)]
pub struct BackupFolder {
    dir: PathBuf,
    keys: Option<PathBuf>,
    wrapping: WrappingKeys,
}

/// A verified backup, for which no key file was written.
#[derive(Debug)]
pub struct WrittenBackup {
    pub file: PathBuf,
    pub written: Written,
}

/// A backup that was written and verified.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TakenBackup {
    /// The head of the log in the backup.
    pub head: Head,
    /// SHA-256 of the file.
    pub digest: Hash,
    /// The file's size, in bytes.
    pub bytes: u64,
    /// The path of the backup.
    pub file: PathBuf,
    /// The path of the key file, which was replaced.
    pub keys_file: PathBuf,
    /// The number of keys in it.
    pub keys: u64,
}

impl BackupFolder {
    /// Uses this folder, which is created when it is needed. `keys` is the path of the key file; by default it is in
    /// the folder.
    pub fn new(dir: PathBuf, keys: Option<PathBuf>) -> Self {
        Self { dir, keys, wrapping: WrappingKeys::default() }
    }

    /// Encrypts the secrets in each backup, and the key file.
    #[must_use]
    pub fn with_wrapping(self, wrapping: WrappingKeys) -> Self {
        Self { wrapping, ..self }
    }

    /// Returns the folder and its key file as a place.
    pub fn place(&self) -> Place {
        let place = Place::in_folder(&self.dir).with_wrapping(self.wrapping.clone());
        match &self.keys {
            Some(path) => place.with_key_file(path),
            None => place,
        }
    }

    /// Returns the path of a log's key file.
    pub fn keys_file(&self, log_id: LogId) -> PathBuf {
        self.keys.clone().unwrap_or_else(|| self.dir.join(format!("charter-{log_id}.keys")))
    }

    /// Returns the key file with the default name, if another path is configured. That file is no longer replaced, so
    /// it still contains the keys of users who are erased later.
    pub fn unused_keys_file(&self, log_id: LogId) -> Option<PathBuf> {
        let usual = Self::new(self.dir.clone(), None).keys_file(log_id);
        (usual != self.keys_file(log_id) && usual.exists()).then_some(usual)
    }

    /// Takes a backup: writes it under a temporary name, reads it back, and then gives it its name. After that it
    /// replaces the key file. Blocks on the file system.
    ///
    /// # Errors
    /// [`BackupError`]. There is no new backup then, and an existing key file remains unchanged.
    pub async fn take(
        &self,
        store: &dyn Store,
        now: Timestamp,
        progress: ProgressCallback<'_>,
    ) -> Result<TakenBackup, BackupError> {
        let WrittenBackup { file, written } = self.take_without_keys(store, now, false, progress).await?;
        let Written { head, digest, bytes } = written;
        let KeysWritten { keys } = self.place().replace_keys(store, now).await?;
        Ok(TakenBackup { head, digest, bytes, file, keys_file: self.keys_file(head.log_id), keys })
    }

    /// Like [`Self::take`], but leaves the key file alone.
    ///
    /// # Errors
    /// [`BackupError`]. There is no new backup then.
    pub async fn take_without_keys(
        &self,
        store: &dyn Store,
        now: Timestamp,
        is_scheduled: bool,
        progress: ProgressCallback<'_>,
    ) -> Result<WrittenBackup, BackupError> {
        make_dir(&self.dir).map_err(|source| at(&self.dir, source))?;
        let log_id = store.head().await?.log_id;
        let _lock = self.lock(log_id)?;
        let unfinished = self.dir.join(format!("charter-{log_id}.backup.new"));
        let mut out = begin_file(&unfinished)?;
        let encoding = Encoding::for_servers_of(store, &self.wrapping, now).await?;
        let written = write(store, now, is_scheduled, &encoding, &mut out, progress).await?;
        out.flush().map_err(|source| at(&unfinished, source))?;
        require_intact(&unfinished, &written, progress)?;
        let file = self.free_name(&written.head)?;
        finish_file(out, &file)?;
        Ok(WrittenBackup { file, written })
    }

    /// Removes the unfinished backup of a killed process. A backup that is being written is locked, and stays.
    ///
    /// # Errors
    /// [`BackupError::Folder`].
    pub fn remove_unfinished(&self, log_id: LogId) -> Result<(), BackupError> {
        let unfinished = self.dir.join(format!("charter-{log_id}.backup.new"));
        if !unfinished.try_exists().map_err(|source| at(&unfinished, source))? {
            return Ok(());
        }
        match self.lock(log_id) {
            Ok(_lock) => remove_if_exists(&unfinished),
            Err(BackupError::Busy(_)) => Ok(()),
            Err(error) => Err(error),
        }
    }

    /// Returns an unused name. The caller holds the lock. Names can collide, because two histories of one log can end
    /// at the same offset, and the same head can be backed up twice.
    fn free_name(&self, head: &Head) -> Result<PathBuf, BackupError> {
        let Head { log_id, offset, hash, .. } = head;
        let hash: String = hash.to_string().chars().take(HASH_DIGITS).collect();
        let name = format!("charter-{log_id}-{:020}-{hash}", offset.get());
        for number in 1..=SAME_HEAD_MAX {
            let more = if number == 1 { String::new() } else { format!("-{number}") };
            let path = self.dir.join(format!("{name}{more}.backup"));
            if !path.try_exists().map_err(|source| at(&path, source))? {
                return Ok(path);
            }
        }
        let path = self.dir.join(format!("{name}.backup"));
        Err(at(
            &path,
            io::Error::new(io::ErrorKind::AlreadyExists, "there are too many backups of this version"),
        ))
    }

    /// Allows one backup of a log at a time in a folder, across processes.
    fn lock(&self, log_id: LogId) -> Result<File, BackupError> {
        let path = self.dir.join(format!("charter-{log_id}.lock"));
        let file = open_lock(&path).map_err(|e| at(&path, e))?;
        match file.try_lock() {
            Ok(()) => Ok(file),
            Err(TryLockError::WouldBlock) => Err(BackupError::Busy(self.dir.clone())),
            Err(TryLockError::Error(source)) => Err(at(&path, source)),
        }
    }
}

fn begin_file(unfinished: &Path) -> Result<BufWriter<Replacement>, BackupError> {
    Replacement::begin(unfinished, Access::OwnerOnly)
        .map(BufWriter::new)
        .map_err(|source| at(unfinished, source))
}

fn finish_file(out: BufWriter<Replacement>, path: &Path) -> Result<(), BackupError> {
    let flushed = out.into_inner().map_err(|error| at(path, error.into_error()))?;
    flushed.finish(path).map_err(|source| at(path, source))
}

/// Reads a new backup again, and compares it with what was written.
fn require_intact(path: &Path, written: &Written, progress: ProgressCallback<'_>) -> Result<(), BackupError> {
    let file = File::open(path).map_err(|source| at(path, source))?;
    let found = check(&mut BufReader::new(file), progress)?;
    let is_same = found.head.hash == written.head.hash
        && found.digest == written.digest
        && found.bytes == written.bytes;
    if is_same { Ok(()) } else { Err(BackupError::Changed) }
}

fn at(path: &Path, source: io::Error) -> BackupError {
    BackupError::Folder { path: path.to_owned(), source }
}

fn remove_if_exists(path: &Path) -> Result<(), BackupError> {
    match fs::remove_file(path) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(at(path, error)),
        _ => Ok(()),
    }
}
