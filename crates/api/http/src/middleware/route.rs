//! Puts the middleware in front of handlers. Its steps call each other directly: as layers of the router, each would be
//! boxed and cloned for every request.

use super::{authorize::authorize, request::wrap_request, request_metrics::RequestMetrics};
use axum::{
    Router,
    extract::{MatchedPath, Request},
    response::Response,
    routing::{MethodRouter, on},
};
use charter_http_core::{app::App, problem::Problem, route::Route};
use std::{future::ready, sync::Arc};

/// Returns a route for clients: behind the whole middleware.
pub(crate) fn served(route: &'static Route, app: &App) -> MethodRouter {
    let Route { rule, method, handler, .. } = route;
    let shared = Arc::new((app.clone(), RequestMetrics::default()));
    on(*method, move |request: Request| async move {
        let (app, metrics) = &*shared;
        let respond = move |request, client_ip| authorize(app, rule, *handler, request, client_ip);
        wrap_request(app, rule.path, Some(rule), metrics, request, respond).await
    })
}

/// Returns a route for previews: behind its gate alone.
pub(crate) fn previewed(route: &'static Route, app: &App) -> MethodRouter {
    let Route { rule, method, handler, .. } = route;
    let app = app.clone();
    on(*method, move |request: Request| async move { authorize(&app, rule, *handler, request, None).await })
}

/// Completes the router for clients with the responses to unknown paths and methods.
pub(crate) fn with_served_fallbacks(router: Router, app: &App) -> Router {
    let refuse_with = |problem: fn() -> Problem| {
        let app = app.clone();
        move |request: Request| refuse(app, request, problem())
    };
    router
        .fallback(refuse_with(Problem::no_route))
        .method_not_allowed_fallback(refuse_with(Problem::method_not_allowed))
        .with_state(())
}

/// Does the same for the router of previews.
pub(crate) fn with_previewed_fallbacks(router: Router) -> Router {
    router
        .fallback(|| ready(Problem::no_route()))
        .method_not_allowed_fallback(|| ready(Problem::method_not_allowed()))
        .with_state(())
}

async fn refuse(app: App, request: Request, problem: Problem) -> Response {
    let matched = request.extensions().get::<MatchedPath>().cloned();
    let route = matched.as_ref().map_or("none", MatchedPath::as_str);
    let respond = |_, _| ready(Err(problem));
    wrap_request(&app, route, None, &RequestMetrics::default(), request, respond).await
}
