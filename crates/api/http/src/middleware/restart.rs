//! Runs a handler within its caller's budget, and keeps what is needed to start the handler again.

use axum::{
    body::{Body, Bytes},
    extract::Request,
    http::HeaderMap,
    response::Response,
};
use charter_http_core::{budget, problem::Problem, request_context::AuthenticatedRequest, route::HandlerFn};

/// `headers` and `body` are copies of those in the request.
pub(super) async fn run_within_budget(
    handler: HandlerFn,
    admitted: AuthenticatedRequest,
    mut request: Request,
    headers: &HeaderMap,
    body: &Bytes,
) -> Result<Response, Problem> {
    let method = request.method().clone();
    let uri = request.uri().clone();
    let extensions = request.extensions().clone();
    let restart = || {
        let mut again = Request::new(Body::from(body.clone()));
        *again.method_mut() = method.clone();
        *again.uri_mut() = uri.clone();
        *again.headers_mut() = headers.clone();
        *again.extensions_mut() = extensions.clone();
        again.extensions_mut().insert(admitted.clone());
        handler(again)
    };
    request.extensions_mut().insert(admitted.clone());
    Ok(budget::run_handler(&admitted, handler(request), restart).await?)
}
