//! Answers a `DELETE` that repeats its idempotency key. Its gate and its handler would no longer find the resource, so
//! it would never reach the writer. The response tells callers only what their own first request did.

use axum::{
    body::Body,
    extract::Request,
    response::{IntoResponse, Response},
};
use charter_http_core::{
    body::{IDEMPOTENCY_KEY, read_bytes},
    problem::Problem,
    request_context::{AuthenticatedRequest, RequestContext},
    response::ApiResponse,
};

/// Whether the request is a `DELETE` with an idempotency key. A module answers those of its own API.
pub(super) fn may_be_repeated(context: &RequestContext) -> bool {
    context.route.writes
        && context.route.method == "DELETE"
        && context.preview.is_none()
        && context.headers.contains_key(IDEMPOTENCY_KEY)
}

/// Returns the response of the first request, if there was one. Otherwise the request stays as it is.
pub(super) async fn first_response(
    current: &AuthenticatedRequest,
    request: &mut Request,
) -> Result<Option<Response>, Problem> {
    let (parts, body) = std::mem::take(request).into_parts();
    let (bytes, hash) = read_bytes(Request::from_parts(parts.clone(), body)).await?;
    *request = Request::from_parts(parts, Body::from(bytes));
    let meta = current.begin_command(hash).await?;
    let receipt = current.app.control.earlier_receipt(&current.caller, &meta).await?;
    Ok(receipt.map(|receipt| ApiResponse::<()>::no_content(receipt.last).into_response()))
}
