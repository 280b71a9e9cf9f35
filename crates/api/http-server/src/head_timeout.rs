//! Limits the time for the first bytes of a connection, and for an HTTP/1.1 request head that has begun. hyper has one
//! timer for idle connections and heads, and idle connections have to stay open much longer.

use axum::{http::StatusCode, response::Response};
use std::{
    convert::Infallible,
    future::Future,
    io,
    pin::Pin,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    task::{Context, Poll},
    time::Duration,
};
use tokio::{
    io::{AsyncRead, AsyncWrite, ReadBuf},
    time::{Instant, Sleep},
};

/// The first bytes of an HTTP/2 connection; any others belong to HTTP/1.1.
const PREFACE: &[u8] = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";

/// Counts the beginnings and ends of a connection's requests. With HTTP/1.1, it is even between two requests.
#[derive(Clone, Default)]
pub(crate) struct RequestCounter(Arc<AtomicU64>);

impl RequestCounter {
    /// Counts a beginning now, and an end when the response is ready. A request that switches to another protocol never
    /// ends, because what the client sends afterwards is no head.
    pub(crate) fn count(
        self,
        response: impl Future<Output = Response>,
    ) -> impl Future<Output = Result<Response, Infallible>> {
        self.0.fetch_add(1, Ordering::Relaxed);
        async move {
            let response = response.await;
            if response.status() != StatusCode::SWITCHING_PROTOCOLS {
                self.0.fetch_add(1, Ordering::Relaxed);
            }
            Ok(response)
        }
    }

    fn get(&self) -> u64 {
        self.0.load(Ordering::Relaxed)
    }
}

enum Protocol {
    Unknown { rest_of_preface: &'static [u8] },
    Http1,
    Http2,
}

/// A stream that can no longer be read once a head is overdue.
pub(crate) struct HeadTimeout<S> {
    stream: S,
    protocol: Protocol,
    requests: RequestCounter,
    time_limit: Duration,
    /// When the head is due, and the counter's value when it began.
    head: Option<(Instant, u64)>,
    /// Created only when a head does not arrive in one piece.
    timer: Option<Pin<Box<Sleep>>>,
}

impl<S> HeadTimeout<S> {
    pub(crate) fn new(stream: S, time_limit: Duration, requests: RequestCounter) -> Self {
        let protocol = Protocol::Unknown { rest_of_preface: PREFACE };
        Self {
            stream,
            protocol,
            requests,
            time_limit,
            head: Some((Instant::now() + time_limit, 0)),
            timer: None,
        }
    }

    fn inspect(&mut self, bytes: &[u8], count: u64) {
        match self.protocol {
            Protocol::Unknown { rest_of_preface } if bytes.starts_with(rest_of_preface) => {
                self.protocol = Protocol::Http2;
                self.end_head();
            }
            Protocol::Unknown { rest_of_preface } => {
                self.protocol = rest_of_preface
                    .strip_prefix(bytes)
                    .map_or(Protocol::Http1, |rest_of_preface| Protocol::Unknown { rest_of_preface });
            }
            Protocol::Http1 if self.head.is_none() && count.is_multiple_of(2) => {
                self.head = Some((Instant::now() + self.time_limit, count));
            }
            Protocol::Http1 | Protocol::Http2 => {}
        }
    }

    /// Also called for writes: what was read before a response was the rest of a body, and no head.
    fn end_head(&mut self) {
        self.head = None;
        self.timer = None;
    }
}

impl<S: AsyncRead + Unpin> AsyncRead for HeadTimeout<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let count = self.requests.get();
        if self.head.is_some_and(|(_, began)| began != count) {
            self.end_head();
        }
        let before = buffer.filled().len();
        let polled = Pin::new(&mut self.stream).poll_read(context, buffer);
        if polled.is_ready() {
            self.inspect(buffer.filled().get(before..).unwrap_or_default(), count);
            return polled;
        }
        let Some((due, _)) = self.head else { return polled };
        let timer = self.timer.get_or_insert_with(|| Box::pin(tokio::time::sleep_until(due)));
        timer.as_mut().poll(context).map(|()| Err(io::ErrorKind::TimedOut.into()))
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for HeadTimeout<S> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        self.end_head();
        Pin::new(&mut self.stream).poll_write(context, bytes)
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(context)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        slices: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        self.end_head();
        Pin::new(&mut self.stream).poll_write_vectored(context, slices)
    }

    fn is_write_vectored(&self) -> bool {
        self.stream.is_write_vectored()
    }
}
