//! The requests to Charter, and what their errors mean here. Server and sign-in are found as `charter` finds them.

use crate::settings::{Settings, UserName};
use anyhow::{Context, ensure};
use charter_api_types::{CheckBatchResponse, ClusterLinkState, Decision, Escalation, Role, Secret, User};
use charter_client::{
    Client, Error, Method, Request, StatusCode,
    contexts::{self, Contexts, path_from_variable},
    route,
};
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use std::time::Duration;

/// A renewal that waits longer is of no use.
const REQUEST_TIME_MAX: Duration = Duration::from_secs(5);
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
    /// The sign-in is valid, but too old for this step, or it is a token.
    #[error("{detail}: run `charter account step-up`, then this command again")]
    NeedsFreshProof { detail: String },
    /// There is no answer that can be relied on.
    #[error("Charter at {server} does not answer: {cause}")]
    Unreachable { server: String, cause: String },
}

impl CharterError {
    pub(crate) fn has_status(&self, expected: StatusCode) -> bool {
        matches!(self, Self::Refused { status, .. } if *status == expected)
    }
}

#[derive(Clone)]
pub(crate) struct Charter {
    client: Client,
}

impl Charter {
    /// Variables override the context file.
    pub(crate) fn from_environment() -> anyhow::Result<Self> {
        let variable = |name| std::env::var(name).ok().filter(|value| !value.is_empty());
        let contexts = contexts::path().map(|path| Contexts::read(&path)).transpose()?.unwrap_or_default();
        let name = variable("CHARTER_CONTEXT");
        if let Some(name) = &name {
            ensure!(contexts.contexts.contains_key(name), "there is no context `{name}`");
        }
        let name = name.as_deref().unwrap_or(contexts.current_name());
        let (server, stored) = contexts.sign_in(name, variable("CHARTER_SERVER").as_deref());
        let token = match path_from_variable("CHARTER_TOKEN_FILE") {
            Some(file) => Some(
                charter_read_file::read_small_text(&file)
                    .with_context(|| format!("can't read `{}`", file.display()))?,
            ),
            None => variable("CHARTER_TOKEN"),
        };
        let secret = token.map(|text| Secret::new(text.trim_start_matches('\u{feff}').trim())).or(stored);
        Ok(Self { client: Client::builder(server).timeout(REQUEST_TIME_MAX).build()?.with_secret(secret) })
    }

    pub(crate) fn with_secret(&self, secret: &str) -> Self {
        Self { client: self.client.with_secret(Some(Secret::new(secret))) }
    }

    fn signed_in(&self) -> Result<&Client, CharterError> {
        if self.client.has_secret() { Ok(&self.client) } else { Err(CharterError::NotSignedIn) }
    }

    pub(crate) async fn get<T: DeserializeOwned>(&self, path: &str) -> Result<T, CharterError> {
        self.signed_in()?.get(path, &[]).await.map_err(|error| self.error_of(error))
    }

    pub(crate) async fn post<T: DeserializeOwned>(&self, path: &str, body: Value) -> Result<T, CharterError> {
        self.signed_in()?.post(path, &body).await.map_err(|error| self.error_of(error))
    }

    pub(crate) async fn put(&self, path: &str, body: Value) -> Result<(), CharterError> {
        let request = Request::new(Method::PUT, path).json(&body).map_err(|error| self.error_of(error))?;
        self.signed_in()?.send::<Value>(request).await.map(drop).map_err(|error| self.error_of(error))
    }

    /// Reads all pages of a list.
    pub(crate) async fn list<T: DeserializeOwned>(&self, path: &str) -> Result<Vec<T>, CharterError> {
        let found =
            self.signed_in()?.list(path, &[], ROWS_MAX).await.map_err(|error| self.error_of(error))?;
        if found.has_more {
            return Err(self.unreachable("a list has more than 100,000 rows"));
        }
        Ok(found.rows)
    }

