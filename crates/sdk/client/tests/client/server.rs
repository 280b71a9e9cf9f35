//! The real API on a loopback port, on a store in memory.

use charter_client::{Client, types::Secret};
use charter_control::Config;
use charter_http::ServerOptions;
use charter_store::MemoryStore;
use charter_test_installation::{Installation, Listening, Options};
use serde_json::Value;
use std::time::Duration;

pub(crate) const SOON: Duration = Duration::from_millis(10);

/// A new installation. It is served until it is dropped.
pub(crate) struct Server {
    pub(crate) store: MemoryStore,
    pub(crate) url: String,
    /// The session of the administrator `ada`.
    pub(crate) secret: Option<Secret>,
    pub(crate) admin: Client,
    _listening: Listening,
}

impl Server {
    pub(crate) async fn start() -> Self {
        let store = MemoryStore::default();
        let config = Config::default().with(|config| {
            config.engine.follow_every = Some(SOON);
            config.engine.stale_decisions = Duration::from_secs(1_000);
        });
        let mut installation =
            Installation::start(Options { store: store.clone(), config, ..Options::default() }).await;
        installation.set_up().await;
        let listening = installation.listen(ServerOptions::default()).await;
        let url = format!("http://{}", listening.at);
        let secret = Some(Secret::new(installation.admin));
        let admin = Client::builder(&url).build().unwrap().with_secret(secret.clone());
        Self { store, url, secret, admin, _listening: listening }
    }

    /// Creates a resource as the administrator.
    pub(crate) async fn create(&self, path: &str, body: Value) -> Value {
        self.admin.post(path, &body).await.unwrap()
    }
}

/// Reads an item of `POST /changes`.
pub(crate) fn item(json: serde_json::Value) -> charter_client::types::ChangeItem {
    serde_json::from_value(json).unwrap()
}
