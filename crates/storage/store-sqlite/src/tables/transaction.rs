//! Transactions on the file of tables. A whole transaction runs on one blocking thread. Owns when a transaction is
//! given up; must not know what it does.

use crate::pool::Pool;
use charter_store::{
    StoreError,
    background::{self, Priority, Urgency},
};
use rusqlite::{Connection, TransactionBehavior};
use std::sync::{
    Arc,
    atomic::{AtomicBool, Ordering},
};

/// The number of SQLite's virtual machine instructions between checks whether a transaction has to rest or end.
const STEPS_BETWEEN_CHECKS: i32 = 10_000;

/// Why a transaction was rolled back.
#[derive(Debug, thiserror::Error)]
pub(super) enum Failure {
    #[error(transparent)]
    Sqlite(#[from] rusqlite::Error),
    #[error(transparent)]
    Store(#[from] StoreError),
    /// See [`Transactions::run`].
    #[error("the transaction was given up")]
    GivenUp,
}

/// The connections for one purpose, on which work runs in transactions.
#[derive(Clone)]
pub(super) struct Transactions {
    pool: Arc<Pool>,
    writes: bool,
}

/// Sets a flag when the caller stops waiting.
struct CancelOnDrop(Arc<AtomicBool>);

impl Drop for CancelOnDrop {
    fn drop(&mut self) {
        self.0.store(true, Ordering::Relaxed);
    }
}

impl Transactions {
    /// For the only connection that writes.
    pub(super) fn writing(
        connect: impl Fn() -> rusqlite::Result<Connection> + Send + Sync + 'static,
    ) -> Self {
        Self { pool: Pool::new(1, connect), writes: true }
    }

    pub(super) fn reading(
        connections_max: u8,
        connect: impl Fn() -> rusqlite::Result<Connection> + Send + Sync + 'static,
    ) -> Self {
        Self { pool: Pool::new(connections_max, connect), writes: false }
    }

    /// Adds a connection that is open already.
    pub(super) fn add(&self, connection: Connection) {
        self.pool.add(connection);
    }

    /// Runs work in a transaction, and commits if it succeeds. The transaction is given up if the caller stops waiting.
    /// One that writes with low priority is also given up when work becomes urgent, because that needs its connection.
    pub(super) async fn run<T: Send + 'static>(
        &self,
        priority: Priority,
        work: impl FnOnce(&Connection) -> Result<T, Failure> + Send + 'static,
    ) -> Result<T, Failure> {
        let mut checkout = self.pool.check_out().await?;
        let priority = priority.effective();
        let gives_way = self.writes && priority != Priority::Normal;
        let caller = CancelOnDrop(Arc::default());
        let is_cancelled = Arc::clone(&caller.0);
        let must_end = move || {
            background::pause();
            is_cancelled.load(Ordering::Relaxed) || (gives_way && Urgency::exists())
        };
        let behavior =
            if self.writes { TransactionBehavior::Immediate } else { TransactionBehavior::Deferred };
        let running = priority.spawn(move || run_blocking(checkout.connection()?, behavior, must_end, work));
        running.await.map_err(|e| StoreError::unavailable("using the tables", e))?
    }

    /// Waits for the transactions in progress, closes the connections, and refuses all later calls.
    pub(super) async fn close(&self) {
        self.pool.close().await;
    }
}

fn run_blocking<T>(
    connection: &mut Connection,
    behavior: TransactionBehavior,
    must_end: impl Fn() -> bool + Send + 'static,
    work: impl FnOnce(&Connection) -> Result<T, Failure>,
) -> Result<T, Failure> {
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
    async fn start_endless(pool: &Transactions) -> tokio::task::JoinHandle<Result<(), Failure>> {
        let pool = pool.clone();
        let (begun, has_begun) = oneshot::channel();
        let work = move |connection: &Connection| {
            connection.execute_batch("CREATE TABLE unfinished (i)")?;
            begun.send(()).unwrap();
            Ok(connection.query_row(ENDLESS, [], |_| Ok(()))?)
        };
        let task = tokio::spawn(async move { pool.run(Priority::Low, work).await });
        has_begun.await.unwrap();
        task
    }

    async fn count_tables(pool: &Transactions) -> i64 {
        let count = |connection: &Connection| {
            Ok(connection.query_row("SELECT count(*) FROM sqlite_schema", [], |row| row.get(0))?)
        };
        pool.run(Priority::Normal, count).await.unwrap()
    }

    #[tokio::test]
    async fn transaction_is_given_up_for_urgent_work_and_without_a_caller() {
        let pool = Transactions::writing(Connection::open_in_memory);

        let background = start_endless(&pool).await;
        let urgency = Urgency::begin();
        assert_eq!(count_tables(&pool).await, 0);
        assert!(matches!(background.await.unwrap(), Err(Failure::GivenUp)));
        drop(urgency);

        start_endless(&pool).await.abort();
        assert_eq!(count_tables(&pool).await, 0);
    }
}
