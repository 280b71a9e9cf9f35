//! What the command line adds to `charter-client`: notices on the terminal, `--preview`, and failures with hints.
//! Bodies stay JSON values, so that `-o json` passes on all that the server sent.

mod failures;
mod notices;
mod preview;

use crate::exit::{Exit, Failure, Outcome, ResultExt};
use charter_api_types::{List, Secret, SetupState};
use charter_client::{BuildError, Error, Method, Prover, Request, Response, header};
pub(crate) use failures::failure_of;
use notices::Notices;
use serde::{Serialize, de::DeserializeOwned};
use serde_json::Value;
use std::time::Duration;

const REQUEST_TIMEOUT: Duration = Duration::from_secs(60);
/// A little more than the server allows for a deploy.
const UPLOAD_TIMEOUT: Duration = Duration::from_secs(660);
/// For a request that only improves a hint.
const HINT_TIMEOUT: Duration = Duration::from_secs(5);

pub(crate) const PAGE_ROWS: usize = 500;

/// The rows of a list.
#[derive(Debug, Default)]
pub(crate) struct Rows {
    pub(crate) rows: Vec<Value>,
    /// Whether the list was cut off at a limit.
    pub(crate) has_more: bool,
    /// Whether the server may have left out rows that the caller may not see. Not every list says so.
    pub(crate) may_hide_rows: Option<bool>,
    /// For the history: the times whose changes may be lost.
    pub(crate) unknown: Vec<charter_api_types::UnknownSpan>,
    /// For the history: the names in the filters that others have had too.
    pub(crate) reused_names: Vec<charter_api_types::ReusedName>,
}

impl Rows {
    /// Parses the rows as one of the API's types.
    pub(crate) fn parse<T: DeserializeOwned>(&self) -> Outcome<Vec<T>> {
        self.rows.iter().map(typed).collect()
    }
}

#[derive(serde::Deserialize)]
pub(crate) struct Page {
    pub(crate) items: Vec<Value>,
    pub(crate) next: Option<String>,
    complete: Option<bool>,
    #[serde(default)]
    pub(crate) reused_names: Vec<charter_api_types::ReusedName>,
    #[serde(default)]
    pub(crate) unknown: Vec<charter_api_types::UnknownSpan>,
}

/// Sends requests to one server.
#[derive(Debug, Clone)]
pub(crate) struct Client {
    api: charter_client::Client,
    /// A hint for a 401 response.
    sign_in_hint: Option<String>,
    /// Whether changes are previewed instead of made.
    is_preview: bool,
}

/// A successful response of the server.
#[derive(Debug)]
pub(crate) struct ApiResponse {
    /// The JSON body; null if the response has none.
    pub(crate) body: Value,
    etag: Option<String>,
}

impl ApiResponse {
    /// Stands for a resource that was not read, but whose `ETag` another response has named.
    pub(crate) const fn with_etag(etag: Option<String>) -> Self {
        Self { body: Value::Null, etag }
    }

    /// Returns the rows of a list as the server sent them.
    pub(crate) fn items(&self) -> Outcome<Vec<Value>> {
        Ok(self.parse::<List<Value>>()?.items)
    }

    /// Parses the body as one of the API's types.
    pub(crate) fn parse<T: DeserializeOwned>(&self) -> Outcome<T> {
        typed(&self.body)
    }
}

impl Client {
    /// Creates a client of the server at this address.
    pub(crate) fn new(server: String, secret: Option<Secret>, reason: Option<String>) -> Outcome<Self> {
        let notices = Notices::default();
        // During an outage an old answer helps a person, if a notice says that it is one.
        let builder = charter_client::Client::builder(server)
            .timeout(REQUEST_TIMEOUT)
            .allow_stale()
            .on_response(move |metadata| notices.print(metadata));
        let api = builder.build().map_err(|error| match error {
            BuildError::InvalidUrl(_) => {
                Failure::usage(error.to_string()).hint("use a URL such as `http://127.0.0.1:7400`")
            }
            other => other.into(),
        })?;
        Ok(Self { api: api.with_secret(secret).with_reason(reason), sign_in_hint: None, is_preview: false })
    }

    /// Adds a hint that is shown when the server rejects a request as unauthenticated.
    pub(crate) fn with_sign_in_hint(self, why: Option<String>) -> Self {
        Self { sign_in_hint: why, ..self }
    }

    /// Records another reason with changes.
    pub(crate) fn with_reason(self, reason: String) -> Self {
        Self { api: self.api.with_reason(Some(reason)), ..self }
    }

    /// Uses a session that the prover steps up when the server demands a fresh proof.
    pub(crate) fn with_session(self, secret: Secret, prover: impl Prover + 'static) -> Self {
        Self { api: self.api.with_session(secret, prover), ..self }
    }

    /// Returns a client whose changes are carried out once, however often it sends them.
    pub(crate) fn for_retries(&self) -> Self {
        Self { api: self.api.for_retries(), ..self.clone() }
    }

    pub(crate) fn server(&self) -> &str {
        self.api.server()
    }

    /// Returns the typed client. It prints notices too, but previews nothing.
    pub(crate) const fn api(&self) -> &charter_client::Client {
        &self.api
    }

