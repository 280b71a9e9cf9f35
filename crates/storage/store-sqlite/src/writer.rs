//! The only connection that writes, and the turns in which it is used. Having the turn is the lock on the head. A turn
//! rolls back when it is dropped, so a cancelled caller can't leave a transaction open. Must not know what it writes.
//!
//! Handing work to another thread costs more than a few statements do. So only what waits for the disk or for another
//! program, or is large, runs on a blocking thread: for a usual append that is the commit alone.

use crate::{
    connection::{self, BUSY_TIMEOUT, execute},
    error, head,
    insert::integer,
};
use charter_events::Head;
use charter_store::StoreError;
use rusqlite::Connection;
use std::{
    io,
    path::{Path, PathBuf},
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};
use tokio::{
    sync::{OwnedSemaphorePermit, Semaphore, oneshot},
    task::spawn_blocking,
};

const BEGIN: &str = "BEGIN IMMEDIATE";
const MOVE_HEAD: &str = "UPDATE log_head SET head = ?, head_hash = ?, recorded_at = ? \
                         WHERE one = 1 AND head = ? AND head_hash = ?";

/// Hands out the turns. Clones share the same connection.
#[derive(Clone)]
pub(crate) struct Writer {
    /// Has one permit, and is closed with the store.
    turns: Arc<Semaphore>,
    /// `None` once it is closed. Closing does not wait for a turn, so the turns alone don't protect it.
    log: Arc<Mutex<Option<LogFile>>>,
}

/// What follows a commit, before the next turn.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum AfterCommit {
    Nothing,
    /// Clears the write-ahead log, because deleted data must not remain in the files.
    ClearWal,
    /// Reads the head again, because it was changed.
    ReloadHead,
    /// Clears the write-ahead log if an earlier attempt failed. It follows the deletion of old rows.
    RetryClearWal,
}

impl Writer {
    /// Opens the connection; `lock` is released when that is closed.
    pub(crate) async fn open(path: PathBuf, lock: crate::data_dir::FolderLock) -> Result<Self, StoreError> {
        let log = on_blocking_thread(move || {
            let connection = Some(connect(&path)?);
            sync_wal(&path).map_err(|error| StoreError::unavailable("syncing the write-ahead log", error))?;
            // The previous server may have been killed between deleting data and clearing the write-ahead log.
            Ok(LogFile { connection, path, head: None, wal_uncleared: true, _lock: lock })
        });
        Ok(Self { turns: Arc::new(Semaphore::new(1)), log: Arc::new(Mutex::new(Some(log.await?))) })
    }

    pub(crate) async fn append(&self) -> Result<Session, StoreError> {
        let turn = self.turn().await?;
        let head = match turn.with(LogFile::begin_without_waiting)? {
            Some(head) => head,
            None => Arc::clone(&turn).blocking(LogFile::begin).await?,
        };
        Ok(Session { head, turn })
    }

    /// Runs statements in a transaction of their own.
    pub(crate) async fn once<T: Send + 'static>(
        &self,
        after: AfterCommit,
        write: impl FnOnce(&Connection) -> Result<T, StoreError> + Send + 'static,
    ) -> Result<T, StoreError> {
        let transaction = move |log: &mut LogFile| {
            let head = log.begin()?;
            let written = write(log.transaction()?)?;
            log.commit(head, head).map(|()| written)
        };
        self.turn().await?.finish(after, transaction).await
    }

    /// Rolls back the append in progress, refuses waiting ones, closes the connection and releases the lock.
    pub(crate) async fn close(&self) {
        self.turns.close();
        let writer = self.clone();
        let closed = spawn_blocking(move || {
            // It stays locked to the end, so that a second call waits too.
            let mut slot = writer.lock();
            let Some(mut log) = slot.take() else { return };
            log.end_transaction();
            if log.wal_uncleared && log.connection.is_some() {
                log.clear_deleted();
            }
            // Closing checkpoints the write-ahead log. If that fails, the next opening does it.
            drop(log);
        });
        let _ = closed.await;
    }

    async fn turn(&self) -> Result<Arc<Turn>, StoreError> {
        let permit = Arc::clone(&self.turns).acquire_owned().await.map_err(|_| StoreError::Closed)?;
        Ok(Arc::new(Turn { writer: self.clone(), _permit: permit }))
    }

    fn lock(&self) -> MutexGuard<'_, Option<LogFile>> {
        self.log.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// An append in progress. Dropping it rolls back.
