//! Forward authentication: the gateway sends the headers of a request, and lets it pass if the status is 200.

use crate::{
    decide::Gateway,
    request::{OriginalRequest, USER, USER_ID},
};
use axum::{
    Extension,
    extract::State,
    http::{HeaderMap, HeaderValue, header},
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
    // Every header is always there, so that the gateway overwrites what the client sent.
    let mut response = answer
        .result
        .map(|allowed| {
            let user = [(USER, allowed.username), (USER_ID, allowed.user_id)];
            (user, [(header::COOKIE, allowed.cookies)])
        })
        .into_response();
    response.headers_mut().insert(POLICY_VERSION, HeaderValue::from(answer.version.get()));
    response.headers_mut().insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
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
