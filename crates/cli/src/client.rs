//! The HTTP client: sends requests to the native API, turns problem documents into failures and follows cursors. Knows
//! the API's conventions, not its routes.

mod idempotency;
mod notices;
mod preview;

use crate::exit::{Exit, Failure, Outcome, ResultExt, error_chain};
use charter_api_types::{Secret, SetupState, UndoBlocker};
use idempotency::IdempotencyKeys;
use notices::Notices;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use reqwest::{Method, Response, StatusCode, header};
use serde::{Serialize, de::DeserializeOwned};
use serde_json::Value;
use std::{sync::Arc, time::Duration};

const REQUEST_SECONDS_MAX: u64 = 60;
/// A little more than the server allows for a deploy.
const UPLOAD_SECONDS_MAX: u64 = 660;
const CONNECT_SECONDS_MAX: u64 = 5;
const PAGE_ROWS_MAX: usize = 500;
/// A longer response body is an error.
const RESPONSE_MEBIBYTES_MAX: usize = 64;

/// Sends requests to one server.
#[derive(Debug, Clone)]
pub(crate) struct Client {
    http: reqwest::Client,
    server: String,
    secret: Option<Secret>,
    reason: Option<String>,
    /// A hint for a 401 response.
    sign_in_hint: Option<String>,
    notices: Arc<Notices>,
    /// Whether changes are previewed instead of made.
    is_preview: bool,
    /// Present if changes may be sent again.
    idempotency_keys: Option<Arc<IdempotencyKeys>>,
}

/// A successful response of the server.
#[derive(Debug)]
pub(crate) struct ApiResponse {
    /// The JSON body; null if the response has none.
    pub(crate) body: Value,
    /// The version that the response is of. For a change, this is the offset of its last event.
    pub(crate) policy_version: Option<u64>,
    etag: Option<String>,
}

impl ApiResponse {
    fn add_precondition(&self, request: reqwest::RequestBuilder) -> reqwest::RequestBuilder {
        match &self.etag {
            Some(etag) => request.header(header::IF_MATCH, etag),
            None => request,
        }
    }

    /// Parses the body as one of the API's types.
    pub(crate) fn parse<T: DeserializeOwned>(&self) -> Outcome<T> {
        serde_json::from_value(self.body.clone())
            .context("understand the server's response (is it another version?)")
    }
}

/// The rows of a list, possibly cut off at a limit.
#[derive(Debug)]
pub(crate) struct Rows {
    /// The rows, in the server's order.
    pub(crate) rows: Vec<Value>,
    /// Whether the list has more rows.
    pub(crate) has_more: bool,
}

impl Client {
    /// Creates a client of the server at this address.
    pub(crate) fn new(server: String, secret: Option<Secret>, reason: Option<String>) -> Outcome<Self> {
        if !server.starts_with("http://") && !server.starts_with("https://") {
            return Err(Failure::usage(format!("`{server}` is not the URL of a server"))
                .hint("use a URL such as `http://127.0.0.1:7400`"));
        }
        let http = reqwest::Client::builder()
            .user_agent(concat!("charter/", env!("CARGO_PKG_VERSION")))
            .connect_timeout(Duration::from_secs(CONNECT_SECONDS_MAX))
            .redirect(reqwest::redirect::Policy::none())
            .no_proxy()
            .build()?;
        let notices = Arc::default();
        Ok(Self {
            http,
            server,
            secret,
            reason,
            sign_in_hint: None,
            notices,
            is_preview: false,
            idempotency_keys: None,
        })
    }

    /// Adds a hint that is shown when the server rejects a request as unauthenticated.
    pub(crate) fn with_sign_in_hint(self, why: Option<String>) -> Self {
        Self { sign_in_hint: why, ..self }
    }

    /// Records this reason with every change, instead of that of `--reason`.
    pub(crate) fn with_reason(self, reason: Option<String>) -> Self {
        Self { reason, ..self }
    }

    pub(crate) fn server(&self) -> &str {
        &self.server
    }

    /// Sends a `GET` request to a route below `/api/v1`.
    pub(crate) async fn get(&self, path: &str, query: &[(&str, String)]) -> Outcome<ApiResponse> {
        let request = self.request(Method::GET, &format!("{path}{}", query_string(query)));
        self.execute(request).await
    }

    /// Sends a `GET` request whose response is not one JSON document, but for instance one JSON value a line.
    pub(crate) async fn text(&self, path: &str, query: &[(&str, String)]) -> Outcome<String> {
        let request = self.request(Method::GET, &format!("{path}{}", query_string(query)));
        String::from_utf8(self.bytes(request).await?).context("read the server's response")
    }

