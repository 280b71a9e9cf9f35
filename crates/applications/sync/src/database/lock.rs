//! The locks that let only one copy work on a table of marks. A slower copy could otherwise grant again what a faster
//! copy has revoked. A lock ends with its connection, so a killed copy leaves no lock behind.

use super::{Address, Connection, DEFAULT_MARKS, Dialect, Failure, Patience, address::Target};
use crate::{error::Error, names::short_hash};
use std::{
    fs::{File, TryLockError},
    path::Path,
    time::Duration,
};
use tokio::sync::{Mutex, MutexGuard};

const PATIENCE: Patience =
    Patience { for_statement: Duration::from_secs(10), for_lock: Duration::from_secs(5) };

/// With these settings, the database frees the locks of a copy that is paused, or whose machine has vanished. The
/// connection has a session of its own, because a pool was refused before. Its commits are durable, because a
/// counter that a crash has lost would make the database look restored.
const SETTINGS_IN_POSTGRES: &str = "SET tcp_keepalives_idle = 10; SET tcp_keepalives_interval = 5; \
    SET tcp_keepalives_count = 3; SET row_security = off; SET default_transaction_isolation = 'read committed'; \
    SELECT set_config('synchronous_commit', 'on', false) WHERE current_setting('synchronous_commit') = 'off'; \
    SELECT set_config(name, '15s', false) FROM pg_catalog.pg_settings WHERE name = 'idle_session_timeout'";
const SETTINGS_IN_MYSQL: &str = "SET SESSION wait_timeout = 15";

/// An arbitrary number, which tells the advisory locks of this command from the application's own.
const CLASS_IN_POSTGRES: u32 = 1_667_785_074;

/// Who works on the table of marks.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Holder {
    ThisCopy,
    OtherCopy,
    /// A command that feeds another application or installation, and so would delete marks that this copy needs.
    OtherApplication,
}

/// A connection that may hold the locks. It also reads and writes the marks.
pub(crate) struct Lock {
    connection: Mutex<Connection>,
    of_application: NamedLock,
    of_table: NamedLock,
}

struct NamedLock {
    /// What the name of this lock adds to the name of the schema or the database.
    ending: String,
    /// SQLite has no lock that leaves the database usable, so a file beside the database is locked.
    file: Option<File>,
}

impl Lock {
    /// Connects, without taking the locks yet. `application` is an id that no other installation has.
    pub(crate) async fn connect(
        address: &Address,
        marks: &str,
        application: uuid::Uuid,
    ) -> Result<Self, Error> {
        let mut connection = Connection::open(address, PATIENCE).await?;
        connection.require_own_session(address).await?;
        connection.require_primary_after("").await?;
        match connection.dialect() {
            Dialect::Postgres => connection.execute(SETTINGS_IN_POSTGRES).await?,
            Dialect::MySql => connection.execute(SETTINGS_IN_MYSQL).await?,
            Dialect::Sqlite => {}
        }
        let named = |ending: String| {
            let file = match &address.0 {
                Target::Sqlite(path) => Some(file_beside(path, &ending)?),
                Target::Postgres(_) | Target::MySql(_) => None,
            };
            Ok::<_, Error>(NamedLock { ending, file })
        };
        let of_table = if marks == DEFAULT_MARKS { String::new() } else { format!("-{}", short_hash(marks)) };
        Ok(Self {
            connection: Mutex::new(connection),
            of_application: named(format!("-{}", short_hash(&format!("{marks} {application}"))))?,
            of_table: named(of_table)?,
        })
    }

    /// Takes the locks if they are free, and returns who holds them.
    pub(crate) async fn try_take(&self) -> Result<Holder, Error> {
        if !self.try_take_one(&self.of_application).await? {
            return Ok(Holder::OtherCopy);
        }
        Ok(if self.try_take_one(&self.of_table).await? { Holder::ThisCopy } else { Holder::OtherApplication })
    }

    async fn try_take_one(&self, lock: &NamedLock) -> Result<bool, Error> {
        match lock.file.as_ref().map(File::try_lock) {
            Some(Ok(())) => Ok(true),
            Some(Err(TryLockError::WouldBlock)) => Ok(false),
            Some(Err(TryLockError::Error(error))) => {
                Err(Error::Database(format!("can't lock a file: {error}")))
            }
            None => {
                let in_postgres = format!(
                    "SELECT pg_try_advisory_lock({CLASS_IN_POSTGRES}, hashtext(coalesce(current_schema(), '') || '{}'))::int",
                    lock.ending
                );
                Ok(self
                    .is_true(&in_postgres, &format!("SELECT GET_LOCK({}, 0)", lock.name_in_mysql()))
                    .await?)
            }
        }
    }

    /// Requires that this copy still has the locks.
    pub(crate) async fn confirm(&self) -> Result<(), Error> {
        if self.of_table.file.is_some() {
            return Ok(());
        }
        let in_postgres = format!(
            "SELECT (count(*) = 2)::int FROM pg_locks \
             WHERE locktype = 'advisory' AND classid = {CLASS_IN_POSTGRES} AND pid = pg_backend_pid() AND granted"
        );
        let in_mysql = format!("SELECT IS_USED_LOCK({}) = CONNECTION_ID()", self.of_table.name_in_mysql());
        match self.is_true(&in_postgres, &in_mysql).await {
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

impl NamedLock {
    fn name_in_mysql(&self) -> String {
        format!("LEFT(CONCAT('charter_sync{}.', DATABASE()), 64)", self.ending)
    }
}

/// The path is resolved first, so that copies which name the database differently lock the same file.
fn file_beside(database: &Path, ending: &str) -> Result<File, Error> {
    let open = || {
        let mut path = database.canonicalize()?.into_os_string();
        path.push(format!("-charter-sync{ending}"));
        File::options().create(true).append(true).open(path)
    };
    open().map_err(|error| {
        Error::Database(format!("can't create a file beside `{}`: {error}", database.display()))
    })
}
