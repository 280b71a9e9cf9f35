//! Answers the messages of other nodes.

use crate::{
    cluster::protocol::{MESSAGE_BYTES_MAX, PATH, PeerMessage, decode, encode, is_member},
    router::Router,
};
use axum::{
    body::to_bytes,
    extract::{Request, State},
    http::{StatusCode, header::AUTHORIZATION},
    routing::post,
};
use std::sync::Arc;

pub(crate) fn routes(router: Arc<Router>) -> axum::Router {
    axum::Router::new().route(PATH, post(answer)).with_state(router)
}

/// A status from 400 to 499 promises that nothing was done.
async fn answer(State(router): State<Arc<Router>>, request: Request) -> Result<Vec<u8>, StatusCode> {
    let (head, body) = request.into_parts();
    let authorization = head.headers.get(AUTHORIZATION).and_then(|value| value.to_str().ok());
    if !is_member(&router.node_state.members, authorization.unwrap_or_default()).await {
        return Err(StatusCode::UNAUTHORIZED);
    }
    let bytes = to_bytes(body, MESSAGE_BYTES_MAX).await.map_err(|_| StatusCode::BAD_REQUEST)?;
    let answer = match decode(&bytes).map_err(|_| StatusCode::BAD_REQUEST)? {
        PeerMessage::Event(event, sequence) => encode(&router.accept(event, sequence).await),
        PeerMessage::Outputs(outputs) => encode(&router.node_state.sockets.deliver(outputs)),
    };
    answer.map_err(|_| StatusCode::INTERNAL_SERVER_ERROR)
}
