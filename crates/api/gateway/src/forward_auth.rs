//! Forward authentication: the gateway sends the headers of a request, and lets it pass if the status is 200.

use crate::{
    decide::Gateway,
    request::{Allowed, Answer, KEEP_AUTHORIZATION, OriginalRequest, Outcome, USER, USER_ID},
};
use axum::{
    Extension,
    extract::State,
    http::{HeaderMap, HeaderName, HeaderValue, StatusCode, header},
    response::{IntoResponse, Response},
};
use charter_http_core::{
    body::BODY_BYTES_MAX, config::HttpConfig, problem::Problem, request_context::single_header,
    response::POLICY_VERSION,
};
use charter_http_server::{Peer, client_ip};
use std::sync::Arc;

/// The body of a refusal, for nginx.
const PROBLEM: HeaderName = HeaderName::from_static("charter-problem");

pub(crate) async fn check(
    State(gateway): State<Arc<Gateway>>,
    Extension(peer): Extension<Peer>,
    headers: HeaderMap,
) -> Response {
    to_response(gateway.answer(original_request(&gateway.app.config, peer, headers)).await)
}

pub(crate) fn to_response(answer: Answer) -> Response {
    let mut response = match answer.result {
        Ok(Outcome::Allowed(allowed)) => allow(allowed),
        Ok(Outcome::Redirect(redirect)) => redirect.into_response(),
        Err(problem) => problem.into_response(),
    };
    response.headers_mut().insert(POLICY_VERSION, HeaderValue::from(answer.version.get()));
    response.headers_mut().insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
    response
}

fn allow(allowed: Allowed) -> Response {
    // These are always there, so that the gateway overwrites what the client sent.
    let user = [(USER, allowed.username), (USER_ID, allowed.user_id)];
    let cookies = [(header::COOKIE, allowed.cookies)];
    let keep = [(KEEP_AUTHORIZATION, if allowed.authorization.is_some() { "yes" } else { "no" })];

    let authorization = allowed.authorization.map(|value| [(header::AUTHORIZATION, value)]);
    (user, cookies, keep, authorization, ()).into_response()
}

/// nginx takes neither a redirect nor a body from an answer. It gets them as headers of a refusal, and its
/// configuration makes the response of those.
pub(crate) async fn check_for_nginx(
    gateway: State<Arc<Gateway>>,
    peer: Extension<Peer>,
    headers: HeaderMap,
) -> Response {
    let (mut head, body) = check(gateway, peer, headers).await.into_parts();
    if head.status.is_redirection() {
        head.status = StatusCode::UNAUTHORIZED;
    }
    let Ok(body) = axum::body::to_bytes(body, BODY_BYTES_MAX).await else {
        return Problem::internal().into_response();
    };
    if !body.is_empty()
        && let Ok(problem) = HeaderValue::from_bytes(&body)
    {
        head.headers.insert(PROBLEM, problem);
    }
    Response::from_parts(head, body.into())
}

fn original_request(config: &HttpConfig, peer: Peer, headers: HeaderMap) -> Result<OriginalRequest, Problem> {
    let text = |name| required_header(&headers, name);
    Ok(OriginalRequest {
        method: text("X-Forwarded-Method")?,
        target: text("X-Forwarded-Uri")?,
        host: text("X-Forwarded-Host").ok(),
        client_ip: Some(client_ip(peer, &headers, &config.trusted_proxies, config.proxy_header.as_ref())),
        headers,
    })
}

pub(crate) fn required_header(headers: &HeaderMap, name: &'static str) -> Result<String, Problem> {
    let value = single_header(headers, name)?.and_then(|value| str::from_utf8(value.as_bytes()).ok());
    value.map(str::to_owned).ok_or_else(|| Problem::invalid_header(name, "the gateway has to send it"))
}
