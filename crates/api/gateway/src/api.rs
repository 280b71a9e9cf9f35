//! Explains the routes that gateways are answered by, and signs browsers in to the applications behind them.

use crate::{
    codes,
    permission::{Purpose, is_allowed, scope_of},
    routes::{Access, Match, Routes},
    sign_in::SignInRequest,
};
use charter_api_types as dto;
use charter_control::Credential;
use charter_events::{CorePermission, Scope};
use charter_http_core::{
    body::Body,
    describe,
    parameter::Parameter,
    problem::Problem,
    request_context::AuthenticatedRequest,
    response::{ApiResponse, ApiResult},
};
use std::sync::Arc;

pub(crate) const REQUEST: Parameter = Parameter::text(
    "request",
    "A method, and a path or URL, such as `GET /servers/survival`. The default is `GET /`",
);

/// Returns what a request to an application behind a gateway needs.
///
/// The answer comes from the routes of this server. `/api/v1/explain` says whether a user has the permission. A
/// caller without `core.decision.read` is shown only a route that lets them pass.
#[describe(operation_id = "find_gateway_route", tag = "questions",
    responses((status = 200, description = "The route, or why there is none", body = dto::GatewayRoute)))]
pub(crate) async fn route(request: AuthenticatedRequest) -> ApiResult<dto::GatewayRoute> {
    let text = request.params.text(REQUEST).unwrap_or("GET /");
    let (method, host, target) = split_request(text).ok_or_else(|| {
        Problem::invalid_parameter(
            REQUEST.name,
            "must be a method and a path or URL, such as `GET /servers/s1`",
        )
    })?;
    let found = match request.app.feature_state::<Arc<Routes>>() {
        Some(routes) => routes.find(method, host, target).map_err(|refusal| refusal.to_string()),
        None => Err("this server has no routes for gateways".to_owned()),
    };
    let route = match found {
        Ok(found) => {
            require_visible(&request, &found.access)?;
            view(found)
        }
        Err(refusal) => dto::GatewayRoute { refusal: Some(refusal), ..dto::GatewayRoute::default() },
    };
    Ok(ApiResponse::ok(request.policy.version(), route))
}

/// The routes are a map of the applications and of what protects them, so not every user may read them.
fn require_visible(request: &AuthenticatedRequest, access: &Access) -> Result<(), Problem> {
    let control = &request.app.control;
    let policy = &request.policy;
    let scope = scope_of(policy, access).unwrap_or(Scope::Global);
    if is_allowed(control, policy, &request.caller, access, Purpose::Describe)
        || request.has_core_permission(CorePermission::DecisionRead, scope)
    {
        return Ok(());
    }
    // The refusal is the same whether the object exists or not.
    request.require(CorePermission::DecisionRead, Scope::Global)
}

/// Signs a browser in to an application behind a gateway.
///
/// The gateway sends the browser to the dashboard, which calls this with its session and sends it on to `location`.
/// There it gets a cookie that counts at this application alone, and ends with the session. The response is 404
/// `unknown_application` unless the request is for one of the `applications` in the routes of this server.
#[describe(operation_id = "sign_in_at_gateway", tag = "me",
    request_body = dto::GatewaySignIn,
    responses((status = 200, description = "The URL to send the browser to", body = dto::GatewayRedirect)))]
pub(crate) async fn sign_in(
    request: AuthenticatedRequest,
    body: Body<dto::GatewaySignIn>,
) -> ApiResult<dto::GatewayRedirect> {
    let routes = request.app.feature_state::<Arc<Routes>>();
    let sign_in = routes.and_then(|routes| SignInRequest::parse(routes, &body.value.request));
    let sign_in = sign_in.ok_or_else(|| {
        let detail = "this link is incomplete, or not for an application that this server protects";
        Problem::new(codes::UNKNOWN_APPLICATION, detail)
    })?;
    let Credential::Session(_) = request.authenticated.credential else {
        let detail = "you sent an API token, which has no session: send it to the gateway itself";
        return Err(Problem::new(codes::NO_SESSION, detail));
    };
    let accounts = request.app.control.accounts();
    let code = accounts.issue_session_code(&request.authenticated, sign_in.recipient()).await?;
    let location = dto::Secret::new(sign_in.callback(&code));
    Ok(ApiResponse::ok(request.policy.version(), dto::GatewayRedirect { location }))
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
