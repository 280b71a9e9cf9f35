//! The append of the SQLite store: a session of the writer, with the checks that every store makes.

use crate::{
    credentials, idempotency, insert, read,
    readers::Readers,
    writer::{AfterCommit, Session},
};
use async_trait::async_trait;
use charter_events::{Head, Offset, StoredEvent};
use charter_store::{Append, Batch, IdempotencyKey, IdempotencyRecord, Staging, StoreError};

/// The most rows and payload bytes of a small batch. It is inserted within about a millisecond, and stays in SQLite's
/// cache until the commit.
const SMALL_BATCH_ROWS_MAX: usize = 256;
const SMALL_BATCH_BYTES_MAX: usize = 256 * 1024;
/// The most events that are copied for a blocking thread at once, so that a large batch is not in memory twice.
const EVENTS_A_STEP_MAX: usize = 1_000;

pub(crate) struct SqliteAppend {
    session: Session,
    /// The head is locked, so the committed state is that of the append's beginning.
    readers: Readers,
    staging: Staging,
    /// Whether no write was begun, so that the session too sees the state of the append's beginning.
    is_untouched: bool,
    after_commit: AfterCommit,
}

impl SqliteAppend {
    pub(crate) fn new(session: Session, readers: Readers) -> Self {
        let staging = Staging::new(session.head);
        Self { session, readers, staging, is_untouched: true, after_commit: AfterCommit::Nothing }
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
        read::page(&self.readers, after, limit).await
    }

    async fn idempotency_record(
        &mut self,
        key: &IdempotencyKey,
    ) -> Result<Option<IdempotencyRecord>, StoreError> {
        if self.is_untouched {
            return self.session.run(|log| idempotency::select(log, key));
        }
        idempotency::find(&self.readers, key).await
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
