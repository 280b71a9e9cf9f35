//! Keeps an HTTP/1.1 connection usable when a request is refused before its body is read, such as with 429.
//!
//! hyper closes such a connection without saying so, and the client's next request fails with a broken pipe. So the
//! rest of the body is read and discarded before the response is sent. If that would take long, the response says
//! that the connection closes.

use axum::{
    body::{Body, Bytes},
    http::{HeaderValue, Request, Version, header},
    response::Response,
};
use hyper::body::{Body as _, Frame, Incoming, SizeHint};
use std::{
    future::poll_fn,
    pin::Pin,
    task::{Context, Poll, ready},
    time::Duration,
};
use tokio::sync::oneshot;

/// The most bytes that are discarded. No body but that of an upload may be larger.
const DISCARDED_BYTES_MAX: u64 = 4 * 1024 * 1024;
/// How long a response waits for the rest of its request.
const DISCARD_TIME_MAX: Duration = Duration::from_secs(1);

/// Receives the part of a body that no handler has read.
pub(crate) struct UnreadBody {
    rest: Option<oneshot::Receiver<Incoming>>,
    /// The client sends the body only if the server asks for it, and the server should not ask for what it discards.
    awaits_invitation: bool,
}

impl UnreadBody {
    /// Returns the request for the handlers, and the receiver of what they leave of its body.
    pub(crate) fn watch(request: Request<Incoming>) -> (Request<Body>, Self) {
        let awaits_invitation = request.headers().contains_key(header::EXPECT);
        // In HTTP/2, an unread body ends only its own stream.
        if request.version() == Version::HTTP_2 || request.body().is_end_stream() {
            return (request.map(Body::new), Self { rest: None, awaits_invitation });
        }
        let (sender, receiver) = oneshot::channel();
        let request = request.map(|body| Body::new(WatchedBody(Some(Remainder { body, sender }))));
        (request, Self { rest: Some(receiver), awaits_invitation })
    }

    /// Returns the response once the connection is ready for the next request, or else with `Connection: close`.
    pub(crate) async fn settle(self, mut response: Response) -> Response {
        let Some(rest) = self.rest.and_then(|mut receiver| receiver.try_recv().ok()) else { return response };
        let is_discarded = !self.awaits_invitation
            && Box::pin(tokio::time::timeout(DISCARD_TIME_MAX, discard(rest))).await == Ok(true);
        if !is_discarded {
            response.headers_mut().insert(header::CONNECTION, HeaderValue::from_static("close"));
        }
        response
    }
}

/// Returns whether the body has ended within the limit.
async fn discard(mut body: Incoming) -> bool {
    let mut discarded_bytes = 0_u64;
    while discarded_bytes.saturating_add(body.size_hint().lower()) <= DISCARDED_BYTES_MAX {
        match poll_fn(|context| Pin::new(&mut body).poll_frame(context)).await {
            None => return true,
            Some(Ok(frame)) => discarded_bytes += frame.data_ref().map_or(0, |data| data.len() as u64),
            Some(Err(_)) => return false,
        }
    }
    false
}

/// A body that is sent back if it is dropped before its end. It is empty once it has ended.
struct WatchedBody(Option<Remainder>);

struct Remainder {
    body: Incoming,
    sender: oneshot::Sender<Incoming>,
}

impl hyper::body::Body for WatchedBody {
    type Data = Bytes;
    type Error = hyper::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, hyper::Error>>> {
        let Some(remainder) = &mut self.0 else { return Poll::Ready(None) };
        let frame = ready!(Pin::new(&mut remainder.body).poll_frame(context));
        if frame.is_none() || remainder.body.is_end_stream() {
            self.0 = None;
        }
        Poll::Ready(frame)
    }

    fn is_end_stream(&self) -> bool {
        self.0.is_none()
    }

    fn size_hint(&self) -> SizeHint {
        self.0.as_ref().map_or_else(|| SizeHint::with_exact(0), |remainder| remainder.body.size_hint())
    }
}

impl Drop for WatchedBody {
    fn drop(&mut self) {
        if let Some(Remainder { body, sender }) = self.0.take() {
            // This fails only if the response is on its way already. hyper then ends the connection.
            drop(sender.send(body));
        }
    }
}
