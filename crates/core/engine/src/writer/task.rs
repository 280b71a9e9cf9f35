//! The task that writes: takes commands from the queue, locks the head, decides the batch, commits, publishes, answers.

use super::{
    batch::{StagedBatch, idempotency_key},
    follow,
};
use crate::{
    boot_time::BootInstant,
    command_queue::{Job, Jobs, WriterMessage},
    engine_state::EngineState,
    error::CommandError,
    health::NotReady,
    load::LoadError,
};
use charter_events::{Head, Offset};
use charter_store::{Append, StoreError, causes};
use std::{
    collections::VecDeque,
    pin::pin,
    sync::Arc,
    time::{Duration, Instant},
};
use tokio::{sync::oneshot, time::timeout};
use tracing::Instrument;

/// After this many events the transaction is committed, even if more commands wait.
const TRANSACTION_EVENTS_MAX: usize = 10_000;
/// The same for changes of secrets. One command may add the keys of 1,000 users, and a store refuses too many.
const TRANSACTION_SECRETS_MAX: usize = charter_store::SECRET_WRITES_MAX / 2;
/// How often the writer checks whether the store still answers, while it waits for the lock on the head.
const LOCK_CHECK_INTERVAL: Duration = Duration::from_millis(500);
/// The timer can wait no less.
const REST_MIN: Duration = Duration::from_millis(1);

pub(super) enum BatchError {
    Store(StoreError),
    Load(LoadError),
    /// Other servers hold the lock on the head for too long. The store answers, so it has not failed.
    Locked,
    /// The commit reported an error, and its outcome can't be found out.
    Unknown,
    #[cfg(feature = "failpoints")]
    Injected,
}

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

impl From<StoreError> for BatchError {
    fn from(error: StoreError) -> Self {
        Self::Store(error)
    }
}

impl From<LoadError> for BatchError {
    fn from(error: LoadError) -> Self {
        Self::Load(error)
    }
}

/// Marks this server as not ready if the writer's task panics.
struct PanicGuard {
    inner: Arc<EngineState>,
    has_returned: bool,
}

impl Drop for PanicGuard {
    fn drop(&mut self) {
        if !self.has_returned {
            self.inner.health.fail(NotReady::WriterEnded);
        }
    }
}

/// Writes until the server stops, then completes what is queued.
pub(crate) async fn run(inner: Arc<EngineState>, jobs: Jobs) {
    let mut guard = PanicGuard { inner: Arc::clone(&inner), has_returned: false };
    process_queue(&inner, jobs).await;
    guard.has_returned = true;
}

/// The queue, and the messages that were taken from it.
struct Pending {
    jobs: Jobs,
    waiting: VecDeque<Job>,
    catch_up_requests: Vec<oneshot::Sender<()>>,
}

impl Pending {
    fn push(&mut self, message: WriterMessage) {
        match message {
            WriterMessage::Command(job) => self.waiting.push_back(*job),
            WriterMessage::CatchUp(reply) => self.catch_up_requests.push(reply),
        }
    }

    /// Takes messages from the queue until a batch is full.
    fn fill_batch(&mut self, inner: &EngineState) {
        while self.waiting.len() < inner.config.batch_commands_max {
            let Ok(message) = self.jobs.try_recv() else { break };
            self.push(message);
        }
        #[expect(clippy::cast_precision_loss, reason = "a gauge is a float; a queue is short")]
        metrics::gauge!("charter_writer_queue_depth").set(self.jobs.len() as f64);
    }

    /// Catches up if a caller has requested it.
    async fn catch_up(&mut self, inner: &Arc<EngineState>) {
        if self.catch_up_requests.is_empty() {
            return;
        }
        catch_up(inner).await;
        for reply in self.catch_up_requests.drain(..) {
            let _ = reply.send(());
        }
    }
}

async fn process_queue(inner: &Arc<EngineState>, jobs: Jobs) {
    let mut pending = Pending { jobs, waiting: VecDeque::new(), catch_up_requests: Vec::new() };
    loop {
        if pending.waiting.is_empty() {
            tokio::select! {
                job = pending.jobs.recv() => match job {
                    Some(message) => pending.push(message),
                    None => return,
                },
                () = inner.stop.cancelled(), if !pending.jobs.is_closed() => pending.jobs.close(),
                () = inner.log_follower.head_check_requested.notified() => catch_up(inner).await,
            }
            pending.catch_up(inner).await;
            if pending.waiting.is_empty() {
                continue;
            }
        }
        pending.fill_batch(inner);
        let replaced = inner.published.policy();
        let commands = write_batch(inner, &mut pending).await;
        // Freeing what a command has copied takes about as long as to apply it, so the responses go first.
        if pending.waiting.is_empty() && pending.jobs.is_empty() {
            tokio::task::yield_now().await;
        }
        drop(replaced);
        pending.catch_up(inner).await;
        rest(inner, commands).await;
    }
}

