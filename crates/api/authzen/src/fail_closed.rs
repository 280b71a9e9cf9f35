//! Denies all evaluations while the server can't decide, because its store has been unreachable for too long. A gateway
//! understands `false` without any error handling. Searches return 503 instead, because a gateway would take an empty
//! list as the result.

use crate::{
    EVALUATION,
    body::AuthzenBody,
    dto::{Decision, EvaluationRequest, EvaluationsRequest},
    evaluate::{self, wants_explanation},
};
use axum::{
    extract::{FromRequest, Request},
    response::{IntoResponse, Response},
};
use charter_http_core::{app::App, problem::Problem, response::ApiResponse, rule::RouteRule};

/// Responds to an evaluation request with `false`. The caller is not authenticated: the response contains no data.
///
/// # Errors
/// 400 for an invalid body.
pub async fn deny_all(app: &App, row: &RouteRule, request: Request) -> Result<Response, Problem> {
    let version = app.control.policy().version();
    if row.path == EVALUATION {
        let AuthzenBody(question) = AuthzenBody::<EvaluationRequest>::from_request(request, &()).await?;
        Ok(ApiResponse::ok(version, deny(&question)).into_response())
    } else {
        let AuthzenBody(questions) = AuthzenBody::<EvaluationsRequest>::from_request(request, &()).await?;
        Ok(ApiResponse::ok(version, evaluate::evaluate_all(&deny, questions)?).into_response())
    }
}

/// Denies a request, because no current policy is available.
fn deny(question: &EvaluationRequest) -> Decision {
    Decision::failed(Problem::unavailable(), wants_explanation(question.context.as_ref()))
}
