//! Decides a command before it is queued, so that a refused command does not delay the writer. A costly command is
//! decided on a blocking thread, and each caller has one turn there at a time.

use super::{batch::idempotency_key, dry_run};
use crate::{
    engine_state::EngineState,
    error::CommandError,
    fair_share::{BlockingPermit, ClientKey, QueueFull},
    request::Request,
    store_connectivity::with_timeout,
};
use charter_commands::{CHEAP_COMMAND_STEPS, Code, Command, Refusal};
use charter_events::Offset;
use charter_policy::work::{self, OutOfSteps};
use std::sync::Arc;

struct Prechecked {
    /// A refusal by a policy that had every change from before the request, or the refusal of a command as too large.
    refusal: Option<Refusal>,
    costly_turn: Option<BlockingPermit>,
}

/// Refuses a command on the published policy if the writer would refuse it anyway. Returns the caller's turn if the
/// command is costly.
pub(crate) async fn precheck(
    inner: &Arc<EngineState>,
    request: &Request,
) -> Result<Option<BlockingPermit>, CommandError> {
    let state = inner.published.load();
    // Treat an undo that has not seen the newest events as costly. Its real cost is unknown until the writer has passed
    // those events to it.
    if matches!(&request.command, Command::Undo(undo) if undo.last_observed() < state.policy.version()) {
        return wait_for_turn(inner, request).await.map(Some);
    }
    let prechecked = match work::within(CHEAP_COMMAND_STEPS, || dry_run(inner, &state.policy, request)) {
        Ok(Err(refusal)) if head_of_log(inner).await == Some(state.head.offset) => {
            Prechecked { refusal: Some(refusal), costly_turn: None }
        }
        Ok(_) => return Ok(None),
        Err(OutOfSteps) => decide_in_turn(inner, request).await?,
    };
    if let Some(refusal) = prechecked.refusal
        && is_no_repeat(inner, request).await
    {
        metrics::counter!("charter_commands_total", "outcome" => "refused").increment(1);
        return Err(CommandError::Refused(refusal));
    }
    Ok(prechecked.costly_turn)
}

/// A caller who stops waiting leaves the queue, and their command is never decided.
async fn wait_for_turn(inner: &EngineState, request: &Request) -> Result<BlockingPermit, CommandError> {
    let client = ClientKey::caller(&request.caller);
    let waiting = inner.queue.costly_turns.enqueue(client).map_err(|QueueFull| CommandError::QueueFull)?;
    waiting.await.ok_or(CommandError::QueueFull)
}

/// On a busy server the log always grows during a costly decision. So the head is compared before the decision, or the
/// writer would have to repeat every costly refusal.
async fn decide_in_turn(inner: &Arc<EngineState>, request: &Request) -> Result<Prechecked, CommandError> {
    let head = head_of_log(inner).await;
    let turn = wait_for_turn(inner, request).await?;
    let policy = Arc::clone(&inner.published.load().policy);
    let is_current = head.is_some_and(|head| head <= policy.version());
    let inner = Arc::clone(inner);
    let copy = Request::new(request.caller.clone(), request.command.clone(), request.meta.clone());
    let decide = move || {
        let refusal = dry_run(&inner, &policy, &copy).err();
        let is_final = |refusal: &Refusal| is_current || refusal.code == Code::LimitExceeded;
        Prechecked { refusal: refusal.filter(is_final), costly_turn: Some(turn) }
    };
    tokio::task::spawn_blocking(decide).await.map_err(|error| {
        tracing::error!(command = request.command.name(), %error, "the evaluation of a command failed");
        CommandError::Unavailable { reason: "the change can't be evaluated" }
    })
}

/// Once a command was carried out, the same command is refused (the name is taken), but its repeat must get the first
/// result. If the store does not tell, the writer decides.
async fn is_no_repeat(inner: &EngineState, request: &Request) -> bool {
    let Some(key) = idempotency_key(&request.caller, &request.meta) else { return true };
    let record = inner.store.idempotency_record(&key);
    matches!(with_timeout(inner.config.store_wait, "reading an idempotency record", record).await, Ok(None))
}

/// Returns `None` if the store does not tell. The writer then decides.
async fn head_of_log(inner: &EngineState) -> Option<Offset> {
    let head = with_timeout(inner.config.store_wait, "reading the head of the log", inner.store.head()).await;
    head.ok().map(|head| head.offset)
}