    /// Sends a request, and returns the body of its response as it is.
    pub(crate) async fn bytes(&self, request: reqwest::RequestBuilder) -> Outcome<Vec<u8>> {
        let request = request.timeout(Duration::from_secs(REQUEST_SECONDS_MAX));
        let response = request.send().await.map_err(|error| self.unreachable(&error))?;
        if !response.status().is_success() {
            return Err(self.read_failure(response).await);
        }
        self.notices.print(&response);
        self.read_body(response).await
    }

    /// Sends a `POST` request with a body.
    pub(crate) async fn post(&self, path: &str, body: &impl Serialize) -> Outcome<ApiResponse> {
        self.send_or_preview(Method::POST, path, None, preview::json(body)?).await
    }

    /// Sends a `POST` request that changes nothing, with query parameters. It is never previewed.
    pub(crate) async fn post_query(
        &self,
        path: &str,
        query: &[(&str, String)],
        body: &impl Serialize,
    ) -> Outcome<ApiResponse> {
        self.execute(self.request(Method::POST, &format!("{path}{}", query_string(query))).json(body)).await
    }

    /// Sends a `POST` request with JSON that may be large, and waits long for its response. It is never previewed.
    pub(crate) async fn upload(&self, path: &str, json: Vec<u8>) -> Outcome<ApiResponse> {
        let request = self.request(Method::POST, path).header(header::CONTENT_TYPE, "application/json");
        match self.execute_within(request.body(json), UPLOAD_SECONDS_MAX).await {
            Err(failure) if failure.status.is_none() => {
                // The program takes a broken pipe for a reader of its output that has left, and exits with 0.
                let message = failure.message.replace("Broken pipe", "the connection was closed");
                Err(Failure::error(message)
                    .hint("the change may or may not have been made: check before you repeat it"))
            }
            response => response,
        }
    }

    /// Sends a request without a body and without a precondition.
    pub(crate) async fn send(&self, method: Method, path: &str) -> Outcome<ApiResponse> {
        self.send_or_preview(method, path, None, None).await
    }

    /// Sends a `PUT` request without a precondition.
    pub(crate) async fn put(&self, path: &str, body: &impl Serialize) -> Outcome<ApiResponse> {
        self.send_or_preview(Method::PUT, path, None, preview::json(body)?).await
    }

    /// Changes a resource that was read before. The server refuses if it has changed since.
    pub(crate) async fn patch(
        &self,
        path: &str,
        current: &ApiResponse,
        body: &impl Serialize,
    ) -> Outcome<ApiResponse> {
        self.send_or_preview(Method::PATCH, path, Some(current), preview::json(body)?).await
    }

    /// Sends a request without a body. The server refuses if the resource has changed since it was read.
    pub(crate) async fn send_if_unchanged(
        &self,
        method: Method,
        path: &str,
        current: &ApiResponse,
    ) -> Outcome<ApiResponse> {
        self.send_or_preview(method, path, Some(current), None).await
    }

    /// Reads a list page by page, up to a number of rows.
    pub(crate) async fn list(&self, path: &str, query: &[(&str, String)], rows_max: usize) -> Outcome<Rows> {
        let mut rows: Vec<Value> = Vec::new();
        let mut cursor: Option<String> = None;
        loop {
            let limit = PAGE_ROWS_MAX.min(rows_max.saturating_sub(rows.len()).max(1));
            let mut query = query.to_vec();
            query.push(("limit", limit.to_string()));
            query.extend(cursor.take().map(|c| ("cursor", c)));
            let mut page = self.get(path, &query).await?.body;
            rows.extend(take_items(&mut page));
            cursor = page.get("next").and_then(Value::as_str).map(str::to_owned);
            if cursor.is_none() || rows.len() >= rows_max {
                rows.truncate(rows_max);
                return Ok(Rows { rows, has_more: cursor.is_some() });
            }
        }
    }

    /// Reads a list that has no pages.
    pub(crate) async fn list_unpaged(&self, path: &str) -> Outcome<Vec<Value>> {
        Ok(take_items(&mut self.get(path, &[]).await?.body))
    }

    pub(crate) fn request(&self, method: Method, path: &str) -> reqwest::RequestBuilder {
        let writes = method != Method::GET;
        let request = self.http.request(method, format!("{}/api/v1{path}", self.server));
        // A password change gives the session a new secret, which the server only returns if this header requests it.
        let request = request.header("Prefer", "return=representation");
        let request = match &self.secret {
            Some(secret) => request.bearer_auth(secret.expose()),
            None => request,
        };
        match &self.reason {
            Some(reason) if writes => request.header("X-Reason", reason),
            _ => request,
        }
    }

    async fn execute(&self, request: reqwest::RequestBuilder) -> Outcome<ApiResponse> {
        self.execute_within(request, REQUEST_SECONDS_MAX).await
    }

