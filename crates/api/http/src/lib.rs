//! The HTTP API: the middleware of all protocols and features, and the routes for decisions, objects, grants and
//! events. The other routes of the core are in `charter_http_management`.
//!
//! Owns what a client sees. Must not decide anything: a handler parses, calls a use case, and responds.
//!
//! A request passes these steps in order:
//! 1. `middleware::request` limits its duration, completes its response, and logs it.
//! 2. `middleware::authorize` applies the route's rule in the access table: the caller, the policy version, the query
//!    parameters, and a coarse check of the permission.
//! 3. `body` reads its body.
//! 4. Its handler in `routes` checks the permission it needs at the scope it needs it for.

mod access_table;
mod event_stream;
pub mod handler_parts;
mod middleware;
mod not_ready;
mod openapi;
mod openmetrics;
mod pages;
mod preview_router;
mod routes;
pub mod views;

pub use access_table::{access_table, code_tables};
pub use axum::http::HeaderName;
pub use charter_api_types as dto;
pub use charter_http_core::{
    body::BODY_BYTES_MAX,
    codes::{CodeTable, ErrorCode},
    config::{HttpConfig, InvalidSubjectType, RateLimit, SubjectType},
    feature::Feature,
    oidc::{CALLBACK_PATH, IdentityProvider},
    public_url::{InvalidUrl, PublicUrl},
    request_context::PAGE_ROWS_MAX,
    rule::{Gate, Mark, RouteRule, TypeKey},
};
pub use charter_http_server::{
    CONNECTIONS_MAX, Routes, ServerOptions, Tls, TlsError, raise_open_files_limit, serve, serve_with,
};
pub use ipnet::IpNet;
pub use not_ready::not_ready_router;
pub use pages::manual::{Manual, ManualFile};

use crate::{
    preview_router::{PREVIEW_PATH, PreviewRouter},
    routes::{ApplicationDocument, MANUAL_ROUTES},
};
use axum::{Extension, Router};
use charter_control::ControlPlane;
use charter_http_core::{app::App, feature};
use utoipa::openapi::OpenApi;

/// Builds the router that serves the API of a control plane, and the routes of these features.
pub fn router_with_features(
    control: ControlPlane,
    config: HttpConfig,
    features: &'static [Feature],
) -> Router {
    routes_with_features(control, config, features).into_router()
}

/// Builds the same router, and a shorter way past it for checks and commands.
pub fn routes_with_features(
    control: ControlPlane,
    mut config: HttpConfig,
    features: &'static [Feature],
) -> Routes {
    feature::install(features, &mut config);
    let mut routes: Vec<_> = access_table::all_routes(features).collect();
    if config.feature_states.get::<Manual>().is_some() {
        routes.extend(MANUAL_ROUTES.iter());
    }
    config.feature_states.insert(ApplicationDocument::new(move || openapi_for_applications(features)));
    let app = App::new(control, config, move || openapi(features).to_json().unwrap_or_default());
    let mut served = Router::new();
    let mut previewed = Router::new();
    for route in &routes {
        previewed = previewed.route(route.rule.path, middleware::previewed(route, &app));
    }
    let previewed = PreviewRouter::new(middleware::with_previewed_fallbacks(previewed));
    for route in &routes {
        let mut methods = middleware::served(route, &app);
        if route.rule.path == PREVIEW_PATH {
            methods = methods.route_layer(Extension(previewed.clone()));
        }
        served = served.route(route.rule.path, methods);
    }
    let mut served = Routes::from(middleware::with_served_fallbacks(served, &app));
    for route in &routes {
        middleware::serve_directly_if_possible(&mut served, route, &app);
    }
    served
}

/// Returns the OpenAPI 3.1 document of an API with these features.
pub fn openapi(features: &[Feature]) -> OpenApi {
    access_table::document(features)
}

/// Returns the OpenAPI 3.1 document with only the routes that an application can call.
pub fn openapi_for_applications(features: &[Feature]) -> serde_json::Value {
    let whole = serde_json::to_value(openapi(features)).unwrap_or_default();
    openapi::for_applications::narrow(whole, &access_table(features))
}
