//! The API over a real socket: both protocols, limits on what a client sends, and shutdown.
#![expect(clippy::unwrap_used, clippy::indexing_slicing, reason = "tests")]

mod application_limits;
mod connection_limits;
mod fairness;
mod http2;
mod refused_bodies;
mod request_limits;
mod tls_and_proxies;

use charter_http::{BODY_BYTES_MAX, ServerOptions};
use charter_test_installation::{Installation, Listening, Options};
use std::time::Duration;
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::{TcpSocket, TcpStream},
};

struct Server {
    listening: Listening,
}

async fn server() -> Server {
    server_with(ServerOptions::default()).await
}

async fn server_with(options: ServerOptions) -> Server {
    let installation = Installation::start(Options::default()).await;
    Server { listening: installation.listen(options).await }
}

/// Returns an installation with its administrator.
async fn set_up() -> Installation {
    let mut installation = Installation::start(Options::default()).await;
    installation.set_up().await;
    installation
}

async fn serve(installation: &Installation) -> Server {
    Server { listening: installation.listen(ServerOptions::default()).await }
}

impl Server {
    async fn open(&self) -> TcpStream {
        TcpStream::connect(self.listening.at).await.unwrap()
    }

    /// Connects from another address of this machine.
    async fn open_from(&self, from: &str) -> TcpStream {
        let socket = TcpSocket::new_v4().unwrap();
        socket.bind(format!("{from}:0").parse().unwrap()).unwrap();
        socket.connect(self.listening.at).await.unwrap()
    }

    /// Sends a request, and returns the response, read until the server closes the connection.
    async fn exchange(&self, request: &[u8]) -> String {
        let mut stream = self.open().await;
        // A server that has read enough may close the connection before all is written.
        let _ = stream.write_all(request).await;
        read_all(&mut stream).await
    }

    async fn assert_responsive(&self) {
        let reply = self.exchange(b"GET /healthz HTTP/1.1\r\nhost: x\r\nconnection: close\r\n\r\n").await;
        assert!(reply.starts_with("HTTP/1.1 200"), "{reply}");
    }
}

async fn read_all(stream: &mut TcpStream) -> String {
    let mut reply = Vec::new();
    let _ = stream.read_to_end(&mut reply).await;
    String::from_utf8_lossy(&reply).into_owned()
}

#[tokio::test]
async fn server_responds_and_stops_on_request() {
    let mut server = server().await;
    server.assert_responsive().await;
    server.listening.stop();
    server.listening.stopped().await;
    assert!(TcpStream::connect(server.listening.at).await.is_err());
}

#[tokio::test]
async fn running_request_is_completed_at_shutdown() {
    let mut server = server().await;
    let mut stream = server.open().await;
    let head = b"POST /api/v1/session HTTP/1.1\r\nhost: x\r\nconnection: close\r\n\
        content-type: application/json\r\ncontent-length: 2\r\n\r\n{";
    stream.write_all(head).await.unwrap();
    server.assert_responsive().await;
    server.listening.stop();
    stream.write_all(b"}").await.unwrap();
    let reply = read_all(&mut stream).await;
    assert!(reply.starts_with("HTTP/1.1 422"), "{reply}");
    assert!(reply.contains("missing_member"), "{reply}");
    server.listening.stopped().await;
}

#[tokio::test]
async fn event_stream_does_not_delay_shutdown() {
    let installation = set_up().await;
    let secret = installation.admin.clone();
    let mut server = serve(&installation).await;
    let mut streams = Vec::new();
    for _ in 0..3 {
        let mut stream = server.open().await;
        let head = format!(
            "GET /api/v1/events HTTP/1.1\r\nhost: x\r\nauthorization: Bearer {secret}\r\n\
             accept: text/event-stream\r\n\r\n"
        );
        stream.write_all(head.as_bytes()).await.unwrap();
        let mut received = Vec::new();
        while !String::from_utf8_lossy(&received).contains("event: user.registered") {
            assert_ne!(stream.read_buf(&mut received).await.unwrap(), 0, "closed");
        }
        streams.push(stream);
    }
    server.listening.stop();
    for stream in &mut streams {
        let rest = read_all(stream).await;
        assert!(rest.contains(": the server is stopping"), "{rest}");
    }
    // Far below the time that running requests have to complete.
    tokio::time::timeout(Duration::from_secs(10), server.listening.stopped()).await.unwrap();
}

#[tokio::test]
async fn http2_is_served_to_client_that_begins_with_it() {
    let server = server().await;
    let mut stream = server.open().await;
    stream.write_all(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n").await.unwrap();
    stream.write_all(&[0, 0, 0, 4, 0, 0, 0, 0, 0]).await.unwrap();
    let mut frame = [0; 9];
    stream.read_exact(&mut frame).await.unwrap();
    assert_eq!(frame.get(3), Some(&4), "the first frame is SETTINGS");
}

#[tokio::test]
async fn head_with_too_many_or_too_large_headers_is_431() {
    let server = server().await;
    let many: String = (0..200).map(|n| format!("x-{n}: y\r\n")).collect();
    let large = format!("x-large: {}\r\n", "y".repeat(1_000_000));
    for headers in [many, large] {
        let reply =
            server.exchange(format!("GET /healthz HTTP/1.1\r\nhost: x\r\n{headers}\r\n").as_bytes()).await;
        assert!(reply.is_empty() || reply.starts_with("HTTP/1.1 431"), "{reply}");
        server.assert_responsive().await;
    }
}

#[tokio::test]
async fn chunked_body_has_the_same_size_limit() {
    let server = server().await;
    let chunk = [b"10000\r\n".as_slice(), &[b' '; 0x10000], b"\r\n"].concat();
    let mut request = b"POST /api/v1/session HTTP/1.1\r\nhost: x\r\nconnection: close\r\n\
        content-type: application/json\r\ntransfer-encoding: chunked\r\n\r\n"
        .to_vec();
    for _ in 0..=BODY_BYTES_MAX / 0x10000 {
        request.extend(&chunk);
    }
    request.extend(b"0\r\n\r\n");
    let reply = server.exchange(&request).await;
    assert!(reply.is_empty() || reply.starts_with("HTTP/1.1 413"), "{reply}");
    server.assert_responsive().await;
}

#[tokio::test]
async fn truncated_body_or_wrong_length_blocks_no_other_client() {
    let server = server().await;
    for request in [
        "POST /api/v1/session HTTP/1.1\r\nhost: x\r\ncontent-type: application/json\r\ncontent-length: 100\r\n\r\n{",
        "POST /api/v1/session HTTP/1.1\r\nhost: x\r\ncontent-length: 5\r\ncontent-length: 6\r\n\r\n{}",
        "POST /api/v1/session HTTP/1.1\r\nhost: x\r\ncontent-length: x\r\n\r\n{}",
        "\0\0\0\r\n\r\n",
        "GET",
    ] {
        let mut stream = server.open().await;
        stream.write_all(request.as_bytes()).await.unwrap();
        stream.shutdown().await.unwrap();
        let reply = read_all(&mut stream).await;
        assert!(reply.is_empty() || reply.starts_with("HTTP/1.1 4"), "{reply}");
        server.assert_responsive().await;
    }
}
