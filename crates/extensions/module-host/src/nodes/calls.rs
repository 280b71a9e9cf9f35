//! Delivers a call to a node, through the server that holds its connection. No call is sent twice.

use crate::{codes, nodes::shared::NodesState};
use charter_agent_protocol::{Assignment, ForwardedCall, relay_client::RelayClient, relay_server::Relay};
use charter_control::ClientKey;
use charter_events::{AgentConnection, UserId};
use charter_module_protocol::{MESSAGE_BYTES_MAX, Problem, TaskResult};
use std::time::Duration;
use tokio::{sync::oneshot, time::timeout};
use tonic::{Request, Response, Status};
use uuid::Uuid;

/// Less than a request to a module may take.
const CALL_TIMEOUT: Duration = Duration::from_secs(20);
const FORWARD_TIMEOUT: Duration = Duration::from_secs(22);

pub(crate) fn offline() -> Problem {
    codes::problem(codes::NODE_UNAVAILABLE, "the node is not connected, so nothing was done")
}

fn busy() -> Problem {
    codes::problem(codes::NODE_UNAVAILABLE, "the node is busy, so nothing was done")
}

fn no_answer() -> Problem {
    codes::problem(
        codes::NODE_FAILED,
        "the node did not answer; it may have acted: check before you repeat it",
    )
}

pub(crate) async fn send(
    shared: &NodesState,
    connection: &AgentConnection,
    call: Assignment,
    user: Option<UserId>,
) -> Result<TaskResult, Problem> {
    let host = &connection.host;
    if host.server == shared.control.server_id() {
        return deliver(shared, connection.id, call, user).await;
    }
    let channel = shared.peers.channel(host).await.map_err(|error| {
        tracing::warn!(address = host.address, %error, "the server of an agent can't be reached");
        offline()
    })?;
    let mut client = RelayClient::new(channel).max_decoding_message_size(MESSAGE_BYTES_MAX);
    let user = user.map(|user| user.to_string()).unwrap_or_default();
    let forwarded = ForwardedCall { connection: connection.id.to_string(), call: Some(call), user };
    match timeout(FORWARD_TIMEOUT, client.forward(forwarded)).await {
        Ok(Ok(result)) => Ok(result.into_inner()),
        failure => {
            tracing::warn!(?failure, "the server of an agent did not answer");
            shared.peers.forget(host).await;
            Err(no_answer())
        }
    }
}

async fn deliver(
    shared: &NodesState,
    connection: Uuid,
    call: Assignment,
    user: Option<UserId>,
) -> Result<TaskResult, Problem> {
    let id = call.id.clone();
    let (caller, result) = oneshot::channel();
    let mut sessions = shared.sessions.lock().await;
    let session = sessions.get_mut(&connection).ok_or_else(offline)?;
    session.waiting.retain(|_, caller| !caller.is_closed());
    let client = user.map_or(ClientKey::Unidentified, ClientKey::User);
    let _permit = session.permits.try_acquire(client, 1).ok_or_else(busy)?;
    session.calls.try_send(call).map_err(|_| busy())?;
    session.waiting.insert(id, caller);
    drop(sessions);
    timeout(CALL_TIMEOUT, result).await.ok().and_then(Result::ok).ok_or_else(no_answer)
}

#[tonic::async_trait]
impl Relay for NodesState {
    async fn forward(&self, request: Request<ForwardedCall>) -> Result<Response<TaskResult>, Status> {
        let ForwardedCall { connection, call, user } = request.into_inner();
        let (connection, call) =
            connection.parse().ok().zip(call).ok_or_else(|| Status::invalid_argument("no call"))?;
        let result = deliver(self, connection, call, user.parse().ok()).await;
        Ok(Response::new(result.unwrap_or_else(TaskResult::from)))
    }
}
