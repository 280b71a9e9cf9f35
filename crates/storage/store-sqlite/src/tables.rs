//! Projection tables in a separate file, so that rebuilding them never delays an append. Owns that file's connections;
//! must not know what a row means. The file holds derived data: an unusable one is renamed, and a new one is made.

mod change;
mod file;
mod generations;
mod operations;
mod read;
mod transaction;
mod values;

use crate::{SqliteStore, connection, data_dir::DataDir, error, head, readers::Readers};
use async_trait::async_trait;
use charter_events::{Offset, Timestamp};
use charter_store::{
    Checkpoint, Generation, GenerationRef, Operation, OperationState, Query, RowPage, StoreError, TableFault,
    TableStore, background::Priority,
};
use charter_tables::{Changes, Row, RowsDigest, Spec};
use rusqlite::Connection;
use std::{
    path::Path,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
};
use tokio::sync::OnceCell;
use transaction::{Failure, Transactions};
use uuid::Uuid;

const READERS_MAX: u8 = 4;
const METADATA_READERS_MAX: u8 = 2;
const DIGEST_READERS_MAX: u8 = 2;

/// The connections to the tables.
pub(crate) struct Tables {
    /// For pages of rows.
    readers: Transactions,
    /// For generations and operations, so that slow searches don't delay them.
    metadata_readers: Transactions,
    /// For whole tables, which are read with low priority, so that no request waits for that.
    digest_readers: Transactions,
    /// `None` for a tool.
    writer: Option<Transactions>,
    /// Connections to the log, to read its id.
    log: Readers,
    data_dir: DataDir,
    /// Set once the file is known to exist and to be usable.
    ready: OnceCell<()>,
    is_damaged: AtomicBool,
}

/// Returns the last event that the tables in a data folder include, whichever log they were made from; `None` if there
/// is none. It needs no log, and changes nothing. This blocks.
///
/// # Errors
/// [`StoreError::Unavailable`] if the file can't be read.
pub fn tables_checkpoint(dir: &Path) -> Result<Option<Checkpoint>, StoreError> {
    file::furthest_checkpoint(&DataDir::new(dir)).map_err(|e| failed("reading the file with the tables", e))
}

impl Tables {
    /// Opens the tables for the server. An unusable file does not prevent the start: opening is tried again when the
    /// tables are needed.
    pub(crate) async fn open_server(data_dir: DataDir, log: Readers) -> Self {
        let path = data_dir.tables();
        let writer = Transactions::writing(move || file::connect_writer(&path));
        let tables = Self { writer: Some(writer), ..Self::new(data_dir, log) };
        if !tables.may_belong_to_restored_log().await
            && let Err(error) = tables.ready_writer().await
        {
            tracing::warn!(error = %charter_store::causes(&error), "the file with the tables can't be used now");
        }
        tables
    }

    /// Whether the log is empty and the tables are of another one. A restore or an import may be about to bring that
    /// back, so they are not replaced before they are needed.
    async fn may_belong_to_restored_log(&self) -> bool {
        let Ok(head) = self.log.query(head::read).await else { return false };
        head.offset == Offset::ZERO
            && matches!(file::furthest_checkpoint(&self.data_dir), Ok(Some(at)) if at.log_id != head.log_id)
    }

    /// Opens the tables for a tool.
    pub(crate) async fn open_reader(data_dir: DataDir, log: Readers) -> Self {
        let tables = Self::new(data_dir, log);
        let check = |connection: &Connection| Ok(file::is_usable(connection));
        let is_usable = matches!(tables.metadata_readers.run(Priority::Normal, check).await, Ok(true));
        Self { ready: OnceCell::new_with(is_usable.then_some(())), ..tables }
    }

    fn new(data_dir: DataDir, log: Readers) -> Self {
        let pool = |connections_max| {
            let path = data_dir.tables();
            Transactions::reading(connections_max, move || connection::open_reader(&path))
        };
        Self {
            readers: pool(READERS_MAX),
            metadata_readers: pool(METADATA_READERS_MAX),
            digest_readers: pool(DIGEST_READERS_MAX),
            writer: None,
            log,
            data_dir,
            ready: OnceCell::new(),
            is_damaged: AtomicBool::new(false),
        }
    }

