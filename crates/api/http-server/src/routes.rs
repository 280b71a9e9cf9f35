//! What a server passes its requests to: a router, and handlers that are found without it.

use crate::{client_ip::Peer, shutdown::ShutdownSignal};
use axum::{Router, extract::Request, http::Method, response::Response};
use std::{collections::HashMap, pin::Pin};
use tower::Service;

/// A response that is being made.
pub type PendingResponse = Pin<Box<dyn Future<Output = Response> + Send>>;

type DirectHandler = Box<dyn Fn(Request, Peer) -> PendingResponse + Send + Sync>;

/// The routes of a server. A [`Router`] converts to it.
pub struct Routes {
    router: Router,
    direct_posts: HashMap<&'static str, DirectHandler>,
}

impl From<Router> for Routes {
    fn from(router: Router) -> Self {
        // This prepares the routes once. Otherwise the router would do it for every request.
        Self { router: router.with_state(()), direct_posts: HashMap::new() }
    }
}

impl Routes {
    /// Answers `POST` requests for exactly this path without the router, whose layers cost more than a small handler.
    /// They have neither [`Peer`] nor [`ShutdownSignal`] among their extensions.
    pub fn post_directly(
        &mut self,
        path: &'static str,
        handler: impl Fn(Request, Peer) -> PendingResponse + Send + Sync + 'static,
    ) {
        self.direct_posts.insert(path, Box::new(handler));
    }

    /// Returns the router alone.
    pub fn into_router(self) -> Router {
        self.router
    }

    pub(crate) fn respond(
        &self,
        mut request: Request,
        peer: Peer,
        shutdown: &ShutdownSignal,
    ) -> PendingResponse {
        if request.method() == Method::POST
            && let Some(handler) = self.direct_posts.get(request.uri().path())
        {
            return handler(request, peer);
        }
        request.extensions_mut().insert(peer);
        request.extensions_mut().insert(shutdown.clone());
        // A router is always ready.
        let responding = self.router.clone().call(request);
        Box::pin(async move {
            let Ok(response) = responding.await;
            response
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use axum::{Extension, body::Body, http::StatusCode, response::IntoResponse};

    #[tokio::test]
    async fn only_a_post_to_the_exact_path_passes_the_router_by() {
        let mut routes = Routes::from(Router::new().fallback(|_: Extension<Peer>| async { StatusCode::OK }));
        routes.post_directly("/a", |_, _| Box::pin(async { StatusCode::ACCEPTED.into_response() }));
        let peer = Peer { address: ([127, 0, 0, 1], 1).into(), encrypted: false };

        for (method, target, status) in [
            ("POST", "/a", 202),
            ("POST", "/a?b=c", 202),
            ("GET", "/a", 200),
            ("POST", "/a/", 200),
            ("POST", "/A", 200),
            ("POST", "/%61", 200),
        ] {
            let request = Request::builder().method(method).uri(target).body(Body::empty()).unwrap();
            let response = routes.respond(request, peer, &ShutdownSignal::default()).await;
            assert_eq!(response.status(), status, "{method} {target}");
        }
    }
}
