//! The outermost middleware: the request's id, a time limit, panics in handlers, the headers that every response has,
//! and the access log.

use super::{request_metrics::RequestMetrics, trace};
use axum::{
    extract::Request,
    http::{HeaderMap, HeaderName, HeaderValue, Method, StatusCode, header},
    response::{IntoResponse, Response},
};
use charter_authzen as authzen;
use charter_control::Freshness;
use charter_events::{UserId, envelope::REQUEST_ID_BYTES_MAX};
use charter_http_core::{
    app::App,
    codes,
    problem::{Problem, ProblemCode},
    response::POLICY_VERSION,
    rule::{Mark, RouteRule},
};
use charter_http_server::{Peer, client_ip};
use charter_scim as scim;
use futures_util::{FutureExt, poll};
use std::{
    borrow::Cow,
    hash::{BuildHasher, RandomState},
    net::IpAddr,
    panic::AssertUnwindSafe,
    pin::{Pin, pin},
    sync::OnceLock,
    task::Poll,
    time::{Duration, Instant, SystemTime, UNIX_EPOCH},
};
use tracing::Instrument;
use uuid::{Builder, Uuid};

const REQUEST_ID: HeaderName = HeaderName::from_static("x-request-id");
/// The response repeats this header, and the SDKs compare it. They can't rely on `X-Request-ID`, which proxies replace.
const ECHO: HeaderName = HeaderName::from_static("charter-echo");
/// For how many seconds the store has been unreachable; the header is absent while it is reachable.
const POLICY_STALE: HeaderName = HeaderName::from_static("policy-stale");

/// Makes browsers use TLS alone for a year.
const HSTS: HeaderValue = HeaderValue::from_static("max-age=31536000");
const NO_CACHE: HeaderValue = HeaderValue::from_static("no-cache");
const NO_STORE: HeaderValue = HeaderValue::from_static("no-store");
const NO_SNIFFING: HeaderValue = HeaderValue::from_static("nosniff");
const NO_REFERRER: HeaderValue = HeaderValue::from_static("no-referrer");
const NO_CONTENT_SOURCES: HeaderValue =
    HeaderValue::from_static("default-src 'none'; frame-ancestors 'none'");

/// Who sent a request, as far as that is known.
#[derive(Debug, Default)]
pub(super) struct Client {
    pub(super) ip: Option<IpAddr>,
    uses_tls: bool,
    /// The gate sets it, for the access log.
    pub(super) user: OnceLock<UserId>,
}

impl Client {
    pub(super) fn new(app: &App, peer: Option<Peer>, headers: &HeaderMap) -> Self {
        let Some(peer) = peer else { return Self::default() };
        let ip = client_ip(peer, headers, &app.config.trusted_proxies, app.config.proxy_header.as_ref());
        Self { ip: Some(ip), uses_tls: peer.encrypted, user: OnceLock::new() }
    }
}

/// Marks a response that a browser may store, if it asks the server before each use. All others are never stored.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Revalidated;

/// Answers one request.
pub(super) async fn wrap_request<F: Future<Output = Result<Response, Problem>>>(
    app: &App,
    route: &str,
    rule: Option<&RouteRule>,
    metrics: &RequestMetrics,
    client: &Client,
    mut request: Request,
    respond: impl FnOnce(Request) -> F,
) -> Response {
    let began = Instant::now();
    let ids = RequestIds::of(&request);
    let id = ids.recorded.clone();
    request.headers_mut().insert(REQUEST_ID, id.clone());
    let span = trace::span(method_label(request.method()), route, request.headers());
    let entry = AccessLogEntry::new(&request, route, client, trace::exported_trace_id(&span), id);
    let is_scim = scim::is_path(request.uri().path());
    let responding = pin!(respond(request));
    let mut response =
        respond_in_time(time_limit(app, rule), began, responding).instrument(span.clone()).await;
    complete_response(app, &mut response, ids);
    if is_scim {
        response = scim::into_scim_error(response);
    }
    if client.uses_tls {
        response.headers_mut().insert(header::STRICT_TRANSPORT_SECURITY, HSTS);
    }
    trace::record_response(&span, &response);
    let seconds = began.elapsed().as_secs_f64();
    entry.log(&response, seconds, rule.is_some_and(|rule| rule.is_decision || rule.has(Mark::Monitored)));
    metrics.record(entry.method, route, response.status(), seconds);
    response
}

