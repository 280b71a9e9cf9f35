//! The port of the log: which connections serve each call.

use crate::{
    PostgresStore,
    append::PostgresAppend,
    idempotency, pool,
    read::{self, READING_EVENTS, READING_HEAD},
    rows,
    statement::{self, Statement, integer},
    whole_batch,
};
use async_trait::async_trait;
use charter_events::{Hash, Head, LogId, Offset, StoredEvent, Timestamp};
use charter_store::{
    Append, Batch, ConditionalAppend, DELETE_ROWS_MAX, Fault, FaultKind, IdempotencyKey, IdempotencyRecord,
    LogStore, READ_HASHES_MAX, ReadAhead, Staging, StoreError, consecutive_hashes,
};
use sqlx::{Row, postgres::PgRow};
use std::sync::Arc;
use tokio::task::JoinSet;

#[async_trait]
impl LogStore for PostgresStore {
    async fn head(&self) -> Result<Head, StoreError> {
        const SQL: &str = "SELECT log_id, head, head_hash, recorded_at FROM log.log_head WHERE one";
        read::head(
            self.quick_reads.row(READING_HEAD, Statement::new(SQL), pool::QUICK_READ_MAX).await?.as_ref(),
        )
    }

    async fn read(&self, after: Offset, limit: usize) -> Result<Vec<StoredEvent>, StoreError> {
        let Some(statement) = read::page(after, Offset::MAX, limit)? else { return Ok(Vec::new()) };
        // In a task of its own, a page arrives also while its caller works on the one before. Dropping the set ends it.
        let readers = Arc::clone(&self.readers);
        let mut task = JoinSet::new();
        task.spawn(async move {
            match small_events(&readers, after, limit).await? {
                Some(events) => Ok(events),
                None => read::events(&readers.rows(READING_EVENTS, statement, pool::READ_MAX).await?),
            }
        });
        let joined = task.join_next().await.ok_or(StoreError::Closed)?;
        let page = joined.map_err(|error| StoreError::unavailable(READING_EVENTS, error))?;
        page.map_err(|error| read::with_offset(error, after))
    }

    async fn hashes(&self, after: Offset, limit: usize) -> Result<Vec<Hash>, StoreError> {
        const SQL: &str =
            "SELECT \"offset\", hash FROM log.events WHERE \"offset\" > $1 ORDER BY \"offset\" LIMIT $2";
        let limit = statement::limit(limit.min(READ_HASHES_MAX));
        let statement = Statement::new(SQL).with(integer(after.get())?)?.with(limit)?;
        let rows = self.readers.rows("reading hashes", statement, pool::READ_MAX).await;
        consecutive_hashes(after, rows.map_err(|error| read::with_offset(error, after))?.iter().map(hash_row))
    }

    async fn append(&self) -> Result<Box<dyn Append>, StoreError> {
        Ok(Box::new(PostgresAppend::new(self.writer()?.append(None).await?)))
    }

    async fn append_one_batch(&self, reads: &ReadAhead) -> Result<Box<dyn Append>, StoreError> {
        Ok(Box::new(PostgresAppend::for_one_batch(self.writer()?.append(Some(reads.clone())).await?)))
    }

    fn appends_conditionally(&self) -> bool {
        self.writer.is_some()
    }

    async fn append_if_head(
        &self,
        expected: Head,
        batch: &Batch,
        deadline: Timestamp,
    ) -> Result<ConditionalAppend, StoreError> {
        if !whole_batch::fits(batch) {
            return Ok(ConditionalAppend::Declined);
        }
        let mut staging = Staging::new(expected);
        staging.accept(batch)?;
        staging.mark_written();
        staging.check_committable()?;
        let statement = whole_batch::statement(expected, staging.head(), batch, deadline)?;
        self.writer()?.commit_conditionally(statement).await
    }

    async fn idempotency_record(
        &self,
        key: &IdempotencyKey,
    ) -> Result<Option<IdempotencyRecord>, StoreError> {
        let row = self.readers.row(idempotency::READING, idempotency::find(key)?, pool::READ_MAX).await?;
        row.as_ref().map(idempotency::decode).transpose()
    }

    async fn delete_idempotency_records_before(&self, time: Timestamp) -> Result<usize, StoreError> {
        const SQL: &str = "DELETE FROM log.answers WHERE (caller, key) IN \
                           (SELECT caller, key FROM log.answers WHERE at < $1 ORDER BY at LIMIT $2)";
        let limit = statement::limit(DELETE_ROWS_MAX);
        let statement = Statement::new(SQL).with(time.as_micros())?.with(limit)?;
        let deleted = self.writer()?.once(vec![statement]).await?;
        Ok(usize::try_from(deleted).unwrap_or(usize::MAX))
    }

    async fn database_bytes(&self) -> Result<Option<u64>, StoreError> {
        const MEASURING: &str = "measuring the database";
        let statement = Statement::new("SELECT pg_database_size(current_database())");
        let Some(row) = self.readers.row(MEASURING, statement, pool::READ_MAX).await? else {
            return Ok(None);
        };
        let bytes: i64 = row.try_get(0).map_err(|error| StoreError::unavailable(MEASURING, error))?;
        Ok(u64::try_from(bytes).ok())
    }

    async fn adopt_log_id(&self, log_id: LogId) -> Result<(), StoreError> {
        const SQL: &str = "UPDATE log.log_head SET log_id = $1 WHERE one AND head = 0";
        match self.writer()?.once(vec![Statement::new(SQL).with(log_id.as_uuid())?]).await? {
            1 => Ok(()),
            _ => Err(StoreError::Refused("the id of a log can't change once it has events".into())),
        }
    }
}

/// Returns `None` if a row is unreadable or large.
async fn small_events(
    from: &pool::ConnectionPool,
    after: Offset,
    limit: usize,
) -> Result<Option<Vec<StoredEvent>>, StoreError> {
    let statement = read::page_of_small_events(after, limit)?;
    let events =
        from.rows_as(READING_EVENTS, statement, pool::READ_MAX, |row| rows::event(&row).ok()).await?;
    Ok(events.into_iter().collect())
}

fn hash_row(row: &PgRow) -> Result<(Offset, Hash), StoreError> {
    let offset = row.try_get::<i64, _>(0).ok().and_then(|offset| u64::try_from(offset).ok());
    let offset = offset.and_then(Offset::new).unwrap_or(Offset::ZERO);
    match row.try_get::<&[u8], _>(1).ok().and_then(|hash| hash.try_into().ok()) {
        Some(hash) => Ok((offset, Hash::new(hash))),
        None => {
            Err(Fault::new(offset, FaultKind::Unreadable("its hash does not have 32 bytes".into())).into())
        }
    }
}