/// Gives a reader that is far behind time for the commands that were just answered. The head is not locked meanwhile.
async fn rest(inner: &EngineState, commands: usize) {
    let delay = inner.backpressure.command_delay(inner.published.version());
    let rest = delay.saturating_mul(u32::try_from(commands).unwrap_or(u32::MAX));
    if rest >= REST_MIN {
        inner.stop.run_until_cancelled(tokio::time::sleep(rest)).await;
    }
}

/// Locks the head, reads what is missing and writes nothing. Only after this does a store that failed count as working
/// again.
async fn catch_up(inner: &Arc<EngineState>) {
    if inner.health.write_blocker().is_some() {
        return;
    }
    let caught_up = async {
        let mut append = lock_head(inner).await?;
        let as_of = BootInstant::now();
        follow::catch_up(inner, append.as_mut()).await?;
        append.rollback().await?;
        Ok::<BootInstant, BatchError>(as_of)
    };
    match caught_up.await {
        Ok(as_of) => record_store_contact(inner, as_of),
        Err(failed) => drop(report_failure(inner, &failed)),
    }
}

/// The store has returned its head while that was locked.
fn record_store_contact(inner: &EngineState, as_of: BootInstant) {
    inner.health.clear_store_failure();
    inner.connectivity.record_contact(as_of);
    inner.log_follower.set_outcome_unknown(false);
}

/// Locks the head, with a timeout: other servers may hold the lock, or the store may hang.
pub(super) async fn lock_head(inner: &EngineState) -> Result<Box<dyn Append>, BatchError> {
    let started_at = Instant::now();
    loop {
        let requested_at = Instant::now();
        match try_lock_head(inner, started_at).await {
            // The store has a shorter timeout for the lock. It stopped waiting, but still answers polls.
            Err(BatchError::Store(StoreError::Unavailable { .. }))
                if is_lock_contention(inner, requested_at) =>
            {
                if started_at.elapsed() >= inner.config.lock_wait {
                    return Err(BatchError::Locked);
                }
            }
            result => return result,
        }
    }
}

async fn try_lock_head(inner: &EngineState, started_at: Instant) -> Result<Box<dyn Append>, BatchError> {
    let mut append = pin!(inner.store.append());
    loop {
        match timeout(LOCK_CHECK_INTERVAL, append.as_mut()).await {
            Ok(result) => return Ok(result?),
            Err(_) if inner.connectivity.is_failing() => {
                let error = StoreError::Unavailable { what: "locking the head", source: None };
                return Err(BatchError::Store(error));
            }
            Err(_) if started_at.elapsed() >= inner.config.lock_wait => return Err(BatchError::Locked),
            Err(_) => {}
        }
    }
}

/// Whether a store that did not give the lock is still available: it waited for the lock, and polls are answered.
fn is_lock_contention(inner: &EngineState, requested_at: Instant) -> bool {
    let polls = inner.config.follow_every.is_some() && inner.connectivity.unavailable_for().is_none();
    polls && requested_at.elapsed() >= LOCK_CHECK_INTERVAL
}

/// A transaction that has ended, and whose commands are answered.
struct Completed {
    /// When the head was locked.
    as_of: BootInstant,
    commands: usize,
}

/// Runs one transaction, and answers every command in it. Returns their number, or 0 if it failed.
async fn write_batch(inner: &Arc<EngineState>, pending: &mut Pending) -> usize {
    if let Some(reason) = inner.write_blocker() {
        reject_all(&mut pending.waiting, reason.reason());
        return 0;
    }
    let mut stage = None;
    match transaction(inner, pending, &mut stage).await {
        Ok(Completed { as_of, commands }) => {
            record_store_contact(inner, as_of);
            commands
        }
        Err(failed) => {
            let reason = report_failure(inner, &failed);
            if let Some(stage) = stage {
                stage.reply_unavailable(reason);
            }
            reject_all(&mut pending.waiting, reason);
            0
        }
    }
}

