//! What a server answers while it may not start its control plane.

use axum::{
    Json, Router,
    http::{HeaderValue, header},
    middleware::map_response,
    response::Response,
    routing::get,
};
use charter_api_types as dto;
use charter_control::NotReady;
use charter_http_core::problem::Problem;
use std::future::ready;

/// Builds a router that answers `/healthz`, and refuses every other request with 503 and this reason.
pub fn not_ready_router(reason: NotReady) -> Router {
    let running = || ready(Json(dto::Health { status: "ok".to_owned(), degraded: Vec::new() }));
    let refuse = move || ready(Problem::new(reason.error_code(), reason.to_string()));
    let never_cached = |mut response: Response| {
        response.headers_mut().insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
        ready(response)
    };
    Router::new().route("/healthz", get(running)).fallback(refuse).layer(map_response(never_cached))
}
