//! Changes an event as it is read, as if it had been changed in the database.

use async_trait::async_trait;
use charter_events::{Head, Offset, StoredEvent};
use charter_store::{Append, Batch, IdempotencyKey, IdempotencyRecord, StoreError};

/// Changes the payload of the event at this offset, if it is among these.
pub(super) fn tamper(events: &mut [StoredEvent], offset: u64) {
    for event in events.iter_mut().filter(|event| event.offset.get() == offset) {
        event.payload.push(b' ');
    }
}

/// A transaction that reads the changed event.
pub(super) struct TamperedAppend {
    pub(super) append: Box<dyn Append>,
    pub(super) offset: u64,
}

#[async_trait]
impl Append for TamperedAppend {
    fn head(&self) -> Head {
        self.append.head()
    }

    async fn read_since(&mut self, after: Offset, limit: usize) -> Result<Vec<StoredEvent>, StoreError> {
        let mut events = self.append.read_since(after, limit).await?;
        tamper(&mut events, self.offset);
        Ok(events)
    }

    async fn idempotency_record(
        &mut self,
        key: &IdempotencyKey,
    ) -> Result<Option<IdempotencyRecord>, StoreError> {
        self.append.idempotency_record(key).await
    }

    async fn write(&mut self, batch: &Batch) -> Result<(), StoreError> {
        self.append.write(batch).await
    }

    async fn commit(self: Box<Self>) -> Result<Head, StoreError> {
        self.append.commit().await
    }

    async fn rollback(self: Box<Self>) -> Result<(), StoreError> {
        self.append.rollback().await
    }
}
