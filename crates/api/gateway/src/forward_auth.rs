//! Forward authentication: the gateway sends the headers of a request, and lets it pass if the status is 200.

use crate::{
    decide::Gateway,
    request::{OriginalRequest, Outcome, USER, USER_ID},
};
use axum::{
    Extension,
    extract::State,
    http::{HeaderMap, HeaderValue, StatusCode, header},
    response::{IntoResponse, Response},
};
use charter_http_core::{
    config::HttpConfig, problem::Problem, request_context::single_header, response::POLICY_VERSION,
};
use charter_http_server::{Peer, client_ip};
use std::sync::Arc;

pub(crate) async fn check(
    State(gateway): State<Arc<Gateway>>,
    Extension(peer): Extension<Peer>,
    headers: HeaderMap,
) -> Response {
    let answer = gateway.answer(original_request(&gateway.app.config, peer, headers)).await;
    let mut response = match answer.result {
        Ok(Outcome::Allowed(allowed)) => {
            // Every header is always there, so that the gateway overwrites what the client sent.
            let user = [(USER, allowed.username), (USER_ID, allowed.user_id)];
            (user, [(header::COOKIE, allowed.cookies)]).into_response()
        }
        Ok(Outcome::Redirect(redirect)) => redirect.into_response(),
        Err(problem) => problem.into_response(),
    };
    response.headers_mut().insert(POLICY_VERSION, HeaderValue::from(answer.version.get()));
    response.headers_mut().insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
    response
}

/// nginx takes no redirect for an answer. It gets 401 with the same headers, and its configuration redirects.
pub(crate) async fn check_for_nginx(
    gateway: State<Arc<Gateway>>,
    peer: Extension<Peer>,
    headers: HeaderMap,
) -> Response {
    let mut response = check(gateway, peer, headers).await;
    if response.status().is_redirection() {
        *response.status_mut() = StatusCode::UNAUTHORIZED;
    }
    response
}

fn original_request(config: &HttpConfig, peer: Peer, headers: HeaderMap) -> Result<OriginalRequest, Problem> {
    let text = |name| {
        let value = single_header(&headers, name)?.and_then(|value| str::from_utf8(value.as_bytes()).ok());
        value.map(str::to_owned).ok_or_else(|| Problem::invalid_header(name, "the gateway has to send it"))
    };
    Ok(OriginalRequest {
        method: text("X-Forwarded-Method")?,
        target: text("X-Forwarded-Uri")?,
        host: text("X-Forwarded-Host").ok(),
        client_ip: Some(client_ip(peer, &headers, &config.trusted_proxies, config.proxy_header.as_ref())),
        headers,
    })
}