    /// Only a refusal with a code is Charter's own. Any other may come from a proxy, and says nothing about access.
    fn error_of(&self, error: Error) -> CharterError {
        let refusal = match error {
            Error::Refused(refusal) => refusal,
            Error::Unreachable { cause, .. } => return self.unreachable(cause),
            Error::Stale { .. } => return self.unreachable("it can't reach its database"),
            other => return self.unreachable(other),
        };
        let status = refusal.status;
        let detail = refusal.detail().map_or_else(|| status.to_string(), str::to_owned);
        match (status.as_u16(), refusal.code()) {
            _ if refusal.needs_fresh_proof() => CharterError::NeedsFreshProof { detail },
            (401, Some(_)) => CharterError::NotSignedIn,
            (400 | 403 | 404 | 409 | 422, Some(code)) => {
                CharterError::Refused { status, code: code.to_owned(), detail }
            }
            _ => self.unreachable(detail),
        }
    }

    fn unreachable(&self, cause: impl std::fmt::Display) -> CharterError {
        CharterError::Unreachable { server: self.client.server().to_owned(), cause: cause.to_string() }
    }

    /// Lists escalations on a cluster and its namespaces, newest first. Direct ones are only reports, and left out.
    pub(crate) async fn escalations(
        &self,
        settings: &Settings,
        query: &str,
    ) -> Result<Vec<Escalation>, CharterError> {
        let mut found: Vec<Escalation> = self.list(&format!("/escalations?{query}")).await?;
        found.retain(|escalation| escalation.direct.is_none() && settings.has_scope(&escalation.scope));
        Ok(found)
    }

    /// Finds a user by id, username or external id.
    pub(crate) async fn user(&self, name: &str) -> Result<User, CharterError> {
        self.signed_in()?.user(name).await.map_err(|error| self.error_of(error))
    }

    /// Finds the user whom the cluster calls by a name.
    pub(crate) async fn user_called(
        &self,
        settings: &Settings,
        name: &str,
    ) -> Result<Option<User>, CharterError> {
        // A name of dots alone can't be a segment of a URL.
        let own_name =
            name.strip_prefix(&settings.user_prefix).filter(|name| !name.trim_matches('.').is_empty());
        let Some(own_name) = own_name else { return Ok(None) };
        let kind = if settings.user_name == UserName::LoginName { "login:" } else { "" };
        let user = match self.user(&format!("{kind}{own_name}")).await {
            Err(error) if error.has_status(StatusCode::NOT_FOUND) => return Ok(None),
            found => found?,
        };
        // Charter also finds users by their other names, which mean other users in the cluster.
        Ok((settings.cluster_user(&user).as_deref() == Some(name)).then_some(user))
    }

    /// Whether the settings require a link to this name, and the user has none.
    pub(crate) async fn lacks_link(
        &self,
        settings: &Settings,
        user: &User,
        name: &str,
    ) -> Result<bool, CharterError> {
        if !settings.require_link {
            return Ok(false);
        }
        let question = json!({"cluster": settings.object(None), "user": user.id, "name": name});
        Ok(!self.post::<ClusterLinkState>("/cluster-links/check", question).await?.linked)
    }

    pub(crate) async fn has_permission(&self, permission: &str, object: &str) -> Result<bool, CharterError> {
        match self.post::<Decision>("/check", json!({"permission": permission, "object": object})).await {
            Err(CharterError::Refused { .. }) => Ok(false),
            decision => Ok(decision?.allowed),
        }
    }

    /// Creates `TYPE:ID`. Returns `false` if it exists.
    pub(crate) async fn create_object(
        &self,
        object: &str,
        parent: Option<&str>,
    ) -> Result<bool, CharterError> {
        let (object_type, id) = object.split_once(':').unwrap_or_default();
        self.create("/objects", json!({"type": object_type, "external_id": id, "name": id, "parent": parent}))
            .await
    }

    /// Returns `false` if it exists.
    pub(crate) async fn create(&self, path: &str, body: Value) -> Result<bool, CharterError> {
        match self.post::<Value>(path, body).await {
            Err(CharterError::Refused { status: StatusCode::CONFLICT, code, .. })
                if code.ends_with("_taken") || code.starts_with("already_") =>
            {
                Ok(false)
            }
            created => created.map(|_| true),
        }
    }

    pub(crate) async fn role(&self, slug: &str) -> Result<Role, CharterError> {
        self.get(&route(&["roles", slug]).map_err(|error| self.error_of(error))?).await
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

/// Converts a time of Charter.
pub(crate) fn time(at: charter_events::Timestamp) -> k8s_openapi::jiff::Timestamp {
    k8s_openapi::jiff::Timestamp::from_microsecond(at.as_micros()).unwrap_or_default()
}
