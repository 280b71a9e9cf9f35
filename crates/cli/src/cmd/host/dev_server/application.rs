//! The application of a temporary installation. A test empties it with `POST /dev/reset`, which removes the application
//! and creates it again.
//!
//! Each new application gets a new token from the server, while the developer keeps one token. So a layer in front of
//! the API replaces the developer's token by the current token.

use super::{ADMINISTRATOR, sign_in};
use crate::{
    client::{Client, route},
    exit::Outcome,
};
use axum::{
    Router,
    extract::{Request, State},
    http::{HeaderValue, Method, StatusCode, header::AUTHORIZATION},
    middleware::{self, Next},
    response::{IntoResponse, Response},
};
use charter_api_types::{
    Integration, IntegrationCreate, IntegrationCreated, IntegrationRemoval, IntegrationRemove, Secret,
};
use sha2::{Digest, Sha256};
use std::sync::{Arc, OnceLock};
use tokio::sync::RwLock;

const RESET_PATH: &str = "/dev/reset";

/// Empty until the server has started and the application exists.
pub(super) type Shared = Arc<OnceLock<Application>>;

pub(super) struct Application {
    url: String,
    administrator_password: Secret,
    definition: IntegrationCreate,
    /// The token that the developer sends.
    pub(super) token: Secret,
    /// A reset holds the lock, so that the application's requests wait for the new application.
    current: RwLock<Current>,
}

struct Current {
    administrator: Client,
    token: Secret,
}

impl Application {
    pub(super) async fn create(
        url: String,
        administrator: Client,
        administrator_password: Secret,
        definition: IntegrationCreate,
        chosen_token: Option<Secret>,
    ) -> Outcome<Self> {
        let first_token = create(&administrator, &definition).await?;
        Ok(Self {
            url,
            administrator_password,
            definition,
            token: chosen_token.unwrap_or_else(|| first_token.clone()),
            current: RwLock::new(Current { administrator, token: first_token }),
        })
    }

    /// Compares hashes, so that the time of the comparison says nothing about the token.
    fn is_sender_of(&self, request: &Request) -> bool {
        let header = request.headers().get(AUTHORIZATION).and_then(|value| value.to_str().ok());
        header.and_then(|text| text.split_once(' ')).is_some_and(|(scheme, secret)| {
            scheme.eq_ignore_ascii_case("bearer")
                && Sha256::digest(secret.trim()) == Sha256::digest(self.token.expose())
        })
    }

    async fn reset(&self) -> Outcome<()> {
        let mut current = self.current.write().await;
        if let Ok(token) = self.replace(&current.administrator).await {
            current.token = token;
            return Ok(());
        }
        // The administrator's session may have ended, or be too old to create an application.
        let session = sign_in(&self.url, ADMINISTRATOR, &self.administrator_password).await?;
        current.administrator = Client::new(self.url.clone(), Some(session), None)?;
        current.token = self.replace(&current.administrator).await?;
        Ok(())
    }

    async fn replace(&self, administrator: &Client) -> Outcome<Secret> {
        let name = self.definition.name.as_str();
        match administrator.get(&route(&["integrations", name])?, &[]).await {
            Ok(response) => remove(administrator, &response.parse()?).await?,
            Err(failure) if failure.has_code("not_found") => {}
            Err(failure) => return Err(failure),
        }
        create(administrator, &self.definition).await
    }
}

async fn create(administrator: &Client, definition: &IntegrationCreate) -> Outcome<Secret> {
    let created: IntegrationCreated = administrator.post("/integrations", definition).await?.parse()?;
    Ok(created.secret)
}

async fn remove(administrator: &Client, application: &Integration) -> Outcome<()> {
    let name = application.name.to_string();
    let path = route(&["integrations", &name, "remove"])?;
    let confirmation = IntegrationRemove { name, policy_version: application.policy_version };
    loop {
        let step: IntegrationRemoval = administrator.post(&path, &confirmation).await?.parse()?;
        if step.removed {
            return Ok(());
        }
    }
}

/// Puts the layer in front of the API.
pub(super) fn in_front_of(api: Router, application: Shared) -> Router {
    Router::new().fallback_service(api).layer(middleware::from_fn_with_state(application, handle))
}

async fn handle(State(shared): State<Shared>, mut request: Request, next: Next) -> Response {
    let application = shared.get().filter(|application| application.is_sender_of(&request));
    if request.method() == Method::POST && request.uri().path() == RESET_PATH {
        if application.is_none() {
            return (StatusCode::UNAUTHORIZED, "send the application's token as a bearer token\n")
                .into_response();
        }
        return reset(shared).await;
    }
    if let Some(application) = application {
        let bearer = format!("Bearer {}", application.current.read().await.token.expose());
        let Ok(mut value) = HeaderValue::try_from(bearer) else {
            return StatusCode::INTERNAL_SERVER_ERROR.into_response();
        };
        value.set_sensitive(true);
        request.headers_mut().insert(AUTHORIZATION, value);
    }
    next.run(request).await
}

/// The reset is a task of its own, so that it is finished even if the test that asked for it is interrupted.
async fn reset(shared: Shared) -> Response {
    let task = tokio::spawn(async move {
        match shared.get() {
            Some(application) => application.reset().await.map_err(|failure| failure.describe()),
            None => Ok(()),
        }
    });
    match task.await.unwrap_or_else(|error| Err(error.to_string())) {
        Ok(()) => StatusCode::NO_CONTENT.into_response(),
        Err(message) => (StatusCode::INTERNAL_SERVER_ERROR, message).into_response(),
    }
}
