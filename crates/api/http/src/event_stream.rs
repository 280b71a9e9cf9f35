//! Events as they are appended, sent as server-sent events until one side closes the stream. Owns the limits of such a
//! stream: how many there are, their memory, and how long a reader may take. Must not outlive the reader's permission
//! to read.
//!
//! A stream is a task and a channel that holds one page. The next page is read only after the last one was taken. So a
//! slow reader holds two pages at most, and a reader that takes nothing is disconnected.

use axum::{
    body::{Body, Bytes},
    http::{HeaderName, header},
    response::{IntoResponse, Response},
};
use charter_control::{Authenticated, ControlPlane, Freshness, Permits};
use charter_events::{CorePermission, EventJson, Offset, Scope, StoredEvent};
use charter_http_core::{problem::Problem, request_context::AuthenticatedRequest};
use charter_http_server::ShutdownSignal;
use charter_policy::{AccessControl, Caller};
use charter_store::causes;
use futures_util::stream;
use std::{convert::Infallible, io::Write, time::Duration};
use tokio::{
    sync::{mpsc, watch},
    time::{sleep, timeout},
};

/// The most events of a page.
const PAGE_EVENTS: usize = 100;
/// A page ends after the event that makes it larger than this, in bytes.
const PAGE_BYTES: usize = 256 * 1024;
/// For how many heartbeats a page may wait until the reader takes it.
const STALLED_HEARTBEATS_MAX: u32 = 4;

/// Responds with the events after an offset, and with new ones as they are appended.
///
/// # Errors
/// 503, if too many streams are open.
pub(crate) fn respond(
    request: &AuthenticatedRequest,
    after: Offset,
    shutdown: ShutdownSignal,
) -> Result<Response, Problem> {
    let app = &request.app;
    let place = app.concurrency.admit_stream(request.share)?;
    let event_stream = EventStream {
        control: app.control.clone(),
        caller: request.caller.clone(),
        authenticated: request.authenticated.clone(),
        versions: app.control.versions(),
        after,
        heartbeat: app.config.heartbeat_every,
        _open: OpenStream::new(place),
    };
    let (send, mut frames) = mpsc::channel(1);
    tokio::spawn(event_stream.run(send, shutdown));
    let body = Body::from_stream(stream::poll_fn(move |context| {
        frames.poll_recv(context).map(|frame: Option<Bytes>| frame.map(Ok::<_, Infallible>))
    }));
    let headers = [
        (header::CONTENT_TYPE, "text/event-stream"),
        // A proxy that buffers the response would delay the events.
        (HeaderName::from_static("x-accel-buffering"), "no"),
    ];
    Ok((headers, body).into_response())
}

struct EventStream {
    control: ControlPlane,
    caller: Caller,
    authenticated: Authenticated,
    versions: watch::Receiver<Offset>,
    /// The last event that was sent, or the event that the stream begins after.
    after: Offset,
    heartbeat: Duration,
    _open: OpenStream,
}

impl EventStream {
    /// Sends events until there is a reason to stop, and sends the reason as the last comment.
    async fn run(mut self, frames: mpsc::Sender<Bytes>, mut shutdown: ShutdownSignal) {
        let why = tokio::select! {
            why = self.send(&frames) => why,
            () = frames.closed() => return,
            () = shutdown.wait() => "the server is stopping",
        };
        tracing::debug!(why, "an event stream has ended");
        drop(frames.try_send(comment(why)));
    }

    async fn send(&mut self, frames: &mpsc::Sender<Bytes>) -> &'static str {
        let mut idle = Some(comment("connected"));
        loop {
            self.versions.mark_unchanged();
            let permit = match timeout(self.heartbeat * STALLED_HEARTBEATS_MAX, frames.reserve()).await {
                Ok(Ok(permit)) => permit,
                Ok(Err(_)) => return "the client has disconnected",
                Err(_) => return "the client does not read",
            };
            match self.next_page().await {
                Ok(page) if !page.is_empty() => {
                    permit.send(page.into());
                    idle = None;
                    continue;
                }
                Ok(_) => {}
                Err(why) => return why,
            }
            match idle.take() {
                Some(beat) => permit.send(beat),
                None => drop(permit),
            }
            tokio::select! {
                changed = self.versions.changed() => if changed.is_err() { return "the server is stopping" },
                () = sleep(self.heartbeat) => idle = Some(comment("")),
            }
        }
    }

    /// Returns the next events; it is empty if there are none yet. The reader's access is checked first, and they see
    /// nothing recorded after the version of that check.
    async fn next_page(&mut self) -> Result<Vec<u8>, &'static str> {
        let version = self.check_access().await?;
        let visible = version.get().saturating_sub(self.after.get());
        let limit = usize::try_from(visible).unwrap_or(usize::MAX).min(PAGE_EVENTS);
        if limit == 0 {
            return Ok(Vec::new());
        }
        let events = self.control.events(self.after, limit).await.map_err(|error| {
            tracing::error!(error = %causes(&error), "the next events of a stream can't be read");
            "the database can't be reached"
        })?;
        let mut page = Vec::new();
        for event in events {
            write_event(&mut page, &event).map_err(|error| {
                tracing::error!(%error, offset = %event.offset, "an event can't be sent");
                "an event can't be sent"
            })?;
            self.after = event.offset;
            if page.len() > PAGE_BYTES {
                break;
            }
        }
        Ok(page)
    }

    /// Checks that the reader may still read, and returns up to which version.
    async fn check_access(&self) -> Result<Offset, &'static str> {
        if matches!(self.control.freshness(), Freshness::TooStale { .. }) {
            return Err("the database can't be reached");
        }
        let policy = self.control.policy();
        if !self.control.accounts().is_still_valid(&self.authenticated).await {
            return Err("your session or token is no longer valid");
        }
        match policy.at(self.control.now()).require(
            &self.caller,
            CorePermission::AuditRead.key(),
            Scope::Global,
        ) {
            Ok(()) => Ok(policy.version()),
            Err(_) => Err("you no longer have the permission to read events"),
        }
    }
}

/// Writes an event as one block of the stream, with its data in one line.
fn write_event(page: &mut Vec<u8>, event: &StoredEvent) -> Result<(), serde_json::Error> {
    let json = EventJson::new(event)?;
    let kind: String = event.type_name.chars().filter(|c| !c.is_control()).collect();
    write!(page, "id: {}\nevent: {kind}\ndata: ", event.offset).map_err(serde_json::Error::io)?;
    serde_json::to_writer(&mut *page, &json)?;
    page.extend_from_slice(b"\n\n");
    Ok(())
}

/// Returns a comment, which clients ignore.
fn comment(text: &str) -> Bytes {
    format!(": {text}\n\n").into()
}

/// Holds a place for a stream and counts it in the metrics.
struct OpenStream {
    _place: Permits,
}

impl OpenStream {
    fn new(place: Permits) -> Self {
        metrics::gauge!("charter_http_event_streams").increment(1.0);
        Self { _place: place }
    }
}

impl Drop for OpenStream {
    fn drop(&mut self) {
        metrics::gauge!("charter_http_event_streams").decrement(1.0);
    }
}
