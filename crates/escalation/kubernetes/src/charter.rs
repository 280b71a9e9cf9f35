//! A client of Charter's API. It finds the server and the sign-in as `charter` does.

use anyhow::{Context, ensure};
use charter_api_types::{CheckBatchResponse, Decision, Escalation, List, Secret, User};
use charter_contexts::{Contexts, path_from_variable};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use reqwest::{Method, StatusCode};
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use std::time::Duration;

/// A renewal that waits longer is of no use.
const REQUEST_TIME_MAX: Duration = Duration::from_secs(5);
const PAGE_ROWS: usize = 500;
/// The most rows of a list.
const ROWS_MAX: usize = 100_000;

/// Why a request to Charter failed.
#[derive(Debug, thiserror::Error)]
pub(crate) enum CharterError {
    /// Charter has answered, and the answer is no.
    #[error("{detail} ({code})")]
    Refused { status: StatusCode, code: String, detail: String },
    #[error("Charter does not accept the sign-in: run `charter login`, or use another token")]
    NotSignedIn,
    /// There is no answer that can be relied on.
    #[error("Charter at {server} does not answer: {cause}")]
    Away { server: String, cause: String },
}

impl CharterError {
    pub(crate) fn has_status(&self, expected: StatusCode) -> bool {
        matches!(self, Self::Refused { status, .. } if *status == expected)
    }
}

#[derive(Clone)]
pub(crate) struct Charter {
    http: reqwest::Client,
    server: String,
    secret: Option<Secret>,
}

impl Charter {
    /// Variables override the context file.
    pub(crate) fn from_environment() -> anyhow::Result<Self> {
        let variable = |name| std::env::var(name).ok().filter(|value| !value.is_empty());
        let contexts =
            charter_contexts::path().map(|path| Contexts::read(&path)).transpose()?.unwrap_or_default();
        let name = variable("CHARTER_CONTEXT");
        if let Some(name) = &name {
            ensure!(contexts.contexts.contains_key(name), "there is no context `{name}`");
        }
        let name = name.as_deref().unwrap_or(contexts.current_name());
        let (server, stored) = contexts.sign_in(name, variable("CHARTER_SERVER").as_deref());
        let token = match path_from_variable("CHARTER_TOKEN_FILE") {
            Some(file) => Some(
                std::fs::read_to_string(&file).with_context(|| format!("can't read `{}`", file.display()))?,
            ),
            None => variable("CHARTER_TOKEN"),
        };
        let secret = token.map(|text| Secret::new(text.trim_start_matches('\u{feff}').trim())).or(stored);
        let http =
            reqwest::Client::builder().timeout(REQUEST_TIME_MAX).redirect(reqwest::redirect::Policy::none());
        Ok(Self { http: http.no_proxy().build()?, server, secret })
    }

    pub(crate) fn with_secret(&self, secret: &str) -> Self {
        Self { secret: Some(Secret::new(secret)), ..self.clone() }
    }

    pub(crate) async fn get<T: DeserializeOwned>(&self, path: &str) -> Result<T, CharterError> {
        self.send(Method::GET, path, None).await
    }

    pub(crate) async fn post<T: DeserializeOwned>(&self, path: &str, body: Value) -> Result<T, CharterError> {
        self.send(Method::POST, path, Some(body)).await
    }

    /// Sends a request to a route below `/api/v1`.
    pub(crate) async fn send<T: DeserializeOwned>(
        &self,
        method: Method,
        path: &str,
        body: Option<Value>,
    ) -> Result<T, CharterError> {
        let mut request = self.http.request(method, format!("{}/api/v1{path}", self.server));
        request = request.bearer_auth(self.secret.as_ref().ok_or(CharterError::NotSignedIn)?.expose());
        if let Some(body) = body {
            request = request.json(&body);
        }
        let failed = |error: reqwest::Error| self.away(anyhow::Error::from(error).root_cause());
        let response = request.send().await.map_err(failed)?;
        // A server without its database does not know the latest revocations.
        if response.headers().contains_key("policy-stale") {
            return Err(self.away("it can't reach its database"));
        }
        let status = response.status();
        if status.is_success() {
            return response.json().await.map_err(failed);
        }
        let problem: Value = response.json().await.unwrap_or_default();
        let text = |member| problem.get(member).and_then(Value::as_str).map(str::to_owned);
        Err(match (status.as_u16(), text("code")) {
            (401, Some(_)) => CharterError::NotSignedIn,
            (400 | 403 | 404 | 409 | 422, Some(code)) => CharterError::Refused {
                status,
                code,
                detail: text("detail").unwrap_or_else(|| status.to_string()),
            },
            _ => self.away(text("detail").unwrap_or_else(|| status.to_string())),
        })
    }

    fn away(&self, cause: impl std::fmt::Display) -> CharterError {
        CharterError::Away { server: self.server.clone(), cause: cause.to_string() }
    }

    /// Reads all pages of a list.
    pub(crate) async fn list<T: DeserializeOwned>(&self, path: &str) -> Result<Vec<T>, CharterError> {
        let first = format!("{path}{}limit={PAGE_ROWS}", if path.contains('?') { '&' } else { '?' });
        let mut all: List<T> = self.get(&first).await?;
        while let Some(cursor) = all.next.take() {
            if all.items.len() >= ROWS_MAX {
                return Err(self.away("a list has more than 100,000 rows"));
            }
            let page: List<T> = self.get(&format!("{first}&cursor={}", encoded(&cursor))).await?;
            all.items.extend(page.items);
            all.next = page.next;
        }
        Ok(all.items)
    }

    pub(crate) async fn active_escalations(&self) -> Result<Vec<Escalation>, CharterError> {
        self.list("/escalations?state=active").await
    }

    /// Finds a user by id, username or external id.
    pub(crate) async fn user(&self, name: &str) -> Result<User, CharterError> {
        self.get(&format!("/users/{}", encoded(name))).await
    }

    /// Checks pairs of a permission and an object, at one version of the policy.
    pub(crate) async fn check(
        &self,
        user: &User,
        checks: impl Iterator<Item = (String, String)>,
    ) -> Result<Vec<Decision>, CharterError> {
        let checks: Vec<Value> =
            checks.map(|(key, object)| json!({"permission": key, "object": object})).collect();
        let response: CheckBatchResponse =
            self.post("/check/batch", json!({"user": user.id, "checks": checks})).await?;
        Ok(response.results)
    }
}

pub(crate) fn encoded(text: &str) -> impl std::fmt::Display {
    utf8_percent_encode(text, NON_ALPHANUMERIC)
}

/// Converts a time of Charter.
pub(crate) fn time(at: charter_events::Timestamp) -> k8s_openapi::jiff::Timestamp {
    k8s_openapi::jiff::Timestamp::from_microsecond(at.as_micros()).unwrap_or_default()
}
