//! The port of the log: reading it, and appending to it while holding a lock on its head.
//!
//! Must not know what the events mean. Offsets have no gaps, because an append either holds the head's lock from before
//! its first decision, or takes effect only if the head is still the one that it was decided on.

use crate::{
    chain::Verifier,
    error::{Fault, FaultKind, StoreError},
    limits::{BATCH_EVENTS_MAX, BATCH_IDEMPOTENCY_RECORDS_MAX, IDEMPOTENCY_KEY_BYTES_MAX, READ_EVENTS_MAX},
    secrets::SecretWrite,
};
use async_trait::async_trait;
use charter_events::{CommandId, Hash, Head, LogId, Offset, StoredEvent, Timestamp};
use uuid::Uuid;

/// A log of events.
///
/// A reader sees everything that was committed before its call began, in offset order and without gaps. It sees each
/// commit completely or not at all. A reader that polls `read(after = last)` never misses an event.
#[async_trait]
pub trait LogStore: Send + Sync {
    /// Returns the head of the log as of the last commit.
    ///
    /// # Errors
    /// [`StoreError::Unavailable`]; [`StoreError::Damaged`] if the head can't be read.
    async fn head(&self) -> Result<Head, StoreError>;

    /// Returns the events after an offset, ascending: at most `limit`, at most
    /// [`READ_EVENTS_MAX`](crate::READ_EVENTS_MAX) and about [`READ_PAYLOAD_BYTES_MAX`](crate::READ_PAYLOAD_BYTES_MAX).
    /// An empty page, and nothing else, means that the log ends here. With a `limit` of 0 the page is always empty.
    ///
    /// The chain is not verified here. If a row can't be decoded, the page ends before it. If it is the first row of
    /// the page, the call fails.
    ///
    /// # Errors
    /// [`StoreError::Damaged`] with the offset of the first row that can't be read; [`StoreError::Unavailable`].
    async fn read(&self, after: Offset, limit: usize) -> Result<Vec<StoredEvent>, StoreError>;

    /// Returns the hashes of the events after an offset, the same that [`LogStore::read`] returns with the events: at
    /// most `limit`, at most [`READ_HASHES_MAX`](crate::READ_HASHES_MAX). The first belongs to the next offset. They
    /// are returned as stored: neither the chain nor the records are verified.
    ///
    /// # Errors
    /// [`StoreError::Damaged`] with the first offset that is missing or can't be read; [`StoreError::Unavailable`].
    async fn hashes(&self, after: Offset, limit: usize) -> Result<Vec<Hash>, StoreError> {
        let page = self.read(after, limit.min(READ_EVENTS_MAX)).await?;
        consecutive_hashes(after, page.into_iter().map(|event| Ok((event.offset, event.hash))))
    }

    /// Locks the head and begins an append; waits while another append holds the lock. Dropping the append, or this
    /// future, rolls back and releases the lock.
    ///
    /// # Errors
    /// [`StoreError::ReadOnly`], [`StoreError::Unavailable`], [`StoreError::Damaged`], [`StoreError::Closed`].
    async fn append(&self) -> Result<Box<dyn Append>, StoreError>;

    /// As [`LogStore::append`], for a caller that writes at most one batch and says beforehand what it will read. A
    /// store behind a network then needs fewer round trips while it holds the lock. It may report the errors of the
    /// write only at the commit.
    ///
    /// # Errors
    /// As [`LogStore::append`].
    async fn append_one_batch(&self, _reads: &ReadAhead) -> Result<Box<dyn Append>, StoreError> {
        self.append().await
    }

    /// Whether [`LogStore::append_if_head`] is worth trying.
    fn appends_conditionally(&self) -> bool {
        false
    }

    /// Commits a batch with events in one step, if the log still ends at `expected` and none of the batch's idempotency
    /// keys has a record. A request that reaches the store after `deadline`, by the store's clock, has no effect.
    ///
    /// # Errors
    /// Any error means that it is **not known** whether the batch is durable. The request may even be under way still,
    /// until the head moves or the deadline passes.
    async fn append_if_head(
        &self,
        _expected: Head,
        _batch: &Batch,
        _deadline: Timestamp,
    ) -> Result<ConditionalAppend, StoreError> {
        Ok(ConditionalAppend::Declined)
    }

    /// Returns the record of an idempotency key, if there is one that was not deleted yet.
    ///
    /// # Errors
    /// [`StoreError::Unavailable`], [`StoreError::Damaged`].
    async fn idempotency_record(&self, key: &IdempotencyKey)
    -> Result<Option<IdempotencyRecord>, StoreError>;

    /// Deletes idempotency records that are older than a time, at most [`DELETE_ROWS_MAX`](crate::DELETE_ROWS_MAX) a
    /// call, and returns how many. The caller has to make sure that records are retained for at least 24 hours.
    ///
    /// # Errors
    /// As [`LogStore::append`].
    async fn delete_idempotency_records_before(&self, time: Timestamp) -> Result<usize, StoreError>;

