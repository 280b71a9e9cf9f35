//! Pools of connections to the file of tables. A whole transaction runs on one blocking thread. Owns when a transaction
//! is given up; must not know what it does.

use charter_store::{
    StoreError,
    background::{self, Priority, Urgency},
};
use rusqlite::{Connection, TransactionBehavior};
use std::sync::{
    Arc, Mutex, MutexGuard, PoisonError,
    atomic::{AtomicBool, Ordering},
};
use tokio::sync::Semaphore;

/// The number of SQLite's virtual machine instructions between checks whether a transaction has to rest or end.
const STEPS_BETWEEN_CHECKS: i32 = 10_000;

/// Why a transaction was rolled back.
#[derive(Debug, thiserror::Error)]
pub(super) enum Failure {
    #[error(transparent)]
    Sqlite(#[from] rusqlite::Error),
    #[error(transparent)]
    Store(#[from] StoreError),
    /// See [`Pool::transaction`].
    #[error("the transaction was given up")]
    GivenUp,
}

type Connect = dyn Fn() -> rusqlite::Result<Connection> + Send + Sync;

/// Connections for one purpose, which are opened when they are first needed. Callers get them in turn.
pub(super) struct Pool {
    connect: Box<Connect>,
    writes: bool,
    connections_max: u8,
    permits: Arc<Semaphore>,
    idle: Mutex<Vec<Connection>>,
}

/// Sets a flag when the caller stops waiting.
struct CancelOnDrop(Arc<AtomicBool>);

impl Drop for CancelOnDrop {
    fn drop(&mut self) {
        self.0.store(true, Ordering::Relaxed);
    }
}

impl Pool {
    /// Creates the pool of the only connection that writes.
    pub(super) fn writing(
        connect: impl Fn() -> rusqlite::Result<Connection> + Send + Sync + 'static,
    ) -> Arc<Self> {
        Self::new(Box::new(connect), true, 1)
    }

    pub(super) fn reading(
        connections_max: u8,
        connect: impl Fn() -> rusqlite::Result<Connection> + Send + Sync + 'static,
    ) -> Arc<Self> {
        Self::new(Box::new(connect), false, connections_max)
    }

    fn new(connect: Box<Connect>, writes: bool, connections_max: u8) -> Arc<Self> {
        let permits = Arc::new(Semaphore::new(connections_max.into()));
        Arc::new(Self { connect, writes, connections_max, permits, idle: Mutex::default() })
    }

    /// Adds a connection that is open already.
    pub(super) fn add(&self, connection: Connection) {
        self.idle().push(connection);
    }

    /// Runs work in a transaction, and commits if it succeeds. The transaction is given up if the caller stops waiting.
    /// One that writes with low priority is also given up when work becomes urgent, because that needs its connection.
    pub(super) async fn transaction<T: Send + 'static>(
        self: &Arc<Self>,
        priority: Priority,
        work: impl FnOnce(&Connection) -> Result<T, Failure> + Send + 'static,
    ) -> Result<T, Failure> {
        let permit = Arc::clone(&self.permits).acquire_owned().await.map_err(|_| StoreError::Closed)?;
        let pool = Arc::clone(self);
        let priority = priority.effective();
        let gives_way = self.writes && priority != Priority::Normal;
        let caller = CancelOnDrop(Arc::default());
        let is_cancelled = Arc::clone(&caller.0);
        let must_end = move || {
            background::pause();
            is_cancelled.load(Ordering::Relaxed) || (gives_way && Urgency::exists())
        };
        let running = priority.spawn(move || {
            let _permit = permit;
            let idle = pool.idle().pop();
            let mut connection = idle.map_or_else(&pool.connect, Ok)?;
            let done = pool.run(&mut connection, must_end, work);
            // If the transaction could not be ended, closing its connection rolls it back.
            if connection.is_autocommit() {
                pool.add(connection);
            }
            done
        });
        running.await.map_err(|e| StoreError::unavailable("using the tables", e))?
    }

    fn run<T>(
        &self,
        connection: &mut Connection,
        must_end: impl Fn() -> bool + Send + 'static,
        work: impl FnOnce(&Connection) -> Result<T, Failure>,
    ) -> Result<T, Failure> {
        let behavior =
            if self.writes { TransactionBehavior::Immediate } else { TransactionBehavior::Deferred };
        // Only the work is interrupted, and never the end of a transaction, so that its outcome is known.
        let is_working = Arc::new(AtomicBool::new(false));
        let may_interrupt = Arc::clone(&is_working);
        let interrupts = move || may_interrupt.load(Ordering::Relaxed) && must_end();
        connection.progress_handler(STEPS_BETWEEN_CHECKS, Some(interrupts))?;
        let transaction = connection.transaction_with_behavior(behavior)?;
        is_working.store(true, Ordering::Relaxed);
        let done = work(&transaction);
        is_working.store(false, Ordering::Relaxed);
        match done {
            Ok(result) => Ok(transaction.commit().map(|()| result)?),
            Err(Failure::Sqlite(error)) if is_interrupted(&error) => Err(Failure::GivenUp),
            Err(failure) => Err(failure),
        }
    }

    /// Waits for the transactions in progress, closes the connections, and refuses all later calls.
    pub(super) async fn close(&self) {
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

fn is_interrupted(error: &rusqlite::Error) -> bool {
    error.sqlite_error_code() == Some(rusqlite::ErrorCode::OperationInterrupted)
}

#[cfg(test)]
mod tests {
    use super::*;
    use tokio::sync::oneshot;

    const ENDLESS: &str =
        "WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i FROM n) SELECT count(*) FROM n";

    /// Starts a transaction that creates a table and then never ends.
    async fn start_endless(pool: &Arc<Pool>) -> tokio::task::JoinHandle<Result<(), Failure>> {
        let pool = Arc::clone(pool);
        let (begun, has_begun) = oneshot::channel();
        let work = move |connection: &Connection| {
            connection.execute_batch("CREATE TABLE unfinished (i)")?;
            begun.send(()).unwrap();
            Ok(connection.query_row(ENDLESS, [], |_| Ok(()))?)
        };
        let task = tokio::spawn(async move { pool.transaction(Priority::Low, work).await });
        has_begun.await.unwrap();
        task
    }

    async fn count_tables(pool: &Arc<Pool>) -> i64 {
        let count = |connection: &Connection| {
            Ok(connection.query_row("SELECT count(*) FROM sqlite_schema", [], |row| row.get(0))?)
        };
        pool.transaction(Priority::Normal, count).await.unwrap()
    }

    #[tokio::test]
    async fn transaction_is_given_up_for_urgent_work_and_without_a_caller() {
        let pool = Pool::writing(Connection::open_in_memory);

        let background = start_endless(&pool).await;
        let urgency = Urgency::begin();
        assert_eq!(count_tables(&pool).await, 0);
        assert!(matches!(background.await.unwrap(), Err(Failure::GivenUp)));
        drop(urgency);

        start_endless(&pool).await.abort();
        assert_eq!(count_tables(&pool).await, 0);
    }
}