pub(crate) struct Session {
    pub(crate) head: Head,
    turn: Arc<Turn>,
}

impl Session {
    /// Runs a few short statements on the caller's thread.
    pub(crate) fn run<T>(
        &self,
        work: impl FnOnce(&Connection) -> Result<T, StoreError>,
    ) -> Result<T, StoreError> {
        self.turn.with(|log| work(log.transaction()?))
    }

    /// Runs statements that may take long.
    pub(crate) async fn run_blocking(
        &self,
        work: impl FnOnce(&Connection) -> Result<(), StoreError> + Send + 'static,
    ) -> Result<(), StoreError> {
        Arc::clone(&self.turn).blocking(move |log| work(log.transaction()?)).await
    }

    /// Moves the head, and makes everything durable.
    pub(crate) async fn commit(self, to: Head, after: AfterCommit) -> Result<(), StoreError> {
        let Self { head, turn } = self;
        turn.finish(after, move |log| log.commit(head, to)).await
    }
}

/// The right to use the connection. A blocking thread shares it, so it outlasts a caller that is cancelled.
struct Turn {
    writer: Writer,
    _permit: OwnedSemaphorePermit,
}

impl Turn {
    fn with<T>(&self, work: impl FnOnce(&mut LogFile) -> Result<T, StoreError>) -> Result<T, StoreError> {
        if self.writer.turns.is_closed() {
            return Err(StoreError::Closed);
        }
        work(self.writer.lock().as_mut().ok_or(StoreError::Closed)?)
    }

    async fn blocking<T: Send + 'static>(
        self: Arc<Self>,
        work: impl FnOnce(&mut LogFile) -> Result<T, StoreError> + Send + 'static,
    ) -> Result<T, StoreError> {
        on_blocking_thread(move || self.with(work)).await
    }

    /// Commits and ends the turn. The reply comes before the write-ahead log is cleared, which may wait for readers.
    async fn finish<T: Send + 'static>(
        self: Arc<Self>,
        after: AfterCommit,
        commit: impl FnOnce(&mut LogFile) -> Result<T, StoreError> + Send + 'static,
    ) -> Result<T, StoreError> {
        let (reply, response) = oneshot::channel();
        spawn_blocking(move || {
            let mut clears_wal = false;
            let result = self.with(|log| {
                let result = commit(log);
                log.end_transaction();
                match after {
                    AfterCommit::Nothing => {}
                    AfterCommit::ClearWal => clears_wal = result.is_ok(),
                    AfterCommit::ReloadHead => log.head = None,
                    AfterCommit::RetryClearWal => clears_wal = log.wal_uncleared,
                }
                log.wal_uncleared |= clears_wal;
                result
            });
            // Otherwise the turn ends before the reply, so that the caller's next append finds it free.
            let clearing = clears_wal.then_some(self);
            let _ = reply.send(result);
            if let Some(turn) = clearing
                && let Some(log) = turn.writer.lock().as_mut()
            {
                log.clear_deleted();
            }
        });
        response.await.map_err(|_| StoreError::Closed)?
    }
}

impl Drop for Turn {
    fn drop(&mut self) {
        // It fails only while the store is closed, which rolls back too.
        let _ = self.with(|log| {
            log.end_transaction();
            Ok(())
        });
    }
}

async fn on_blocking_thread<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, StoreError> + Send + 'static,
) -> Result<T, StoreError> {
    spawn_blocking(work).await.map_err(|_| StoreError::Closed)?
}

/// The connection, and what is known about its file.
struct LogFile {
    /// `None` after an error that made it unusable; the next transaction opens a new one.
    connection: Option<Connection>,
    path: PathBuf,
    /// The committed head, if it is known. No other process changes it.
    head: Option<Head>,
    /// Whether the write-ahead log may still contain deleted data.
    wal_uncleared: bool,
    /// It comes last, so that it is released after the connection is closed.
    _lock: crate::data_dir::FolderLock,
}