    pub(crate) async fn close(&self) {
        for pool in [&self.readers, &self.metadata_readers, &self.digest_readers] {
            pool.close().await;
        }
        if let Some(writer) = &self.writer {
            writer.close().await;
        }
    }

    /// Returns the connection that writes. It first opens the file, unless that is done.
    async fn ready_writer(&self) -> Result<&Transactions, StoreError> {
        let writer = self.writer.as_ref().ok_or(StoreError::ReadOnly)?;
        let open = || async {
            let log_id = self.log.query(head::read).await?.log_id;
            let data_dir = self.data_dir.clone();
            let opened = tokio::task::spawn_blocking(move || file::open(&data_dir, log_id)).await;
            writer.add(opened.map_err(|e| StoreError::unavailable(file::OPENING, e))??);
            Ok::<_, StoreError>(())
        };
        self.ready.get_or_try_init(open).await?;
        Ok(writer)
    }

    /// Runs a transaction that writes. If it has to give way to urgent work, it is repeated after that with normal
    /// priority, so that it ends however often work is urgent.
    async fn write<T: Send + 'static>(
        &self,
        what: &'static str,
        priority: Priority,
        work: impl Fn(&Connection) -> Result<T, Failure> + Send + Sync + 'static,
    ) -> Result<T, StoreError> {
        let writer = self.ready_writer().await?;
        let work = Arc::new(work);
        let attempt = |priority| {
            let work = Arc::clone(&work);
            writer.run(priority, move |connection: &Connection| work(connection))
        };
        let mut done = attempt(priority).await;
        if matches!(done, Err(Failure::GivenUp)) {
            done = attempt(Priority::Normal).await;
        }
        done.map_err(|failure| self.failed(what, failure))
    }

    /// Runs a transaction that reads; `None` if the file is not ready, because then nothing was ever written.
    async fn read<T: Send + 'static>(
        &self,
        pool: &Transactions,
        what: &'static str,
        priority: Priority,
        work: impl FnOnce(&Connection) -> Result<T, Failure> + Send + 'static,
    ) -> Result<Option<T>, StoreError> {
        if !self.ready.initialized() {
            return Ok(None);
        }
        pool.run(priority, work).await.map(Some).map_err(|failure| self.failed(what, failure))
    }

    /// Reads all rows of a statement about generations or operations.
    async fn read_metadata<T: Send + 'static>(
        &self,
        what: &'static str,
        text: &'static str,
        convert: fn(&rusqlite::Row<'_>) -> rusqlite::Result<T>,
    ) -> Result<Vec<T>, StoreError> {
        let work = move |connection: &Connection| {
            let mut statement = connection.prepare_cached(text)?;
            let all = statement.query_map([], convert)?.collect::<Result<Vec<_>, _>>()?;
            Ok(all)
        };
        Ok(self.read(&self.metadata_readers, what, Priority::Normal, work).await?.unwrap_or_default())
    }

    /// Maps the failure of a transaction. A damaged file is marked, so that the next start replaces it.
    fn failed(&self, what: &'static str, failure: Failure) -> StoreError {
        match failure {
            Failure::Store(error) => error,
            Failure::GivenUp => StoreError::unavailable(what, failure),
            Failure::Sqlite(error) => {
                if file::is_damaged(&error) {
                    self.is_damaged.store(true, Ordering::Relaxed);
                    let marked = std::fs::File::create(self.data_dir.tables_damaged()).is_ok();
                    tracing::error!(%error, marked, "the tables are damaged: the next start rebuilds them");
                }
                failed(what, error)
            }
        }
    }
}

/// Maps the error of a failed statement. No fault of this file counts as damage of the log.
fn failed(what: &'static str, error: rusqlite::Error) -> StoreError {
    if error.sqlite_error().is_none() || file::is_damaged(&error) {
        return StoreError::unavailable(what, error);
    }
    error::map(what, error)
}

fn checkpoint_moved<E: From<StoreError>>(projection: &str) -> E {
    StoreError::CheckpointMoved { projection: projection.to_owned() }.into()
}

#[async_trait]
impl TableStore for SqliteStore {
    fn are_tables_damaged(&self) -> bool {
        self.tables.is_damaged.load(Ordering::Relaxed)
    }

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
