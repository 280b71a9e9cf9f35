//! Sends requests and reads responses. Knows the API's conventions, not its routes.

use crate::{
    error::{BuildError, Error, Refusal},
    idempotency::IdempotencyKeys,
    request::Request,
    response::{Metadata, RESPONSE_MEBIBYTES_MAX, Response, Rows},
    step_up::{Demand, Prover, Session},
};
use charter_api_types::{List, Secret};
use reqwest::{Certificate, Method, redirect};
use serde::{Serialize, de::DeserializeOwned};
use std::{fmt, sync::Arc, time::Duration};

const DEFAULT_TIMEOUT: Duration = Duration::from_secs(60);
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
const IDLE_TIME_MAX: Duration = Duration::from_secs(90);
const PAGE_ROWS_MAX: usize = 500;

type Observer = Arc<dyn Fn(&Metadata) + Send + Sync>;

/// The settings of a [`Client`] that all its copies share.
#[must_use]
pub struct ClientBuilder {
    server: String,
    timeout: Duration,
    authorities: Option<Vec<u8>>,
    allows_stale: bool,
    observer: Option<Observer>,
}

impl ClientBuilder {
    /// Limits the time of a request with its response. The default is 60 seconds.
    pub fn timeout(self, timeout: Duration) -> Self {
        Self { timeout, ..self }
    }

    /// Trusts the certificates in this PEM text instead of the system's authorities.
    pub fn authorities(self, pem: impl Into<Vec<u8>>) -> Self {
        Self { authorities: Some(pem.into()), ..self }
    }

    /// Accepts the responses of a server that is without its database, and so may not know the latest revocations.
    /// [`Metadata::stale_seconds`] marks them.
    pub fn allow_stale(self) -> Self {
        Self { allows_stale: true, ..self }
    }

    /// Calls a function for every successful response, also for each page of a list.
    pub fn on_response(self, observer: impl Fn(&Metadata) + Send + Sync + 'static) -> Self {
        Self { observer: Some(Arc::new(observer)), ..self }
    }

    /// Creates a client without a secret. It does not contact the server.
    ///
    /// # Errors
    /// [`BuildError`].
    pub fn build(self) -> Result<Client, BuildError> {
        if !self.server.starts_with("http://") && !self.server.starts_with("https://") {
            return Err(BuildError::InvalidUrl(self.server));
        }
        // This fails if the program has chosen a provider already, which is then used.
        drop(rustls::crypto::aws_lc_rs::default_provider().install_default());
        let mut http = reqwest::Client::builder()
            .user_agent(concat!("charter/", env!("CARGO_PKG_VERSION")))
            .connect_timeout(CONNECT_TIMEOUT)
            // When a request has timed out on a dead connection, the other idle connections have expired by then.
            .pool_idle_timeout(self.timeout.min(IDLE_TIME_MAX))
            // With HTTP/2, which another crate of the program may enable, a timeout keeps the dead connection.
            .http1_only()
            .redirect(redirect::Policy::none())
            .no_proxy();
        if let Some(pem) = &self.authorities {
            let authorities = Certificate::from_pem_bundle(pem)?;
            if authorities.is_empty() {
                return Err(BuildError::NoAuthority);
            }
            http = http.tls_certs_only(authorities);
        } else if self.server.starts_with("http://") {
            // Reading the system's authorities takes longer than most requests, and fails where there are none.
            http = http.tls_certs_only([]);
        }
        Ok(Client {
            http: http.build()?,
            server: self.server.trim_end_matches('/').to_owned(),
            timeout: self.timeout,
            allows_stale: self.allows_stale,
            observer: self.observer,
            secret: None,
            session: None,
            reason: None,
            idempotency_keys: None,
        })
    }
}

/// Sends requests to one server. Copies share their connections.
///
/// Paths are those below `/api/v1`, such as `/users`. Every request can fail with an [`Error`].
#[derive(Clone)]
pub struct Client {
    http: reqwest::Client,
    server: String,
    timeout: Duration,
    allows_stale: bool,
    observer: Option<Observer>,
    secret: Option<Secret>,
    /// Present in place of the secret, if that can be replaced by a step-up.
    session: Option<Arc<Session>>,
    reason: Option<String>,
    /// Present if changes may be sent again.
    idempotency_keys: Option<Arc<IdempotencyKeys>>,
}

