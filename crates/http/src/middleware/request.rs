//! The outermost middleware: the request's id, a time limit, panics in handlers, the headers that every response has,
//! and the access log.

use super::trace;
use axum::{
    extract::{MatchedPath, Request, State},
    http::{HeaderMap, HeaderName, HeaderValue, Method, StatusCode, header},
    middleware::Next,
    response::{IntoResponse, Response},
};
use charter_authzen as authzen;
use charter_control::Freshness;
use charter_events::{UserId, envelope::REQUEST_ID_BYTES_MAX};
use charter_http_core::{
    app::App,
    problem::{Problem, ProblemCode},
    response::POLICY_VERSION,
};
use charter_http_server::{Peer, client_ip};
use charter_scim as scim;
use futures_util::FutureExt;
use std::{net::IpAddr, panic::AssertUnwindSafe, time::Instant};
use tracing::Instrument;
use uuid::Uuid;

const REQUEST_ID: HeaderName = HeaderName::from_static("x-request-id");
/// For how many seconds the store has been unreachable; the header is absent while it is reachable.
const POLICY_STALE: HeaderName = HeaderName::from_static("policy-stale");

/// Makes browsers use TLS alone for a year.
const HSTS: HeaderValue = HeaderValue::from_static("max-age=31536000");

/// The user who sent the request, which the access log takes from the response's extensions.
#[derive(Debug, Clone, Copy)]
pub(crate) struct LoggedUser(pub(crate) UserId);

/// Marks a response that a browser may store, if it asks the server before each use. All others are never stored.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Revalidated;

/// The client's address, as far as it is known.
#[derive(Debug, Clone, Copy)]
pub(super) struct ClientAddress(pub(super) IpAddr);

/// Runs the rest of the stack for one request.
pub(crate) async fn wrap_request(State(app): State<App>, mut request: Request, next: Next) -> Response {
    let began = Instant::now();
    let id = request_id(request.headers());
    let echo = echoed_id(&request).unwrap_or_else(|| id.clone());
    request.headers_mut().insert(REQUEST_ID, id.clone());
    let peer = request.extensions().get::<Peer>().copied();
    let client_ip = peer.map(|peer| {
        client_ip(peer, request.headers(), &app.config.trusted_proxies, app.config.proxy_header.as_ref())
    });
    if let Some(client_ip) = client_ip {
        request.extensions_mut().insert(ClientAddress(client_ip));
    }
    let span = trace::span(method_label(request.method()), route_of(&request), request.headers());
    let entry = AccessLogEntry::new(&request, client_ip, trace::exported_trace_id(&span), id);
    let is_scim = scim::is_path(request.uri().path());
    let mut response = respond_in_time(&app, request, next).instrument(span.clone()).await;
    complete_response(&app, &mut response, echo);
    if is_scim {
        response = scim::into_scim_error(response);
    }
    if peer.is_some_and(|peer| peer.encrypted) {
        response.headers_mut().insert(header::STRICT_TRANSPORT_SECURITY, HSTS);
    }
    trace::record_response(&span, &response);
    entry.log(&response, began);
    response
}

/// Returns the caller's id for the request if it is valid, otherwise a new one.
fn request_id(headers: &HeaderMap) -> HeaderValue {
    let mut sent = headers.get_all(&REQUEST_ID).iter();
    if let (Some(value), None) = (sent.next(), sent.next())
        && (1..=REQUEST_ID_BYTES_MAX).contains(&value.len())
        && value.as_bytes().iter().all(u8::is_ascii_graphic)
    {
        return value.clone();
    }
    HeaderValue::from_str(&Uuid::now_v7().to_string()).unwrap_or(HeaderValue::from_static("unnamed"))
}

/// Returns the caller's id exactly as it was sent, where a standard requires it in the response. It is used for nothing
/// else.
fn echoed_id(request: &Request) -> Option<HeaderValue> {
    let mut sent = request.headers().get_all(&REQUEST_ID).iter();
    let (only, other) = (sent.next(), sent.next());
    only.filter(|_| other.is_none() && authzen::is_route(request.uri().path())).cloned()
}

/// Returns the handler's response, or a problem if the handler takes too long or panics.
async fn respond_in_time(app: &App, request: Request, next: Next) -> Response {
    let answering = AssertUnwindSafe(next.run(request)).catch_unwind();
    match tokio::time::timeout(app.config.request_timeout, answering).await {
        Ok(Ok(response)) => response,
        Ok(Err(_)) => {
            tracing::error!("a handler panicked");
            Problem::internal().into_response()
        }
        Err(_) => Problem::overloaded(
            "timeout",
            "the request took too long; a change may still take effect: check before you repeat it",
        )
        .into_response(),
    }
}

