//! ingress-nginx, which is configured by annotations. It names the request in headers of its own, and can't pass a
//! redirect on. So a second Ingress sends `/_charter/` on the application's host straight here.

use crate::{
    codes,
    decide::Gateway,
    forward_auth::{required_header, to_response},
    request::{OriginalRequest, Outcome},
    routes::host_name,
    sign_in,
};
use axum::{
    Extension,
    extract::{Path, State},
    http::{HeaderMap, StatusCode, request::Parts},
    response::{IntoResponse, Response},
};
use charter_http_core::problem::Problem;
use charter_http_server::{Peer, client_ip};
use percent_encoding::percent_decode_str;
use std::{net::IpAddr, sync::Arc};

const ORIGINAL_URL: &str = "X-Original-URL";

/// Answers the annotation `auth-url`. The host is that of the Ingress which nginx has chosen.
pub(crate) async fn check(
    State(gateway): State<Arc<Gateway>>,
    Extension(peer): Extension<Peer>,
    Path(host): Path<String>,
    headers: HeaderMap,
) -> Response {
    let answer = gateway.answer(original_request(&gateway, peer, &host, headers)).await;
    match &answer.result {
        // Only the way to the sign-in sets a cookie. After a 401, nginx sends the browser to `begin_sign_in`.
        Ok(Outcome::Redirect(redirect)) if redirect.set_cookie.is_some() => {
            StatusCode::UNAUTHORIZED.into_response()
        }
        Ok(Outcome::Redirect(_)) => StatusCode::FORBIDDEN.into_response(),
        _ => to_response(answer),
    }
}

fn original_request(
    gateway: &Gateway,
    peer: Peer,
    host: &str,
    mut headers: HeaderMap,
) -> Result<OriginalRequest, Problem> {
    let url = required_header(&headers, ORIGINAL_URL)?;
    headers.remove(ORIGINAL_URL);
    // A parser of URLs would resolve `..`, which the application may not do.
    let parts = url.split_once("://").and_then(|(_, rest)| rest.split_at_checked(rest.find('/')?));
    let (authority, target) =
        parts.ok_or_else(|| Problem::invalid_header(ORIGINAL_URL, "it has to be a whole URL"))?;
    // The URL has the header `Host`. A client can name another host in the request line, and nginx follows that.
    if host_name(authority).is_none_or(|named| Some(named) != host_name(host)) {
        return Err(Problem::new(codes::REQUEST_REFUSED, "the request names two different hosts"));
    }
    Ok(OriginalRequest {
        method: required_header(&headers, "X-Original-Method")?,
        host: Some(authority.to_owned()),
        target: target.to_owned(),
        client_ip: Some(address_of_client(gateway, peer, &headers)),
        headers,
    })
}

/// Answers the annotation `auth-signin`, whose parameter `rd` has the page that the browser returns to.
pub(crate) async fn begin_sign_in(
    State(gateway): State<Arc<Gateway>>,
    Extension(peer): Extension<Peer>,
    parts: Parts,
) -> Result<Response, Problem> {
    let encoded = parts.uri.query().and_then(|query| query.strip_prefix("rd=")).unwrap_or_default();
    let page = percent_decode_str(encoded).decode_utf8_lossy().into_owned();
    let target = if page.starts_with('/') { page } else { "/".to_owned() };
    let request = OriginalRequest { target, ..request_of_browser(&gateway, peer, parts)? };
    // nginx also sends programs here whose token is missing or wrong.
    let application = gateway.application(&request).filter(|_| sign_in::opens_page(&request));
    let redirect = sign_in::begin(&gateway.app, application.ok_or_else(Problem::invalid_token)?, &request)?;
    Ok(redirect.into_response())
}

/// Takes the code with which a browser returns from the sign-in.
pub(crate) async fn finish_sign_in(
    State(gateway): State<Arc<Gateway>>,
    Extension(peer): Extension<Peer>,
    parts: Parts,
) -> Result<Response, Problem> {
    let request = request_of_browser(&gateway, peer, parts)?;
    // This answer goes to the browser. It must not be an answer for a gateway, which repeats the cookies.
    if gateway.application(&request).is_none() || !sign_in::is_callback(&request) {
        return Err(Problem::new(
            codes::REQUEST_REFUSED,
            "this is not a sign-in at one of the `applications`",
        ));
    }
    Ok(to_response(gateway.answer(Ok(request)).await))
}

fn request_of_browser(gateway: &Gateway, peer: Peer, parts: Parts) -> Result<OriginalRequest, Problem> {
    Ok(OriginalRequest {
        method: parts.method.to_string(),
        host: Some(required_header(&parts.headers, "Host")?),
        target: parts.uri.path_and_query().map(ToString::to_string).unwrap_or_default(),
        client_ip: Some(address_of_client(gateway, peer, &parts.headers)),
        headers: parts.headers,
    })
}

fn address_of_client(gateway: &Gateway, peer: Peer, headers: &HeaderMap) -> IpAddr {
    let config = &gateway.app.config;
    client_ip(peer, headers, &config.trusted_proxies, config.proxy_header.as_ref())
}
