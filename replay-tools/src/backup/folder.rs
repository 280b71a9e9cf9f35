//! The folder of the backups. Only one backup is written at a time, and a file gets its name only after it was read
//! back and verified.

use super::{
    BackupError, ProgressCallback, check,
    format::{BACKUP, Header, LineReader},
    kept::{HASH_DIGITS, KeptBackup},
    keys::{KeysWritten, read_first, read_keys, write_keys},
    write::{Written, write_with},
};
use charter_events::{Hash, Head, LogId, Offset, Timestamp, UserId};
use charter_replace_file::{Access, Replacement};
use charter_store::{EXPORT_ROWS_MAX, RecordKind, Store, snapshot_files::make_dir};
use std::{
    fs::{self, File, OpenOptions, TryLockError},
    io::{self, BufReader, BufWriter, Write},
    path::{Path, PathBuf},
};

/// How many backups of the same head may exist.
const SAME_HEAD_MAX: u32 = 1_000;

/// The folder for backups, and the path of the key file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BackupFolder {
    dir: PathBuf,
    keys: Option<PathBuf>,
    further_records: Vec<RecordKind>,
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
    pub const fn new(dir: PathBuf, keys: Option<PathBuf>) -> Self {
        Self { dir, keys, further_records: Vec::new() }
    }

    /// Adds kinds of records to each backup, which are read in this order.
    #[must_use]
    pub fn with_records(self, further_records: Vec<RecordKind>) -> Self {
        Self { further_records, ..self }
    }

    /// Lists the backups of all logs, in no order. Blocks on the file system.
    ///
    /// # Errors
    /// If the folder or a backup in it can't be opened.
    pub fn list(&self) -> Result<Vec<KeptBackup>, BackupError> {
        let entries = match fs::read_dir(&self.dir) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Vec::new()),
            entries => entries?,
        };
        let mut backups = Vec::new();
        for entry in entries {
            let entry = entry?;
            let name = entry.file_name();
            let Some(backup) = KeptBackup::named(&name.to_string_lossy(), None) else { continue };
            let Some(mut input) = open_if_exists(&entry.path())? else { continue };
            // The time of the file itself changes when it is copied.
            let made_at = LineReader::new(&mut input).first(BACKUP).ok().map(|header| header.made_at);
            backups.push(KeptBackup { made_at, ..backup });
        }
        Ok(backups)
    }

    /// Returns the folder.
    pub fn dir(&self) -> &Path {
        &self.dir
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
        let WrittenBackup { file, written } = self.take_without_keys(store, now, progress).await?;
        let Written { head, digest, bytes } = written;
        let KeysWritten { keys, .. } = self.replace_keys(store, head.log_id, now).await?;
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
        progress: ProgressCallback<'_>,
    ) -> Result<WrittenBackup, BackupError> {
        make_dir(&self.dir).map_err(|source| at(&self.dir, source))?;
        let log_id = store.head().await?.log_id;
        let _lock = self.lock(log_id)?;
        let unfinished = self.dir.join(format!("charter-{log_id}.backup.new"));
        let mut out = begin_file(&unfinished)?;
        let written = write_with(store, now, &self.further_records, &mut out, progress).await?;
        out.flush().map_err(|source| at(&unfinished, source))?;
        require_intact(&unfinished, &written, progress)?;
        let file = self.free_name(&written.head)?;
        finish_file(out, &file)?;
        Ok(WrittenBackup { file, written })
    }

    /// Replaces an existing key file by one with the keys of the current users. To be called after a key was destroyed.
    /// Returns `None` if there is no key file. Blocks on the file system.
    ///
    /// # Errors
    /// [`BackupError`]; [`BackupError::ForeignKeys`] if the file belongs to another log or history.
    pub async fn refresh_keys(
        &self,
        store: &dyn Store,
        now: Timestamp,
    ) -> Result<Option<KeysWritten>, BackupError> {
        let log_id = store.head().await?.log_id;
        self.remove_unfinished(log_id)?;
        if !self.keys_file(log_id).is_file() {
            return Ok(None);
        }
        self.replace_keys(store, log_id, now).await.map(Some)
    }

    /// Returns the users whose key is in the key file but not in the store; none if there is no key file. Blocks on the
    /// file system.
    ///
    /// # Errors
    /// [`BackupError::Keys`] if the file is damaged, [`BackupError::ForeignKeys`] if it belongs to another log or
    /// history. Such a file is not replaced, because it may contain the only copy of a key.
    pub async fn keys_missing(&self, store: &dyn Store) -> Result<Vec<UserId>, BackupError> {
        let path = self.keys_file(store.head().await?.log_id);
        let Some(mut input) = open_if_exists(&path)? else { return Ok(Vec::new()) };
        let mut key_file = read_keys(&mut input).map_err(|error| keys_at(&path, error))?;
        require_ours(&path, key_file.log_id, key_file.head, key_file.head_hash, store).await?;
        let mut after = None;
        loop {
            let page = store.user_keys_after(after, EXPORT_ROWS_MAX).await?;
            let Some((last, _)) = page.last() else { return Ok(key_file.keys.into_keys().collect()) };
            after = Some(*last);
            for (user, _) in page {
                key_file.keys.remove(&user);
            }
        }
    }

    /// Removes the unfinished files of killed processes, because they may contain keys. Files that are being written
    /// are locked.
    fn remove_unfinished(&self, log_id: LogId) -> Result<(), BackupError> {
        let keys = self.keys_file(log_id);
        let unfinished = self.dir.join(format!("charter-{log_id}.backup.new"));
        for (left, lock) in [
            (with_suffix(&keys, ".new"), with_suffix(&keys, ".lock")),
            (unfinished, self.dir.join(format!("charter-{log_id}.lock"))),
        ] {
            if !left.try_exists().map_err(|source| at(&left, source))? {
                continue;
            }
            let file = open_lock(&lock).map_err(|source| at(&lock, source))?;
            match file.try_lock() {
                Ok(()) => remove_if_exists(&left)?,
                Err(TryLockError::WouldBlock) => {}
                Err(TryLockError::Error(source)) => return Err(at(&lock, source)),
            }
        }
        Ok(())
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

    /// Writes the key file. Blocks on the file system.
    ///
    /// # Errors
    /// As [`Self::refresh_keys`].
    pub async fn replace_keys(
        &self,
        store: &dyn Store,
        log_id: LogId,
        now: Timestamp,
    ) -> Result<KeysWritten, BackupError> {
        let path = self.keys_file(log_id);
        let lock = with_suffix(&path, ".lock");
        // Waits for a running write, which may contain older keys.
        let lock_file = open_lock(&lock).and_then(|file| file.lock().map(|()| file));
        let _held = lock_file.map_err(|source| at(&lock, source))?;
        // Checked again under the lock, because the file may have been replaced by one of another history.
        if let Some(mut input) = open_if_exists(&path)? {
            let Header { log_id, head, head_hash, .. } =
                read_first(&mut input).map_err(|error| keys_at(&path, error))?;
            require_ours(&path, log_id, head, head_hash, store).await?;
        }
        let mut out = begin_file(&with_suffix(&path, ".new"))?;
        let written = write_keys(store, now, &mut out).await?;
        finish_file(out, &path)?;
        Ok(written)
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

/// Opens a file, if it exists.
fn open_if_exists(path: &Path) -> Result<Option<BufReader<File>>, BackupError> {
    match File::open(path) {
        Ok(file) => Ok(Some(BufReader::new(file))),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(source) => Err(at(path, source)),
    }
}

fn keys_at(path: &Path, error: BackupError) -> BackupError {
    match error {
        BackupError::Line { line, why } => BackupError::Keys { path: path.to_owned(), line, why },
        error => error,
    }
}

/// Checks that a key file belongs to the store's history: to its log, and to an event in it. A restored copy has the
/// same log id as the original installation, and their histories differ after the backup.
async fn require_ours(
    path: &Path,
    log_id: LogId,
    head: Offset,
    hash: Hash,
    store: &dyn Store,
) -> Result<(), BackupError> {
    // Read after the file, so a file of this history is never ahead.
    let ours = store.head().await?;
    let foreign = |why: String| Err(BackupError::ForeignKeys { path: path.to_owned(), why });
    if log_id != ours.log_id {
        return foreign(format!("it is of log {log_id}, and this is log {}", ours.log_id));
    }
    if head > ours.offset {
        let end = ours.offset;
        return foreign(format!("it was written at offset {head}, and the log ends at {end}"));
    }
    let found = match head.get().checked_sub(1).and_then(Offset::new) {
        None => Some(Hash::ZERO),
        Some(before) => store.hashes(before, 1).await?.into_iter().next(),
    };
    if found == Some(hash) {
        return Ok(());
    }
    foreign(format!("it was written at offset {head} of another history of the same log"))
}

fn with_suffix(path: &Path, ending: &str) -> PathBuf {
    let mut name = path.as_os_str().to_owned();
    name.push(ending);
    PathBuf::from(name)
}

fn at(path: &Path, source: io::Error) -> BackupError {
    BackupError::Folder { path: path.to_owned(), source }
}

/// Opens or creates a file to lock, which only its owner can access.
fn open_lock(path: &Path) -> io::Result<File> {
    let mut options = OpenOptions::new();
    options.write(true).create(true).truncate(false);
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    options.open(path)
}

fn remove_if_exists(path: &Path) -> Result<(), BackupError> {
    match fs::remove_file(path) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(at(path, error)),
        _ => Ok(()),
    }
}
