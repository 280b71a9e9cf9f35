//! The port of the log: which connections serve each call.

use crate::{
    SqliteStore, append::SqliteAppend, connection::execute, head, idempotency, read, writer::AfterCommit,
};
use async_trait::async_trait;
use charter_events::{Hash, Head, LogId, Offset, StoredEvent, Timestamp};
use charter_store::{Append, DELETE_ROWS_MAX, IdempotencyKey, IdempotencyRecord, LogStore, StoreError};

#[async_trait]
impl LogStore for SqliteStore {
    async fn head(&self) -> Result<Head, StoreError> {
        self.readers.query(head::read).await
    }

    async fn read(&self, after: Offset, limit: usize) -> Result<Vec<StoredEvent>, StoreError> {
        read::page(&self.readers, after, limit).await
    }

    async fn hashes(&self, after: Offset, limit: usize) -> Result<Vec<Hash>, StoreError> {
        read::hashes(&self.readers, after, limit).await
    }

    async fn append(&self) -> Result<Box<dyn Append>, StoreError> {
        let session = self.writer()?.append().await?;
        Ok(Box::new(SqliteAppend::new(session, self.readers.clone())))
    }

    async fn idempotency_record(
        &self,
        key: &IdempotencyKey,
    ) -> Result<Option<IdempotencyRecord>, StoreError> {
        idempotency::find(&self.readers, key).await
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
