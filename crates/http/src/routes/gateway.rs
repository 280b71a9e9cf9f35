//! Explains the routes that gateways are answered by.

use axum::Extension;
use charter_api_types as dto;
use charter_gateway::{Access, Match, Routes};
use charter_http_core::{
    problem::Problem,
    request_context::AuthenticatedRequest,
    response::{ApiResponse, ApiResult},
};
use std::sync::Arc;

/// Returns what a request to an application behind a gateway needs.
///
/// The answer comes from the routes of this server. `/api/v1/explain` says whether a user has the permission.
#[utoipa::path(get, path = "/api/v1/gateway/route", operation_id = "find_gateway_route", tag = "questions",
    responses((status = 200, description = "The route, or why there is none", body = dto::GatewayRoute)))]
pub(crate) async fn route(
    request: AuthenticatedRequest,
    routes: Option<Extension<Arc<Routes>>>,
) -> ApiResult<dto::GatewayRoute> {
    let text = request.params.text("request").unwrap_or("GET /");
    let (method, host, target) = split_request(text).ok_or_else(|| {
        Problem::invalid_parameter("request", "must be a method and a path or URL, such as `GET /servers/s1`")
    })?;
    let found = match &routes {
        Some(routes) => routes.find(method, host, target).map_err(|refusal| refusal.to_string()),
        None => Err("this server has no routes for gateways".to_owned()),
    };
    let route = match found {
        Ok(found) => view(found),
        Err(refusal) => dto::GatewayRoute { refusal: Some(refusal), ..dto::GatewayRoute::default() },
    };
    Ok(ApiResponse::ok(request.policy.version(), route))
}

fn split_request(text: &str) -> Option<(&str, Option<&str>, &str)> {
    let (method, target) = text.trim().split_once(' ')?;
    let target = target.trim_start();
    let Some(rest) = target.strip_prefix("https://").or_else(|| target.strip_prefix("http://")) else {
        return Some((method, None, target));
    };
    let (host, path) = rest.find('/').map_or((rest, "/"), |slash| rest.split_at(slash));
    Some((method, Some(host), path))
}

fn view(found: Match<'_>) -> dto::GatewayRoute {
    let route = dto::GatewayRoute {
        number: Some(found.number),
        request: Some(found.request.to_owned()),
        ..dto::GatewayRoute::default()
    };
    match found.access {
        Access::Public => dto::GatewayRoute { allow: Some("anyone".to_owned()), ..route },
        Access::SignedIn => dto::GatewayRoute { allow: Some("signed-in".to_owned()), ..route },
        Access::Permission { key, object } => dto::GatewayRoute {
            permission: Some(key),
            object: object.map(|(object_type, name)| format!("{object_type}:{name}")),
            ..route
        },
    }
}
