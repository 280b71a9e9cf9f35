//! Snapshots as files in a folder, for every store that has a disk. Owns the format of the files and how they are
//! written; must not know what the body is.
//!
//! A file is `<offset, 20 digits>.snapshot`. Integers are big-endian.
//!
//! | field | form |
//! |---|---|
//! | magic | the 8 bytes `CHARTERS` |
//! | layout | u16, 1 |
//! | format of the body | u16 |
//! | code version | u8 length, and that many bytes of UTF-8 |
//! | log id | 16 bytes |
//! | offset | u64 |
//! | hash of that event | 32 bytes |
//! | length of the body | u64 |
//! | SHA-256 of the body | 32 bytes |
//! | body | to the end of the file |

use crate::{
    error::StoreError,
    limits::{SNAPSHOT_BYTES_MAX, SNAPSHOTS_KEPT},
    log::LogStore,
    sha256::Sha256,
    snapshot::{SkippedSnapshot, Snapshot, SnapshotFilter, SnapshotHeader, SnapshotSearch, mismatch},
    snapshot_body::SnapshotBody,
    snapshot_retention::retained,
};
use charter_events::{Hash, LogId, Offset};
use charter_replace_file::{Access, Replacement};
use std::{
    fs::{self, File, OpenOptions},
    io::{self, BufReader, Read, Write},
    path::{Path, PathBuf},
    sync::{Arc, Mutex, PoisonError, mpsc},
    thread,
};
use uuid::Uuid;

const MAGIC: &[u8; 8] = b"CHARTERS";
const LAYOUT: u16 = 1;
const ENDING: &str = ".snapshot";
const UNFINISHED: &str = ".snapshot.new";
const CODE_VERSION_BYTES_MAX: usize = 64;
/// How many bytes of a body are read, and later freed, at once.
const BLOCK_BYTES: usize = 1024 * 1024;

/// A folder with snapshots.
#[derive(Debug, Clone)]
pub struct SnapshotFiles {
    dir: PathBuf,
    /// The most snapshots that are retained.
    retained_max: usize,
    /// One snapshot is written at a time, because unfinished files are deleted afterwards.
    writing: Arc<Mutex<()>>,
}

impl SnapshotFiles {
    /// Uses this folder, which is created when it is first needed.
    pub fn new(dir: impl Into<PathBuf>) -> Self {
        Self { dir: dir.into(), retained_max: usize::MAX, writing: Arc::default() }
    }

    /// Retains no older snapshots, for a program that answers no historical questions.
    #[must_use]
    pub fn newest_only(self) -> Self {
        Self { retained_max: SNAPSHOTS_KEPT, ..self }
    }

    /// Returns the files with their headers, newest first, whichever log or build they belong to. Files without a
    /// readable header are left out. This blocks.
    pub fn headers(&self) -> Vec<(PathBuf, SnapshotHeader)> {
        let with_header =
            |(offset, path): (Offset, PathBuf)| header_of(&path, offset).map(|found| (path, found));
        self.newest_first().into_iter().filter_map(with_header).collect()
    }

    /// Creates the folder if it is missing, and checks that files can be created in it.
    ///
    /// # Errors
    /// [`StoreError::Snapshots`].
    pub fn check_writable(&self) -> Result<(), StoreError> {
        let attempt = self.dir.join(format!("{:020}{UNFINISHED}", 0));
        make_dir(&self.dir)
            .and_then(|()| create_private(&attempt))
            .and_then(|_| fs::remove_file(&attempt))
            .map_err(|source| self.unwritable(source))
    }

    fn unwritable(&self, source: io::Error) -> StoreError {
        StoreError::Snapshots { folder: self.dir.display().to_string(), source }
    }

    /// Saves a snapshot as described in [`SnapshotStore::save`](crate::SnapshotStore::save), in the thread pool for
    /// blocking work.
    ///
    /// # Errors
    /// [`StoreError::Refused`] for a header that could not be loaded again, [`StoreError::Full`],
    /// [`StoreError::Snapshots`].
    pub async fn save(&self, snapshot: Snapshot) -> Result<(), StoreError> {
        let offset = snapshot.header.offset;
        self.save_then(snapshot, move |files| files.delete_old(offset)).await
    }

    /// Saves a snapshot as described in [`SnapshotStore::save_earlier`](crate::SnapshotStore::save_earlier).
    ///
    /// # Errors
    /// Those of [`save`](Self::save).
    pub async fn save_earlier(&self, snapshot: Snapshot) -> Result<(), StoreError> {
        self.save_then(snapshot, |_| ()).await
    }

