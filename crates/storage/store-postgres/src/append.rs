//! The append of the PostgreSQL store: a session of the writer task, with the checks that every store makes. It also
//! reads on the writer's connection: if it waited for another one while it holds the head's lock, one slow reader would
//! block every writer.

use crate::{idempotency, insert, read, rows, statement::Statement, writer::Session};
use async_trait::async_trait;
use charter_events::{Head, Offset, StoredEvent};
use charter_store::{Append, Batch, IdempotencyKey, IdempotencyRecord, Staging, StoreError};
use std::collections::BTreeMap;

/// The most statements sent to the writer at once; those of events contain up to a thousand each.
const STATEMENTS_A_STEP_MAX: usize = 16;

pub(crate) struct PostgresAppend {
    session: Session,
    staging: Staging,
    initial_head: Head,
    /// The records that keys had when this append began, as far as they are known. A key that it wrote had none.
    initial_records: BTreeMap<IdempotencyKey, Option<IdempotencyRecord>>,
}

impl PostgresAppend {
    pub(crate) fn new(session: Session) -> Self {
        let initial_head = session.head;
        Self { session, staging: Staging::new(initial_head), initial_head, initial_records: BTreeMap::new() }
    }

    /// Returns `None` if a row is unreadable, large, or written by this append.
    async fn small_events(
        &self,
        after: Offset,
        limit: usize,
    ) -> Result<Option<Vec<StoredEvent>>, StoreError> {
        let page = self.session.read(read::READING_EVENTS, read::page_of_small_events(after, limit)?).await;
        let page = page.map_err(|error| read::with_offset(error, after))?;
        let is_committed = |event: &StoredEvent| event.offset <= self.initial_head.offset;
        Ok(page.iter().map(|row| rows::event(row).ok().filter(is_committed)).collect())
    }
}

#[async_trait]
impl Append for PostgresAppend {
    fn head(&self) -> Head {
        self.staging.head()
    }

    async fn read_since(&mut self, after: Offset, limit: usize) -> Result<Vec<StoredEvent>, StoreError> {
        let Some(statement) = read::page(after, self.initial_head.offset, limit)? else {
            return Ok(Vec::new());
        };
        if let Some(events) = self.small_events(after, limit).await? {
            return Ok(events);
        }
        let rows = self.session.read(read::READING_EVENTS, statement).await;
        read::events(&rows.map_err(|error| read::with_offset(error, after))?)
    }

    async fn idempotency_record(
        &mut self,
        key: &IdempotencyKey,
    ) -> Result<Option<IdempotencyRecord>, StoreError> {
        if let Some(record) = self.initial_records.get(key) {
            return Ok(record.clone());
        }
        let rows = self.session.read(idempotency::READING, idempotency::find(key)?).await?;
        rows.first().map(idempotency::decode).transpose()
    }

    async fn preload_idempotency_records(&mut self, keys: &[IdempotencyKey]) -> Result<(), StoreError> {
        let unknown: Vec<_> = keys.iter().filter(|key| !self.initial_records.contains_key(key)).collect();
        if unknown.len() < 2 {
            return Ok(());
        }
        let rows = self.session.read(idempotency::READING, idempotency::find_all(&unknown)?).await?;
        let found: Vec<_> = rows.iter().map(idempotency::decode).collect::<Result<_, _>>()?;
        self.initial_records.extend(unknown.into_iter().map(|key| (key.clone(), None)));
        self.initial_records.extend(found.into_iter().map(|record| (record.key.clone(), Some(record))));
        Ok(())
    }

    async fn write(&mut self, batch: &Batch) -> Result<(), StoreError> {
        self.staging.accept(batch)?;
        let mut statements = insert::events(&batch.events).chain(insert::records_and_secrets(batch));
        loop {
            let step: Vec<Statement> =
                statements.by_ref().take(STATEMENTS_A_STEP_MAX).collect::<Result<_, _>>()?;
            if step.is_empty() {
                break;
            }
            self.session.run(step).await?;
        }
        self.initial_records
            .extend(batch.idempotency_records.iter().map(|record| (record.key.clone(), None)));
        self.staging.mark_written();
        Ok(())
    }

    async fn commit(self: Box<Self>) -> Result<Head, StoreError> {
        self.staging.check_committable()?;
        let head = self.staging.head();
        // Locking the head's row is a write, so even an empty append waits for the disk and for synchronous standbys.
        // They store in order, and so have all earlier commits then.
        let new_head = (head != self.initial_head).then_some(head);
        self.session.commit(new_head).await?;
        Ok(head)
    }

    async fn rollback(self: Box<Self>) -> Result<(), StoreError> {
        self.session.rollback().await
    }
}