impl fmt::Debug for Client {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Client").field("server", &self.server).finish_non_exhaustive()
    }
}

impl Client {
    /// Begins a client of the server at this URL, such as `https://charter.example.org`.
    pub fn builder(server: impl Into<String>) -> ClientBuilder {
        ClientBuilder {
            server: server.into(),
            timeout: DEFAULT_TIMEOUT,
            authorities: None,
            allows_stale: false,
            observer: None,
        }
    }

    /// Returns a copy that sends the secret of this token or session.
    #[must_use]
    pub fn with_secret(&self, secret: Option<Secret>) -> Self {
        Self { secret, session: None, ..self.clone() }
    }

    /// Returns a copy that sends the secret of this session. If the server demands a fresh proof, the prover gives one,
    /// and the request is sent once more. From then on, all copies of the result use the session that replaced it.
    #[must_use]
    pub fn with_session(&self, secret: Secret, prover: impl Prover + 'static) -> Self {
        let session = Arc::new(Session::new(secret, Box::new(prover)));
        Self { secret: None, session: Some(session), ..self.clone() }
    }

    /// Returns a copy whose changes are recorded with this reason.
    #[must_use]
    pub fn with_reason(&self, reason: Option<String>) -> Self {
        Self { reason, ..self.clone() }
    }

    /// Returns a copy whose changes are carried out once, however often it sends them. Use one for each piece of work:
    /// it remembers every change, and never makes an equal one again.
    #[must_use]
    pub fn for_retries(&self) -> Self {
        Self { idempotency_keys: Some(Arc::default()), ..self.clone() }
    }

    /// Returns the URL of the server, without a trailing slash.
    pub fn server(&self) -> &str {
        &self.server
    }

    /// Whether requests are sent with a secret.
    pub const fn has_secret(&self) -> bool {
        self.secret.is_some() || self.session.is_some()
    }

    /// Reads a resource.
    pub async fn get<T: DeserializeOwned>(&self, path: &str, query: &[(&str, String)]) -> Result<T, Error> {
        Ok(self.send(Request::new(Method::GET, path).query(query)).await?.body)
    }

    /// Makes a change. [`Self::send`] also returns its policy version.
    pub async fn post<T: DeserializeOwned>(&self, path: &str, body: &impl Serialize) -> Result<T, Error> {
        Ok(self.send(Request::new(Method::POST, path).json(body)?).await?.body)
    }

    /// Sends a `POST` request that changes nothing.
    pub async fn ask<T: DeserializeOwned>(&self, path: &str, body: &impl Serialize) -> Result<T, Error> {
        Ok(self.send(Request::question(path).json(body)?).await?.body)
    }

    /// Reads a list page by page, up to a number of rows.
    pub async fn list<T: DeserializeOwned>(
        &self,
        path: &str,
        query: &[(&str, String)],
        rows_max: usize,
    ) -> Result<Rows<T>, Error> {
        let mut rows = Vec::new();
        let mut cursor: Option<String> = None;
        loop {
            let limit = PAGE_ROWS_MAX.min(rows_max.saturating_sub(rows.len()).max(1));
            let mut query = query.to_vec();
            query.push(("limit", limit.to_string()));
            query.extend(cursor.map(|cursor| ("cursor", cursor)));
            let page: List<T> = self.get(path, &query).await?;
            rows.extend(page.items);
            cursor = page.next;
            if cursor.is_none() || rows.len() >= rows_max {
                rows.truncate(rows_max);
                return Ok(Rows { rows, has_more: cursor.is_some() });
            }
        }
    }