    /// Sends a `GET` request to a route below `/api/v1`.
    pub(crate) async fn get(&self, path: &str, query: &[(&str, String)]) -> Outcome<ApiResponse> {
        self.execute(Request::new(Method::GET, path).query(query)).await
    }

    /// Sends a `GET` request whose response is not one JSON document, but for instance one JSON value a line.
    pub(crate) async fn text(&self, path: &str, query: &[(&str, String)]) -> Outcome<String> {
        let request = Request::new(Method::GET, path).query(query);
        String::from_utf8(self.bytes(request).await?).context("read the server's response")
    }

    /// Sends a request, and returns the body of its response as it is.
    pub(crate) async fn bytes(&self, request: Request) -> Outcome<Vec<u8>> {
        Ok(self.outcome_of(self.api.send_for_bytes(request).await).await?.body)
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
        let request = Request::question(path).query(query).json(body);
        self.execute(request.map_err(|error| failure_of(&error))?).await
    }

    /// Like [`Self::post_query`], for a report on a user. The decision log does not count it as their use.
    pub(crate) async fn inspect(
        &self,
        path: &str,
        query: &[(&str, String)],
        body: &impl Serialize,
    ) -> Outcome<ApiResponse> {
        let request = Request::question(path).header(header::HeaderName::from_static("prefer"), "unrecorded");
        self.execute(request.query(query).json(body).map_err(|error| failure_of(&error))?).await
    }

    /// Sends a `POST` request with JSON that may be large, and waits long for its response. It is never previewed.
    pub(crate) async fn upload(&self, path: &str, json: Vec<u8>) -> Outcome<ApiResponse> {
        let request = Request::new(Method::POST, path).header(header::CONTENT_TYPE, "application/json");
        match self.execute(request.body(json).timeout(UPLOAD_TIMEOUT)).await {
            Err(failure) if failure.status.is_none() => Err(Failure::error(failure.message)
                .hint("the change may or may not have been made: check before you repeat it")),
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
        let mut found = Rows::default();
        let mut cursor = None;
        loop {
            let page_rows = rows_max.saturating_sub(found.rows.len()).clamp(1, PAGE_ROWS);
            let page = self.page(path, query, page_rows, cursor).await?;
            found.rows.extend(page.items);
            found.may_hide_rows = found.may_hide_rows.max(page.complete.map(|complete| !complete));
            found.unknown = page.unknown;
            found.reused_names = page.reused_names;
            cursor = page.next;
            if cursor.is_none() || found.rows.len() >= rows_max {
                found.rows.truncate(rows_max);
                return Ok(Rows { has_more: cursor.is_some(), ..found });
            }
        }
    }

    /// Reads one page of a list.
    pub(crate) async fn page(
        &self,
        path: &str,
        query: &[(&str, String)],
        rows: usize,
        cursor: Option<String>,
    ) -> Outcome<Page> {
        let mut query = [query, &[("limit", rows.to_string())]].concat();
        query.extend(cursor.map(|cursor| ("cursor", cursor)));
        self.outcome_of(self.api.get(path, &query).await).await
    }

    /// Reads a list that has no pages.
    pub(crate) async fn list_unpaged(&self, path: &str) -> Outcome<Vec<Value>> {
        self.get(path, &[]).await?.items()
    }

    /// Begins a request for [`Self::bytes`].
    pub(crate) fn request(&self, method: Method, path: &str) -> Request {
        Request::new(method, path)
    }

    async fn execute(&self, request: Request) -> Outcome<ApiResponse> {
        let Response { body, metadata } = self.outcome_of(self.api.send(request).await).await?;
        Ok(ApiResponse { body, etag: metadata.etag })
    }

    /// Converts the result of a request of [`Self::api`].
    pub(crate) async fn outcome_of<T>(&self, result: Result<T, Error>) -> Outcome<T> {
        match result {
            Ok(value) => Ok(value),
            Err(error) => Err(self.failure(&error).await),
        }
    }

    /// Describes an error. For a caller without a secret, this finds out what would give them one.
    pub(crate) async fn failure(&self, error: &Error) -> Failure {
        let failure = failure_of(error);
        if failure.exit != Exit::NotAuthenticated || self.api.has_secret() {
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

    /// Whether the installation has no administrator yet, so that no user can sign in.
    async fn needs_setup(&self) -> bool {
        let request = Request::new(Method::GET, "/setup").timeout(HINT_TIMEOUT);
        self.api.send::<SetupState>(request).await.is_ok_and(|response| response.body.needed)
    }
}

/// Parses what the server sent as one of the API's types. A verb computes nothing from a JSON value, because a renamed
/// member would then silently count as absent.
pub(crate) fn typed<T: DeserializeOwned>(sent: &Value) -> Outcome<T> {
    T::deserialize(sent).context("understand the server's response (is it another version?)")
}

/// Builds a route. Every segment is percent-encoded, so that it can't change the path.
pub(crate) fn route(segments: &[&str]) -> Outcome<String> {
    charter_client::route(segments).map_err(|error| failure_of(&error))
}
