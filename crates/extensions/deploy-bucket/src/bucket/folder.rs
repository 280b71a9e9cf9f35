//! The conditional write of a file, among the processes that share a folder.

use super::unavailable;
use crate::error::{Error, Result};
use bytes::Bytes;
use charter_replace_file::{Access, Replacement};
use std::{
    fs::{self, File, TryLockError},
    io::{self, Write},
    path::{Path, PathBuf},
    time::{Duration, Instant},
};

/// A process that is paused while it holds the lock must not block the others for ever.
const LOCK_WAIT_MAX: Duration = Duration::from_secs(5);

/// Replaces a file if it holds `expected`. It is one task, so a caller that gives up leaves nothing half done.
pub(super) async fn replace(path: PathBuf, expected: Option<Bytes>, bytes: Bytes) -> Result<()> {
    let replaced = tokio::task::spawn_blocking(move || compare_and_write(&path, expected.as_deref(), &bytes));
    if replaced.await.map_err(unavailable)?.map_err(unavailable)? { Ok(()) } else { Err(Error::Conflict) }
}

fn compare_and_write(path: &Path, expected: Option<&[u8]>, bytes: &[u8]) -> io::Result<bool> {
    let folder = path.parent().ok_or(io::ErrorKind::InvalidInput)?;
    create_durably(folder)?;
    // Listings leave out names that end in `#` and digits.
    let [lock, staged] = ["#0", "#00"].map(|suffix| PathBuf::from(format!("{}{suffix}", path.display())));
    let _lock = wait_for_lock(&lock)?;
    let found = match fs::read(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => None,
        read => Some(read?),
    };
    if found.as_deref() != expected {
        return Ok(false);
    }
    let mut file = Replacement::begin(&staged, Access::Usual)?;
    file.write_all(bytes)?;
    file.finish(path).map(|()| true)
}

fn create_durably(folder: &Path) -> io::Result<()> {
    let Some(parent) = folder.parent().filter(|_| !folder.is_dir()) else { return Ok(()) };
    create_durably(parent)?;
    fs::create_dir_all(folder)?;
    File::open(parent)?.sync_all()
}

fn wait_for_lock(path: &Path) -> io::Result<File> {
    let file = File::options().create(true).append(true).open(path)?;
    let began = Instant::now();
    loop {
        match file.try_lock() {
            Err(TryLockError::WouldBlock) if began.elapsed() < LOCK_WAIT_MAX => {
                std::thread::sleep(Duration::from_millis(1));
            }
            locked => return Ok(locked.map(|()| file)?),
        }
    }
}
