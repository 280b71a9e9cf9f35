//! The leadership of a task: an advisory lock of the database, held by its own connection. It is released when that
//! connection ends for any reason. The database ends it if it is silent, because the kernel of a paused server, or a
//! proxy, would keep it open for ever.

use crate::{
    connect::{self, CONNECT_SECONDS_MAX, Route},
    error::{map, within},
};
use async_trait::async_trait;
use charter_store::{Leadership, StoreError, Task};
use sqlx::PgConnection;
use std::{
    sync::{Arc, Weak},
    time::Duration,
};
use tokio::{sync::Mutex, task::JoinHandle, time::timeout};

/// `CHRT`: the first half of the keys of Charter's advisory locks.
pub(crate) const LOCK_CLASS: i32 = 0x4348_5254;
/// The lock for migrations. The locks of the tasks have the next numbers.
pub(crate) const MIGRATION_KEY: i32 = 0;
/// The lock for creating the bookkeeping of the tables.
pub(crate) const TABLES_SCHEMA_KEY: i32 = 64;
/// The 65,536 keys from this key on belong to [`Task::NewerTables`].
const FIRST_NEWER_TABLES_KEY: i32 = 1 << 16;

const RESPONSE_MAX: Duration = Duration::from_secs(CONNECT_SECONDS_MAX);
/// After this silence the database releases the lock. Others try to take it every few seconds, so they have it before
/// the lease of its holder ends.
const SILENCE_MAX: Duration = Duration::from_secs(6);
const KEEP_ALIVE_INTERVAL: Duration = Duration::from_secs(1);
/// PostgreSQL 13 does not have this setting.
const LIMIT_SILENCE: &str = "SELECT set_config('idle_session_timeout', $1, false) \
                             WHERE current_setting('idle_session_timeout', true) IS NOT NULL";

/// The connection that holds a lock; `None` after it has failed.
type LockConnection = Mutex<Option<PgConnection>>;

/// The second half of the key for a task. Servers of other builds use the same one, so it must never change.
pub(crate) const fn task_key(task: Task) -> i32 {
    match task {
        Task::Publish => 1,
        Task::Housekeeping => 2,
        Task::Tables => 3,
        Task::Webhook => 4,
        Task::NewerTables(release) => FIRST_NEWER_TABLES_KEY + release as i32,
    }
}

/// An advisory lock that is held.
pub(crate) struct AdvisoryLock {
    /// `None` after the lock was lost.
    connection: Option<Arc<LockConnection>>,
    /// Holders check their leadership when they have work, which may be seldom.
    keep_alive: JoinHandle<()>,
}

impl AdvisoryLock {
    /// Tries to take the lock; returns `None` if another session has it.
    pub(crate) async fn try_acquire(route: &Route, key: i32) -> Result<Option<Self>, StoreError> {
        const SQL: &str = "SELECT pg_try_advisory_lock($1, $2)";
        let error = |error| map("acquiring the leadership of a task", error);
        let mut connection = route.connect().await.map_err(error)?;
        let acquire = async {
            let limit = format!("{}ms", SILENCE_MAX.as_millis());
            sqlx::query(LIMIT_SILENCE).bind(limit).execute(&mut connection).await?;
            sqlx::query_scalar(SQL).bind(LOCK_CLASS).bind(key).fetch_one(&mut connection).await
        };
        let taken: bool = within(RESPONSE_MAX, acquire).await.map_err(error)?;
        if !taken {
            connect::close(connection).await;
            return Ok(None);
        }
        let connection = Arc::new(Mutex::new(Some(connection)));
        let keep_alive = tokio::spawn(keep_alive(Arc::downgrade(&connection)));
        Ok(Some(Self { connection: Some(connection), keep_alive }))
    }
}

impl Drop for AdvisoryLock {
    fn drop(&mut self) {
        self.keep_alive.abort();
    }
}

#[async_trait]
impl Leadership for AdvisoryLock {
    async fn is_held(&mut self) -> bool {
        // The connection is taken out during the check: if the caller is cancelled meanwhile, the lock is released.
        let Some(connection) = self.connection.take() else { return false };
        let holds = timeout(RESPONSE_MAX, answers(&connection)).await == Ok(true);
        if holds {
            self.connection = Some(connection);
        }
        holds
    }
}

async fn keep_alive(connection: Weak<LockConnection>) {
    loop {
        tokio::time::sleep(KEEP_ALIVE_INTERVAL).await;
        let Some(connection) = connection.upgrade() else { return };
        if timeout(SILENCE_MAX, answers(&connection)).await != Ok(true) {
            return;
        }
    }
}

/// Whether the database answers on the connection. If not, or if this is cancelled, the connection is dropped.
async fn answers(connection: &LockConnection) -> bool {
    let mut slot = connection.lock().await;
    let Some(mut connection) = slot.take() else { return false };
    if sqlx::query("SELECT 1").execute(&mut connection).await.is_ok() {
        *slot = Some(connection);
    }
    slot.is_some()
}
