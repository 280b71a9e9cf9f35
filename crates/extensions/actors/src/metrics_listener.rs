//! Answers `GET /metrics`. It has a port of its own, because strangers may reach the one for clients.

use crate::router::Router;
use axum::{extract::State, http::header::CONTENT_TYPE, response::IntoResponse, routing::get};
use std::sync::Arc;

pub(crate) fn routes(router: Arc<Router>) -> axum::Router {
    axum::Router::new().route("/metrics", get(scrape)).with_state(router)
}

async fn scrape(State(router): State<Arc<Router>>) -> impl IntoResponse {
    let node_state = &router.node_state;
    let metrics = &node_state.metrics;
    let status = node_state.version_watcher.status();
    let sequence = status.running.as_ref().map_or(0, |running| running.current.sequence);
    let has_lease = node_state.lease.id().is_some();
    let waiting_events = router.mailboxes.waiting_events();
    metrics.set_gauge("charter_actors_ready", "Whether the node is ready.", status.is_ready().into());
    metrics.set_gauge("charter_actors_lease", "Whether the node has its lease.", has_lease.into());
    metrics.set_gauge("charter_actors_sequence", "The sequence that it runs.", sequence as f64);
    metrics.set_gauge("charter_actors_resident", "Actors that are awake.", router.mailboxes.len() as f64);
    metrics.set_gauge("charter_actors_waiting_events", "Events before their turn.", waiting_events as f64);
    metrics.set_gauge("charter_actors_sockets", "Open WebSockets.", node_state.sockets.len() as f64);
    let engine = &node_state.version_watcher.builder.engine;
    metrics.set_components("cache", engine.cached_count());
    metrics.set_components("compiler", engine.compiled_count());
    ([(CONTENT_TYPE, "text/plain; version=0.0.4")], metrics.render())
}
