//! A client's WebSocket.

use super::node::{Client, TIMEOUT_SECONDS};
use futures_util::{SinkExt, StreamExt};
use std::time::Duration;
use tokio::{net::TcpStream, time::timeout};
use tokio_tungstenite::{
    MaybeTlsStream, WebSocketStream, connect_async,
    tungstenite::{Error, Message, client::IntoClientRequest},
};

pub(super) struct Socket {
    stream: WebSocketStream<MaybeTlsStream<TcpStream>>,
    /// The protocol that the node has chosen.
    pub(super) protocol: Option<String>,
}

impl Socket {
    /// Opens a socket, or returns the status of the refusal.
    pub(super) async fn open(
        node: &Client,
        actor: &str,
        header: Option<(&'static str, String)>,
    ) -> Result<Self, u16> {
        let url = format!("{}/actors/{actor}", node.url().replace("http", "ws"));
        let mut request = url.into_client_request().unwrap();
        if let Some((name, value)) = header {
            request.headers_mut().insert(name, value.parse().unwrap());
        }
        let (stream, response) = match connect_async(request).await {
            Err(Error::Http(response)) => return Err(response.status().as_u16()),
            opened => opened.unwrap(),
        };
        let protocol = response.headers().get("sec-websocket-protocol");
        Ok(Self { stream, protocol: protocol.map(|name| name.to_str().unwrap().to_owned()) })
    }

    pub(super) async fn send(&mut self, message: impl Into<Message>) {
        self.stream.send(message.into()).await.unwrap();
    }

    /// Returns the next text, or `closed CODE`.
    pub(super) async fn next(&mut self) -> String {
        loop {
            let frame = timeout(Duration::from_secs(TIMEOUT_SECONDS), self.stream.next()).await;
            match frame.unwrap().unwrap().unwrap() {
                Message::Text(text) => return text.to_string(),
                Message::Close(frame) => return format!("closed {}", frame.unwrap().code),
                _ => {}
            }
        }
    }

    pub(super) async fn say(&mut self, text: &str) -> String {
        self.send(text).await;
        self.next().await
    }
}