    async fn save_then(
        &self,
        snapshot: Snapshot,
        clean_up: impl FnOnce(&Self) + Send + 'static,
    ) -> Result<(), StoreError> {
        if snapshot.header.code_version.len() > CODE_VERSION_BYTES_MAX
            || snapshot.header.offset == Offset::ZERO
        {
            return Err(StoreError::Refused("a snapshot of nothing, or with too long a code version".into()));
        }
        let files = self.clone();
        let write = move || {
            let _turn = files.writing.lock().unwrap_or_else(PoisonError::into_inner);
            files.write(&snapshot).map(|()| clean_up(&files))
        };
        blocking(write).await?.map_err(|source| match source.kind() {
            io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded => StoreError::Full,
            _ => self.unwritable(source),
        })
    }

    /// Loads a snapshot as described in [`SnapshotStore::latest`](crate::SnapshotStore::latest). `log` is used to check
    /// that the snapshot's event is in the log.
    ///
    /// # Errors
    /// The errors of reading the log.
    pub async fn latest<L: LogStore + ?Sized>(
        &self,
        log: &L,
        filter: &SnapshotFilter,
    ) -> Result<SnapshotSearch, StoreError> {
        let log_id = log.head().await?.log_id;
        let mut search = SnapshotSearch::default();
        for (offset, path) in self.newest_first() {
            if filter.at_most.is_some_and(|most| offset > most) {
                continue;
            }
            let file = path.clone();
            let own_filter = filter.clone();
            let read = blocking(move || load(&file, log_id, &own_filter)).await?;
            let why = match read {
                Ok(snapshot) if is_anchored(log, &snapshot.header).await? => {
                    search.snapshot = Some(snapshot);
                    break;
                }
                Ok(_) => "its event is not in the log".to_owned(),
                Err(why) => why,
            };
            let name = path.file_name().map(|name| name.to_string_lossy().into_owned()).unwrap_or_default();
            search.skipped.push(SkippedSnapshot { name, why });
        }
        Ok(search)
    }

    fn newest_first(&self) -> Vec<(Offset, PathBuf)> {
        let entries = fs::read_dir(&self.dir).into_iter().flatten().flatten();
        let mut found: Vec<_> = entries
            .filter_map(|entry| {
                let name = entry.file_name();
                let number: u64 = name.to_str()?.strip_suffix(ENDING)?.parse().ok()?;
                Some((Offset::new(number)?, entry.path()))
            })
            .collect();
        found.sort_by(|a, b| b.cmp(a));
        found
    }

    fn write(&self, snapshot: &Snapshot) -> io::Result<()> {
        make_dir(&self.dir)?;
        let number = snapshot.header.offset.get();
        let unfinished = self.dir.join(format!("{number:020}{UNFINISHED}"));
        let mut file = Replacement::begin(&unfinished, Access::OwnerOnly)?;
        file.write_all(&header_bytes(snapshot))?;
        snapshot.body.blocks().try_for_each(|block| file.write_all(block))?;
        file.finish(&self.dir.join(format!("{number:020}{ENDING}")))
    }

    /// Deletes old and unfinished snapshots. A file that can't be deleted now is deleted next time.
    fn delete_old(&self, saved: Offset) {
        let (beyond, others): (Vec<_>, Vec<_>) =
            self.newest_first().into_iter().partition(|(offset, _)| *offset > saved);
        for (_, path) in beyond {
            let _ = fs::remove_file(path);
        }
        let headers: Vec<_> = others.iter().map(|(offset, path)| header_of(path, *offset)).collect();
        let headers: Vec<_> = headers.iter().map(Option::as_ref).collect();
        for (index, ((_, path), is_retained)) in others.iter().zip(retained(&headers)).enumerate() {
            if !is_retained || index >= self.retained_max {
                let _ = fs::remove_file(path);
            }
        }
        for entry in fs::read_dir(&self.dir).into_iter().flatten().flatten() {
            let is_unfinished = entry.file_name().to_str().is_some_and(|name| name.ends_with(UNFINISHED));
            if is_unfinished {
                let _ = fs::remove_file(entry.path());
            }
        }
    }
}

async fn is_anchored<L: LogStore + ?Sized>(log: &L, header: &SnapshotHeader) -> Result<bool, StoreError> {
    let before = Offset::new(header.offset.get().saturating_sub(1)).unwrap_or(Offset::MAX);
    let page = log.read(before, 1).await?;
    Ok(page.first().is_some_and(|event| event.offset == header.offset && event.hash == header.hash))
}

fn header_bytes(snapshot: &Snapshot) -> Vec<u8> {
    let header = &snapshot.header;
    let mut bytes = Vec::with_capacity(256);
    bytes.extend(MAGIC);
    bytes.extend(LAYOUT.to_be_bytes());
    bytes.extend(header.format.to_be_bytes());
    bytes.push(u8::try_from(header.code_version.len()).unwrap_or(u8::MAX));
    bytes.extend(header.code_version.as_bytes());
    bytes.extend(header.log_id.as_uuid().as_bytes());
    bytes.extend(header.offset.get().to_be_bytes());
    bytes.extend(header.hash.as_bytes());
    bytes.extend(u64::try_from(snapshot.body.len()).unwrap_or(u64::MAX).to_be_bytes());
    let mut sum = Sha256::new();
    snapshot.body.blocks().for_each(|block| sum.update(block));
    bytes.extend(sum.finalize());
    bytes
}

