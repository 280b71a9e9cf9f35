//! A minimal client for HTTP/2, which can begin requests without completing them.

use crate::Server;
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpStream,
};

const HEADERS: u8 = 1;
const RST_STREAM: u8 = 3;
const SETTINGS: u8 = 4;
const GOAWAY: u8 = 7;

pub(crate) fn frame(kind: u8, flags: u8, stream: u8, payload: &[u8]) -> Vec<u8> {
    let length = u32::try_from(payload.len()).unwrap().to_be_bytes();
    [&length[1..], &[kind, flags, 0, 0, 0, stream], payload].concat()
}

/// Encodes a part of a request's body.
pub(crate) fn data(stream: u8, payload: &[u8]) -> Vec<u8> {
    frame(0, 0, stream, payload)
}

/// Opens a connection without sending a request.
pub(crate) async fn connect(server: &Server) -> TcpStream {
    let mut stream = server.open().await;
    stream.write_all(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n").await.unwrap();
    stream.write_all(&frame(SETTINGS, 0, 0, &[])).await.unwrap();
    stream
}

/// Encodes the head of a request with a body.
pub(crate) fn post(stream: u8, path: &str, secret: Option<&str>) -> Vec<u8> {
    // `POST` and `http` by their index in the static table; the other fields with an indexed name and a literal value.
    let mut head = vec![0x83, 0x86];
    let credential = secret.map(|secret| format!("Bearer {secret}"));
    let fields: [(&[u8], Option<&str>); 4] = [
        (&[0x04], Some(path)),
        (&[0x01], Some("x")),
        (&[0x0f, 0x10], Some("application/json")),
        (&[0x0f, 0x08], credential.as_deref()),
    ];
    for (name, value) in fields {
        let Some(value) = value else { continue };
        head.extend(name);
        head.push(u8::try_from(value.len()).unwrap());
        head.extend(value.as_bytes());
    }
    frame(HEADERS, 0x4, stream, &head)
}

/// Waits until a stream gets a response, or the stream or the connection ends.
pub(crate) async fn wait_for_response(connection: &mut TcpStream, stream: u8) {
    loop {
        let mut head = [0; 9];
        if connection.read_exact(&mut head).await.is_err() {
            return;
        }
        let kind = head[3];
        let of_stream = head[8];
        if kind == GOAWAY || (of_stream == stream && [HEADERS, RST_STREAM].contains(&kind)) {
            return;
        }
        let mut payload = vec![0; u32::from_be_bytes([0, head[0], head[1], head[2]]) as usize];
        if connection.read_exact(&mut payload).await.is_err() {
            return;
        }
    }
}
