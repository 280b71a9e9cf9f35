//! What bounds checks over HTTP: the bare handlers, which also ask the real policy. They evaluate the question, and
//! whether the caller may ask it. For a single check they also hash the token, and look up the user and the object.
//! Nothing is limited, counted or logged, and the answers are constants.

use super::bare::{Check, Decision, Decisions, headers};
use axum::{
    Json, Router,
    extract::{FromRequestParts, State},
    http::{HeaderMap, StatusCode, header::AUTHORIZATION, request::Parts},
    routing::post,
};
use charter_events::{PermissionKey, Scope, UserId};
use charter_policy::Policy;
use charter_testkit::workload::RbacW;
use serde::Deserialize;
use sha2::{Digest, Sha256};
use std::{hint::black_box, path::Path, sync::Arc};

/// The paths of the real routes begin with this here.
pub(super) const PATH: &str = "/api/v1/known";
/// A user of the workload who is no administrator.
const CALLER: UserId = RbacW::user_id(20);

#[derive(Deserialize)]
struct Question {
    user: UserId,
    permission: String,
    object: String,
}

#[derive(Deserialize)]
struct Batch {
    user: UserId,
    checks: Vec<Check>,
}

struct HashedToken;

impl<S: Sync> FromRequestParts<S> for HashedToken {
    type Rejection = StatusCode;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, StatusCode> {
        let header = parts.headers.get(AUTHORIZATION).ok_or(StatusCode::UNAUTHORIZED)?;
        black_box(header.as_bytes().strip_prefix(b"Bearer ").map(Sha256::digest));
        Ok(Self)
    }
}

type Answer<T> = Result<(HeaderMap, Json<T>), StatusCode>;

/// Serves these handlers beside the bare ones, until the process is ended.
pub(crate) fn serve(port: u16, snapshot: &Path) -> anyhow::Result<()> {
    super::bare::serve(port, router(snapshot)?)
}

fn router(snapshot: &Path) -> anyhow::Result<Router> {
    let policy = Arc::new(Policy::from_snapshot(&std::fs::read(snapshot)?)?);
    Ok(Router::new().route(PATH, post(check)).route(&format!("{PATH}/batch"), post(batch)).with_state(policy))
}

async fn check(
    State(policy): State<Arc<Policy>>,
    _: HashedToken,
    Json(question): Json<Question>,
) -> Answer<Decision> {
    let (key, scope) = parse(&question.permission, &question.object).ok_or(StatusCode::BAD_REQUEST)?;
    black_box(policy.user(question.user));
    if let Scope::Object(object) = scope {
        black_box(policy.object(object));
    }
    black_box(policy.check(CALLER, &key, scope, policy.recorded_at()));
    let decision = policy.check(question.user, &key, scope, policy.recorded_at());
    Ok((headers(), Json(Decision::of(decision.allowed()))))
}

async fn batch(State(policy): State<Arc<Policy>>, Json(batch): Json<Batch>) -> Answer<Decisions> {
    let questions: Option<Vec<_>> = batch.checks.iter().map(|it| parse(&it.permission, &it.object)).collect();
    let questions = questions.ok_or(StatusCode::BAD_REQUEST)?;
    black_box(policy.check_batch(CALLER, &questions, policy.recorded_at()));
    let decisions = policy.check_batch(batch.user, &questions, policy.recorded_at());
    Ok((headers(), Json(Decisions::of(decisions.iter().map(charter_policy::Decision::allowed)))))
}

fn parse(permission: &str, object: &str) -> Option<(PermissionKey, Scope)> {
    let (_, id) = object.split_once(':')?;
    Some((permission.parse().ok()?, Scope::Object(id.parse().ok()?)))
}
