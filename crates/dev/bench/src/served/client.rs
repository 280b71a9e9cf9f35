//! The least of HTTP/1.1 that the measurements need. The load shares the cores with the server, so a client's own work
//! would hide the differences between servers.

use anyhow::{Context, ensure};
use serde_json::Value;
use std::{
    io::{Read, Write},
    net::{Ipv4Addr, TcpStream},
    time::{Duration, Instant},
};

const RESPONSE_TIMEOUT: Duration = Duration::from_secs(60);

/// Returns the bytes of a request, with a JSON body for a `POST`.
pub(super) fn request(path: &str, token: &str, body: Option<&Value>) -> Vec<u8> {
    request_by(if body.is_some() { "POST" } else { "GET" }, path, token, body)
}

/// Returns the bytes of a request with any method.
pub(super) fn request_by(method: &str, path: &str, token: &str, body: Option<&Value>) -> Vec<u8> {
    let body = body.map(Value::to_string).unwrap_or_default();
    let authorization =
        if token.is_empty() { String::new() } else { format!("authorization: Bearer {token}\r\n") };
    format!(
        "{method} {path} HTTP/1.1\r\nhost: 127.0.0.1\r\n{authorization}content-type: application/json\r\n\
         content-length: {}\r\n\r\n{body}",
        body.len()
    )
    .into_bytes()
}

/// A whole response that is no success.
#[derive(Debug)]
pub(super) struct Refused {
    pub(super) problem: Value,
    response: String,
}

impl std::fmt::Display for Refused {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "a request failed:\n{}", self.response)
    }
}

impl std::error::Error for Refused {}

/// Returns the body of a response, or `None` while it is incomplete. Fails unless the request succeeded. A body in
/// chunks is returned as it was sent.
pub(super) fn body_of(received: &[u8]) -> anyhow::Result<Option<&[u8]>> {
    const LENGTH: &[u8] = b"content-length: ";
    /// JSON has no raw carriage return, so no chunk contains this.
    const LAST_CHUNK: &[u8] = b"\r\n0\r\n\r\n";
    let mut at = 0;
    let mut length = None;
    loop {
        let Some(end) = received[at..].iter().position(|byte| *byte == b'\n') else { return Ok(None) };
        let line = received[at..at + end].trim_ascii_end();
        at += end + 1;
        match line.split_at_checked(LENGTH.len()) {
            Some((name, value)) if name.eq_ignore_ascii_case(LENGTH) => {
                length = Some(str::from_utf8(value)?.parse::<usize>()?);
            }
            _ if line.is_empty() => break,
            _ => {}
        }
    }
    if received.starts_with(b"HTTP/1.1 204") {
        return Ok(Some(&[]));
    }
    let body = match length {
        Some(length) => received.get(at..at + length),
        None => received.ends_with(LAST_CHUNK).then(|| &received[at..]),
    };
    let Some(body) = body else { return Ok(None) };
    if !received.starts_with(b"HTTP/1.1 2") {
        let problem = serde_json::from_slice(body).unwrap_or_default();
        return Err(Refused { problem, response: String::from_utf8_lossy(received).into_owned() }.into());
    }
    Ok(Some(body))
}

/// Joins the chunks of a JSON body. Every second line is the size of a chunk.
fn without_chunk_sizes(body: &str) -> String {
    if body.ends_with("0\r\n\r\n") {
        body.split("\r\n").skip(1).step_by(2).collect()
    } else {
        body.to_owned()
    }
}

/// One connection, for one request at a time.
pub(super) struct Client(TcpStream);

impl Client {
    /// Connects to a port on loopback.
    pub(super) fn connect(port: u16) -> anyhow::Result<Self> {
        let stream = TcpStream::connect((Ipv4Addr::LOCALHOST, port))?;
        stream.set_nodelay(true)?;
        stream.set_read_timeout(Some(RESPONSE_TIMEOUT))?;
        Ok(Self(stream))
    }

    /// Sends a request, and returns the JSON of its response; null if it has no body.
    pub(super) fn ask(&mut self, request: &[u8]) -> anyhow::Result<Value> {
        Ok(self.ask_for_all(request)?.into_iter().next().unwrap_or_default())
    }

    /// Sends a request, and returns all JSON values of its response. A stream has one value in each line.
    pub(super) fn ask_for_all(&mut self, request: &[u8]) -> anyhow::Result<Vec<Value>> {
        let response = self.exchange(request)?;
        let body = without_chunk_sizes(str::from_utf8(body_of(&response)?.unwrap_or_default())?);
        Ok(serde_json::Deserializer::from_str(&body).into_iter().collect::<Result<_, _>>()?)
    }

    /// Sends a request, and returns the nanoseconds until its response has arrived.
    pub(super) fn time(&mut self, request: &[u8]) -> anyhow::Result<f64> {
        let started = Instant::now();
        self.exchange(request)?;
        Ok(started.elapsed().as_nanos() as f64)
    }

    /// Sends a request, and returns the policy version of its response.
    pub(super) fn version_after(&mut self, request: &[u8]) -> anyhow::Result<u64> {
        let response = String::from_utf8(self.exchange(request)?)?;
        let version = response.lines().find_map(|line| line.strip_prefix("policy-version: "));
        Ok(version.context("a response has no policy version")?.parse()?)
    }

    fn exchange(&mut self, request: &[u8]) -> anyhow::Result<Vec<u8>> {
        self.0.write_all(request)?;
        let mut received = Vec::new();
        let mut chunk = [0; 16 * 1024];
        loop {
            let length = self.0.read(&mut chunk)?;
            ensure!(length > 0, "the server closed the connection");
            received.extend_from_slice(&chunk[..length]);
            if body_of(&received)?.is_some() {
                return Ok(received);
            }
        }
    }
}