/// Returns the header of a file, unless it can't be read or has another offset than the file's name.
fn header_of(path: &Path, offset: Offset) -> Option<SnapshotHeader> {
    let (header, ..) = read_header(&mut BufReader::new(File::open(path).ok()?)).ok()?;
    (header.offset == offset).then_some(header)
}

fn load(path: &Path, log_id: LogId, filter: &SnapshotFilter) -> Result<Snapshot, String> {
    let file = File::open(path).map_err(|e| format!("it can't be opened: {e}"))?;
    let size = file.metadata().map_err(|e| format!("it can't be read: {e}"))?.len();
    let mut file = BufReader::new(file);
    let (header, length, digest, header_length) = read_header(&mut file)?;
    if let Some(why) = mismatch(&header, log_id, filter) {
        return Err(why);
    }
    if length > SNAPSHOT_BYTES_MAX || header_length.checked_add(length) != Some(size) {
        return Err("its length is not what its header says".to_owned());
    }
    let (body, found) = read_body(&mut file, length).map_err(|e| format!("it can't be read: {e}"))?;
    if found != digest {
        return Err("its body does not match its hash".to_owned());
    }
    Ok(Snapshot { header, body })
}

/// Reads a body and computes its hash. Another thread reads ahead, because both take about equally long.
fn read_body(from: &mut (impl Read + Send), length: u64) -> io::Result<(SnapshotBody, [u8; 32])> {
    thread::scope(|scope| {
        let (sender, blocks) = mpsc::channel();
        let mut left = usize::try_from(length).map_err(io::Error::other)?;
        thread::Builder::new().spawn_scoped(scope, move || {
            while left > 0 {
                let mut block = vec![0; left.min(BLOCK_BYTES)];
                left -= block.len();
                if sender.send(from.read_exact(&mut block).map(|()| block)).is_err() {
                    break;
                }
            }
        })?;
        let mut body = SnapshotBody::default();
        let mut sum = Sha256::new();
        for block in blocks {
            let block = block?;
            sum.update(&block);
            body.push(block);
        }
        Ok((body, sum.finalize()))
    })
}

/// Reads the header. Returns it with the body's length and hash, and the header's own length.
fn read_header(from: &mut impl Read) -> Result<(SnapshotHeader, u64, [u8; 32], u64), String> {
    if &take::<8>(from)? != MAGIC {
        return Err("it is not a snapshot".to_owned());
    }
    let layout = u16::from_be_bytes(take(from)?);
    if layout != LAYOUT {
        return Err(format!("its layout is {layout}, not {LAYOUT}"));
    }
    let format = u16::from_be_bytes(take(from)?);
    let [version_length] = take(from)?;
    let mut code_version = vec![0; usize::from(version_length)];
    from.read_exact(&mut code_version).map_err(header_error)?;
    let code_version =
        String::from_utf8(code_version).map_err(|_| "its code version is no text".to_owned())?;
    let log_id = LogId::new(Uuid::from_bytes(take(from)?));
    let offset = Offset::new(u64::from_be_bytes(take(from)?)).ok_or("its offset is out of range")?;
    let hash = Hash::new(take(from)?);
    let length = u64::from_be_bytes(take(from)?);
    let digest = take(from)?;
    let own_length = 8 + 2 + 2 + 1 + u64::from(version_length) + 16 + 8 + 32 + 8 + 32;
    Ok((SnapshotHeader { format, code_version, log_id, offset, hash }, length, digest, own_length))
}

fn take<const N: usize>(from: &mut impl Read) -> Result<[u8; N], String> {
    let mut bytes = [0; N];
    from.read_exact(&mut bytes).map_err(header_error)?;
    Ok(bytes)
}

#[expect(clippy::needless_pass_by_value, reason = "it is handed to `map_err`")]
fn header_error(error: io::Error) -> String {
    format!("its header can't be read: {error}")
}

async fn blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> Result<T, StoreError> {
    tokio::task::spawn_blocking(work)
        .await
        .map_err(|e| StoreError::unavailable("reading or writing a snapshot", e))
}

/// Creates a folder and its parents, accessible only to the owner. An existing folder is left unchanged.
///
/// # Errors
/// The error of the file system.
pub fn make_dir(dir: &Path) -> io::Result<()> {
    if dir.is_dir() {
        return Ok(());
    }
    let mut builder = fs::DirBuilder::new();
    builder.recursive(true);
    #[cfg(unix)]
    std::os::unix::fs::DirBuilderExt::mode(&mut builder, 0o700);
    builder.create(dir)
}

/// Creates or truncates a file that only the owner can read.
///
/// # Errors
/// The error of the file system.
pub fn create_private(path: &Path) -> io::Result<File> {
    let mut options = OpenOptions::new();
    options.write(true).create(true).truncate(true);
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    options.open(path)
}
