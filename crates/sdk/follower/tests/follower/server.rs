//! The real API on a loopback port, on a store in memory that outlives it.

use crate::wait::SOON;
use charter_control::ControlPlane;
use charter_events::UserId;
use charter_follower::{Follower, FollowerConfig, Token};
use charter_http::{HttpConfig, ServerOptions};
use charter_store::MemoryStore;
use charter_test_installation::{Installation, Listening, Options};
use charter_testkit::rng::Rng;
use serde_json::{Value, json};
use std::net::SocketAddr;
use tokio::net::TcpListener;

/// A running server.
pub(crate) struct Server {
    pub(crate) control: ControlPlane,
    pub(crate) at: SocketAddr,
    installation: Installation,
    listening: Listening,
    /// A token of the administrator.
    pub(crate) token: String,
}

impl Server {
    /// A new installation on a free port.
    pub(crate) async fn new() -> Self {
        Self::on(&MemoryStore::default(), "127.0.0.1:0".parse().unwrap(), None).await
    }

    /// Starts a server on a store and an address. Without a token it sets up a new installation.
    pub(crate) async fn on(store: &MemoryStore, at: SocketAddr, token: Option<String>) -> Self {
        let http = HttpConfig { heartbeat_every: SOON, ..HttpConfig::default() };
        let mut installation =
            Installation::start(Options { store: store.clone(), http, ..Options::default() }).await;
        let token = match token {
            Some(token) => token,
            None => {
                installation.set_up().await;
                installation.token(installation.id_of("ada"), None).await
            }
        };
        let listening = installation.listen_on(bind(at).await, ServerOptions::default());
        Self { control: installation.control.clone(), at: listening.at, installation, listening, token }
    }

    pub(crate) async fn stop(self) {
        let control = self.control.clone();
        self.stop_api().await;
        control.shutdown().await;
    }

    /// Stops the API. The control plane continues.
    pub(crate) async fn stop_api(mut self) {
        self.listening.stop();
        self.listening.stopped().await;
    }

    pub(crate) fn base(&self) -> String {
        format!("http://{}", self.at)
    }

    /// Returns a follower's configuration for this server, with short pauses.
    pub(crate) fn config(&self) -> FollowerConfig {
        short_pauses(&self.base(), &self.token)
    }

    pub(crate) async fn start_follower(&self) -> Follower {
        Follower::start(self.config()).await.unwrap()
    }

    /// Sends a request as the administrator, and returns the status code.
    pub(crate) async fn post(&self, path: &str, body: Value) -> u16 {
        self.send("POST", path, body).await
    }

    pub(crate) async fn send(&self, method: &str, path: &str, body: Value) -> u16 {
        self.installation.by(&self.token, method, path, body).await.status
    }

    pub(crate) async fn user(&self, name: &str) -> UserId {
        self.installation.user_without_token(name).await
    }

    pub(crate) async fn token_of(&self, user: UserId) -> String {
        self.installation.token(user, None).await
    }

    /// Sends random commands, some of which are rejected.
    pub(crate) async fn random_commands(&self, rng: &mut Rng, count: usize) {
        for _ in 0..count {
            let one = rng.below(6);
            let two = rng.below(6);
            let user = format!("u{one}");
            let group = format!("g{two}");
            let folder = format!("f{two}");
            let (method, path, body) = match rng.below(8) {
                0 => ("POST", "/users".to_owned(), json!({"username": user, "password": null})),
                1 => ("POST", "/groups".to_owned(), json!({"slug": group})),
                2 => ("PUT", format!("/groups/{group}/members/{user}"), Value::Null),
                3 => ("DELETE", format!("/groups/{group}"), Value::Null),
                4 => (
                    "POST",
                    "/objects".to_owned(),
                    json!({"type": "folder", "name": "F", "external_id": folder}),
                ),
                5 => ("DELETE", format!("/objects/folder/{folder}"), Value::Null),
                6 => ("POST", format!("/users/{user}/suspend"), Value::Null),
                _ => (
                    "POST",
                    "/grants".to_owned(),
                    json!({
                        "subject": format!("group:{group}"), "permissions": ["core.folder.read"],
                        "scope": if one < 3 { "global".to_owned() } else { format!("folder:{folder}") },
                    }),
                ),
            };
            self.send(method, &path, body).await;
        }
    }
}

/// Retries, because a port can stay in use for a short time after a server has stopped.
pub(crate) async fn bind(at: SocketAddr) -> TcpListener {
    for _ in 0..500 {
        if let Ok(listener) = TcpListener::bind(at).await {
            return listener;
        }
        tokio::time::sleep(SOON).await;
    }
    panic!("{at} stays in use")
}

/// Returns a configuration with short pauses.
pub(crate) fn short_pauses(server: &str, token: &str) -> FollowerConfig {
    let mut config = FollowerConfig::new(server, Token::new(token));
    config.retry_first = SOON;
    config.retry_max = SOON * 5;
    config
}