    /// Gives an empty log the id of another log, whose events are imported next.
    ///
    /// # Errors
    /// [`StoreError::Refused`] if the log has events or the store does not support it; otherwise as
    /// [`LogStore::append`].
    async fn adopt_log_id(&self, _log_id: LogId) -> Result<(), StoreError> {
        Err(refused("the id of this log can't be changed"))
    }

    /// Returns the bytes that a database server uses for this store. A store in local files returns `None`.
    ///
    /// # Errors
    /// [`StoreError::Unavailable`].
    async fn database_bytes(&self) -> Result<Option<u64>, StoreError> {
        Ok(None)
    }
}

/// The result of [`LogStore::append_if_head`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ConditionalAppend {
    /// The batch is durable, and so are all earlier commits.
    Committed,
    /// Nothing was written, for whatever reason. An append under the lock finds out why.
    Declined,
}

/// What a caller will read once the head is locked.
#[derive(Debug, Clone)]
pub struct ReadAhead {
    /// The last event that the caller has.
    pub events_after: Offset,
    pub keys: Vec<IdempotencyKey>,
}

/// Collects the hashes of rows that should have the consecutive offsets after `after`. A row that is missing or
/// unreadable ends the page. If it is the first one, the call fails.
///
/// # Errors
/// [`StoreError::Damaged`].
pub fn consecutive_hashes(
    after: Offset,
    rows: impl Iterator<Item = Result<(Offset, Hash), StoreError>>,
) -> Result<Vec<Hash>, StoreError> {
    let mut at = after;
    let mut hashes = Vec::new();
    for row in rows {
        let next = at.plus(1).unwrap_or(Offset::MAX);
        match row {
            Ok((offset, hash)) if offset == next => hashes.push(hash),
            _ if !hashes.is_empty() => break,
            Ok(_) => return Err(Fault::new(next, FaultKind::Missing).into()),
            Err(error) => return Err(error),
        }
        at = next;
    }
    Ok(hashes)
}

/// An append: a transaction that holds the head's lock.
///
/// Nothing is visible to others, and nothing is durable, before [`Append::commit`] returns. Dropping an append, or
/// cancelling one of its futures and then dropping it, rolls everything back and leaves no gap. After [`Append::write`]
/// failed, an append can only be rolled back.
#[async_trait]
pub trait Append: Send {
    /// The head of the log, including what this append has written so far.
    fn head(&self) -> Head;

    /// Whether the store is so far away that each further read makes other writers wait noticeably.
    fn is_distant(&self) -> bool {
        false
    }

    /// Returns events after an offset as [`LogStore::read`] does, up to the head at which this append began.
    ///
    /// # Errors
    /// As [`LogStore::read`].
    async fn read_since(&mut self, after: Offset, limit: usize) -> Result<Vec<StoredEvent>, StoreError>;

    /// Returns the record of an idempotency key, if it was committed before this append began.
    ///
    /// # Errors
    /// [`StoreError::Unavailable`].
    async fn idempotency_record(
        &mut self,
        key: &IdempotencyKey,
    ) -> Result<Option<IdempotencyRecord>, StoreError>;

    /// Announces keys for [`Append::idempotency_record`], whose results it does not change. A store behind a network
    /// reads them all at once, because every other writer waits for each of its requests.
    ///
    /// # Errors
    /// As [`Append::idempotency_record`].
    async fn preload_idempotency_records(&mut self, _keys: &[IdempotencyKey]) -> Result<(), StoreError> {
        Ok(())
    }

    /// Stages events, idempotency records and changes of secrets. May be called repeatedly: the next batch continues
    /// this one. Events must continue the head: offset, link, hash, time and index in their command are checked.
    ///
    /// # Errors
    /// [`StoreError::HeadMoved`] if the batch continues another offset; [`StoreError::Refused`] for what could never be
    /// stored (a batch over its limits, a broken chain, a second record for an idempotency key, a replaced user key);
    /// [`StoreError::Full`], [`StoreError::Unavailable`], [`StoreError::Damaged`].
    async fn write(&mut self, batch: &Batch) -> Result<(), StoreError>;

    /// Makes everything durable, then visible, and returns the new head. All earlier commits are durable then too, even
    /// those that reported an error, and even if this append wrote nothing. The commit is refused while the last
    /// command lacks events.
    ///
    /// # Errors
    /// Any error means that it is **not known** whether the append is durable. The caller discards what it staged and
    /// learns the truth from the head of the next append. A retry with the same idempotency key is safe.
    async fn commit(self: Box<Self>) -> Result<Head, StoreError>;

    /// Rolls everything back and releases the lock before it returns.
    ///
    /// # Errors
    /// [`StoreError::Unavailable`]; the append is rolled back all the same.
    async fn rollback(self: Box<Self>) -> Result<(), StoreError>;
}

/// What one call of [`Append::write`] stages.
#[derive(Debug, Default, Clone)]
pub struct Batch {
    /// Events that continue the head.
    pub events: Vec<StoredEvent>,
    /// Idempotency records to store.
    pub idempotency_records: Vec<IdempotencyRecord>,
    /// Changes of secrets, in order.
    pub secrets: Vec<SecretWrite>,
}

