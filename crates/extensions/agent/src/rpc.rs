//! Time limits and error texts of gRPC calls.

use charter_agent_protocol::SILENCE_MAX;
use std::error::Error;
use tonic::{Response, Status};

/// Waits a limited time for a server's response.
pub(crate) async fn answered<T>(
    call: impl Future<Output = Result<Response<T>, Status>>,
) -> Result<T, Status> {
    let response = tokio::time::timeout(SILENCE_MAX, call).await;
    response.map_err(|_| Status::deadline_exceeded("the server does not answer"))?.map(Response::into_inner)
}

/// Returns the other side's message, or the root cause of a lost connection.
pub(crate) fn explained(status: Status) -> anyhow::Error {
    match std::iter::successors(status.source(), |&cause| cause.source()).last() {
        Some(cause) => anyhow::anyhow!("{cause}"),
        None => anyhow::anyhow!("{}", status.message()),
    }
}
