//! Routes for operators: health, readiness, metrics, the list of servers, and the OpenAPI document.

use crate::openmetrics::{OPENMETRICS_TYPE, to_openmetrics};
use axum::{
    http::header,
    response::{IntoResponse, Response},
};
use charter_api_types as dto;
use charter_control::Readiness;
use charter_events::{CorePermission, Scope};
use charter_http_core::{
    codes, describe, feature,
    problem::Problem,
    request_context::{AuthenticatedRequest, PublicRequest, accepts},
    response::{ApiResponse, ApiResult},
};
use std::sync::{Arc, LazyLock};

/// Returns whether the server process is running.
#[describe(operation_id = "health", tag = "operations",
    responses((status = 200, description = "The server is running", body = dto::Health)))]
pub(crate) async fn healthz(request: PublicRequest) -> ApiResponse<dto::Health> {
    ApiResponse::ok(request.policy.version(), dto::Health { status: "ok".to_owned(), degraded: Vec::new() })
}

/// Returns whether the server can answer requests.
///
/// Its log must be complete, and it must reach its store. `degraded` lists the faults that leave checks correct.
/// While servers of an older release run, a new server is ready only when its own tables are built.
#[describe(operation_id = "readiness", tag = "operations",
    responses((status = 200, description = "The server is ready", body = dto::Health)))]
pub(crate) async fn readyz(request: PublicRequest) -> ApiResult<dto::Health> {
    let readiness = request.app.control.readiness();
    if let Some(reason) = readiness.not_ready.filter(|_| !readiness.is_in_service) {
        return Err(Problem::new(reason.error_code(), reason.to_string()));
    }
    if request.app.control.projector().leaves_traffic_to_older_servers() {
        let detail = "the tables of this release are still being built, so keep the older servers running: \
                      `charter system projections operations` shows the progress";
        return Err(Problem::new(codes::TABLES_NOT_BUILT, detail));
    }
    let mut degraded =
        Vec::from_iter(readiness.not_ready.map(|reason| format!("{}: {reason}", reason.code())));
    degraded.extend(request.app.control.projector().degraded());
    degraded.extend(request.app.control.clock_warnings());
    degraded.extend(request.app.control.backup_warning());
    Ok(ApiResponse::ok(readiness.version, dto::Health { status: "ready".to_owned(), degraded }))
}

/// Returns the metrics of the server.
///
/// The format is OpenMetrics if the client accepts it, otherwise the text format of Prometheus.
#[describe(operation_id = "metrics", tag = "operations",
    responses((status = 200, description = "The metrics", content(
        (String = "text/plain"), (String = "application/openmetrics-text")))))]
pub(crate) async fn metrics(request: AuthenticatedRequest) -> Result<Response, Problem> {
    request.require(CorePermission::ProjectionRead, Scope::Global)?;
    let readiness = request.app.control.readiness();
    // The writer sets this gauge only at an event, and a server may run for days without one.
    metrics::gauge!("charter_policy_version").set(readiness.version.get() as f64);
    let recorded = request.app.config.metrics.as_ref().map(|metrics| metrics.render());
    let awaits_tables = request.app.control.projector().leaves_traffic_to_older_servers();
    let mut text =
        recorded.map(|text| text + &readiness_metric(readiness, awaits_tables)).unwrap_or_default();
    for render in feature::installed(&request.app).iter().filter_map(|feature| feature.metrics) {
        text += &render(&request).await?;
    }
    let (form, text) = if accepts(&request.headers, OPENMETRICS_TYPE) {
        ("application/openmetrics-text; version=1.0.0; charset=utf-8", to_openmetrics(&text))
    } else {
        ("text/plain; version=0.0.4", text)
    };
    Ok(([(header::CONTENT_TYPE, form), (header::VARY, "accept")], text).into_response())
}

/// The recorder would keep the series of a reason that has passed, so this metric is written at each scrape.
fn readiness_metric(readiness: Readiness, awaits_tables: bool) -> String {
    let without_fault = if awaits_tables { codes::TABLES_NOT_BUILT.name() } else { "ready" };
    let code = readiness.not_ready.map_or(without_fault, |reason| reason.code());
    let value = u8::from(readiness.is_in_service && !awaits_tables);
    format!(
        "# HELP charter_ready 1 if this server is in service. The code names its fault, or is ready\n\
         # TYPE charter_ready gauge\n\
         charter_ready{{code=\"{code}\"}} {value}\n"
    )
}

/// Lists the running servers of the installation.
///
/// A server that has not renewed its lease is missing.
#[describe(operation_id = "servers", tag = "operations",
    responses((status = 200, description = "All running servers, oldest first", body = dto::List<dto::Server>)))]
pub(crate) async fn servers(request: AuthenticatedRequest) -> ApiResult<dto::List<dto::Server>> {
    request.require(CorePermission::ProjectionRead, Scope::Global)?;
    let mut items: Vec<dto::Server> = request.app.control.servers().into_iter().map(server_of).collect();
    items.sort_by_key(|server| (server.started_at, server.id));
    Ok(ApiResponse::ok(request.policy.version(), dto::List { items, next: None }))
}

/// Returns this document.
#[describe(operation_id = "openapi", tag = "operations",
    responses((status = 200, description = "The OpenAPI 3.1 document", body = serde_json::Value)))]
pub(crate) async fn openapi_json(request: PublicRequest) -> Response {
    ([(header::CONTENT_TYPE, "application/json")], request.app.openapi_json.to_string()).into_response()
}

/// The document for applications, which is rendered at its first use.
#[derive(Clone)]
pub(crate) struct ApplicationDocument(Arc<LazyLock<String, Render>>);

type Render = Box<dyn FnOnce() -> String + Send>;

impl ApplicationDocument {
    pub(crate) fn new(describe: impl FnOnce() -> serde_json::Value + Send + 'static) -> Self {
        Self(Arc::new(LazyLock::new(Box::new(move || describe().to_string()))))
    }
}

/// Returns the part of this document that an application can call.
#[describe(operation_id = "application_openapi", tag = "operations",
    responses((status = 200, description = "The OpenAPI 3.1 document", body = serde_json::Value)))]
pub(crate) async fn application_openapi_json(request: PublicRequest) -> Response {
    match request.app.feature_state::<ApplicationDocument>() {
        Some(document) => {
            ([(header::CONTENT_TYPE, "application/json")], String::clone(&document.0)).into_response()
        }
        None => Problem::internal().into_response(),
    }
}

/// Converts the lease of a running server.
fn server_of(lease: charter_store::Lease) -> dto::Server {
    dto::Server {
        id: lease.server,
        build: lease.build,
        version: lease.version,
        started_at: lease.started_at,
        expires_at: lease.expires_at,
    }
}
