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
use charter_commands::{CHEAP_COMMAND_STEPS, Command, Refusal};
use charter_events::Offset;
use charter_policy::{
    Policy,
    work::{self, OutOfSteps},
};
use std::sync::Arc;

struct Prechecked {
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
    // The writer passes to the undo what it has not seen, so its cost is not known yet.
    if matches!(&request.command, Command::Undo(undo) if undo.last_observed() < state.policy.version()) {
        return wait_for_turn(inner, request).await.map(Some);
    }
    let prechecked = match work::within(CHEAP_COMMAND_STEPS, || dry_run(inner, &state.policy, request)) {
        Ok(decided) => Prechecked { refusal: decided.err(), costly_turn: None },
        Err(OutOfSteps) => decide_in_turn(inner, Arc::clone(&state.policy), request).await?,
    };
    if let Some(refusal) = prechecked.refusal
        && is_refusal_final(inner, request, state.head.offset).await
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

async fn decide_in_turn(
    inner: &Arc<EngineState>,
    policy: Arc<Policy>,
    request: &Request,
) -> Result<Prechecked, CommandError> {
    let turn = wait_for_turn(inner, request).await?;
    let inner = Arc::clone(inner);
    let copy = Request::new(request.caller.clone(), request.command.clone(), request.meta.clone());
    let decide =
        move || Prechecked { refusal: dry_run(&inner, &policy, &copy).err(), costly_turn: Some(turn) };
    tokio::task::spawn_blocking(decide).await.map_err(|error| {
        tracing::error!(command = request.command.name(), %error, "the evaluation of a command failed");
        CommandError::Unavailable { reason: "the change can't be evaluated" }
    })
}

/// A refusal counts only if it was decided at the head of the log, and the request is no repeat. Once a command was
/// carried out, the same command is refused (the name is taken), but its repeat must get the first result. If the store
/// does not tell, the writer decides.
async fn is_refusal_final(inner: &EngineState, request: &Request, decided_at: Offset) -> bool {
    let wait = inner.config.store_wait;
    if let Some(key) = idempotency_key(&request.caller, &request.meta) {
        let record = inner.store.idempotency_record(&key);
        if !matches!(with_timeout(wait, "reading an idempotency record", record).await, Ok(None)) {
            return false;
        }
    }
    let head = with_timeout(wait, "reading the head of the log", inner.store.head()).await;
    head.is_ok_and(|head| head.offset == decided_at)
}