/// The headers that tell a client to which request a response belongs.
pub(crate) struct RequestIds {
    /// The id that the logs record.
    recorded: HeaderValue,
    /// The response's `X-Request-ID`.
    repeated: HeaderValue,
    echo: Option<HeaderValue>,
}

impl RequestIds {
    pub(crate) fn of(request: &Request) -> Self {
        let recorded = request_id(request.headers());
        let repeated = id_as_sent(request).unwrap_or_else(|| recorded.clone());
        let echo = valid_id(request.headers(), &ECHO);
        Self { recorded, repeated, echo }
    }

    pub(crate) fn add_to(self, response: &mut Response) {
        let headers = response.headers_mut();
        headers.insert(REQUEST_ID, self.repeated);
        if let Some(echo) = self.echo {
            headers.insert(ECHO, echo);
        }
    }
}

/// Returns a header's value if the header was sent once, and has the form of an id.
fn valid_id(headers: &HeaderMap, name: &HeaderName) -> Option<HeaderValue> {
    let mut sent = headers.get_all(name).iter();
    let value = sent.next()?;
    let is_valid = sent.next().is_none()
        && (1..=REQUEST_ID_BYTES_MAX).contains(&value.len())
        && value.as_bytes().iter().all(u8::is_ascii_graphic);
    is_valid.then(|| value.clone())
}

/// Returns the caller's id for the request if it is valid, otherwise a new one.
fn request_id(headers: &HeaderMap) -> HeaderValue {
    if let Some(id) = valid_id(headers, &REQUEST_ID) {
        return id;
    }
    let mut text = Uuid::encode_buffer();
    HeaderValue::from_str(new_id().hyphenated().encode_lower(&mut text))
        .unwrap_or(HeaderValue::from_static("unnamed"))
}

/// Returns a new UUIDv7. It must be unique but is no secret, so its random bits need no call of the system: they are
/// hashes under a key that is random for each thread, and another for each call.
fn new_id() -> Uuid {
    let since_1970 = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    let key = RandomState::new();
    let bits = (u128::from(key.hash_one(0_u8)) << 64) | u128::from(key.hash_one(1_u8));
    let [_, _, _, _, _, _, random @ ..] = bits.to_le_bytes();
    Builder::from_unix_timestamp_millis(u64::try_from(since_1970.as_millis()).unwrap_or(u64::MAX), &random)
        .into_uuid()
}

/// Returns the caller's id exactly as it was sent, where a standard requires it in the response. It is used for nothing
/// else.
fn id_as_sent(request: &Request) -> Option<HeaderValue> {
    if !authzen::is_route(request.uri().path()) {
        return None;
    }
    let mut sent = request.headers().get_all(&REQUEST_ID).iter();
    let only = sent.next();
    let other = sent.next();
    only.filter(|_| other.is_none()).cloned()
}

/// How much longer than others a slow route may take.
const SLOW_ROUTE_TIME_MAX: Duration = Duration::from_secs(600);

fn time_limit(app: &App, rule: Option<&RouteRule>) -> Duration {
    let more = if rule.is_some_and(|rule| rule.is_slow) { SLOW_ROUTE_TIME_MAX } else { Duration::ZERO };
    app.config.request_timeout.saturating_add(more)
}

/// Returns the handler's response, or a problem if the handler takes too long or panics.
async fn respond_in_time<F: Future<Output = Result<Response, Problem>>>(
    time_limit: Duration,
    began: Instant,
    responding: Pin<&mut F>,
) -> Response {
    let mut answering = pin!(AssertUnwindSafe(responding).catch_unwind());
    // A check waits for nothing, and so needs no timer.
    let answered = match poll!(&mut answering) {
        Poll::Ready(answered) => Ok(answered),
        Poll::Pending => tokio::time::timeout(time_limit.saturating_sub(began.elapsed()), answering).await,
    };
    match answered {
        Ok(Ok(response)) => response.into_response(),
        Ok(Err(_)) => {
            tracing::error!("a handler panicked");
            Problem::internal().into_response()
        }
        Err(_) => Problem::overloaded(
            codes::TIMEOUT,
            "the request took too long; a change may still take effect: check before you repeat it",
        )
        .into_response(),
    }
}

