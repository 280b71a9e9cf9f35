//! The append of the SQLite store: a session of the writer, with the checks that every store makes.

use crate::{
    credentials, error, insert,
    log_readers::LogReaders,
    read,
    writer::{AfterCommit, Session},
};
use async_trait::async_trait;
use charter_events::{CommandId, Hash, Head, Offset, StoredEvent, Timestamp};
use charter_store::{Append, Batch, IdempotencyKey, IdempotencyRecord, Staging, StoreError};
use rusqlite::{Connection, OptionalExtension};
use sqlx::SqlitePool;
use uuid::Uuid;

/// The most rows and payload bytes of a small batch. It is inserted within about a millisecond, and stays in SQLite's
/// cache until the commit.
const SMALL_BATCH_ROWS_MAX: usize = 256;
const SMALL_BATCH_BYTES_MAX: usize = 256 * 1024;
/// The most events that are copied for a blocking thread at once, so that a large batch is not in memory twice.
const EVENTS_A_STEP_MAX: usize = 1_000;

const SELECT_RECORD: &str = "SELECT request_hash, command_id, first, last, created, secret, at FROM answers \
                             WHERE caller = ? AND key = ?";

pub(crate) struct SqliteAppend {
    session: Session,
    /// The head is locked, so the committed state is that of the append's beginning.
    readers: SqlitePool,
    log_readers: LogReaders,
    staging: Staging,
    /// Whether no write was begun, so that the session too sees the state of the append's beginning.
    is_untouched: bool,
    after_commit: AfterCommit,
}

impl SqliteAppend {
    pub(crate) fn new(session: Session, readers: SqlitePool, log_readers: LogReaders) -> Self {
        let staging = Staging::new(session.head);
        Self {
            session,
            readers,
            log_readers,
            staging,
            is_untouched: true,
            after_commit: AfterCommit::Nothing,
        }
    }
}

fn is_small(batch: &Batch) -> bool {
    batch.secrets.is_empty()
        && batch.events.len() + batch.idempotency_records.len() <= SMALL_BATCH_ROWS_MAX
        && batch.events.iter().map(|event| event.payload.len()).sum::<usize>() <= SMALL_BATCH_BYTES_MAX
}

async fn write_in_steps(session: &Session, batch: &Batch) -> Result<(), StoreError> {
    for events in batch.events.chunks(EVENTS_A_STEP_MAX) {
        let events = events.to_vec();
        session.run_blocking(move |log| insert::events(log, &events)).await?;
    }
    let records = batch.idempotency_records.clone();
    let secrets = batch.secrets.clone();
    session
        .run_blocking(move |log| {
            insert::records(log, &records).and_then(|()| credentials::write_all(log, &secrets))
        })
        .await
}

#[async_trait]
impl Append for SqliteAppend {
    fn head(&self) -> Head {
        self.staging.head()
    }

    async fn read_since(&mut self, after: Offset, limit: usize) -> Result<Vec<StoredEvent>, StoreError> {
        if after >= self.session.head.offset {
            return Ok(Vec::new());
        }
        read::page(&self.log_readers, after, limit).await
    }

    async fn idempotency_record(
        &mut self,
        key: &IdempotencyKey,
    ) -> Result<Option<IdempotencyRecord>, StoreError> {
        if self.is_untouched {
            return self.session.run(|log| select_idempotency_record(log, key));
        }
        find_idempotency_record(&self.readers, key).await
    }

    async fn write(&mut self, batch: &Batch) -> Result<(), StoreError> {
        self.staging.accept(batch)?;
        if std::mem::take(&mut self.is_untouched) && is_small(batch) {
            self.session.run(|log| {
                insert::events(log, &batch.events)?;
                insert::records(log, &batch.idempotency_records)
            })?;
        } else {
            write_in_steps(&self.session, batch).await?;
        }
        if self.after_commit == AfterCommit::Nothing {
            self.after_commit = credentials::after_commit(&batch.secrets);
        }
        self.staging.mark_written();
        Ok(())
    }

    async fn commit(self: Box<Self>) -> Result<Head, StoreError> {
        self.staging.check_committable()?;
        let head = self.staging.head();
        if self.staging.wrote() {
            self.session.commit(head, self.after_commit).await?;
        }
        Ok(head)
    }

    async fn rollback(self: Box<Self>) -> Result<(), StoreError> {
        drop(self);
        Ok(())
    }
}

fn select_idempotency_record(
    connection: &Connection,
    key: &IdempotencyKey,
) -> Result<Option<IdempotencyRecord>, StoreError> {
    let row: Option<IdempotencyRow> = connection
        .prepare_cached(SELECT_RECORD)
        .and_then(|mut select| select.query_row((&key.caller, &key.key), |row| row.try_into()).optional())
        .map_err(|e| error::map_direct("reading an idempotency record", e))?;
    row.map(|row| decode_idempotency_record(key.clone(), row)).transpose()
}

pub(crate) async fn find_idempotency_record(
    from: &SqlitePool,
    key: &IdempotencyKey,
) -> Result<Option<IdempotencyRecord>, StoreError> {
    let row: Option<IdempotencyRow> = sqlx::query_as(SELECT_RECORD)
        .bind(&key.caller)
        .bind(&key.key)
        .fetch_optional(from)
        .await
        .map_err(|e| error::map("reading an idempotency record", e))?;
    row.map(|row| decode_idempotency_record(key.clone(), row)).transpose()
}

/// The columns of an idempotency record without its key.
pub(crate) type IdempotencyRow = (Vec<u8>, Vec<u8>, i64, i64, Option<Vec<u8>>, bool, i64);

/// Decodes the columns of an idempotency record.
pub(crate) fn decode_idempotency_record(
    key: IdempotencyKey,
    row: IdempotencyRow,
) -> Result<IdempotencyRecord, StoreError> {
    let (request_hash, command_id, first, last, created, secret, at) = row;
    let offset = |number| u64::try_from(number).ok().and_then(Offset::new);
    let read = || {
        Some(IdempotencyRecord {
            key,
            request_hash: Hash::new(request_hash.try_into().ok()?),
            command_id: CommandId::new(Uuid::from_slice(&command_id).ok()?),
            first: offset(first)?,
            last: offset(last)?,
            created_id: created.map(|id| Uuid::from_slice(&id)).transpose().ok()?,
            has_secret: secret,
            at: Timestamp::from_micros(at)?,
        })
    };
    read().ok_or_else(|| error::damaged("an idempotency record can't be read"))
}
