//! An HTTP client of the API.

use anyhow::{Context, ensure};
use serde_json::Value;
use std::time::Duration;

const REQUEST_SECONDS_MAX: u64 = 60;

/// An HTTP client whose requests time out.
pub(crate) fn client() -> reqwest::Client {
    // This fails if another test of the process has installed the provider already.
    let _ = rustls::crypto::aws_lc_rs::default_provider().install_default();
    // No server of the tests has a public certificate, and reading the authorities is slow.
    let client =
        reqwest::Client::builder().tls_certs_only([]).timeout(Duration::from_secs(REQUEST_SECONDS_MAX));
    client.build().unwrap_or_default()
}

/// A client of the API, with the URL of a server and a credential. Without a credential it is anonymous.
#[derive(Clone)]
pub struct Caller {
    http: reqwest::Client,
    url: String,
    secret: Option<String>,
}

/// A complete response of the API.
#[derive(Debug)]
pub struct Response {
    pub status: u16,
    /// The header `Policy-Version`.
    pub version: Option<u64>,
    /// The header `Policy-Stale`: for how many seconds the server has had no contact with the database.
    pub stale: Option<u64>,
    pub etag: Option<String>,
    /// The body as JSON: null if it was empty, a string if it was not JSON.
    pub body: Value,
}

impl Response {
    /// Returns the response if it has this status.
    ///
    /// # Errors
    /// Fails if the status is another. The error shows the whole response.
    pub fn expect(self, status: u16) -> anyhow::Result<Self> {
        ensure!(self.status == status, "expected {status}, got {self:?}");
        Ok(self)
    }

    /// The error code (`code`) of a problem document, or an empty text.
    pub fn code(&self) -> &str {
        self.text("code").unwrap_or_default()
    }

    /// A member of the body, if it is a string.
    pub fn text(&self, member: &str) -> Option<&str> {
        self.body.get(member)?.as_str()
    }
}

impl Caller {
    pub fn new(url: &str, secret: Option<String>) -> Self {
        Self { http: client(), url: url.to_owned(), secret }
    }

    /// The same caller, with the URL of another server.
    #[must_use]
    pub fn with_url(&self, url: &str) -> Self {
        Self { url: url.to_owned(), ..self.clone() }
    }

    pub fn url(&self) -> &str {
        &self.url
    }

    /// The credential that is sent with every request.
    ///
    /// # Errors
    /// Fails if the caller is anonymous.
    pub fn secret(&self) -> anyhow::Result<&str> {
        self.secret.as_deref().context("the caller has no credential")
    }

    /// Starts a request with this caller's credential.
    pub fn request(&self, method: reqwest::Method, path: &str) -> reqwest::RequestBuilder {
        let request = self.http.request(method, format!("{}{path}", self.url));
        match &self.secret {
            Some(secret) => request.bearer_auth(secret),
            None => request,
        }
    }

    /// Sends a request and reads the response to its end.
    ///
    /// # Errors
    /// Fails if no complete response arrives.
    pub async fn send(&self, request: reqwest::RequestBuilder) -> anyhow::Result<Response> {
        let response = request.send().await?;
        let header =
            |name: &str| response.headers().get(name).and_then(|v| v.to_str().ok()).map(str::to_owned);
        let number = |name: &str| header(name).and_then(|v| v.parse().ok());
        let status = response.status().as_u16();
        let version = number("policy-version");
        let stale = number("policy-stale");
        let etag = header("etag");
        let text = response.text().await?;
        let body = match text.as_str() {
            "" => Value::Null,
            text => serde_json::from_str(text).unwrap_or_else(|_| text.into()),
        };
        Ok(Response { status, version, stale, etag, body })
    }

    /// Sends GET.
    ///
    /// # Errors
    /// Fails if no complete response arrives.
    pub async fn get(&self, path: &str) -> anyhow::Result<Response> {
        self.send(self.request(reqwest::Method::GET, path)).await
    }

    /// Sends GET with `Policy-Version-Min`: the server answers at this policy version or a later one.
    ///
    /// # Errors
    /// Fails if no complete response arrives.
    pub async fn get_with_version_min(&self, path: &str, version: u64) -> anyhow::Result<Response> {
        self.send(self.request(reqwest::Method::GET, path).header("policy-version-min", version)).await
    }

    /// Sends GET and returns the body as text, whatever its type.
    ///
    /// # Errors
    /// Fails if no complete response arrives, or its status is not 2xx.
    pub async fn get_text(&self, path: &str) -> anyhow::Result<String> {
        let response = self.request(reqwest::Method::GET, path).send().await?;
        let status = response.status();
        let text = response.text().await?;
        ensure!(status.is_success(), "GET {path}: {status} {text}");
        Ok(text)
    }

    /// Sends POST with a JSON body.
    ///
    /// # Errors
    /// Fails if no complete response arrives.
    pub async fn post(&self, path: &str, body: &Value) -> anyhow::Result<Response> {
        self.send(self.request(reqwest::Method::POST, path).json(body)).await
    }

    /// Sends PUT with a JSON body.
    ///
    /// # Errors
    /// Fails if no complete response arrives.
    pub async fn put(&self, path: &str, body: &Value) -> anyhow::Result<Response> {
        self.send(self.request(reqwest::Method::PUT, path).json(body)).await
    }

    /// Sends PATCH with a JSON body.
    ///
    /// # Errors
    /// Fails if no complete response arrives.
    pub async fn patch(&self, path: &str, body: &Value) -> anyhow::Result<Response> {
        self.send(self.request(reqwest::Method::PATCH, path).json(body)).await
    }

    /// Sends DELETE.
    ///
    /// # Errors
    /// Fails if no complete response arrives.
    pub async fn delete(&self, path: &str) -> anyhow::Result<Response> {
        self.send(self.request(reqwest::Method::DELETE, path)).await
    }
}
