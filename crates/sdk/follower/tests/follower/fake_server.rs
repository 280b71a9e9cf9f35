//! A server with the responses that a test sets: one log for its pages, another for its stream.

use axum::{
    Router,
    body::Body,
    extract::{Query, State},
    http::{HeaderMap, StatusCode},
    response::{IntoResponse, Response},
    routing::get,
};
use charter_events::{Actor, CommandId, CommandMeta, Event, EventJson, Hash, Head, LogId, StoredEvent, Via};
use charter_follower::FollowerConfig;
use charter_store::{Chain, chain};
use charter_testkit::{at, ids::SequentialIds};
use futures_util::stream;
use serde_json::json;
use std::{
    collections::HashMap,
    convert::Infallible,
    sync::{Arc, Mutex, MutexGuard},
};

use crate::{
    server::short_pauses,
    wait::{LONG, SOON},
};

/// The id of the logs made here.
const LOG: LogId = LogId::from_u128(5);

/// The content of the responses.
pub(crate) struct FakeState {
    /// The id of the log.
    pub(crate) log_id: LogId,
    /// The events of the pages. The last one is the head.
    pub(crate) log: Vec<StoredEvent>,
    /// The events of the stream. Each one is sent once, to any client.
    pub(crate) stream: Vec<StoredEvent>,
    /// Ends the open stream.
    pub(crate) cut: bool,
    /// Refuses new streams.
    pub(crate) full: bool,
    /// How many pages are empty although there are events.
    pub(crate) empty_pages: u32,
    /// For how many seconds the server claims to be cut off from its store.
    pub(crate) stale: Option<u64>,
}

/// A server that a test controls.
#[derive(Clone)]
pub(crate) struct FakeServer {
    state: Arc<Mutex<FakeState>>,
    at: String,
}

impl FakeServer {
    pub(crate) async fn new(log: Vec<StoredEvent>) -> Self {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let at = format!("http://{}", listener.local_addr().unwrap());
        let fake = Self {
            state: Arc::new(Mutex::new(FakeState {
                log_id: LOG,
                log,
                stream: Vec::new(),
                cut: false,
                full: false,
                empty_pages: 0,
                stale: None,
            })),
            at,
        };
        let router = Router::new()
            .route("/api/v1/log", get(head))
            .route("/api/v1/events", get(events))
            .with_state(fake.clone());
        tokio::spawn(async move { axum::serve(listener, router).await.unwrap() });
        fake
    }

    pub(crate) fn state(&self) -> MutexGuard<'_, FakeState> {
        self.state.lock().unwrap()
    }

    /// Returns a configuration that checks the head only at the start.
    pub(crate) fn config(&self) -> FollowerConfig {
        FollowerConfig { check_every: LONG, stale_max: None, ..short_pauses(&self.at, "cht_any") }
    }

    /// Returns a configuration that checks the head often and has a short `stale_max`.
    pub(crate) fn strict(&self) -> FollowerConfig {
        FollowerConfig { check_every: SOON * 5, stale_max: Some(SOON * 100), ..self.config() }
    }
}

async fn head(State(fake): State<FakeServer>) -> Response {
    let state = fake.state();
    let head = head_of(&state.log);
    let body = axum::Json(json!({
        "log_id": state.log_id, "head": head.offset, "head_hash": head.hash,
        "recorded_at": head.recorded_at.max(at("2026-01-01T00:00:00Z")),
    }));
    match state.stale {
        Some(seconds) => ([("policy-stale", seconds.to_string())], body).into_response(),
        None => body.into_response(),
    }
}

async fn events(
    State(fake): State<FakeServer>,
    Query(query): Query<HashMap<String, u64>>,
    headers: HeaderMap,
) -> Response {
    if headers.get("accept").is_some_and(|value| value == "text/event-stream") {
        if fake.state().full {
            let problem = axum::Json(json!({"code": "overloaded"}));
            return (StatusCode::SERVICE_UNAVAILABLE, problem).into_response();
        }
        let next = stream::unfold(fake, |fake| async move {
            tokio::time::sleep(SOON).await;
            if std::mem::take(&mut fake.state().cut) {
                return None;
            }
            let sent: Vec<StoredEvent> = std::mem::take(&mut fake.state().stream);
            let text: String = sent.iter().map(|event| format!("data: {}\n\n", line(event))).collect();
            Some((Ok::<_, Infallible>(if text.is_empty() { ":\n\n".to_owned() } else { text }), fake))
        });
        return ([("content-type", "text/event-stream")], Body::from_stream(next)).into_response();
    }
    let after = query["after"];
    let limit = query["limit"];
    let mut state = fake.state();
    if state.empty_pages > 0 {
        state.empty_pages -= 1;
        return ([("content-type", "application/x-ndjson")], "").into_response();
    }
    let log = &state.log;
    let page = log.iter().filter(|event| event.offset.get() > after).take(limit as usize);
    let text: String = page.map(|event| line(event) + "\n").collect();
    ([("content-type", "application/x-ndjson")], text).into_response()
}

pub(crate) fn line(event: &StoredEvent) -> String {
    serde_json::to_string(&EventJson::new(event).unwrap()).unwrap()
}

fn head_of(log: &[StoredEvent]) -> Head {
    let empty = chain::empty(LOG);
    log.last().map_or(empty, |last| Head {
        offset: last.offset,
        hash: last.hash,
        recorded_at: last.recorded_at,
        ..empty
    })
}

/// Creates a log with one command for each item.
pub(crate) fn log_of(commands: &[Vec<Event>]) -> Vec<StoredEvent> {
    let mut log = Vec::new();
    for command in commands {
        let more = next(&log, command);
        log.extend(more);
    }
    log
}

/// Creates the events of a command that continues a log.
pub(crate) fn next(log: &[StoredEvent], command: &[Event]) -> Vec<StoredEvent> {
    after(head_of(log), command)
}

/// Creates the events of a command that continues after a head.
pub(crate) fn after(head: Head, command: &[Event]) -> Vec<StoredEvent> {
    let mut ids = SequentialIds::new();
    let number = u128::from(head.offset.get()) + 1;
    let meta = CommandMeta {
        command_id: CommandId::from_u128(number),
        actor: Actor::System,
        via: Via::System,
        request_id: None,
        reason: None,
    };
    Chain::new(head)
        .extend(&meta, command, head.recorded_at.max(at("2026-02-01T00:00:00Z")), &mut || ids.next())
        .unwrap()
}

/// Returns a changed copy of an event, with a valid hash.
pub(crate) fn changed(event: &StoredEvent, change: impl FnOnce(&mut StoredEvent)) -> StoredEvent {
    changed_in(LOG, event, change)
}

/// Returns a changed copy of an event of another log, with a valid hash.
pub(crate) fn changed_in(
    log_id: LogId,
    event: &StoredEvent,
    change: impl FnOnce(&mut StoredEvent),
) -> StoredEvent {
    let mut event = event.clone();
    change(&mut event);
    event.hash = Hash::ZERO;
    event.hash = chain::hash(log_id, &event);
    event
}