/// Completes a response. Errors become problems. Every response gets the policy version and how stale it is, the
/// request's id, and headers that restrict what browsers and caches do with it.
fn complete_response(app: &App, response: &mut Response, ids: RequestIds) {
    if response.status().is_client_error() || response.status().is_server_error() {
        ensure_problem(response);
    }
    let caching = if response.extensions().get::<Revalidated>().is_some() { NO_CACHE } else { NO_STORE };
    ids.add_to(response);
    let headers = response.headers_mut();
    if !headers.contains_key(POLICY_VERSION) {
        headers.insert(POLICY_VERSION, HeaderValue::from(app.control.policy().version().get()));
    }
    if let Freshness::Stale { seconds } | Freshness::TooStale { seconds } = app.control.freshness() {
        headers.insert(POLICY_STALE, HeaderValue::from(seconds));
    }
    headers.insert(header::CACHE_CONTROL, caching);
    headers.insert(header::X_CONTENT_TYPE_OPTIONS, NO_SNIFFING);
    headers.insert(header::REFERRER_POLICY, NO_REFERRER);
    // Only pages set their own.
    headers.entry(header::CONTENT_SECURITY_POLICY).or_insert(NO_CONTENT_SOURCES);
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
struct AccessLogEntry<'a> {
    method: &'static str,
    path: Cow<'a, str>,
    client: &'a Client,
    trace: Option<String>,
    id: HeaderValue,
}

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
fn loggable_path<'a>(route: &'a str, path: &str) -> Cow<'a, str> {
    if !route.contains('{') {
        return route.into();
    }
    let segments = route.split('/').zip(path.split('/')).map(|(name, segment)| {
        let is_id = segment.len() == UUID_CHARS && Uuid::try_parse(segment).is_ok();
        if name.starts_with('{') && is_id { segment } else { name }
    });
    segments.collect::<Vec<_>>().join("/").into()
}

const UUID_CHARS: usize = 36;

impl<'a> AccessLogEntry<'a> {
    fn new(
        request: &Request,
        route: &'a str,
        client: &'a Client,
        sent: Option<String>,
        id: HeaderValue,
    ) -> Self {
        Self {
            method: method_label(request.method()),
            path: loggable_path(route, request.uri().path()),
            client,
            trace: sent.or_else(|| trace::trace_id(request.headers())),
            id,
        }
    }

    fn log(&self, response: &Response, seconds: f64, is_frequent: bool) {
        let extensions = response.extensions();
        // The values are computed only if the line is written.
        macro_rules! log_at {
            ($at:ident) => {
                tracing::$at!(
                    target: "charter::access",
                    method = %self.method,
                    path = %self.path,
                    status = response.status().as_u16(),
                    code = extensions.get::<ProblemCode>().map(|code| code.0),
                    user = self.client.user.get().map(ToString::to_string),
                    client = self.client.ip.map(tracing::field::display),
                    trace_id = self.trace.as_deref(),
                    request_id = self.id.to_str().unwrap_or_default(),
                    milliseconds = (seconds * 1_000_000.0).round() / 1_000.0,
                    "answered"
                )
            };
        }
        if response.status().is_success() && is_frequent {
            log_at!(debug);
        } else {
            log_at!(info);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::HttpConfig;
    use axum::{Router, body::Body, routing::get};
    use charter_control::{Config, ControlPlane};
    use charter_store::MemoryStore;
    use std::sync::Arc;
    use tower::ServiceExt;

    async fn respond_to(config: HttpConfig, path: &str) -> (u16, String, HeaderMap) {
        let control =
            ControlPlane::start(Arc::new(MemoryStore::default()), Config::default()).await.unwrap().control;
        let app = App::new(control, config, String::new);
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
            .route("/works", get(|| async { "fine" }));
        let request = Request::builder().uri(path).body(Body::empty()).unwrap();
        let respond = |request: Request| async move { Ok(router.oneshot(request).await.unwrap()) };
        let (parts, body) =
            wrap_request(&app, path, None, &RequestMetrics::default(), &Client::default(), request, respond)
                .await
                .into_parts();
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
    fn new_ids_differ_within_a_thread_and_between_threads() {
        let threads: Vec<_> = (0..4)
            .map(|_| std::thread::spawn(|| (0..10_000).map(|_| new_id()).collect::<Vec<_>>()))
            .collect();

        let ids: std::collections::HashSet<Uuid> =
            threads.into_iter().flat_map(|thread| thread.join().unwrap()).collect();

        assert_eq!(ids.len(), 40_000);
        assert!(ids.iter().all(|id| id.get_version_num() == 7));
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