fn route_of(request: &Request) -> &str {
    request.extensions().get::<MatchedPath>().map_or("none", MatchedPath::as_str)
}

/// Completes a response. Errors become problems. Every response gets the policy version and how stale it is, the
/// request's id, and headers that restrict what browsers and caches do with it.
fn complete_response(app: &App, response: &mut Response, id: HeaderValue) {
    if response.status().is_client_error() || response.status().is_server_error() {
        ensure_problem(response);
    }
    let caching = if response.extensions().get::<Revalidated>().is_some() { "no-cache" } else { "no-store" };
    let headers = response.headers_mut();
    headers.insert(REQUEST_ID, id);
    if !headers.contains_key(POLICY_VERSION) {
        headers.insert(POLICY_VERSION, HeaderValue::from(app.control.policy().version().get()));
    }
    if let Freshness::Stale { seconds } | Freshness::TooStale { seconds } = app.control.freshness() {
        headers.insert(POLICY_STALE, HeaderValue::from(seconds));
    }
    for (name, value) in [
        (header::CACHE_CONTROL, caching),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
        (header::REFERRER_POLICY, "no-referrer"),
    ] {
        headers.insert(name, HeaderValue::from_static(value));
    }
    // Only pages set their own.
    let nothing = HeaderValue::from_static("default-src 'none'; frame-ancestors 'none'");
    headers.entry(header::CONTENT_SECURITY_POLICY).or_insert(nothing);
}

/// Replaces an error of the framework, which has a text of its own, with a problem. Problems stay as they are.
fn ensure_problem(response: &mut Response) {
    if response.extensions().get::<ProblemCode>().is_some() {
        return;
    }
    let problem = match response.status() {
        StatusCode::NOT_FOUND => Problem::not_found(),
        StatusCode::METHOD_NOT_ALLOWED => Problem::method_not_allowed(),
        StatusCode::PAYLOAD_TOO_LARGE => Problem::body_too_large(charter_http_core::body::BODY_BYTES_MAX),
        status if status.is_client_error() => Problem::malformed("the request is malformed"),
        _ => Problem::internal(),
    };
    let allow = response.headers().get(header::ALLOW).cloned();
    *response = problem.into_response();
    if let Some(allow) = allow {
        response.headers_mut().insert(header::ALLOW, allow);
    }
}

/// An entry of the access log. It never has the query, a header or a body, and of the path only the route and the ids
/// in it: the rest may hold secrets and names.
struct AccessLogEntry {
    method: &'static str,
    path: String,
    route: String,
    client_ip: Option<IpAddr>,
    trace: Option<String>,
    id: HeaderValue,
}

/// Routes that machines request all the time. They are logged at level `info` only when they fail.
const FREQUENT_ROUTES: [&str; 8] = [
    "/healthz",
    "/readyz",
    "/metrics",
    "/api/v1/log",
    "/api/v1/check",
    "/api/v1/check/batch",
    "/access/v1/evaluation",
    "/access/v1/evaluations",
];

/// Returns the method as logs and metrics name it. Clients can invent any number of methods, so all unknown ones have
/// one name.
fn method_label(method: &Method) -> &'static str {
    match *method {
        Method::GET => "GET",
        Method::HEAD => "HEAD",
        Method::POST => "POST",
        Method::PUT => "PUT",
        Method::PATCH => "PATCH",
        Method::DELETE => "DELETE",
        Method::OPTIONS => "OPTIONS",
        _ => "other",
    }
}

/// Returns the route, with those of its variable segments filled in that are ids.
fn loggable_path(route: &str, path: &str) -> String {
    let segments = route.split('/').zip(path.split('/')).map(|(name, segment)| {
        let is_id = segment.len() == UUID_CHARS && Uuid::try_parse(segment).is_ok();
        if name.starts_with('{') && is_id { segment } else { name }
    });
    segments.collect::<Vec<_>>().join("/")
}

const UUID_CHARS: usize = 36;

impl AccessLogEntry {
    fn new(request: &Request, client_ip: Option<IpAddr>, sent: Option<String>, id: HeaderValue) -> Self {
        let route = route_of(request);
        Self {
            method: method_label(request.method()),
            path: loggable_path(route, request.uri().path()),
            route: route.to_owned(),
            client_ip,
            trace: sent.or_else(|| trace::trace_id(request.headers())),
            id,
        }
    }