/// Logs a failure and updates the readiness. Returns the reason for the callers.
fn report_failure(inner: &EngineState, failed: &BatchError) -> &'static str {
    match failed {
        BatchError::Store(StoreError::Damaged(fault)) => {
            inner.health.fail(NotReady::Damaged { offset: fault.offset });
            "the log is damaged"
        }
        BatchError::Store(error) => {
            tracing::error!(error = %causes(&error), code = error.code(), "the database did not accept a write");
            // A refused batch says nothing about whether the store can be reached.
            if !matches!(error, StoreError::Refused(_) | StoreError::HeadMoved { .. }) {
                mark_store_unavailable(inner);
            }
            "the database did not accept the change"
        }
        BatchError::Load(error) => {
            let reason = error.not_ready();
            tracing::error!(error = %causes(&error), "events of other servers can't be read");
            inner.health.fail(reason);
            reason.reason()
        }
        BatchError::Locked => {
            tracing::warn!(waited = ?inner.config.lock_wait, "other servers held the lock on the log for too long");
            metrics::counter!("charter_lock_timeouts_total").increment(1);
            "other servers are writing: try again"
        }
        BatchError::Unknown => {
            inner.log_follower.set_outcome_unknown(true);
            mark_store_unavailable(inner);
            "it is unknown whether the change took effect: check before you repeat it"
        }
        #[cfg(feature = "failpoints")]
        BatchError::Injected => "a test wanted it so",
    }
}

/// A server that polls learns from that whether it is behind. Another one has only this sign.
fn mark_store_unavailable(inner: &EngineState) {
    inner.health.fail(NotReady::StoreUnavailable);
    if inner.config.follow_every.is_none() {
        inner.connectivity.record_failure();
    }
}

fn reject_all(waiting: &mut VecDeque<Job>, reason: &'static str) {
    for job in waiting.drain(..) {
        metrics::counter!("charter_commands_total", "outcome" => "unavailable").increment(1);
        let _ = job.reply.send(Err(CommandError::Unavailable { reason }));
    }
}

async fn transaction(
    inner: &Arc<EngineState>,
    pending: &mut Pending,
    slot: &mut Option<StagedBatch>,
) -> Result<Completed, BatchError> {
    let started_at = Instant::now();
    // Before the head is locked, because a server that holds the lock must not wait for anything else.
    inner.servers.refresh(inner.store.as_ref(), &inner.config, inner.time()).await;
    step!(inner, Lock);
    let mut append = lock_head(inner).await?;
    let as_of = BootInstant::now();
    let state = follow::catch_up(inner, append.as_mut()).await?;
    // What came while other servers had the lock would otherwise wait for all of them again.
    if inner.config.follow_every.is_some() {
        pending.fill_batch(inner);
    }
    let waiting = &mut pending.waiting;
    let taken = waiting.len();
    step!(inner, Decide);
    let keys: Vec<_> =
        waiting.iter().filter_map(|job| idempotency_key(job.work.caller(), job.work.meta())).collect();
    append.preload_idempotency_records(&keys).await?;
    let stage = slot.insert(StagedBatch::new(inner, &state));
    while let Some(job) = waiting.pop_front() {
        stage.process(inner, append.as_mut(), job).await?;
        // The commands so far are answered first, instead of waiting for a costly command behind them.
        let is_next_costly = waiting.front().is_some_and(|next| next.costly_turn.is_some());
        if is_next_costly
            || stage.events() >= TRANSACTION_EVENTS_MAX
            || stage.batch.secrets.len() >= TRANSACTION_SECRETS_MAX
        {
            break;
        }
    }
    step!(inner, Append);
    if stage.writes_nothing() {
        if stage.acknowledges() {
            // The answer rests on earlier commits. One that reported an error may be visible without being durable.
            append.commit().await?;
        } else {
            append.rollback().await?;
        }
    } else {
        let span = stage.append_span();
        append.write(&stage.batch).instrument(span.clone()).await?;
        let staged = (stage.events() > 0).then(|| stage.head());
        #[cfg(feature = "failpoints")]
        stage.apply_seeded_bug(inner);
        commit(inner, append, staged).instrument(span).await?;
        metrics::histogram!("charter_append_seconds").record(started_at.elapsed());
    }
    step!(inner, Publish);
    stage.publish(inner);
    step!(inner, Reply);
    if let Some(stage) = slot.take() {
        stage.reply_all();
    }
    Ok(Completed { as_of, commands: taken.saturating_sub(waiting.len()) })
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
    let before = Offset::new(staged.offset.get().saturating_sub(1)).unwrap_or(Offset::ZERO);
    let mut append = lock_head(inner).await?;
    let events = append.read_since(before, 1).await?;
    let is_in_log =
        events.first().is_some_and(|event| event.offset == staged.offset && event.hash == staged.hash);
    if is_in_log {
        // A database shows a commit that was interrupted while it waited for a standby. This one waits again.
        append.commit().await?;
    } else {
        append.rollback().await?;
    }
    Ok(is_in_log)
}
