//! What a server answers while it may not start its control plane.

use crate::middleware::RequestIds;
use axum::{
    Json, Router,
    extract::Request,
    http::{HeaderValue, header},
    middleware::{Next, from_fn},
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
    Router::new().route("/healthz", get(running)).fallback(refuse).layer(from_fn(complete_response))
}

/// Forbids caching, and repeats the request's ids. Without the ids, the SDKs would not report the refusal's code.
async fn complete_response(request: Request, next: Next) -> Response {
    let ids = RequestIds::of(&request);
    let mut response = next.run(request).await;
    ids.add_to(&mut response);
    response.headers_mut().insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
    response
}

#[cfg(test)]
mod tests {
    use super::*;
    use axum::body::Body;
    use tower::ServiceExt;

    #[tokio::test]
    async fn refusal_repeats_the_ids_of_its_request() {
        let request = Request::builder()
            .uri("/api/v1/users")
            .header("x-request-id", "of-the-proxy")
            .header("charter-echo", "of-the-client")
            .body(Body::empty())
            .unwrap();

        let response = not_ready_router(NotReady::WriterEnded).oneshot(request).await.unwrap();

        assert_eq!(response.status().as_u16(), 503);
        assert_eq!(response.headers()["x-request-id"], "of-the-proxy");
        assert_eq!(response.headers()["charter-echo"], "of-the-client");
        assert_eq!(response.headers()["cache-control"], "no-store");
    }
}