    fn log(self, response: &Response, began: Instant) {
        let status = response.status().as_u16();
        let seconds = began.elapsed().as_secs_f64();
        let user = response.extensions().get::<LoggedUser>().map(|user| user.0.to_string());
        let client = self.client_ip.map(tracing::field::display);
        let code = response.extensions().get::<ProblemCode>().map(|code| code.0);
        macro_rules! log_at {
            ($at:ident) => {
                tracing::$at!(
                    target: "charter::access",
                    method = %self.method,
                    path = %self.path,
                    status,
                    code,
                    user,
                    client,
                    trace_id = self.trace,
                    request_id = self.id.to_str().unwrap_or_default(),
                    milliseconds = (seconds * 1_000_000.0).round() / 1_000.0,
                    "answered"
                )
            };
        }
        if response.status().is_success() && FREQUENT_ROUTES.contains(&self.route.as_str()) {
            log_at!(debug);
        } else {
            log_at!(info);
        }
        let labels =
            [("method", self.method.to_owned()), ("route", self.route), ("status", status.to_string())];
        metrics::counter!("charter_http_requests_total", &labels).increment(1);
        metrics::histogram!("charter_http_request_seconds", &labels).record(seconds);
    }
}

/// Responds when no route has the path.
pub(crate) async fn no_route() -> Problem {
    Problem::no_route()
}

/// Responds when the path has no route with the method.
pub(crate) async fn method_not_allowed() -> Problem {
    Problem::method_not_allowed()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::HttpConfig;
    use axum::{Router, body::Body, middleware::from_fn_with_state, routing::get};
    use charter_control::{Config, ControlPlane};
    use charter_store::MemoryStore;
    use std::{sync::Arc, time::Duration};
    use tower::ServiceExt;

    async fn respond_to(config: HttpConfig, path: &str) -> (u16, String, HeaderMap) {
        let control =
            ControlPlane::start(Arc::new(MemoryStore::default()), Config::default()).await.unwrap().control;
        let app = App::new(control, config, Arc::from(""));
        let router: Router = Router::new()
            .route(
                "/panics",
                get(|| async {
                    if true {
                        panic!("secret text")
                    }
                }),
            )
            .route("/hangs", get(std::future::pending::<()>))
            .route("/fails", get(|| async { (StatusCode::INTERNAL_SERVER_ERROR, "secret text") }))
            .route("/works", get(|| async { "fine" }))
            .layer(from_fn_with_state(app, wrap_request));
        let request = Request::builder().uri(path).body(Body::empty()).unwrap();
        let (parts, body) = router.oneshot(request).await.unwrap().into_parts();
        let bytes = axum::body::to_bytes(body, usize::MAX).await.unwrap();
        (parts.status.as_u16(), String::from_utf8(bytes.to_vec()).unwrap(), parts.headers)
    }

    #[tokio::test]
    async fn panic_or_bare_error_is_500_without_details() {
        for path in ["/panics", "/fails"] {
            let (status, text, headers) = respond_to(HttpConfig::default(), path).await;
            assert_eq!(status, 500);
            assert!(text.contains("\"code\":\"internal\"") && !text.contains("secret text"), "{text}");
            assert_eq!(headers["content-type"], "application/problem+json");
            assert!(headers.contains_key(POLICY_VERSION) && headers.contains_key(REQUEST_ID));
        }
    }

    #[tokio::test]
    async fn slow_response_is_503_with_retry_after() {
        let config = HttpConfig { request_timeout: Duration::from_millis(10), ..HttpConfig::default() };
        let (status, text, headers) = respond_to(config, "/hangs").await;
        assert!(status == 503 && text.contains("\"code\":\"timeout\""), "{text}");
        assert_eq!(headers["retry-after"], RETRY);
    }

    #[test]
    fn unknown_methods_share_one_label() {
        for method in ["GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS"] {
            assert_eq!(method_label(&method.parse().unwrap()), method);
        }
        for method in ["PURGE", "X1", "X2", "get"] {
            assert_eq!(method_label(&method.parse().unwrap()), "other");
        }
    }

    #[test]
    fn logged_path_shows_only_route_and_ids() {
        let id = "0190e9a0-0000-7000-8000-000000000001";
        for (route, path, shown) in [
            ("/a/{id}", format!("/a/{id}"), format!("/a/{id}")),
            ("/a/{id}", "/a/cht_secret".to_owned(), "/a/{id}".to_owned()),
            ("/a/{id}/b/{user}", format!("/a/ops/b/{id}"), format!("/a/{{id}}/b/{id}")),
            ("/a/{id}", format!("/a/{}", id.replace('-', "")), "/a/{id}".to_owned()),
            ("none", "/alice/cht_secret".to_owned(), "none".to_owned()),
        ] {
            assert_eq!(loggable_path(route, &path), shown);
        }
    }

    const RETRY: &str = "1";
}