/// Identifies a repeated request: the caller, and the key that the caller chose.
#[derive(Debug, Clone, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct IdempotencyKey {
    /// The caller that chose the key, so that no caller can read another's results. At most 255 bytes.
    pub caller: String,
    /// The key as the caller sent it. At most 255 bytes.
    pub key: String,
}

/// The stored result of a command. A repeated request gets it again.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct IdempotencyRecord {
    /// The key by which the record is found.
    pub key: IdempotencyKey,
    /// Hash of the request: a different request with the same key is refused.
    pub request_hash: Hash,
    pub command_id: CommandId,
    /// The first event's offset, or the policy version when the command changed nothing.
    pub first: Offset,
    /// The last event's offset, or the policy version when the command changed nothing.
    pub last: Offset,
    /// The id of the main resource that the command created.
    pub created_id: Option<Uuid>,
    /// Whether the response contained a secret, which is shown only once.
    pub has_secret: bool,
    /// When the command was executed.
    pub at: Timestamp,
}

/// The state of an append in progress. It checks each batch, so that every store refuses the same ones. It does no
/// input or output: the adapter writes.
#[derive(Debug)]
pub struct Staging {
    verifier: Verifier,
    state: State,
    wrote: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum State {
    /// All accepted batches were written.
    Written,
    /// A batch was accepted and may not be written: a cancelled or failed write stays in this state.
    Writing,
}

impl Staging {
    /// Starts an append at a head. Commands are committed completely, so the next event begins one.
    pub const fn new(head: Head) -> Self {
        Self { verifier: Verifier::between_commands(head), state: State::Written, wrote: false }
    }

    /// The head, including the batches accepted so far.
    pub const fn head(&self) -> Head {
        self.verifier.head()
    }

    /// Whether any batch was written.
    pub const fn wrote(&self) -> bool {
        self.wrote
    }

    /// Checks a batch against the head and the limits, and advances the head. Until [`Staging::mark_written`] is called
    /// the append can only be rolled back, so a write that fails or is cancelled is never committed.
    ///
    /// # Errors
    /// See [`Append::write`].
    pub fn accept(&mut self, batch: &Batch) -> Result<(), StoreError> {
        self.check_usable()?;
        self.state = State::Writing;
        self.check(batch)
    }

    /// Records that the last accepted batch was written.
    pub const fn mark_written(&mut self) {
        self.state = State::Written;
        self.wrote = true;
    }

    /// Checks that the append may be committed.
    ///
    /// # Errors
    /// [`StoreError::Refused`] after a failed write, or if the last command lacks events.
    pub fn check_committable(&self) -> Result<(), StoreError> {
        self.check_usable()?;
        if self.verifier.within_command() {
            return Err(refused("the last command is not complete"));
        }
        Ok(())
    }

    fn check_usable(&self) -> Result<(), StoreError> {
        match self.state {
            State::Written => Ok(()),
            State::Writing => Err(refused("an earlier write of this append failed")),
        }
    }

    fn check(&mut self, batch: &Batch) -> Result<(), StoreError> {
        for (count, limit, what) in [
            (batch.events.len(), BATCH_EVENTS_MAX, "events"),
            (batch.idempotency_records.len(), BATCH_IDEMPOTENCY_RECORDS_MAX, "answers"),
        ] {
            if count > limit {
                return Err(refused(format!("a batch has {count} {what}, and the limit is {limit}")));
            }
        }
        let head = self.verifier.head();
        if let Some(first) = batch.events.first()
            && (head.offset.plus(1) != Some(first.offset) || first.prev_hash != head.hash)
        {
            let continues = Offset::new(first.offset.get().saturating_sub(1)).unwrap_or(Offset::ZERO);
            return Err(StoreError::HeadMoved { head: head.offset, continues });
        }
        for event in &batch.events {
            crate::chain::check_limits(event).map_err(|e| refused(e.to_string()))?;
            self.verifier
                .next(event)
                .map_err(|Fault { offset, what }| refused(format!("offset {offset}: {what}")))?;
        }
        crate::secrets::check_writes(&batch.secrets)?;
        batch
            .idempotency_records
            .iter()
            .try_for_each(|record| check_record(record, self.verifier.head().offset))
    }
}

fn check_record(record: &IdempotencyRecord, last: Offset) -> Result<(), StoreError> {
    let key = &record.key;
    if key.caller.len() > IDEMPOTENCY_KEY_BYTES_MAX || key.key.len() > IDEMPOTENCY_KEY_BYTES_MAX {
        return Err(refused(format!("a part of an idempotency key over {IDEMPOTENCY_KEY_BYTES_MAX} bytes")));
    }
    if record.first > record.last || record.last > last {
        return Err(refused("an idempotency record names events that do not exist"));
    }
    Ok(())
}

fn refused(why: impl Into<String>) -> StoreError {
    StoreError::Refused(why.into())
}
