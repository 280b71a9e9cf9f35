//! Puts the middleware in front of handlers. Its steps call each other directly: as layers of the router, each would be
//! boxed and cloned for every request.

use super::{
    authorize::authorize,
    request::{Client, wrap_request},
    request_metrics::RequestMetrics,
};
use axum::{
    Router,
    extract::{MatchedPath, Request},
    response::Response,
    routing::{MethodRouter, on},
};
use charter_http_core::{app::App, problem::Problem, route::Route};
use charter_http_server::{Peer, Routes};
use std::{future::ready, sync::Arc};

/// A route behind the whole middleware.
struct ServedRoute {
    route: &'static Route,
    app: App,
    metrics: RequestMetrics,
}

impl ServedRoute {
    fn new(route: &'static Route, app: &App) -> Arc<Self> {
        Arc::new(Self { route, app: app.clone(), metrics: RequestMetrics::default() })
    }

    async fn respond(self: Arc<Self>, request: Request, peer: Option<Peer>) -> Response {
        let Route { rule, handler, .. } = self.route;
        let client = Client::new(&self.app, peer, request.headers());
        let respond = |request| authorize(&self.app, rule, *handler, request, &client);
        wrap_request(&self.app, rule.path, Some(rule), &self.metrics, &client, request, respond).await
    }
}

/// Returns a route for clients.
pub(crate) fn served(route: &'static Route, app: &App) -> MethodRouter {
    let served = ServedRoute::new(route, app);
    on(route.method, move |request: Request| {
        let peer = request.extensions().get().copied();
        served.respond(request, peer)
    })
}

/// Serves a check or a command without the router too, if it needs nothing from that.
pub(crate) fn serve_directly_if_possible(routes: &mut Routes, route: &'static Route, app: &App) {
    let rule = &route.rule;
    if rule.method == "POST" && (rule.is_decision || rule.writes) && !rule.path.contains('{') {
        let served = ServedRoute::new(route, app);
        routes.post_directly(rule.path, move |request, peer| {
            Box::pin(Arc::clone(&served).respond(request, Some(peer)))
        });
    }
}

/// Returns a route for previews: behind its gate alone.
pub(crate) fn previewed(route: &'static Route, app: &App) -> MethodRouter {
    let Route { rule, method, handler, .. } = route;
    let app = app.clone();
    on(*method, move |request: Request| async move {
        authorize(&app, rule, *handler, request, &Client::default()).await
    })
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
    let client = Client::new(&app, request.extensions().get().copied(), request.headers());
    let respond = |_| ready(Err(problem));
    wrap_request(&app, route, None, &RequestMetrics::default(), &client, request, respond).await
}
