//! Small pools of connections for everything except appends. Each connection is used by one caller at a time, and every
//! wait has a time limit. Owns the decision when a connection is dropped: if its response was not read to the end,
//! because of an error, a timeout or a cancelled caller.

use crate::{
    connect::{self, Route},
    error::{breaks_connection, map, within},
    statement::Statement,
};
use charter_store::StoreError;
use sqlx::{PgConnection, postgres::PgRow, raw_sql};
use std::{
    convert::identity,
    io,
    sync::{Mutex, MutexGuard, PoisonError},
    time::Duration,
};
use tokio::sync::{Semaphore, SemaphorePermit};

/// The time limit for a quick read, such as of the head, including the wait for a connection.
pub(crate) const QUICK_READ_MAX: Duration = Duration::from_secs(2);
/// The time limit for any other read, including the wait for a connection.
pub(crate) const READ_MAX: Duration = Duration::from_secs(connect::READ_SECONDS_MAX + 1);

/// A connection with an open transaction. Dropping it drops the connection, which rolls back.
pub(crate) struct PooledTransaction<'a> {
    pub(crate) connection: PgConnection,
    pool: &'a ConnectionPool,
    _permit: SemaphorePermit<'a>,
}

impl PooledTransaction<'_> {
    /// Returns the connection to the pool. Its transaction has to be over.
    pub(crate) fn return_to_pool(self) {
        if !self.pool.permits.is_closed() {
            self.pool.lock().push(self.connection);
        }
    }
}

/// A small pool of connections for one purpose.
pub(crate) struct ConnectionPool {
    route: Route,
    permits: Semaphore,
    /// The idle connections, the last used one at the end.
    idle: Mutex<Vec<PgConnection>>,
}

impl ConnectionPool {
    /// Creates a pool of at most `connections_max` connections, which are opened when they are first needed.
    pub(crate) fn new(route: Route, connections_max: usize) -> Self {
        Self { route, permits: Semaphore::new(connections_max), idle: Mutex::default() }
    }

    /// Returns the rows of a statement, which has to be safe to execute twice: if it fails on an idle connection, it is
    /// tried again on a new one, because the server may have been restarted.
    pub(crate) async fn rows(
        &self,
        what: &'static str,
        statement: Statement,
        limit: Duration,
    ) -> Result<Vec<PgRow>, StoreError> {
        self.rows_as(what, statement, limit, identity).await
    }

    /// As [`Self::rows`], and converts each row when it arrives.
    pub(crate) async fn rows_as<T: Send + Unpin>(
        &self,
        what: &'static str,
        statement: Statement,
        limit: Duration,
        convert: fn(PgRow) -> T,
    ) -> Result<Vec<T>, StoreError> {
        self.try_rows_as(statement, limit, convert).await.map_err(|error| match error {
            sqlx::Error::PoolClosed => StoreError::Closed,
            other => map(what, other),
        })
    }

    /// As [`Self::rows`], but returns the original error.
    pub(crate) async fn try_rows(
        &self,
        statement: Statement,
        limit: Duration,
    ) -> Result<Vec<PgRow>, sqlx::Error> {
        self.try_rows_as(statement, limit, identity).await
    }

    async fn try_rows_as<T: Send + Unpin>(
        &self,
        statement: Statement,
        limit: Duration,
        convert: fn(PgRow) -> T,
    ) -> Result<Vec<T>, sqlx::Error> {
        let run = async {
            // The wait for a connection is short, because all others may be waiting for a server that is unreachable.
            let permit = tokio::time::timeout(QUICK_READ_MAX, self.permits.acquire()).await;
            let busy =
                || sqlx::Error::Io(io::Error::new(io::ErrorKind::TimedOut, "all connections are busy"));
            let _permit = permit.map_err(|_| busy())?.map_err(|_| sqlx::Error::PoolClosed)?;
            if let Some(connection) = self.take_idle() {
                match self.run(connection, statement.clone(), convert).await {
                    Err(error) if breaks_connection(&error) => self.drop_idle(),
                    done => return done,
                }
            }
            let connection = self.route.connect().await?;
            self.run(connection, statement, convert).await
        };
        within(limit, run).await
    }

    /// Begins a transaction with this statement. If that fails on an idle connection, it is tried again on a new one.
    pub(crate) async fn begin(
        &self,
        what: &'static str,
        statement: &'static str,
    ) -> Result<PooledTransaction<'_>, StoreError> {
        let begin = async {
            let permit = self.permits.acquire().await.map_err(|_| sqlx::Error::PoolClosed)?;
            if let Some(mut connection) = self.take_idle() {
                match raw_sql(statement).execute(&mut connection).await {
                    Ok(_) => return Ok(PooledTransaction { connection, pool: self, _permit: permit }),
                    Err(_) => self.drop_idle(),
                }
            }
            let mut connection = self.route.connect().await?;
            raw_sql(statement).execute(&mut connection).await?;
            Ok(PooledTransaction { connection, pool: self, _permit: permit })
        };
        within(READ_MAX, begin).await.map_err(|error| match error {
            sqlx::Error::PoolClosed => StoreError::Closed,
            other => map(what, other),
        })
    }

    /// Returns the last row of a statement, if there is any.
    pub(crate) async fn row(
        &self,
        what: &'static str,
        statement: Statement,
        limit: Duration,
    ) -> Result<Option<PgRow>, StoreError> {
        Ok(self.rows(what, statement, limit).await?.pop())
    }

    async fn run<T: Send + Unpin>(
        &self,
        mut connection: PgConnection,
        statement: Statement,
        convert: fn(PgRow) -> T,
    ) -> Result<Vec<T>, sqlx::Error> {
        let done = statement.rows_as(&mut connection, convert).await;
        if done.as_ref().err().is_none_or(|error| !breaks_connection(error)) && !self.permits.is_closed() {
            self.lock().push(connection);
        }
        done
    }

    /// Drops the idle connections, because they lead to a server whose role has changed.
    pub(crate) fn drop_idle(&self) {
        let idle = std::mem::take(&mut *self.lock());
        drop(idle);
    }

    fn take_idle(&self) -> Option<PgConnection> {
        self.lock().pop()
    }

    fn lock(&self) -> MutexGuard<'_, Vec<PgConnection>> {
        self.idle.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Closes the idle connections and refuses all later calls.
    pub(crate) async fn close(&self) {
        self.permits.close();
        let idle = std::mem::take(&mut *self.lock());
        for connection in idle {
            connect::close(connection).await;
        }
    }
}