    /// Sends any request whose response is JSON. As a [`serde_json::Value`], the body keeps its unknown members.
    pub async fn send<T: DeserializeOwned>(&self, request: Request) -> Result<Response<T>, Error> {
        let Response { body, metadata } = self.send_for_bytes(request).await?;
        let json = if body.is_empty() { b"null".as_slice() } else { &body };
        match serde_json::from_slice(json) {
            Ok(body) => Ok(Response { body, metadata }),
            Err(error) if error.is_data() => Err(Error::UnexpectedJson(error)),
            Err(_) => Err(Error::NotJson { server: self.server.clone() }),
        }
    }

    /// Sends any request, and returns the body of its response as it is.
    pub async fn send_for_bytes(&self, request: Request) -> Result<Response<Vec<u8>>, Error> {
        let Some(session) = &self.session else { return self.send_once(request).await };
        let secret = session.secret().await;
        let result = self.with_secret(Some(secret.clone())).send_once(request.clone()).await;
        let Some(demand) = result.as_ref().err().and_then(Demand::of) else { return result };
        match session.fresher_than(&secret, demand).await {
            Some(fresher) => self.with_secret(Some(fresher)).send_once(request).await,
            None => result,
        }
    }

    async fn send_once(&self, request: Request) -> Result<Response<Vec<u8>>, Error> {
        let response = self.begin(request).await?;
        let metadata = Metadata::of(response.headers());
        // A refusal may be outdated too, so this comes before the status.
        if let Some(seconds) = metadata.stale_seconds.filter(|_| !self.allows_stale) {
            return Err(Error::Stale { server: self.server.clone(), seconds });
        }
        let status = response.status();
        if !status.is_success() {
            // The status says enough if the body can't be read.
            let body = self.read_body(response).await.unwrap_or_default();
            let problem = serde_json::from_slice(&body).unwrap_or_default();
            return Err(Error::Refused(Refusal { status, problem }));
        }
        if let Some(observer) = &self.observer {
            observer(&metadata);
        }
        Ok(Response { body: self.read_body(response).await?, metadata })
    }

    /// Sends a request, and returns its response before the body is read.
    pub(crate) async fn begin(&self, request: Request) -> Result<reqwest::Response, Error> {
        self.prepare(request).send().await.map_err(|error| self.unreachable(&error))
    }

    fn prepare(&self, request: Request) -> reqwest::RequestBuilder {
        let url = format!("{}/api/v1{}", self.server, request.path);
        let mut prepared = self.http.request(request.method.clone(), url);
        let timeout = request.timeout.unwrap_or(self.timeout);
        prepared = prepared.timeout(timeout.saturating_add(request.feed_wait.unwrap_or_default()));
        // A password change gives the session a new secret, which the server only returns if this header requests it.
        prepared = prepared.header("Prefer", "return=representation");
        if let Some(secret) = &self.secret {
            prepared = prepared.bearer_auth(secret.expose());
        }
        // A preview is a question, and takes the reason of its change.
        if let Some(reason) = self.reason.as_ref().filter(|_| request.method != Method::GET) {
            prepared = prepared.header("X-Reason", reason);
        }
        if let Some(keys) = self.idempotency_keys.as_ref().filter(|_| request.is_change) {
            prepared = prepared.header("Idempotency-Key", keys.key_of(&request).to_string());
        }
        for (name, value) in request.headers {
            prepared = prepared.header(name, value);
        }
        match request.body {
            Some(body) => prepared.body(body),
            None => prepared,
        }
    }

    pub(crate) async fn read_body(&self, mut response: reqwest::Response) -> Result<Vec<u8>, Error> {
        let mut bytes = Vec::new();
        while let Some(chunk) = response.chunk().await.map_err(|error| self.unreachable(&error))? {
            if bytes.len() + chunk.len() > RESPONSE_MEBIBYTES_MAX * 1024 * 1024 {
                return Err(Error::TooLarge { server: self.server.clone() });
            }
            bytes.extend_from_slice(&chunk);
        }
        Ok(bytes)
    }

    fn unreachable(&self, error: &reqwest::Error) -> Error {
        let mut cause: &dyn std::error::Error = error;
        while let Some(inner) = cause.source() {
            cause = inner;
        }
        Error::Unreachable { server: self.server.clone(), cause: cause.to_string() }
    }
}
