//! Turns a request into a WebSocket. The socket of axum hides its connection, which has to be drained after a message
//! that can't be read.

use crate::event::{BODY_BYTES_MAX, Refusal};
use axum::{
    body::Body,
    extract::{FromRequestParts, WebSocketUpgrade},
    http::{HeaderValue, StatusCode, Version, header, request::Parts},
    response::Response,
};
use hyper::upgrade::{OnUpgrade, Upgraded};
use hyper_util::rt::TokioIo;
use tokio_tungstenite::{
    WebSocketStream,
    tungstenite::{
        handshake::derive_accept_key,
        protocol::{Role, WebSocketConfig},
    },
};

const READ_BUFFER_BYTES: usize = 8 * 1024;

pub(super) type WebSocket = WebSocketStream<TokioIo<Upgraded>>;

pub(super) struct Handshake {
    connection: OnUpgrade,
    /// HTTP/2 has none.
    key: Option<HeaderValue>,
}

impl Handshake {
    /// Returns nothing unless this is a valid request for a WebSocket.
    pub(super) async fn of(head: &mut Parts) -> Option<Self> {
        let connection = head.extensions.get::<OnUpgrade>()?.clone();
        let _checked = WebSocketUpgrade::from_request_parts(head, &()).await.ok()?;
        let key = head.headers.get(header::SEC_WEBSOCKET_KEY).filter(|_| head.version <= Version::HTTP_11);
        Some(Self { connection, key: key.cloned() })
    }

    pub(super) fn response(&self, protocol: Option<&str>) -> Result<Response, Refusal> {
        let mut response = Response::builder();
        if let Some(key) = &self.key {
            response = response
                .status(StatusCode::SWITCHING_PROTOCOLS)
                .header(header::CONNECTION, "upgrade")
                .header(header::UPGRADE, "websocket")
                .header(header::SEC_WEBSOCKET_ACCEPT, derive_accept_key(key.as_bytes()));
        }
        if let Some(protocol) = protocol {
            response = response.header(header::SEC_WEBSOCKET_PROTOCOL, protocol);
        }
        response.body(Body::empty()).map_err(|_| Refusal::OutcomeUnknown)
    }

    /// Resolves once the response is sent.
    pub(super) async fn socket(self) -> hyper::Result<WebSocket> {
        let connection = TokioIo::new(self.connection.await?);
        let config = WebSocketConfig::default()
            .read_buffer_size(READ_BUFFER_BYTES)
            .max_message_size(Some(BODY_BYTES_MAX))
            .max_frame_size(Some(BODY_BYTES_MAX));
        Ok(WebSocketStream::from_raw_socket(connection, Role::Server, Some(config)).await)
    }
}
