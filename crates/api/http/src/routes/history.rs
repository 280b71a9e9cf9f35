//! The event log: events as pages or as a stream, and the current head.

use crate::event_stream;
use axum::{
    http::{HeaderMap, header},
    response::{IntoResponse, Response},
};
use charter_api_types as dto;
use charter_events::{CorePermission, EventJson, Hash, Offset, Scope, StoredEvent};
use charter_http_core::{
    describe,
    parameter::{LIMIT, Parameter},
    problem::Problem,
    request_context::{AuthenticatedRequest, PAGE_ROWS_MAX, accepts},
    response::{ApiResponse, ApiResult, POLICY_VERSION},
};
use charter_http_server::ShutdownSignal;
use std::{sync::Arc, time::Duration};

/// The number of events in a response if the request does not set a limit.
const EVENTS_DEFAULT: usize = 100;
/// The size at which no further event is added to a response, in bytes.
const RESPONSE_BYTES_MAX: usize = 8 * 1024 * 1024;
const STORE_WAIT: Duration = Duration::from_secs(1);

pub(super) const AFTER: Parameter = Parameter::number(
    "after",
    0,
    None,
    "The offset after which the events begin. Without it, they begin with the first one",
);
pub(super) const DIGEST: Parameter = Parameter::flag("digest", "Whether to return a digest of the policy");

/// Returns events of the log, as a page or as a stream.
///
/// A page has one JSON object on each line, and is empty if there are no events after `after`. It may end within a
/// command; `command_index` and `command_size` show this.
///
/// With `Accept: text/event-stream`, the response is a stream: new events are sent as soon as they are recorded. Each
/// has its offset as `id`, its type as `event`, and the JSON object as `data`. The stream begins after `Last-Event-ID`
/// or, without it, after `after`; `limit` is refused. If there are no events for a while, a comment is sent. The stream
/// ends when the credential or the permission ends, when the server stops or can't read the log, and when the client
/// stops reading.
#[describe(operation_id = "events", tag = "history",
    params(("Last-Event-ID" = Option<u64>, Header,
            description = "For a stream: the offset of the last event that the client received")),
    responses((status = 200, description = "One page of events as NDJSON, or a stream", content(
        (String = "application/x-ndjson"), (String = "text/event-stream")))))]
pub(crate) async fn events(
    request: AuthenticatedRequest,
    shutdown: ShutdownSignal,
) -> Result<Response, Problem> {
    request.require(CorePermission::AuditRead, Scope::Global)?;
    let after = request.params.number::<u64>(AFTER)?.unwrap_or(0);
    let after = Offset::new(after)
        .ok_or_else(|| Problem::invalid_parameter(AFTER.name, "the offset is too large"))?;
    let limit = request.params.number::<usize>(LIMIT)?;
    let last_event_id = last_event_id(&request.headers)?;
    if accepts(&request.headers, "text/event-stream") {
        if limit.is_some() {
            return Err(Problem::invalid_parameter(LIMIT.name, "a stream has no limit: leave it out"));
        }
        return event_stream::respond(&request, last_event_id.unwrap_or(after), shutdown);
    }
    let limit = limit.unwrap_or(EVENTS_DEFAULT);
    if !(1..=PAGE_ROWS_MAX).contains(&limit) {
        return Err(Problem::invalid_parameter(LIMIT.name, format!("must be 1 to {PAGE_ROWS_MAX}")));
    }
    let text = to_ndjson(&request.app.control.events(after, limit).await?)?;
    let headers = [
        (header::CONTENT_TYPE, "application/x-ndjson".to_owned()),
        (POLICY_VERSION, request.policy.version().to_string()),
    ];
    Ok((headers, text).into_response())
}

/// Returns the offset after which a reconnecting client continues.
fn last_event_id(headers: &HeaderMap) -> Result<Option<Offset>, Problem> {
    const NAME: &str = "last-event-id";
    let Some(value) = headers.get(NAME) else { return Ok(None) };
    let digits = value.to_str().ok().filter(|text| text.bytes().all(|b| b.is_ascii_digit()));
    match digits.and_then(|text| text.parse().ok()).and_then(Offset::new) {
        Some(offset) => Ok(Some(offset)),
        None => Err(Problem::invalid_header("Last-Event-ID", "must be the offset of an event")),
    }
}

fn to_ndjson(events: &[StoredEvent]) -> Result<Vec<u8>, Problem> {
    let to_problem = |error: serde_json::Error| {
        tracing::error!(%error, "an event can't be written as JSON");
        Problem::internal()
    };
    let mut text = Vec::new();
    for event in events {
        if text.len() > RESPONSE_BYTES_MAX {
            break;
        }
        serde_json::to_writer(&mut text, &EventJson::new(event).map_err(to_problem)?).map_err(to_problem)?;
        text.push(b'\n');
    }
    Ok(text)
}

/// Returns the id and the head of the log.
///
/// A copy of the head's hash that is kept elsewhere shows later whether the log was rewritten.
///
/// With `digest=true`, the response also has a digest of the policy at the version in `Policy-Version`. Every copy of
/// the log leads to the same digest.
#[describe(operation_id = "log", tag = "history",
    responses((status = 200, description = "The log", body = dto::LogInfo)))]
pub(crate) async fn log(request: AuthenticatedRequest) -> ApiResult<dto::LogInfo> {
    request.require(CorePermission::AuditRead, Scope::Global)?;
    let head = request.app.control.head();
    let mut version = head.offset;
    let mut state_digest = None;
    if request.params.is_true(DIGEST)? {
        version = request.policy.version();
        state_digest = Some(digest(&request).await?);
    }
    let lost_times = lost_times(&request).await.into_iter();
    let info = dto::LogInfo {
        lost_times: lost_times
            .map(|it| dto::LostTime { version: it.version, from: it.from, to: it.to })
            .collect(),
        log_id: head.log_id,
        head: head.offset,
        head_hash: head.hash,
        recorded_at: head.recorded_at,
        verifier_key: request.app.control.transparency_log().verifier_key(),
        state_digest,
        sync: super::sync::progress_of_all(&request),
    };
    Ok(ApiResponse::ok(version, info))
}

/// The head is also asked for while the store is away. The losses that the server knew at its start are named then.
async fn lost_times(request: &AuthenticatedRequest) -> Vec<charter_store::as_of::LostTime> {
    let control = &request.app.control;
    match tokio::time::timeout(STORE_WAIT, control.lost_times()).await {
        Ok(Ok(lost_times)) => lost_times,
        Ok(Err(_)) | Err(_) => control.lost_times_at_start().to_vec(),
    }
}

/// Returns the digest of the request's policy. This runs on a blocking thread, because the CPU time grows with the size
/// of the policy.
async fn digest(request: &AuthenticatedRequest) -> Result<Hash, Problem> {
    let policy = Arc::clone(&request.policy);
    tokio::task::spawn_blocking(move || Hash::new(policy.digest())).await.map_err(|error| {
        tracing::error!(%error, "the digest of the policy could not be computed");
        Problem::internal()
    })
}
