//! The routes a second time, for commands that the server previews by sending them to itself. They pass the same gates
//! and handlers. The limits and the access log are those of the request that previews them.

use axum::{Router, extract::Request, response::Response};
use tower::ServiceExt;

/// The route of previews.
pub(crate) const PREVIEW_PATH: &str = "/api/v1/commands/preview";

/// An extension of each request to the route of previews.
#[derive(Clone)]
pub struct PreviewRouter(Router);

impl PreviewRouter {
    pub(crate) const fn new(routes: Router) -> Self {
        Self(routes)
    }

    /// Responds to one request.
    pub async fn call(self, request: Request) -> Response {
        match self.0.oneshot(request).await {
            Ok(response) => response,
            Err(never) => match never {},
        }
    }
}
