//! Makes one batch durable, publishes it, and answers its callers.
//!
//! On a store behind a network, the batch is first decided on the published policy, and appended in one round trip
//! that succeeds only if the head has not moved. Otherwise the batch is decided under the lock on the head, where it
//! can't lose against other servers. That takes these requests:
//! 1. the lock on the head, which waits for the batches of other servers;
//! 2. the events that other servers appended, if there are any;
//! 3. the idempotency records of all commands that have a key; for each undo, the events since it read the log;
//! 4. the write of all events, idempotency records and secrets;
//! 5. the commit. If it fails, one more lock, read and commit find out the outcome.

use super::{
    batch::StagedBatch,
    failure::BatchError,
    follow,
    head_lock::{lock_head, wait_for_store},
    pending::Pending,
};
use crate::{boot_time::BootInstant, engine_state::EngineState};
use charter_events::{Head, Offset};
use charter_store::{Append, ConditionalAppend, StoreError, causes};
use std::{
    sync::Arc,
    time::{Duration, Instant},
};
use tracing::Instrument;

/// A conditional append holds no lock on its way. Without a deadline, a server that was paused could append a command
/// long after the permission of its caller has expired.
const CONDITIONAL_APPEND_MICROS_MAX: i64 = 2_000_000;
/// A distant server holds the lock for a whole round trip. The more other servers write, the longer it stays away
/// afterwards, and the more of its own commands share its next turn.
const DISTANT_REST_PER_MISSED_EVENT: Duration = Duration::from_millis(25);
const DISTANT_REST_MAX: Duration = Duration::from_secs(1);

/// Does nothing in the product. In a test, it is a place to wait or fail.
macro_rules! step {
    ($inner:expr, $point:ident) => {
        #[cfg(feature = "failpoints")]
        if crate::failpoints::run_hook($inner.config.hooks.as_deref(), crate::failpoints::Point::$point).await
            != crate::failpoints::Outcome::Continue
        {
            return Err(BatchError::Injected);
        }
    };
}

/// A transaction that has ended, and whose commands are answered.
pub(super) struct Completed {
    /// The published policy has everything that the log had at this time.
    pub(super) as_of: BootInstant,
    pub(super) commands: usize,
    /// How long the writer should leave the lock to other servers.
    pub(super) rest: Duration,
}

pub(super) struct Transaction<'a> {
    inner: &'a Arc<EngineState>,
    pending: &'a mut Pending,
    started_at: Instant,
    as_of: BootInstant,
    rest: Duration,
}

impl<'a> Transaction<'a> {
    pub(super) fn new(inner: &'a Arc<EngineState>, pending: &'a mut Pending) -> Self {
        Self { inner, pending, started_at: Instant::now(), as_of: BootInstant::now(), rest: Duration::ZERO }
    }

    /// After an error, no command is answered yet.
    pub(super) async fn run(mut self) -> Result<Completed, BatchError> {
        let inner = self.inner;
        // Refresh the list of running servers before locking the head, because any wait under the lock would block the
        // other servers' writes.
        inner.servers.refresh(inner.store.as_ref(), &inner.config, inner.time()).await;
        step!(inner, Lock);
        let mut stage = if let Some(stage) = self.append_conditionally().await? {
            stage
        } else {
            let append = self.lock().await?;
            self.append_under_lock(append).await?
        };
        if !stage.writes_nothing() {
            metrics::histogram!("charter_append_seconds").record(self.started_at.elapsed());
        }
        step!(inner, Publish);
        stage.publish(inner);
        step!(inner, Reply);
        let taken = self.pending.waiting.len();
        stage.answer(&mut self.pending.waiting);
        Ok(Completed { as_of: self.as_of, commands: taken - self.pending.waiting.len(), rest: self.rest })
    }

    /// Returns the durable batch, or `None` if nothing was written.
    async fn append_conditionally(&mut self) -> Result<Option<StagedBatch>, BatchError> {
        let inner = self.inner;
        if !inner.store.appends_conditionally()
            || self.pending.is_contended
            || inner.health.is_store_suspect()
        {
            return Ok(None);
        }
        let deadline = inner.time().saturating_add_micros(CONDITIONAL_APPEND_MICROS_MAX);
        let state = inner.published.load();
        let mut stage = StagedBatch::new(inner, &state);
        if !stage.decide_in_memory(inner, &self.pending.waiting) {
            return Ok(None);
        }
        let span = stage.append_span(&self.pending.waiting);
        self.announce(&mut stage);
        let append = inner.store.append_if_head(state.head, &stage.batch, deadline);
        match wait_for_store(inner, self.started_at, append).instrument(span).await {
            Ok(ConditionalAppend::Committed) => Ok(Some(stage)),
            Ok(ConditionalAppend::Declined) => Ok(None),
            Err(failed) => {
                if let BatchError::Store(error) = &failed {
                    tracing::warn!(error = %causes(error), "a commit reported an error: the log shows its outcome");
                }
                self.settle(stage, state.head).await.map(Some).map_err(|failed| failed.into_unknown(inner))
            }
        }
    }

