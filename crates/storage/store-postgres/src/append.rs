//! The append of the PostgreSQL store: a session of the writer task, with the checks that every store makes. It also
//! reads on the writer's connection: if it waited for another one while it holds the head's lock, one slow reader would
//! block every writer.

use crate::{
    distant::Prefetched, idempotency, insert, read, rows, statement::Statement, whole_batch,
    write_connection::LastWrite, writer::Session,
};
use async_trait::async_trait;
use charter_events::{Head, Offset, StoredEvent, Timestamp};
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
    prefetched_events: Vec<StoredEvent>,
    is_distant: bool,
    /// Whether the caller writes at most one batch, which can then wait for the commit.
    has_one_batch: bool,
    deferred: Option<LastWrite>,
}

impl PostgresAppend {
    pub(crate) fn new(mut session: Session) -> Self {
        let is_distant = session.prefetched.is_some();
        let Prefetched { events, records } = session.prefetched.take().unwrap_or_default();
        Self {
            staging: Staging::new(session.head),
            initial_head: session.head,
            session,
            initial_records: records,
            prefetched_events: events,
            is_distant,
            has_one_batch: false,
            deferred: None,
        }
    }

    pub(crate) fn for_one_batch(session: Session) -> Self {
        Self { has_one_batch: true, ..Self::new(session) }
    }

    /// The statement needs no deadline, because the database ends a transaction that is idle for too long.
    fn as_last_write(&self, batch: &Batch) -> Result<LastWrite, StoreError> {
        let from = self.initial_head;
        let to = self.staging.head();
        if self.is_distant {
            whole_batch::statement(from, to, batch, Timestamp::MAX).map(LastWrite::InlinedBatch)
        } else {
            whole_batch::statement(from, to, batch, Timestamp::MAX).map(LastWrite::Batch)
        }
    }

    async fn write_in_steps(&self, batch: &Batch) -> Result<(), StoreError> {
        let mut statements = insert::events(&batch.events).chain(insert::records_and_secrets(batch));
        loop {
            let step: Vec<Statement> =
                statements.by_ref().take(STATEMENTS_A_STEP_MAX).collect::<Result<_, _>>()?;
            if step.is_empty() {
                return Ok(());
            }
            self.session.run(step).await?;
        }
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

    fn is_distant(&self) -> bool {
        self.is_distant
    }

    async fn read_since(&mut self, after: Offset, limit: usize) -> Result<Vec<StoredEvent>, StoreError> {
        let Some(statement) = read::page(after, self.initial_head.offset, limit)? else {
            return Ok(Vec::new());
        };
        let prefetched = &mut self.prefetched_events;
        if let Some(first) = prefetched.iter().position(|event| Some(event.offset) == after.plus(1)) {
            let end = prefetched.len().min(first.saturating_add(limit));
            return Ok(prefetched.drain(..end).skip(first).collect());
        }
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
        if self.has_one_batch && self.staging.wrote() {
            return Err(StoreError::Refused("this append takes only one batch".into()));
        }
        if self.has_one_batch && whole_batch::fits(batch) {
            self.deferred = Some(self.as_last_write(batch)?);
        } else {
            self.write_in_steps(batch).await?;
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
        let move_head =
            if head == self.initial_head { LastWrite::Nothing } else { LastWrite::MoveHead(head) };
        self.session.commit(self.deferred.unwrap_or(move_head)).await?;
        Ok(head)
    }

    async fn rollback(self: Box<Self>) -> Result<(), StoreError> {
        self.session.rollback().await
    }
}
