//! Envoy's external authorization over gRPC (`ext_authz`, version 3). A failure is a denial, not an error of the call:
//! Envoy can be configured to allow after an error.

mod messages;

use crate::{
    decide::Gateway,
    request::{Allowed, Answer, OriginalRequest, Outcome, USER, USER_ID},
};
use axum::{
    Extension,
    extract::{Request, State},
    http::{HeaderMap, HeaderName, HeaderValue, StatusCode, header},
    response::{IntoResponse, Response},
};
use charter_http_core::{
    body::BODY_BYTES_MAX, config::HttpConfig, problem::Problem, response::POLICY_VERSION,
};
use charter_http_server::{Peer, client_ip};
use messages::{CheckRequest, CheckResponse, DeniedHttpResponse, HeaderValueOption, OkHttpResponse, Status};
use std::{
    net::{IpAddr, SocketAddr},
    sync::Arc,
};
use tonic::{Code, server::Grpc};
use tonic_prost::ProstCodec;

pub(crate) const CHECK_PATH: &str = "/envoy.service.auth.v3.Authorization/Check";
/// The most headers of a request. Envoy allows 100 by default.
const HEADERS_MAX: usize = 1_000;

pub(crate) async fn check(
    State(gateway): State<Arc<Gateway>>,
    Extension(peer): Extension<Peer>,
    request: Request,
) -> Response {
    let time_max = gateway.app.config.request_timeout;
    let service = tower::service_fn(move |call: tonic::Request<CheckRequest>| {
        let gateway = Arc::clone(&gateway);
        async move {
            let request = original_request(&gateway.app.config, peer, call.into_inner());
            Ok(tonic::Response::new(response(gateway.answer(request).await).await))
        }
    });
    let mut grpc = Grpc::new(ProstCodec::default()).max_decoding_message_size(BODY_BYTES_MAX);
    match tokio::time::timeout(time_max.saturating_mul(2), grpc.unary(service, request)).await {
        Ok(response) => response.into_response(),
        Err(_) => StatusCode::REQUEST_TIMEOUT.into_response(),
    }
}

fn original_request(config: &HttpConfig, peer: Peer, call: CheckRequest) -> Result<OriginalRequest, Problem> {
    let attributes = call.attributes.unwrap_or_default();
    let peer = last_hop(config, peer, attributes.source);
    let http = attributes.request.and_then(|request| request.http);
    let http = http.ok_or_else(|| Problem::malformed("the call describes no HTTP request"))?;
    let raw = http.header_map.into_iter().flat_map(|map| map.headers).map(|header| {
        (header.key, if header.raw_value.is_empty() { header.value.into_bytes() } else { header.raw_value })
    });
    let all = http.headers.into_iter().map(|(name, value)| (name, value.into_bytes())).chain(raw);
    let mut headers = HeaderMap::new();
    // Pseudo-headers repeat the method and the path.
    for (name, value) in all.filter(|(name, _)| !name.starts_with(':')) {
        match (HeaderName::try_from(name), HeaderValue::try_from(value)) {
            (Ok(name), Ok(value)) if headers.len() < HEADERS_MAX => headers.append(name, value),
            _ => return Err(Problem::malformed("the request has an invalid header, or more than 1,000")),
        };
    }
    Ok(OriginalRequest {
        method: http.method,
        host: Some(http.host),
        target: http.path,
        client_ip: Some(client_ip(peer, &headers, &config.trusted_proxies, config.proxy_header.as_ref())),
        headers,
    })
}

/// Envoy passes on a client's own `X-Forwarded-For` unless it is told otherwise, but always reports its connection.
fn last_hop(config: &HttpConfig, envoy: Peer, source: Option<messages::Peer>) -> Peer {
    let envoy_address = envoy.address.ip().to_canonical();
    let is_trusted = config.trusted_proxies.iter().any(|network| network.contains(&envoy_address));
    match source.and_then(|source| source.address?.socket_address?.address.parse::<IpAddr>().ok()) {
        Some(address) if is_trusted => Peer { address: SocketAddr::new(address, 0), ..envoy },
        _ => envoy,
    }
}

async fn response(answer: Answer) -> CheckResponse {
    let version = set_header(POLICY_VERSION.as_str(), answer.version.to_string());
    match answer.result {
        Ok(Outcome::Allowed(allowed)) => allow(allowed, version),
        Ok(Outcome::Redirect(redirect)) => deny(redirect.into_response(), version).await,
        Err(problem) => deny(problem.into_response(), version).await,
    }
}

/// Leaves `Cookie` and `Authorization` alone unless they hold something of Charter's. Envoy takes only UTF-8 in an
/// answer, so repeating a header would change a value in another encoding, such as Latin-1.
fn allow(allowed: Allowed, version: HeaderValueOption) -> CheckResponse {
    let mut values = vec![(USER, allowed.username), (USER_ID, allowed.user_id)];
    if allowed.has_own_cookie {
        values.push((header::COOKIE, String::from_utf8_lossy(allowed.cookies.as_bytes()).into_owned()));
    }
    if allowed.authorization.is_none() {
        values.push((header::AUTHORIZATION, String::new()));
    }
    let mut ok = OkHttpResponse { headers: vec![version], headers_to_remove: Vec::new() };
    for (name, value) in values {
        if value.is_empty() {
            ok.headers_to_remove.push(name.to_string());
        } else {
            ok.headers.push(set_header(name.as_str(), value));
        }
    }
    CheckResponse {
        status: Some(Status { code: Code::Ok.into() }),
        denied_response: None,
        ok_response: Some(ok),
    }
}

/// Keeps the request from the application, and gives the client this response.
async fn deny(response: Response, version: HeaderValueOption) -> CheckResponse {
    let (head, body) = response.into_parts();
    let code =
        if head.status == StatusCode::UNAUTHORIZED { Code::Unauthenticated } else { Code::PermissionDenied };
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    let headers = head.headers.iter().map(|(name, value)| set_header(name.as_str(), text(value.as_bytes())));
    let denied = DeniedHttpResponse {
        status: Some(Status { code: head.status.as_u16().into() }),
        headers: headers.chain([version]).collect(),
        body: text(&axum::body::to_bytes(body, BODY_BYTES_MAX).await.unwrap_or_default()),
    };
    CheckResponse {
        status: Some(Status { code: code.into() }),
        denied_response: Some(denied),
        ok_response: None,
    }
}

fn set_header(name: &str, value: String) -> HeaderValueOption {
    let header = messages::HeaderValue { key: name.to_owned(), value, raw_value: Vec::new() };
    HeaderValueOption { header: Some(header), append_action: messages::OVERWRITE }
}