    /// Completes a conditional append whose outcome is unknown. If the log lacks the batch, the request may still be
    /// under way, and is harmless only once the head has moved.
    async fn settle(&mut self, stage: StagedBatch, expected: Head) -> Result<StagedBatch, BatchError> {
        let mut append = self.lock().await?;
        if is_in_log(append.as_mut(), &stage.head()).await? {
            // Commit without any events, to wait for replication. PostgreSQL shows a commit even if its wait for a
            // standby was interrupted, so the batch may be visible without being durable.
            append.commit().await?;
            return Ok(stage);
        }
        let stage = self.append_under_lock(append).await?;
        if stage.head() == expected { Err(BatchError::Unknown) } else { Ok(stage) }
    }

    async fn lock(&mut self) -> Result<Box<dyn Append>, BatchError> {
        let version = self.inner.published.version();
        let append = lock_head(self.inner, self.pending.idempotency_keys(), self.started_at).await?;
        let missed =
            u32::try_from(append.head().offset.get().saturating_sub(version.get())).unwrap_or(u32::MAX);
        self.pending.is_contended = missed > 0;
        if append.is_distant() {
            self.rest = DISTANT_REST_PER_MISSED_EVENT.saturating_mul(missed).min(DISTANT_REST_MAX);
        }
        Ok(append)
    }

    /// Returns the durable batch.
    async fn append_under_lock(&mut self, mut append: Box<dyn Append>) -> Result<StagedBatch, BatchError> {
        let inner = self.inner;
        self.as_of = BootInstant::now();
        let state = follow::catch_up(inner, append.as_mut()).await?;
        // Add the commands that arrived during the wait for the lock to this batch. Otherwise they would have to wait
        // for the other servers' writes a second time.
        if inner.config.follow_every.is_some() && !append.is_distant() {
            self.pending.fill_batch(inner);
        }
        step!(inner, Decide);
        append.preload_idempotency_records(&self.pending.idempotency_keys()).await?;
        let mut stage = StagedBatch::new(inner, &state);
        stage.decide_under_lock(inner, append.as_mut(), &mut self.pending.waiting).await?;
        step!(inner, Append);
        if !stage.writes_nothing() {
            let span = stage.append_span(&self.pending.waiting);
            append.write(&stage.batch).instrument(span.clone()).await?;
            self.announce(&mut stage);
            commit(inner, append, (stage.events() > 0).then(|| stage.head())).instrument(span).await?;
        } else if stage.acknowledges() {
            // Commit although there is nothing to write, to wait until earlier commits are durable. The reply relies on
            // those commits, and a commit that reported an error may be visible without being durable.
            append.commit().await?;
        } else {
            append.rollback().await?;
        }
        Ok(stage)
    }

    /// The last step before a commit.
    fn announce(&mut self, stage: &mut StagedBatch) {
        self.inner.log_follower.expect_from_writer(stage.head());
        #[cfg(feature = "failpoints")]
        stage.apply_seeded_bug(self.inner, &mut self.pending.waiting);
    }
}

/// Makes the batch durable. An error of a commit says nothing about its outcome. The log shows it, if the batch has
/// events (`staged` is its head then). A batch with only idempotency records leaves no trace in the log, but repeating
/// its requests is harmless.
async fn commit(
    inner: &Arc<EngineState>,
    append: Box<dyn Append>,
    staged: Option<Head>,
) -> Result<(), BatchError> {
    #[cfg(feature = "failpoints")]
    let result =
        match crate::failpoints::run_hook(inner.config.hooks.as_deref(), crate::failpoints::Point::Commit)
            .await
        {
            crate::failpoints::Outcome::Continue => append.commit().await,
            crate::failpoints::Outcome::Fail => {
                append.rollback().await?;
                Err(StoreError::Unavailable { what: "a test wanted it so", source: None })
            }
            crate::failpoints::Outcome::FailAfter => {
                append.commit().await?;
                Err(StoreError::Unavailable { what: "a test wanted it so", source: None })
            }
        };
    #[cfg(not(feature = "failpoints"))]
    let result = append.commit().await;
    match (result, staged) {
        (Ok(_), _) => Ok(()),
        (Err(error), None) => Err(BatchError::Store(error)),
        (Err(error), Some(staged)) => match is_committed(inner, &staged).await {
            Ok(true) => {
                tracing::warn!(error = %causes(&error), "a commit reported an error, but took effect");
                Ok(())
            }
            Ok(false) => Err(BatchError::Store(error)),
            Err(_) => Err(BatchError::Unknown),
        },
    }
}

/// Whether a batch that ends with this head is durable, for a commit whose outcome is unknown. The head is locked for
/// this: then the transaction of the batch has ended, so a no is final. Other servers may have appended since.
async fn is_committed(inner: &EngineState, staged: &Head) -> Result<bool, BatchError> {
    let mut append = lock_head(inner, Vec::new(), Instant::now()).await?;
    let is_in_log = is_in_log(append.as_mut(), staged).await?;
    if is_in_log {
        // Commit without any events, to wait for replication. PostgreSQL shows a commit even if its wait for a standby
        // was interrupted, so the batch may be visible without being durable.
        append.commit().await?;
    } else {
        append.rollback().await?;
    }
    Ok(is_in_log)
}

async fn is_in_log(append: &mut dyn Append, staged: &Head) -> Result<bool, StoreError> {
    let before = Offset::new(staged.offset.get().saturating_sub(1)).unwrap_or(Offset::ZERO);
    let events = append.read_since(before, 1).await?;
    Ok(events.first().is_some_and(|event| event.offset == staged.offset && event.hash == staged.hash))
}