impl LogFile {
    /// Begins a transaction that may write, and returns the head of the log.
    fn begin(&mut self) -> Result<Head, StoreError> {
        let connection = match &mut self.connection {
            Some(connection) => connection,
            none => none.insert(connect(&self.path)?),
        };
        execute(connection, "starting an append", BEGIN, ())?;
        match self.head {
            Some(head) => Ok(head),
            None => Ok(*self.head.insert(head::read(connection)?)),
        }
    }

    /// Does the same if that takes nothing but a lock that is free.
    fn begin_without_waiting(&mut self) -> Result<Option<Head>, StoreError> {
        let (Some(connection), Some(head)) = (&self.connection, self.head) else { return Ok(None) };
        let wait = |time| connection.busy_timeout(time).map_err(|e| error::map("starting an append", e));
        wait(Duration::ZERO)?;
        let begun = execute(connection, "starting an append", BEGIN, ());
        wait(BUSY_TIMEOUT)?;
        Ok(begun.is_ok().then_some(head))
    }

    /// Returns the connection if its transaction is open. SQLite ends one itself after a full disk or a failed write.
    fn transaction(&self) -> Result<&Connection, StoreError> {
        let open = self.connection.as_ref().filter(|connection| !connection.is_autocommit());
        open.ok_or(StoreError::Unavailable { what: "continuing an append that has failed", source: None })
    }

    fn commit(&mut self, from: Head, to: Head) -> Result<(), StoreError> {
        // If this fails, it is unknown whether the commit is durable until the head is read again.
        self.head = None;
        let connection = self.transaction()?;
        if to != from {
            let values = (
                integer(to.offset.get())?,
                to.hash.as_bytes(),
                to.recorded_at.as_micros(),
                integer(from.offset.get())?,
                from.hash.as_bytes(),
            );
            if execute(connection, "writing", MOVE_HEAD, values)? != 1 {
                return Err(StoreError::HeadMoved { head: from.offset, continues: from.offset });
            }
        }
        execute(connection, "committing", "COMMIT", ())?;
        self.head = Some(to);
        Ok(())
    }

    /// Rolls back what is not committed. If that fails, the connection is dropped, which rolls back too.
    fn end_transaction(&mut self) {
        let Ok(connection) = self.transaction() else { return };
        if let Err(error) = connection.execute_batch("ROLLBACK") {
            tracing::warn!(%error, "an append can't be rolled back: its connection is closed");
            self.connection = None;
        }
        self.head = None;
    }

    /// Clears the write-ahead log, whose old pages still contain the deleted data. Readers may prevent this; it is
    /// tried again when old rows are deleted next, or at closing.
    fn clear_deleted(&mut self) {
        self.wal_uncleared = match self.clear_wal() {
            Ok(busy) => {
                if busy {
                    tracing::warn!("deleted data is still in the write-ahead log: a reader is using it");
                }
                busy
            }
            Err(error) => {
                tracing::warn!(%error, "deleted data can't be removed from the write-ahead log");
                true
            }
        };
    }

    /// Returns whether a reader prevented it: SQLite reports that in the row, not as an error.
    fn clear_wal(&self) -> Result<bool, StoreError> {
        let connection = self.connection.as_ref().ok_or(StoreError::Closed)?;
        connection
            .query_row("PRAGMA wal_checkpoint(TRUNCATE)", (), |row| row.get(0))
            .map_err(|e| error::map("clearing the write-ahead log", e))
    }
}

fn connect(database: &Path) -> Result<Connection, StoreError> {
    connection::open_log_writer(database).map_err(|e| error::map(error::OPENING, e))
}

/// Makes durable what the previous server wrote. If it was killed before its sync, SQLite finds that commit in the
/// system's cache, and a repeated request would be acknowledged for it.
fn sync_wal(database: &Path) -> io::Result<()> {
    let mut wal = database.as_os_str().to_owned();
    wal.push("-wal");
    // SQLite has no lock on this file, which closing it would release.
    match std::fs::File::options().write(true).open(wal) {
        Ok(file) => file.sync_all(),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        Err(error) => Err(error),
    }
}
