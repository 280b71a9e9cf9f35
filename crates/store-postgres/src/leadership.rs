//! The leadership of a task: an advisory lock of the database, held by its own connection. It is released when that
//! connection ends for any reason.

use crate::{
    connect::{self, CONNECT_SECONDS_MAX, Route},
    error::{map, within},
};
use async_trait::async_trait;
use charter_store::{Leadership, StoreError, Task};
use sqlx::PgConnection;
use std::time::Duration;

/// `CHRT`: the first half of the keys of Charter's advisory locks.
pub(crate) const LOCK_CLASS: i32 = 0x4348_5254;
/// The lock for migrations. The locks of the tasks have the next numbers.
pub(crate) const MIGRATION_KEY: i32 = 0;
/// The lock for creating the bookkeeping of the tables.
pub(crate) const TABLES_SCHEMA_KEY: i32 = 64;

const RESPONSE_MAX: Duration = Duration::from_secs(CONNECT_SECONDS_MAX);

/// The second half of the key for a task. Servers of other builds use the same one, so it must never change.
pub(crate) const fn task_key(task: Task) -> i32 {
    match task {
        Task::Publish => 1,
        Task::Housekeeping => 2,
        Task::Tables => 3,
        Task::Webhook => 4,
    }
}

/// An advisory lock that is held.
pub(crate) struct AdvisoryLock {
    /// `None` after the lock was lost.
    connection: Option<PgConnection>,
}

impl AdvisoryLock {
    /// Tries to take the lock; returns `None` if another session has it.
    pub(crate) async fn try_acquire(route: &Route, key: i32) -> Result<Option<Self>, StoreError> {
        const SQL: &str = "SELECT pg_try_advisory_lock($1, $2)";
        let error = |error| map("acquiring the leadership of a task", error);
        let mut connection = route.connect().await.map_err(error)?;
        let query = sqlx::query_scalar(SQL).bind(LOCK_CLASS).bind(key).fetch_one(&mut connection);
        let taken: bool = within(RESPONSE_MAX, query).await.map_err(error)?;
        if !taken {
            connect::close(connection).await;
            return Ok(None);
        }
        Ok(Some(Self { connection: Some(connection) }))
    }
}

#[async_trait]
impl Leadership for AdvisoryLock {
    async fn is_held(&mut self) -> bool {
        // The connection is taken out during the check: if the caller is cancelled meanwhile, the lock is released.
        let Some(mut connection) = self.connection.take() else { return false };
        let query = sqlx::query("SELECT 1").execute(&mut connection);
        let holds = within(RESPONSE_MAX, query).await.is_ok();
        if holds {
            self.connection = Some(connection);
        }
        holds
    }
}
