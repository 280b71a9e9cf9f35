//! Projection tables: rows and checkpoints of their generations, which one is active, and the operations. Owns what
//! happens in which transaction; must not know what a row means. Of the log's tables, it only reads the log's id, and
//! it never uses the connection that appends.

mod change;
mod copy;
mod generations;
mod layout;
mod operations;
mod read;
mod values;

use crate::{
    PostgresStore, error,
    pool::{ConnectionPool, PooledTransaction},
};
use async_trait::async_trait;
use charter_events::Timestamp;
use charter_store::{
    Checkpoint, Generation, GenerationRef, Operation, OperationState, Query, RowPage, StoreError, TableFault,
    TableStore,
};
use charter_tables::{Changes, Row, RowsDigest, Spec};
use sqlx::raw_sql;
use std::{
    sync::atomic::{AtomicBool, Ordering},
    time::Duration,
};
use uuid::Uuid;

const BEGIN: &str = "BEGIN ISOLATION LEVEL READ COMMITTED";
/// PostgreSQL's `undefined_table`.
const UNDEFINED_TABLE: &str = "42P01";
/// PostgreSQL's `dependent_objects_still_exist`.
const DEPENDENT_OBJECTS: &str = "2BP01";

/// The time limit for one step of a change.
const STEP: Duration = Duration::from_secs(crate::connect::TABLES_SECONDS_MAX + 2);
/// The time limit for a step that reads or indexes a whole table.
const LONG_STEP: Duration = Duration::from_secs(6 * 60 * 60);

/// The connections to the tables.
pub(crate) struct Tables {
    /// For lists and searches.
    searches: ConnectionPool,
    /// For generations and operations. It is separate, so that slow searches don't delay them.
    metadata: ConnectionPool,
    /// For everything else.
    work: ConnectionPool,
    writes: bool,
    /// Whether the bookkeeping tables are known to exist.
    is_ready: AtomicBool,
}

impl Tables {
    pub(crate) fn new(
        searches: ConnectionPool,
        metadata: ConnectionPool,
        work: ConnectionPool,
        writes: bool,
    ) -> Self {
        Self { searches, metadata, work, writes, is_ready: AtomicBool::new(false) }
    }

    pub(crate) async fn close(&self) {
        for pool in [&self.searches, &self.metadata, &self.work] {
            pool.close().await;
        }
    }

    /// Begins a transaction that writes. It first creates the bookkeeping tables if they are missing.
    async fn begin(&self, what: &'static str) -> Result<PooledTransaction<'_>, StoreError> {
        if !self.writes {
            return Err(StoreError::ReadOnly);
        }
        if !self.is_ready.load(Ordering::Acquire) {
            layout::create_schema(&self.work).await?;
            self.is_ready.store(true, Ordering::Release);
        }
        self.work.begin(what, BEGIN).await
    }

    /// Maps the error of a failed statement. If the bookkeeping tables were removed, the next call creates them again.
    fn failed(&self, what: &'static str, error: sqlx::Error) -> StoreError {
        if error::code(&error) == Some(UNDEFINED_TABLE) {
            self.is_ready.store(false, Ordering::Release);
        }
        failed(what, error)
    }
}

/// Maps the error of a failed statement. No fault of these tables counts as damage of the log.
fn failed(what: &'static str, error: sqlx::Error) -> StoreError {
    if matches!(error, sqlx::Error::PoolClosed) {
        return StoreError::Closed;
    }
    match error::code(&error) {
        Some("XX001" | "XX002") => StoreError::unavailable(what, error::first_line(&error)),
        Some(DEPENDENT_OBJECTS) => StoreError::Refused(format!("{what}: {}", error::with_detail(&error))),
        None if is_unreadable(&error) => StoreError::unavailable(what, error),
        _ => error::map(what, error),
    }
}

fn is_unreadable(error: &sqlx::Error) -> bool {
    matches!(error, sqlx::Error::ColumnDecode { .. } | sqlx::Error::Decode(_) | sqlx::Error::RowNotFound)
}

/// Whether a table does not exist.
fn is_missing_table(error: &sqlx::Error) -> bool {
    error::code(error) == Some(UNDEFINED_TABLE)
}

fn checkpoint_moved(projection: &str) -> StoreError {
    StoreError::CheckpointMoved { projection: projection.to_owned() }
}

/// Commits a transaction and returns its connection to the pool.
async fn commit(mut transaction: PooledTransaction<'_>, what: &'static str) -> Result<(), StoreError> {
    let done = error::within(STEP, raw_sql("COMMIT").execute(&mut transaction.connection)).await;
    done.map_err(|error| failed(what, error))?;
    transaction.return_to_pool();
    Ok(())
}

#[async_trait]
impl TableStore for PostgresStore {
    async fn generations(&self) -> Result<Vec<Generation>, StoreError> {
        generations::all(&self.tables).await
    }

    async fn create_generation(&self, spec: &'static Spec, now: Timestamp) -> Result<u32, StoreError> {
        generations::create(&self.tables, spec, now).await
    }

    async fn change_rows(
        &self,
        target: GenerationRef,
        from: Checkpoint,
        to: Checkpoint,
        changes: &Changes,
    ) -> Result<(), StoreError> {
        change::change(&self.tables, target, from, to, changes).await
    }

    async fn set_fault(&self, target: GenerationRef, fault: Option<TableFault>) -> Result<(), StoreError> {
        generations::set_fault(&self.tables, target, fault).await
    }

    async fn index_generation(&self, target: GenerationRef) -> Result<(), StoreError> {
        generations::index(&self.tables, target).await
    }

    async fn activate_generation(
        &self,
        target: GenerationRef,
        instead_of: Option<u32>,
    ) -> Result<(), StoreError> {
        generations::activate(&self.tables, target, instead_of).await
    }

    async fn drop_generation(&self, projection: &str, number: u32) -> Result<(), StoreError> {
        generations::remove(&self.tables, projection, number).await
    }

    async fn retire_generation(&self, projection: &str, number: u32) -> Result<(), StoreError> {
        generations::retire(&self.tables, projection, number).await
    }

    async fn digest_rows(
        &self,
        targets: &[GenerationRef],
    ) -> Result<Vec<(Checkpoint, RowsDigest)>, StoreError> {
        read::digests(&self.tables, targets).await
    }

    async fn scan_rows(
        &self,
        target: GenerationRef,
        table: usize,
        after: Option<&Row>,
        limit: usize,
    ) -> Result<Vec<Row>, StoreError> {
        read::scan(&self.tables, target, table, after, limit).await
    }

    async fn list_rows(&self, query: &Query) -> Result<Option<RowPage>, StoreError> {
        read::list(&self.tables, query).await
    }

    async fn begin_operation(&self, operation: &Operation, running: &[Uuid]) -> Result<bool, StoreError> {
        operations::begin(&self.tables, operation, running).await
    }

    async fn put_operation(&self, operation: &Operation) -> Result<(), StoreError> {
        operations::put(&self.tables, operation).await
    }

    async fn change_operation_state(
        &self,
        id: Uuid,
        from: OperationState,
        to: OperationState,
        now: Timestamp,
    ) -> Result<bool, StoreError> {
        operations::change_state(&self.tables, id, from, to, now).await
    }

    async fn operations(&self) -> Result<Vec<Operation>, StoreError> {
        operations::all(&self.tables).await
    }
}
