//! With the settings that `charter serve` has by default, no thief, leaver or namesake gets in.

mod answers;
mod issued_tokens;
mod linked_people;
mod presence;
mod private_rows;
mod search;
mod unsharing;

use crate::{
    as_of::OffsetClock,
    support::{Api, PASSWORD},
};
use async_trait::async_trait;
use charter_control::{Config, Email, MailError, Mailer, ProofDemand};
use charter_test_installation::eventually;
use serde_json::{Value, json};
use std::{
    ops::Deref,
    sync::{Arc, Mutex},
    time::Duration,
};

const MINUTE: Duration = Duration::from_secs(60);
const DAY: Duration = Duration::from_secs(86_400);
const ISSUER: &str = "https://id.example.org";

/// Returns the configuration of a server without settings.
pub(crate) fn default_config() -> Config {
    let mut config = Config::default();
    config.engine.limits.proof_demands = [ProofDemand::Administrator].into();
    config
}

#[derive(Debug, Default)]
struct Mailbox(Mutex<Vec<Email>>);

#[async_trait]
impl Mailer for Mailbox {
    async fn send(&self, email: &Email) -> Result<(), MailError> {
        self.0.lock().unwrap().push(email.clone());
        Ok(())
    }
}

impl Mailbox {
    /// Waits for an e-mail whose subject begins like this, and returns its text.
    async fn about(&self, subject: &str) -> String {
        let find = || {
            let emails = self.0.lock().unwrap();
            emails.iter().find(|it| it.subject.starts_with(subject)).map(|it| it.text.expose().to_owned())
        };
        eventually("the e-mail is sent", || async { find() }, Option::is_some).await.unwrap()
    }
}

/// An installation with a mail server, an identity provider, and a clock that the test advances.
struct Site {
    api: Api,
    clock: Arc<OffsetClock>,
    mail: Arc<Mailbox>,
}

impl Deref for Site {
    type Target = Api;

    fn deref(&self) -> &Api {
        &self.api
    }
}

impl Site {
    async fn new() -> Self {
        let clock = Arc::new(OffsetClock::default());
        let mail = Arc::new(Mailbox::default());
        let mut config = default_config();
        config.engine.clock = clock.clone();
        config.accounts.mailer = Some(mail.clone());
        config.accounts.public_url = Some("https://charter.example.org".to_owned());
        config.accounts.oidc_issuer = Some(ISSUER.parse().unwrap());
        let api = Api::populated_with(config).await;
        api.admin("PATCH", "/users/ada", json!({"email": "ada@example.org"})).await.ok(200);
        Self { api, clock, mail }
    }

    /// Advances the clock, runs the housekeeping, and signs the administrator in again.
    async fn wait(&mut self, duration: Duration) {
        self.clock.advance(duration);
        self.control.housekeeping(true).await;
        self.api.admin = self.session_of("ada", PASSWORD).await.unwrap();
    }

    async fn session_of(&self, username: &str, password: &str) -> Option<String> {
        let body = json!({"username": username, "password": password});
        let reply = self.call("POST", "/session").json(&body).send().await;
        reply.body["secret"].as_str().map(str::to_owned)
    }

    async fn works(&self, secret: &str) -> bool {
        self.by(secret, "GET", "/user/me", Value::Null).await.status == 200
    }

    async fn token_from(&self, session: &str, path: &str, body: Value) -> String {
        self.by(session, "POST", path, body).await.ok(201).body["secret"].as_str().unwrap().to_owned()
    }

    /// Creates a service with platform-wide permissions, and returns its token.
    async fn service(&self, name: &str, keys: &[&str]) -> String {
        self.admin("POST", "/users", json!({"username": name, "kind": "service"})).await.ok(201);
        self.grant(&format!("user:{name}"), keys, "global").await;
        self.token_from(&self.admin, &format!("/users/{name}/tokens"), json!({"name": "own"})).await
    }

    async fn promote(&self, username: &str) {
        let grant =
            json!({"subject": format!("user:{username}"), "role": "administrator", "scope": "global"});
        self.admin("POST", "/grants", grant).await.ok(201);
    }

    async fn demote(&self, username: &str) {
        let grants =
            self.admin("GET", &format!("/grants?subject=user:{username}"), Value::Null).await.ok(200);
        for grant in grants.ids("items") {
            self.admin("DELETE", &format!("/grants/{grant}"), Value::Null).await.ok(204);
        }
    }
}
