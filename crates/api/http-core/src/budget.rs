//! Keeps the [work] of a request within its caller's allowance, and costly work off the threads that serve requests.
//!
//! Work is first tried where it is, with few steps. Nearly all work ends there. Other work is stopped, waits for its
//! user's turn, and starts again on a blocking thread with the whole allowance.

pub use crate::problem::unfinished::Unfinished;

use crate::{
    attempt::{self, Attempt},
    request_context::AuthenticatedRequest,
};
use charter_commands::{Allowance, CHEAP_QUERY_STEPS};
use charter_policy::work::{self, OutOfSteps};
use futures_util::future::{BoxFuture, FutureExt};
use std::{future::poll_fn, task::Poll};
use tokio::{runtime::Handle, sync::oneshot};
use tracing::Instrument;

// Work is stopped by unwinding. Without unwinding, the first costly request would end the process.
#[cfg(panic = "abort")]
compile_error!("the server's budgets of work need unwinding: remove `panic = \"abort\"` from the profile");

/// A page that is too costly is tried again with at most so many rows.
const SHORTER_PAGE_ROWS: [usize; 2] = [25, 1];

/// Runs a handler that has no effect until it sends a command. `restart` starts the same handler again.
///
/// # Errors
/// [`Unfinished`]. No command was sent then.
pub async fn run_handler<T: Send + 'static>(
    request: &AuthenticatedRequest,
    first: BoxFuture<'static, T>,
    restart: impl Fn() -> BoxFuture<'static, T>,
) -> Result<T, Unfinished> {
    match Attempt::default().run(counted(CHEAP_QUERY_STEPS, first)).await {
        Ok(response) => Ok(response),
        Err(stopped) => Box::pin(run_costly_handler(request, stopped, restart)).await,
    }
}

async fn run_costly_handler<T: Send + 'static>(
    request: &AuthenticatedRequest,
    mut stopped: Attempt,
    restart: impl Fn() -> BoxFuture<'static, T>,
) -> Result<T, Unfinished> {
    let steps = allowance(request).query_steps();
    for page_rows_max in [None].into_iter().chain(SHORTER_PAGE_ROWS.map(Some)) {
        let attempt = stopped.next_in_turn(page_rows_max).run(counted(steps, restart()));
        stopped = match in_turn(request, attempt.boxed()).await? {
            Ok(response) => return Ok(response),
            Err(stopped) if stopped.has_read_page() => stopped,
            Err(_) => break,
        };
    }
    Err(Unfinished::TooCostly)
}

/// Computes a part of a response with half of the allowance. This is for what follows a command, when the handler can
/// no longer be stopped, and for a part that a response can do without. `start` may be called twice.
///
/// # Errors
/// [`Unfinished`].
pub async fn run_part<T: Send + 'static, F: Future<Output = T> + Send + 'static>(
    request: &AuthenticatedRequest,
    start: impl Fn(AuthenticatedRequest) -> F,
) -> Result<T, Unfinished> {
    let has_turn = attempt::has_turn();
    if !has_turn {
        let trial = counted(CHEAP_QUERY_STEPS, start(request.clone()).boxed());
        if let Ok(part) = trial.await {
            return Ok(part);
        }
    }
    let part = counted(allowance(request).query_steps() / 2, start(request.clone()).boxed());
    if has_turn {
        return part.await.map_err(|OutOfSteps| Unfinished::TooCostly);
    }
    let attempt = Attempt::default().next_in_turn(None).run(part);
    in_turn(request, attempt.boxed()).await?.map_err(|_| Unfinished::TooCostly)
}

/// A question about the past has the allowance that its caller has today.
fn allowance(request: &AuthenticatedRequest) -> Allowance {
    let control = &request.app.control;
    Allowance::of(&control.policy(), &request.caller, control.now())
}

/// Limits the steps of all polls of a future together.
fn counted<T>(steps: u64, mut future: BoxFuture<'static, T>) -> impl Future<Output = Result<T, OutOfSteps>> {
    let mut steps_left = steps;
    poll_fn(move |context| {
        let polled = work::within(steps_left, || {
            let polled = future.poll_unpin(context);
            steps_left = work::steps_left();
            polled
        });
        polled.map_or(Poll::Ready(Err(OutOfSteps)), |polled| polled.map(Ok))
    })
}

/// Runs a future on a blocking thread, in the turn of the user whom the request is for. If the client leaves, the
/// future is dropped when it next waits.
async fn in_turn<T: Send + 'static>(
    request: &AuthenticatedRequest,
    future: BoxFuture<'static, T>,
) -> Result<T, Unfinished> {
    let waiting = request.app.costly_turns.enqueue(request.share_of_turns());
    let turn = waiting.map_err(|_| Unfinished::Busy)?.await.ok_or(Unfinished::Busy)?;
    let (_while_awaited, abandoned) = oneshot::channel::<()>();
    let future = future.in_current_span();
    let until_abandoned = async move {
        let _turn = turn;
        tokio::select! {
            output = future => Ok(output),
            _ = abandoned => Err(Unfinished::Busy),
        }
    };
    tokio::task::spawn_blocking(move || Handle::current().block_on(until_abandoned)).await.map_err(|_| {
        tracing::error!("a handler panicked");
        Unfinished::Failed
    })?
}
