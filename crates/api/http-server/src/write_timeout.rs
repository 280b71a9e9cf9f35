//! A stream whose written bytes must be taken within a time limit. Otherwise a client that stops reading would keep the
//! connection, and the data for it, forever. Owns that limit; must not know what is sent.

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

/// A stream that fails if the client takes nothing for the whole time limit.
pub(crate) struct WriteTimeout<S> {
    stream: S,
    time_limit: Duration,
    /// The remaining time, while something waits to be taken.
    remaining: Option<Pin<Box<Sleep>>>,
}

impl<S> WriteTimeout<S> {
    pub(crate) const fn new(stream: S, time_limit: Duration) -> Self {
        Self { stream, time_limit, remaining: None }
    }

    /// Applies the time limit, which starts again with any progress.
    fn with_time_limit<T>(
        &mut self,
        context: &mut Context<'_>,
        polled: Poll<io::Result<T>>,
    ) -> Poll<io::Result<T>> {
        if polled.is_ready() {
            self.remaining = None;
            return polled;
        }
        let time_limit = self.time_limit;
        let remaining = self.remaining.get_or_insert_with(|| Box::pin(tokio::time::sleep(time_limit)));
        remaining.as_mut().poll(context).map(|()| Err(io::ErrorKind::TimedOut.into()))
    }
}

impl<S: AsyncRead + Unpin> AsyncRead for WriteTimeout<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_read(context, buffer)
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for WriteTimeout<S> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        let polled = Pin::new(&mut self.stream).poll_write(context, bytes);
        self.with_time_limit(context, polled)
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        let polled = Pin::new(&mut self.stream).poll_flush(context);
        self.with_time_limit(context, polled)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        let polled = Pin::new(&mut self.stream).poll_shutdown(context);
        self.with_time_limit(context, polled)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        slices: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        let polled = Pin::new(&mut self.stream).poll_write_vectored(context, slices);
        self.with_time_limit(context, polled)
    }

    fn is_write_vectored(&self) -> bool {
        self.stream.is_write_vectored()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tokio::io::{AsyncReadExt, AsyncWriteExt, duplex};

    const TIME_LIMIT: Duration = Duration::from_millis(500);

    #[tokio::test]
    async fn client_that_reads_nothing_times_out() {
        let (server, _client) = duplex(16);
        let error = WriteTimeout::new(server, TIME_LIMIT).write_all(&[0; 64]).await.unwrap_err();
        assert_eq!(error.kind(), io::ErrorKind::TimedOut);
    }

    #[tokio::test]
    async fn client_that_reads_slowly_gets_everything() {
        let (server, mut client) = duplex(16);
        let writing =
            tokio::spawn(async move { WriteTimeout::new(server, TIME_LIMIT).write_all(&[7; 160]).await });
        let mut received = Vec::new();
        while received.len() < 160 {
            tokio::time::sleep(TIME_LIMIT / 20).await;
            let mut some = [0; 16];
            let count = client.read(&mut some).await.unwrap();
            received.extend(some.into_iter().take(count));
        }
        writing.await.unwrap().unwrap();
        assert!(received.iter().all(|byte| *byte == 7));
    }
}
