//! What is known of moves: their records on the disk, their locks, and their progress.

use crate::{runtime::files, settings::if_found, tasks::invalid_state};
use charter_module_sdk::{Error, Result};
use serde::{Deserialize, Serialize};
use std::{
    collections::HashMap,
    fs, io,
    path::PathBuf,
    sync::{Arc, Mutex, PoisonError},
    time::Duration,
};
use tokio::{
    sync::{OwnedRwLockReadGuard, OwnedRwLockWriteGuard, OwnedSemaphorePermit, RwLock, Semaphore},
    time::timeout,
};

/// Moves use the one share of a node's calls that modules have for their own initiative.
const MOVES_MAX: usize = 4;
const LOCK_WAIT: Duration = Duration::from_secs(3);

/// It exists for as long as two nodes may have a server. The placement says which copy counts.
#[derive(Serialize, Deserialize)]
pub(crate) struct MoveRecord {
    pub(crate) from: String,
    pub(crate) to: String,
    /// Whether the game has to be started again, on one node or the other.
    pub(crate) should_run: bool,
    /// Whether the old node knew the server. It may not, if the server was never used.
    pub(crate) was_stored: bool,
}

/// The last move of a server since the module started.
#[derive(Clone, Serialize)]
#[serde(tag = "state", rename_all = "snake_case")]
pub(crate) enum MoveProgress {
    Running { copied_bytes: u64 },
    Succeeded,
    Failed { detail: String },
}

/// While it exists, no request changes the server.
pub(crate) struct MoveLock {
    _server: OwnedRwLockWriteGuard<()>,
    _permit: OwnedSemaphorePermit,
}

#[derive(Default)]
struct ServerState {
    lock: Arc<RwLock<()>>,
    progress: Option<MoveProgress>,
}

pub(crate) struct Moves {
    folder: PathBuf,
    by_server: Mutex<HashMap<String, ServerState>>,
    permits: Arc<Semaphore>,
    /// All records are written through one temporary file.
    writing: Mutex<()>,
}

impl Moves {
    pub(crate) fn new(folder: PathBuf) -> Self {
        let permits = Arc::new(Semaphore::new(MOVES_MAX));
        Self { folder, by_server: Mutex::default(), permits, writing: Mutex::default() }
    }

    fn with<T>(&self, server: &str, use_state: impl FnOnce(&mut ServerState) -> T) -> T {
        let mut states = self.by_server.lock().unwrap_or_else(PoisonError::into_inner);
        use_state(states.entry(server.to_owned()).or_default())
    }

    /// Keeps a move from beginning, so that no change is left behind on the old node.
    pub(crate) fn hold_in_place(&self, server: &str) -> Result<OwnedRwLockReadGuard<()>> {
        let lock = self.with(server, |state| Arc::clone(&state.lock));
        lock.try_read_owned().map_err(|_| invalid_state("a move of the server is under way: try again later"))
    }

    pub(crate) fn is_moving(&self, server: &str) -> bool {
        self.hold_in_place(server).is_err()
    }

    pub(crate) async fn lock(&self, server: &str) -> Result<MoveLock> {
        let permit = Arc::clone(&self.permits).try_acquire_owned().map_err(|_| {
            Error::refused(
                503,
                "module_unavailable",
                format!("{MOVES_MAX} moves are under way: try again later"),
            )
        })?;
        let lock = self.with(server, |state| Arc::clone(&state.lock));
        let locked = timeout(LOCK_WAIT, lock.write_owned()).await;
        let locked = locked.map_err(|_| invalid_state("the server is busy: try again later"))?;
        Ok(MoveLock { _server: locked, _permit: permit })
    }

    pub(crate) fn progress(&self, server: &str) -> Option<MoveProgress> {
        self.with(server, |state| state.progress.clone())
    }

    pub(crate) fn set_progress(&self, server: &str, progress: MoveProgress) {
        self.with(server, |state| state.progress = Some(progress));
    }

    pub(crate) fn recorded_ids(&self) -> io::Result<Vec<String>> {
        files::ids_in(&self.folder)
    }

    pub(crate) fn record(&self, server: &str) -> io::Result<Option<MoveRecord>> {
        let bytes = if_found(fs::read(self.folder.join(server)))?;
        Ok(bytes.as_deref().map(serde_json::from_slice).transpose()?)
    }

    pub(crate) fn save(&self, server: &str, record: &MoveRecord) -> io::Result<()> {
        let _writing = self.writing.lock().unwrap_or_else(PoisonError::into_inner);
        files::write_atomically(&self.folder.join(server), &serde_json::to_vec(record)?)
    }

    pub(crate) fn forget(&self, server: &str) -> io::Result<()> {
        if_found(fs::remove_file(self.folder.join(server))).map(drop)
    }
}
