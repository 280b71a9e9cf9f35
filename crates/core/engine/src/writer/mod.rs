//! The path to the log: one queue, one task that writes ([`task`]), one transaction for many commands ([`batch`]).
//!
//! Callers only wait. A queued command is carried out even if its caller stops waiting.
//!
//! A batch has at most 128 commands, and [`transaction`] describes its requests to the store. Besides those, a refusal
//! without the writer reads the head once, and the other servers are notified of commits, without delaying the answers.

mod answers;
mod batch;
mod cost;
mod failure;
mod follow;
mod head_lock;
mod obsolete_secrets;
mod pending;
mod precheck;
mod task;
mod timed_access;
mod transaction;

use crate::{
    TRACES,
    command_queue::{Job, Origin, Work, WriterMessage},
    engine_state::EngineState,
    error::CommandError,
    fair_share::{BlockingError, BlockingPermit, ClientKey},
    preview::PreviewSlot,
    request::{Receipt, Request, RequestMeta},
    store_connectivity::with_timeout,
};
use batch::{decide_at, idempotency_key};
use charter_commands::{Code, CommandEvents, Refusal};
use charter_events::envelope::{REASON_BYTES_MAX, REQUEST_ID_BYTES_MAX};
use charter_policy::{Caller, Policy};
use std::sync::Arc;
use tokio::sync::{mpsc, oneshot};

pub(crate) use precheck::precheck;
pub(crate) use task::run;

/// The longest idempotency key, in bytes.
const IDEMPOTENCY_KEY_BYTES_MAX: usize = 255;

/// Queues a command, and waits for its result. A preview is decided here and not queued.
pub(crate) async fn submit(inner: &Arc<EngineState>, request: Request) -> Result<Receipt, CommandError> {
    require_acceptable(inner, &request.meta)?;
    if let Some(slot) = request.meta.preview.clone() {
        return Err(preview(inner, request, slot).await);
    }
    let costly_turn = precheck(inner, &request).await?;
    for listener in inner.listeners.all() {
        listener.admit(&inner.published.policy(), &request)?;
    }
    enqueue(inner, Work::Command(Box::new(request)), costly_turn).await
}

/// Acknowledges a request that has nothing to change, once the state that it has seen is durable.
pub(crate) async fn acknowledge_unchanged(
    inner: &EngineState,
    caller: Caller,
    meta: RequestMeta,
) -> Result<Receipt, CommandError> {
    require_acceptable(inner, &meta)?;
    if meta.preview.is_some() {
        return Ok(Receipt::without_events(inner.published.version()));
    }
    enqueue(inner, Work::Unchanged(Box::new(Origin { caller, meta })), None).await
}

fn require_acceptable(inner: &EngineState, meta: &RequestMeta) -> Result<(), CommandError> {
    check_meta(meta)?;
    if inner.stop.is_cancelled() {
        return Err(CommandError::Unavailable { reason: "the server is shutting down" });
    }
    match inner.write_blocker() {
        Some(reason) => {
            metrics::counter!("charter_commands_total", "outcome" => "unavailable").increment(1);
            Err(CommandError::Unavailable { reason: reason.reason() })
        }
        None => Ok(()),
    }
}

async fn enqueue(
    inner: &EngineState,
    work: Work,
    costly_turn: Option<BlockingPermit>,
) -> Result<Receipt, CommandError> {
    let (reply, answer) = oneshot::channel();
    let span = tracing::info_span!(target: TRACES, "command", charter.command = work.name());
    let permit = inner
        .queue
        .permits
        .try_acquire(ClientKey::caller(work.caller()), 1)
        .ok_or(CommandError::QueueFull)?;
    let job = Box::new(Job { work, reply, span, permit: Some(permit), costly_turn });
    inner.queue.sender.try_send(WriterMessage::Command(job)).map_err(|error| match error {
        mpsc::error::TrySendError::Full(_) => CommandError::QueueFull,
        mpsc::error::TrySendError::Closed(_) => {
            CommandError::Unavailable { reason: "the server is shutting down" }
        }
    })?;
    answer
        .await
        .unwrap_or(Err(CommandError::Unavailable { reason: "the writer has failed: restart the server" }))
}

/// Makes the writer lock the head and read what is missing, and waits until that was tried. If the queue is full, the
/// writer will do so anyway.
pub(crate) async fn catch_up(inner: &EngineState) {
    let (reply, done) = oneshot::channel();
    if inner.queue.sender.try_send(WriterMessage::CatchUp(reply)).is_ok() {
        let _ = done.await;
    }
}

/// Registers the counters at the start, because a metric that is missing until its first use can't be monitored.
pub(crate) fn register_counters() {
    for outcome in ["accepted", "repeated", "refused", "unavailable"] {
        metrics::counter!("charter_commands_total", "outcome" => outcome).increment(0);
    }
    metrics::counter!("charter_lock_timeouts_total").increment(0);
}

/// Returns the result of an earlier request with the same idempotency key, once that is durable.
pub(crate) async fn earlier_receipt(
    inner: &EngineState,
    caller: &Caller,
    meta: &RequestMeta,
) -> Result<Option<Receipt>, CommandError> {
    let Some(key) = idempotency_key(caller, meta) else { return Ok(None) };
    let record = inner.store.idempotency_record(&key);
    if with_timeout(inner.config.store_wait, "reading an idempotency record", record).await?.is_none() {
        return Ok(None);
    }
    let origin = Origin { caller: caller.clone(), meta: meta.clone() };
    enqueue(inner, Work::Repeated(Box::new(origin)), None).await.map(Some)
}

/// Decides a request on a policy, without writing anything.
pub(crate) fn dry_run(
    inner: &EngineState,
    policy: &Policy,
    request: &Request,
) -> Result<CommandEvents, Refusal> {
    let now = inner.now_of(policy);
    decide_at(inner, policy, request, now)
}

fn check_meta(meta: &RequestMeta) -> Result<(), CommandError> {
    let too_long = |field: &str, maximum: usize| {
        Err(CommandError::Refused(Refusal::for_field(
            Code::LimitExceeded,
            field,
            format!("at most {maximum} bytes"),
        )))
    };
    let byte_len = |text: &Option<String>| text.as_ref().map_or(0, String::len);
    if byte_len(&meta.reason) > REASON_BYTES_MAX {
        return too_long("reason", REASON_BYTES_MAX);
    }
    if byte_len(&meta.request_id) > REQUEST_ID_BYTES_MAX {
        return too_long("request_id", REQUEST_ID_BYTES_MAX);
    }
    if meta.idempotency.as_ref().is_some_and(|(key, _)| key.len() > IDEMPOTENCY_KEY_BYTES_MAX) {
        return too_long("idempotency_key", IDEMPOTENCY_KEY_BYTES_MAX);
    }
    Ok(())
}

/// Decides a command on a copy of the policy, on a blocking thread. Waits for a free one, with a timeout.
async fn preview(inner: &Arc<EngineState>, request: Request, slot: PreviewSlot) -> CommandError {
    let name = request.command.name();
    let client = ClientKey::caller(&request.caller);
    let shared = Arc::clone(inner);
    let decide = move || batch::preview(&shared, &request, &slot);
    match inner.previews.run(client, inner.config.version_wait, decide).await {
        Ok(outcome) => outcome,
        Err(BlockingError::Busy) => CommandError::PreviewsBusy,
        Err(BlockingError::Failed(error)) => {
            tracing::error!(command = name, %error, "a preview failed");
            CommandError::Unavailable { reason: "the change can't be evaluated" }
        }
    }
}
