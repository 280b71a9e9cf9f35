//! A stream whose first bytes must arrive within a time limit. They show whether a client speaks HTTP/1.1 or HTTP/2,
//! and the detection has no time limit of its own. Owns that limit; must not know what is sent.

use std::{
    future::Future,
    io,
    pin::Pin,
    task::{Context, Poll},
    time::Duration,
};
use tokio::{
    io::{AsyncRead, AsyncWrite, ReadBuf},
    time::Sleep,
};

/// The first bytes of an HTTP/2 connection; any others belong to HTTP/1.1.
const PREFACE: &[u8] = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";

/// A stream that can no longer be read if its protocol is still unknown when the time is over.
pub(crate) struct HandshakeTimeout<S> {
    stream: S,
    /// How many bytes of the preface have been read.
    read: usize,
    /// The remaining time; `None` once the protocol is known.
    remaining: Option<Pin<Box<Sleep>>>,
}

impl<S> HandshakeTimeout<S> {
    pub(crate) fn new(stream: S, time_limit: Duration) -> Self {
        Self { stream, read: 0, remaining: Some(Box::pin(tokio::time::sleep(time_limit))) }
    }

    fn inspect(&mut self, bytes: &[u8]) {
        let rest = PREFACE.get(self.read..).unwrap_or_default();
        self.read = self.read.saturating_add(bytes.len());
        if self.read >= PREFACE.len() || !rest.starts_with(bytes) {
            self.remaining = None;
        }
    }
}

impl<S: AsyncRead + Unpin> AsyncRead for HandshakeTimeout<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let before = buffer.filled().len();
        let polled = Pin::new(&mut self.stream).poll_read(context, buffer);
        let Some(remaining) = &mut self.remaining else { return polled };
        if polled.is_ready() {
            self.inspect(buffer.filled().get(before..).unwrap_or_default());
            return polled;
        }
        remaining.as_mut().poll(context).map(|()| Err(io::ErrorKind::TimedOut.into()))
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for HandshakeTimeout<S> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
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
        Pin::new(&mut self.stream).poll_write_vectored(context, slices)
    }

    fn is_write_vectored(&self) -> bool {
        self.stream.is_write_vectored()
    }
}
