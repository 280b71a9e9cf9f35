//! The limit of a check over HTTP: an axum handler that reads the same request, and answers without deciding.
//!
//! Two more handlers show what the size of the real answers costs. They decide nothing either, but write the members
//! and the headers of the server's responses.

use axum::{
    Json, Router,
    http::{HeaderMap, HeaderName, HeaderValue},
    routing::post,
    serve::ListenerExt,
};
use serde::{Deserialize, Serialize};
use std::net::Ipv4Addr;
use tokio::net::TcpListener;

/// The path at which a single question gets a whole answer.
pub(super) const WHOLE_ANSWER_PATH: &str = "/api/v1/whole";
const ID: &str = "0190e9a0-0000-7000-8000-000000000001";
const VERSION: u64 = 461_069;
static HEADERS: [(HeaderName, HeaderValue); 6] = [
    header("policy-version", "461069"),
    header("x-request-id", ID),
    header("cache-control", "no-store"),
    header("x-content-type-options", "nosniff"),
    header("referrer-policy", "no-referrer"),
    header("content-security-policy", "default-src 'none'; frame-ancestors 'none'"),
];

const fn header(name: &'static str, value: &'static str) -> (HeaderName, HeaderValue) {
    (HeaderName::from_static(name), HeaderValue::from_static(value))
}

#[derive(Deserialize)]
struct Question {
    user: String,
    permission: String,
    object: String,
}

#[derive(Serialize)]
struct Answer {
    allowed: bool,
}

#[derive(Deserialize)]
struct Batch {
    checks: Vec<Check>,
}

#[derive(Deserialize)]
pub(super) struct Check {
    pub(super) permission: String,
    pub(super) object: String,
}

#[derive(Serialize)]
pub(super) struct Decisions {
    results: Vec<Decision>,
    policy_version: u64,
}

#[derive(Serialize)]
pub(super) struct Decision {
    allowed: bool,
    verdict: &'static str,
    reason_code: &'static str,
    because: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    scope: Option<DecidingScope>,
    #[serde(skip_serializing_if = "Option::is_none")]
    subject: Option<&'static str>,
    grants: &'static [&'static str],
    policy_version: u64,
    at: &'static str,
}

#[derive(Serialize)]
struct DecidingScope {
    kind: &'static str,
    object: Object,
}

#[derive(Serialize)]
struct Object {
    id: &'static str,
    r#type: &'static str,
    external_id: &'static str,
    name: &'static str,
}

/// Serves until the process is ended.
pub(super) fn serve(port: u16, more_routes: Router) -> anyhow::Result<()> {
    let router = more_routes
        .route("/api/v1/check", post(check))
        .route(WHOLE_ANSWER_PATH, post(whole_check))
        .route("/api/v1/check/batch", post(whole_batch));
    tokio::runtime::Runtime::new()?.block_on(async {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, port)).await?;
        // Without the option a response is only slower, which the figures would show.
        Ok(axum::serve(listener.tap_io(|stream| drop(stream.set_nodelay(true))), router).await?)
    })
}

async fn check(Json(question): Json<Question>) -> Json<Answer> {
    Json(Answer { allowed: question.user != question.object && !question.permission.is_empty() })
}

async fn whole_check(Json(check): Json<Check>) -> (HeaderMap, Json<Decision>) {
    (headers(), Json(Decision::of(is_allowed(&check))))
}

async fn whole_batch(Json(batch): Json<Batch>) -> (HeaderMap, Json<Decisions>) {
    (headers(), Json(Decisions::of(batch.checks.iter().map(is_allowed))))
}

pub(super) fn headers() -> HeaderMap {
    HEADERS.iter().cloned().collect()
}

/// Allows about half of the questions, as the workload does.
fn is_allowed(check: &Check) -> bool {
    !check.permission.is_empty() && check.object.bytes().last().is_some_and(|last| last % 2 == 0)
}

impl Decisions {
    pub(super) fn of(allowed: impl Iterator<Item = bool>) -> Self {
        Self { results: allowed.map(Decision::of).collect(), policy_version: VERSION }
    }
}

impl Decision {
    pub(super) fn of(allowed: bool) -> Self {
        let (verdict, because) = if allowed { ("allow", "grant") } else { ("deny", "not_set") };
        let object = Object { id: ID, r#type: "server", external_id: ID, name: "Object 12345" };
        Self {
            allowed,
            verdict,
            reason_code: because,
            because,
            scope: allowed.then_some(DecidingScope { kind: "object", object }),
            subject: allowed.then_some("group"),
            grants: if allowed { &[ID] } else { &[] },
            policy_version: VERSION,
            at: "2026-01-01T00:00:00.123456Z",
        }
    }
}
