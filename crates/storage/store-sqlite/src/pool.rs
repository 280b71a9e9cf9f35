//! A pool of connections for one purpose. Must not know what they are used for, nor on which thread.

use charter_store::StoreError;
use rusqlite::Connection;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

type Connect = dyn Fn() -> rusqlite::Result<Connection> + Send + Sync;

/// Connections that are opened when they are first needed. Callers get them in turn.
pub(crate) struct Pool {
    connect: Box<Connect>,
    connections_max: u8,
    permits: Arc<Semaphore>,
    /// The last used one is at the end.
    idle: Mutex<Vec<Connection>>,
}

/// The right to use one connection of a pool. Dropping it gives the connection back.
pub(crate) struct Checkout {
    pool: Arc<Pool>,
    /// `None` until it is opened, if no connection was idle.
    connection: Option<Connection>,
    _permit: OwnedSemaphorePermit,
}

impl Pool {
    pub(crate) fn new(
        connections_max: u8,
        connect: impl Fn() -> rusqlite::Result<Connection> + Send + Sync + 'static,
    ) -> Arc<Self> {
        let permits = Arc::new(Semaphore::new(connections_max.into()));
        Arc::new(Self { connect: Box::new(connect), connections_max, permits, idle: Mutex::default() })
    }

    /// Adds a connection that is open already.
    pub(crate) fn add(&self, connection: Connection) {
        self.idle().push(connection);
    }

    /// Waits until fewer than the most connections are in use.
    pub(crate) async fn check_out(self: &Arc<Self>) -> Result<Checkout, StoreError> {
        let permit = Arc::clone(&self.permits).acquire_owned().await.map_err(|_| StoreError::Closed)?;
        let connection = self.idle().pop();
        Ok(Checkout { pool: Arc::clone(self), connection, _permit: permit })
    }

    /// Returns a connection if that takes neither waiting nor opening one.
    pub(crate) fn check_out_idle(self: &Arc<Self>) -> Option<Checkout> {
        let permit = Arc::clone(&self.permits).try_acquire_owned().ok()?;
        let connection = self.idle().pop()?;
        Some(Checkout { pool: Arc::clone(self), connection: Some(connection), _permit: permit })
    }

    /// Waits for the connections in use, closes all, and refuses later calls.
    pub(crate) async fn close(&self) {
        let _all = self.permits.acquire_many(self.connections_max.into()).await;
        self.permits.close();
        let idle = std::mem::take(&mut *self.idle());
        // Closing checkpoints the write-ahead log. If that fails, the next opening does it.
        let _ = tokio::task::spawn_blocking(move || drop(idle)).await;
    }

    fn idle(&self) -> MutexGuard<'_, Vec<Connection>> {
        self.idle.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Checkout {
    /// Blocks if the connection has to be opened.
    pub(crate) fn connection(&mut self) -> rusqlite::Result<&mut Connection> {
        match &mut self.connection {
            Some(connection) => Ok(connection),
            none => Ok(none.insert((self.pool.connect)()?)),
        }
    }
}

impl Drop for Checkout {
    fn drop(&mut self) {
        // If a transaction could not be ended, closing its connection rolls it back.
        if let Some(connection) = self.connection.take().filter(Connection::is_autocommit) {
            self.pool.add(connection);
        }
    }
}