    async fn execute_within(&self, request: reqwest::RequestBuilder, seconds: u64) -> Outcome<ApiResponse> {
        let request = request.timeout(Duration::from_secs(seconds));
        let response = request.send().await.map_err(|error| self.unreachable(&error))?;
        if !response.status().is_success() {
            return Err(self.read_failure(response).await);
        }
        self.notices.print(&response);
        let etag = response.headers().get(header::ETAG).and_then(|v| v.to_str().ok()).map(str::to_owned);
        let policy_version =
            response.headers().get("policy-version").and_then(|v| v.to_str().ok()?.parse().ok());
        let bytes = self.read_body(response).await?;
        let body = if bytes.is_empty() {
            Value::Null
        } else {
            serde_json::from_slice(&bytes).map_err(|_| {
                Failure::error(format!("{} does not respond like a Charter server", self.server))
            })?
        };
        Ok(ApiResponse { body, policy_version, etag })
    }

    fn unreachable(&self, error: &reqwest::Error) -> Failure {
        let error = error.without_url_text();
        let failure = Failure::error(format!("can't reach {}: {error}", self.server));
        failure
            .hint("`charter serve` starts a server; `--server` or `charter context use` select another one")
    }

    async fn read_body(&self, mut response: Response) -> Outcome<Vec<u8>> {
        let mut bytes = Vec::new();
        while let Some(chunk) = response.chunk().await.map_err(|error| self.unreachable(&error))? {
            if bytes.len() + chunk.len() > RESPONSE_MEBIBYTES_MAX * 1024 * 1024 {
                return Err(Failure::error(format!(
                    "the response of {} is larger than {RESPONSE_MEBIBYTES_MAX} MiB, and was not read",
                    self.server
                ))
                .hint("select less, such as with `--limit`"));
            }
            bytes.extend_from_slice(&chunk);
        }
        Ok(bytes)
    }

    /// Whether the installation has no administrator yet, so that no user can sign in.
    async fn needs_setup(&self) -> bool {
        let request = self.request(Method::GET, "/setup").timeout(Duration::from_secs(CONNECT_SECONDS_MAX));
        let Ok(response) = request.send().await else { return false };
        let bytes = self.read_body(response).await.unwrap_or_default();
        serde_json::from_slice::<SetupState>(&bytes).is_ok_and(|state| state.needed)
    }

    async fn read_failure(&self, response: Response) -> Failure {
        let status = response.status();
        let bytes = self.read_body(response).await.unwrap_or_default();
        let problem: Value = serde_json::from_slice(&bytes).unwrap_or_default();
        let failure = failure_of(status, &problem);
        if failure.exit != Exit::NotAuthenticated || self.secret.is_some() {
            return failure;
        }
        match &self.sign_in_hint {
            Some(why) => failure.hint(why),
            None if self.needs_setup().await => {
                let hints = vec!["`charter setup` creates the first administrator".to_owned()];
                Failure { hints, ..failure }
            }
            None => failure,
        }
    }
}

trait WithoutUrl {
    fn without_url_text(&self) -> String;
}

impl WithoutUrl for reqwest::Error {
    /// Returns the innermost cause, because the outer ones repeat the address.
    fn without_url_text(&self) -> String {
        let mut cause: &dyn std::error::Error = self;
        while let Some(inner) = cause.source() {
            cause = inner;
        }
        error_chain(cause)
    }
}

fn take_items(page: &mut Value) -> Vec<Value> {
    match page.get_mut("items").map(Value::take) {
        Some(Value::Array(items)) => items,
        _ => Vec::new(),
    }
}

