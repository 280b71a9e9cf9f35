//! The connections that read pages of the log, and users' keys. They call SQLite directly, a whole page at a time on a
//! blocking thread: sqlx copies every value and passes each row to another thread, which costs several times as much as
//! reading it.

use crate::{
    error, file_system,
    open::{BUSY_SECONDS_MAX, SETTINGS},
};
use charter_store::StoreError;
use rusqlite::{Connection, OpenFlags};
use std::{
    path::{Path, PathBuf},
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};
use tokio::sync::Semaphore;

const CONNECTIONS_MAX: u32 = 4;

/// A small pool of connections, which are opened when they are first needed.
#[derive(Clone)]
pub(crate) struct LogReaders(Arc<Pool>);

struct Pool {
    database: PathBuf,
    permits: Arc<Semaphore>,
    /// The idle connections, the last used one at the end.
    idle: Mutex<Vec<Connection>>,
}

impl LogReaders {
    pub(crate) fn new(database: PathBuf) -> Self {
        let permits = Arc::new(Semaphore::new(CONNECTIONS_MAX as usize));
        Self(Arc::new(Pool { database, permits, idle: Mutex::default() }))
    }

    /// Calls `read` with a connection. Once it has begun, it runs to its end even if the caller stops waiting.
    pub(crate) async fn run<T: Send + 'static>(
        &self,
        read: impl FnOnce(&Connection) -> Result<T, StoreError> + Send + 'static,
    ) -> Result<T, StoreError> {
        let pool = Arc::clone(&self.0);
        let permit = Arc::clone(&pool.permits).acquire_owned().await.map_err(|_| StoreError::Closed)?;
        let reading = tokio::task::spawn_blocking(move || {
            let _permit = permit;
            let idle = pool.idle().pop();
            let connection = match idle {
                Some(connection) => connection,
                None => connect(&pool.database).map_err(|e| error::map_direct("opening the database", e))?,
            };
            let result = read(&connection);
            pool.idle().push(connection);
            result
        });
        reading.await.map_err(|e| StoreError::unavailable("reading the log", e))?
    }

    /// As [`Self::run`], for reading one row by its key. That takes less time than changing threads does, so it is done
    /// on the caller's thread if a connection is idle.
    pub(crate) async fn look_up<T: Send + 'static>(
        &self,
        read: impl FnOnce(&Connection) -> Result<T, StoreError> + Send + 'static,
    ) -> Result<T, StoreError> {
        if let Ok(_permit) = self.0.permits.try_acquire() {
            let idle = self.0.idle().pop();
            if let Some(connection) = idle {
                let result = read(&connection);
                self.0.idle().push(connection);
                return result;
            }
        }
        self.run(read).await
    }

    /// Waits for the reads in progress, closes the connections, and refuses all later calls.
    pub(crate) async fn close(&self) {
        let _all = self.0.permits.acquire_many(CONNECTIONS_MAX).await;
        self.0.permits.close();
        self.0.idle().clear();
    }
}

impl Pool {
    fn idle(&self) -> MutexGuard<'_, Vec<Connection>> {
        self.idle.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Opens a connection that only reads. This blocks.
pub(crate) fn connect(database: &Path) -> rusqlite::Result<Connection> {
    let flags = OpenFlags::SQLITE_OPEN_READ_ONLY | OpenFlags::SQLITE_OPEN_NO_MUTEX;
    let connection = if file_system::is_read_only_copy(database) {
        Connection::open_with_flags(immutable_uri(database), flags | OpenFlags::SQLITE_OPEN_URI)?
    } else {
        Connection::open_with_flags(database, flags)?
    };
    connection.busy_timeout(Duration::from_secs(BUSY_SECONDS_MAX))?;
    for (name, value) in SETTINGS {
        connection.execute_batch(&format!("PRAGMA {name} = {value}"))?;
    }
    Ok(connection)
}

/// Every byte of the path is escaped, so that none can be taken for a part of the URI.
fn immutable_uri(database: &Path) -> String {
    let bytes = database.as_os_str().as_encoded_bytes();
    let path: String = bytes.iter().map(|byte| format!("%{byte:02X}")).collect();
    format!("file:{path}?immutable=true")
}
