//! Reads the log: the head, pages, and idempotency records. Each call is one statement, and so sees one state.

use crate::{
    SqliteStore,
    append::SqliteAppend,
    error, insert,
    log_readers::LogReaders,
    rows,
    writer::{AfterCommit, execute},
};
use async_trait::async_trait;
use charter_events::{Hash, Head, LogId, Offset, StoredEvent, Timestamp};
use charter_store::{
    Append, DELETE_ROWS_MAX, Fault, FaultKind, IdempotencyKey, IdempotencyRecord, LogStore, READ_EVENTS_MAX,
    READ_HASHES_MAX, READ_PAYLOAD_BYTES_MAX, StoreError, consecutive_hashes,
};
use rusqlite::Connection;
use sqlx::SqliteExecutor;
use uuid::Uuid;

#[async_trait]
impl LogStore for SqliteStore {
    async fn head(&self) -> Result<Head, StoreError> {
        head_row(&self.readers).await
    }

    async fn read(&self, after: Offset, limit: usize) -> Result<Vec<StoredEvent>, StoreError> {
        page(&self.log_readers, after, limit).await
    }

    async fn hashes(&self, after: Offset, limit: usize) -> Result<Vec<Hash>, StoreError> {
        const SQL: &str =
            "SELECT \"offset\", hash FROM events WHERE \"offset\" > ? ORDER BY \"offset\" LIMIT ?";
        let rows: Vec<(i64, Vec<u8>)> = sqlx::query_as(SQL)
            .bind(insert::integer(after.get())?)
            .bind(i64::try_from(limit.min(READ_HASHES_MAX)).unwrap_or(i64::MAX))
            .fetch_all(&self.readers)
            .await
            .map_err(|error| with_offset(error::map("reading hashes", error), after))?;
        consecutive_hashes(after, rows.into_iter().map(hash_row))
    }

    async fn append(&self) -> Result<Box<dyn Append>, StoreError> {
        let session = self.writer()?.append().await?;
        Ok(Box::new(SqliteAppend::new(session, self.readers.clone(), self.log_readers.clone())))
    }

    async fn idempotency_record(
        &self,
        key: &IdempotencyKey,
    ) -> Result<Option<IdempotencyRecord>, StoreError> {
        crate::append::find_idempotency_record(&self.readers, key).await
    }

    async fn delete_idempotency_records_before(&self, time: Timestamp) -> Result<usize, StoreError> {
        const SQL: &str = "DELETE FROM answers WHERE (caller, key) IN \
                           (SELECT caller, key FROM answers WHERE at < ? ORDER BY at LIMIT ?)";
        let limit = i64::try_from(DELETE_ROWS_MAX).unwrap_or(i64::MAX);
        let values = (time.as_micros(), limit);
        self.writer()?.once(AfterCommit::Nothing, move |log| execute(log, "writing", SQL, values)).await
    }

    async fn adopt_log_id(&self, log_id: LogId) -> Result<(), StoreError> {
        const SQL: &str = "UPDATE log_head SET log_id = ? WHERE one = 1 AND head = 0";
        let values = (log_id.as_uuid().into_bytes(),);
        match self
            .writer()?
            .once(AfterCommit::ReloadHead, move |log| execute(log, "writing", SQL, values))
            .await?
        {
            1 => Ok(()),
            _ => Err(StoreError::Refused("the id of a log can't change once it has events".into())),
        }
    }
}

pub(crate) const HEAD_UNREADABLE: &str = "the head row is missing or can't be read";

pub(crate) const SELECT_HEAD: &str =
    "SELECT log_id, head, head_hash, recorded_at FROM log_head WHERE one = 1";

/// Reads the committed head.
pub(crate) async fn head_row(from: impl SqliteExecutor<'_>) -> Result<Head, StoreError> {
    let row = sqlx::query_as(SELECT_HEAD).fetch_optional(from).await;
    decode_head(row.map_err(|e| error::map("reading the head", e))?)
}

/// Decodes the result of [`SELECT_HEAD`].
pub(crate) fn decode_head(row: Option<(Vec<u8>, i64, Vec<u8>, i64)>) -> Result<Head, StoreError> {
    let head = row.and_then(|(log_id, offset, hash, recorded_at)| {
        Some(Head {
            log_id: LogId::new(Uuid::from_slice(&log_id).ok()?),
            offset: Offset::new(u64::try_from(offset).ok()?)?,
            hash: Hash::new(hash.try_into().ok()?),
            recorded_at: Timestamp::from_micros(recorded_at)?,
        })
    });
    head.ok_or_else(|| error::damaged(HEAD_UNREADABLE))
}

fn hash_row((offset, hash): (i64, Vec<u8>)) -> Result<(Offset, Hash), StoreError> {
    let offset = u64::try_from(offset).ok().and_then(Offset::new).unwrap_or(Offset::ZERO);
    match hash.try_into() {
        Ok(hash) => Ok((offset, Hash::new(hash))),
        Err(_) => {
            Err(Fault::new(offset, FaultKind::Unreadable("its hash does not have 32 bytes".into())).into())
        }
    }
}

/// Reads a page of events; see [`LogStore::read`].
pub(crate) async fn page(
    from: &LogReaders,
    after: Offset,
    limit: usize,
) -> Result<Vec<StoredEvent>, StoreError> {
    let limit = limit.min(READ_EVENTS_MAX);
    if limit == 0 {
        return Ok(Vec::new());
    }
    let page = from.run(move |connection| {
        let mut events = Vec::with_capacity(limit);
        match read_events(connection, after, limit, &mut events) {
            Err(error) if events.is_empty() => Err(error),
            // After an error, the next page begins with the row that can't be read, and reports it.
            Ok(()) | Err(_) => Ok(events),
        }
    });
    page.await.map_err(|error| with_offset(error, after))
}

/// Adds events to a page until it is full, the log ends, or a row can't be read.
fn read_events(
    connection: &Connection,
    after: Offset,
    limit: usize,
    events: &mut Vec<StoredEvent>,
) -> Result<(), StoreError> {
    let map = |e| error::map_direct("reading events", e);
    let values = [insert::integer(after.get())?, i64::try_from(limit).unwrap_or(i64::MAX)];
    let mut statement = connection.prepare_cached(rows::SELECT_EVENTS).map_err(map)?;
    let mut rows = statement.query(values).map_err(map)?;
    let mut bytes = 0_usize;
    while bytes <= READ_PAYLOAD_BYTES_MAX
        && let Some(row) = rows.next().map_err(map)?
    {
        let event = rows::event(row)?;
        bytes = bytes.saturating_add(event.payload.len());
        events.push(event);
    }
    Ok(())
}

/// Adds the offset that could not be read, if the file itself is damaged.
fn with_offset(error: StoreError, after: Offset) -> StoreError {
    match error {
        StoreError::Damaged(Fault { offset: Offset::ZERO, what: what @ FaultKind::File(_) }) => {
            Fault::new(after.plus(1).unwrap_or(Offset::MAX), what).into()
        }
        other => other,
    }
}
