//! The lock that lets only one copy work on a database. A slower copy could otherwise grant again what a faster copy
//! has revoked. The lock ends with its connection, so a killed copy leaves no lock behind.

use super::{Address, Connection, Dialect, Failure, Target};
use crate::error::Error;
use std::{
    fs::{File, TryLockError},
    path::Path,
    time::Duration,
};
use tokio::sync::{Mutex, MutexGuard};

const STATEMENT_TIMEOUT: Duration = Duration::from_secs(10);

/// Each schema has a table of marks of its own, and so a lock of its own. The first number is arbitrary.
const TAKE_IN_POSTGRES: &str =
    "SELECT pg_try_advisory_lock(1667785074, hashtext(coalesce(current_schema(), '')))::int";
const HELD_IN_POSTGRES: &str = "SELECT count(*) FROM pg_locks \
    WHERE locktype = 'advisory' AND classid = 1667785074 AND pid = pg_backend_pid() AND granted";
const TAKE_IN_MYSQL: &str = "SELECT GET_LOCK(LEFT(CONCAT('charter_sync.', DATABASE()), 64), 0)";
const HELD_IN_MYSQL: &str =
    "SELECT IS_USED_LOCK(LEFT(CONCAT('charter_sync.', DATABASE()), 64)) = CONNECTION_ID()";

/// With these settings, the database frees the lock of a copy whose machine has vanished within half a minute.
const NOTICE_IN_POSTGRES: &str =
    "SET tcp_keepalives_idle = 10; SET tcp_keepalives_interval = 5; SET tcp_keepalives_count = 3";
const NOTICE_IN_MYSQL: &str = "SET SESSION wait_timeout = 30";

/// A connection that may hold the lock. It also reads and writes the marks.
pub(crate) struct Lock {
    connection: Mutex<Connection>,
    /// SQLite has no lock that leaves the database usable, so a file beside the database is locked.
    file: Option<File>,
}

impl Lock {
    /// Connects, without taking the lock yet.
    pub(crate) async fn connect(address: &Address) -> Result<Self, Error> {
        let mut connection = Connection::open(address, STATEMENT_TIMEOUT).await?;
        let mut file = None;
        match &address.0 {
            Target::Postgres(_) => connection.execute(NOTICE_IN_POSTGRES).await?,
            Target::MySql(_) => connection.execute(NOTICE_IN_MYSQL).await?,
            Target::Sqlite(path) => file = Some(file_beside(path)?),
        }
        Ok(Self { connection: Mutex::new(connection), file })
    }

    /// Returns whether this copy has got the lock.
    pub(crate) async fn try_take(&self) -> Result<bool, Error> {
        match self.file.as_ref().map(File::try_lock) {
            Some(Ok(())) => Ok(true),
            Some(Err(TryLockError::WouldBlock)) => Ok(false),
            Some(Err(TryLockError::Error(error))) => {
                Err(Error::Database(format!("can't lock a file: {error}")))
            }
            None => Ok(self.is_true(TAKE_IN_POSTGRES, TAKE_IN_MYSQL).await?),
        }
    }

    /// Requires that this copy still has the lock.
    pub(crate) async fn confirm(&self) -> Result<(), Error> {
        if self.file.is_some() {
            return Ok(());
        }
        match self.is_true(HELD_IN_POSTGRES, HELD_IN_MYSQL).await {
            Ok(true) => Ok(()),
            Ok(false) => {
                Err(Error::LockLost("connect to the database directly, and not through a pool".to_owned()))
            }
            Err(failure) => Err(Error::LockLost(failure.to_string())),
        }
    }

    pub(crate) async fn connection(&self) -> MutexGuard<'_, Connection> {
        self.connection.lock().await
    }

    async fn is_true(&self, in_postgres: &str, in_mysql: &str) -> Result<bool, Failure> {
        let mut connection = self.connection().await;
        let sql = if connection.dialect() == Dialect::Postgres { in_postgres } else { in_mysql };
        Ok(connection.texts(sql).await? == [[Some("1".to_owned())]])
    }
}

/// The path is resolved first, so that copies which name the database differently lock the same file.
fn file_beside(database: &Path) -> Result<File, Error> {
    let open = || {
        let mut path = database.canonicalize()?.into_os_string();
        path.push("-charter-sync");
        File::options().create(true).append(true).open(path)
    };
    open().map_err(|error| {
        Error::Database(format!("can't create a file beside `{}`: {error}", database.display()))
    })
}