/// Converts a problem document into one line, hints and an exit code.
fn failure_of(status: StatusCode, problem: &Value) -> Failure {
    let text = |member: &str| problem.get(member).and_then(Value::as_str);
    let code = text("code");
    let exit = match status {
        // A user who opens a one-time link is not signed in, and does not have to be.
        StatusCode::UNAUTHORIZED if code == Some("invalid_link") => Exit::Error,
        StatusCode::UNAUTHORIZED => Exit::NotAuthenticated,
        StatusCode::FORBIDDEN => Exit::Denied,
        StatusCode::CONFLICT | StatusCode::PRECONDITION_FAILED | StatusCode::PRECONDITION_REQUIRED => {
            Exit::Conflict
        }
        _ => Exit::Error,
    };
    let detail = text("detail")
        .or_else(|| text("title"))
        .map_or_else(|| format!("the server responded with {status}"), str::to_owned);
    let mut message = detail.trim_end_matches('.').to_owned();
    // A text about an invalid value may leave out which one it is.
    let is_invalid = matches!(status, StatusCode::BAD_REQUEST | StatusCode::UNPROCESSABLE_ENTITY);
    let names = |field: &str| message.starts_with('`') || message.contains(field);
    if let Some(field) =
        text("field").filter(|field| is_invalid && (message.starts_with("must ") || !names(field)))
    {
        message = format!("{field}: {message}");
    }
    let missing = problem.get("missing").and_then(Value::as_array).into_iter().flatten();
    let unnamed: Vec<&str> = missing.filter_map(Value::as_str).filter(|key| !message.contains(key)).collect();
    if !unnamed.is_empty() {
        let more = if problem.get("more") == Some(&Value::Bool(true)) { " and more" } else { "" };
        message = format!("{message}; missing: {}{more}", unnamed.join(", "));
    }
    if let Some(code) = code {
        message = format!("{message} ({code})");
    }
    let mut failure = Failure::new(exit, message);
    failure.status = Some(status.as_u16());
    failure.code = code.map(str::to_owned);
    for (index, event) in undo_blockers(problem).iter().enumerate() {
        // The detail already describes the first event.
        if index > 0 {
            let UndoBlocker { offset, type_name, detail, .. } = event;
            failure = failure.hint(format!("`{type_name}` at offset {offset}: {detail}"));
        }
    }
    match (status, code) {
        (StatusCode::UNAUTHORIZED, Some("invalid_link" | "password_used_up")) => failure,
        (StatusCode::UNAUTHORIZED, Some("sign_in_refused")) => {
            failure.hint("`charter forgot-password` sends you a link to replace a forgotten password")
        }
        (StatusCode::UNAUTHORIZED, _) => failure.hint("`charter login` signs you in"),
        (StatusCode::FORBIDDEN, Some("token_too_narrow")) => {
            failure.hint("use another token, or sign in with `charter login`")
        }
        (StatusCode::NOT_FOUND, _) if text("resource") == Some("object") => {
            failure.hint("`charter object ls --search NAME` finds an object by its name")
        }
        (StatusCode::PRECONDITION_FAILED, _) => {
            failure.hint("another change came first: run the command again")
        }
        _ => failure,
    }
}

/// Returns the events that block an undo.
fn undo_blockers(problem: &Value) -> Vec<UndoBlocker> {
    let events = problem.get("events").cloned();
    events.and_then(|events| serde_json::from_value(events).ok()).unwrap_or_default()
}

/// Builds a route. Every segment is percent-encoded, so that it can't change the path.
pub(crate) fn route(segments: &[&str]) -> Outcome<String> {
    let mut path = String::new();
    for segment in segments {
        if matches!(*segment, "" | "." | "..") {
            return Err(
                Failure::usage(format!("`{segment}` can't be used as a name here")).hint("use the id")
            );
        }
        path.push('/');
        encode(segment, &mut path);
    }
    Ok(path)
}

/// Formats query parameters, with the leading `?`.
fn query_string(query: &[(&str, String)]) -> String {
    let mut text = String::new();
    for (name, value) in query {
        text.push(if text.is_empty() { '?' } else { '&' });
        text.push_str(name);
        text.push('=');
        encode(value, &mut text);
    }
    text
}

/// Percent-encodes everything but the unreserved characters of RFC 3986.
fn encode(text: &str, into: &mut String) {
    const RESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'~').remove(b'.');
    into.extend(utf8_percent_encode(text, RESERVED));
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn problem_document_becomes_message_hints_and_exit_code() {
        let failure_with = |status, detail: &str| {
            let problem = json!({"detail": detail, "field": "slug", "code": "refused", "missing": ["a.b.c"]});
            let failure = failure_of(status, &problem);
            (failure.exit, failure.message)
        };
        // A missing permission is named once.
        let denied = failure_with(StatusCode::FORBIDDEN, "you need `a.b.c`");
        assert_eq!(denied, (Exit::Denied, "you need `a.b.c` (refused)".to_owned()));
        let denied = failure_with(StatusCode::CONFLICT, "you can't.");
        assert_eq!(denied, (Exit::Conflict, "you can't; missing: a.b.c (refused)".to_owned()));
        let invalid = failure_with(StatusCode::UNPROCESSABLE_ENTITY, "it is longer than a.b.c");
        assert_eq!(invalid, (Exit::Error, "slug: it is longer than a.b.c (refused)".to_owned()));
        assert_eq!(failure_of(StatusCode::UNAUTHORIZED, &Value::Null).exit, Exit::NotAuthenticated);
        assert_eq!(failure_of(StatusCode::NOT_FOUND, &Value::Null).exit, Exit::Error);
    }

    #[test]
    fn route_segments_are_encoded_or_refused() {
        assert_eq!(route(&["users", "a/b c"]).unwrap(), "/users/a%2Fb%20c");
        assert_eq!(route(&["users", "s1.eu"]).unwrap(), "/users/s1.eu");
        for text in ["", ".", ".."] {
            assert_eq!(route(&["users", text]).unwrap_err().exit, Exit::Usage);
        }
    }
}
