//! The real API on a loopback port, on a store in memory.

use charter_client::{
    Client,
    types::{Secret, SessionStarted},
};
use charter_control::{Config, ControlPlane};
use charter_http::{HttpConfig, router, serve};
use charter_store::MemoryStore;
use serde_json::{Value, json};
use std::{sync::Arc, time::Duration};
use tokio::net::TcpListener;

pub(crate) const SOON: Duration = Duration::from_millis(10);
const PASSWORD: &str = "correct horse battery";

/// A new installation. It runs until the test ends.
pub(crate) struct Server {
    pub(crate) store: MemoryStore,
    pub(crate) url: String,
    /// The session of the administrator `ada`.
    pub(crate) secret: Option<Secret>,
    pub(crate) admin: Client,
}

impl Server {
    pub(crate) async fn start() -> Self {
        let store = MemoryStore::default();
        let config = Config::default().with(|config| {
            config.engine.follow_every = Some(SOON);
            config.engine.stale_decisions = Duration::from_secs(1_000);
        });
        let started = ControlPlane::start(Arc::new(store.clone()), config).await.unwrap();
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let routes = router(started.control, HttpConfig::default());
        tokio::spawn(async move { serve(listener, routes, std::future::pending()).await.unwrap() });

        let anonymous = Client::builder(&url).build().unwrap();
        let code = started.setup_code.unwrap();
        let setup = json!({"code": code.expose(), "username": "ada", "password": PASSWORD});
        anonymous.post::<Value>("/setup", &setup).await.unwrap();
        let sign_in = json!({"username": "ada", "password": PASSWORD});
        let session: SessionStarted = anonymous.post("/session", &sign_in).await.unwrap();
        Self { store, url, admin: anonymous.with_secret(session.secret.clone()), secret: session.secret }
    }

    /// Creates a resource as the administrator.
    pub(crate) async fn create(&self, path: &str, body: Value) -> Value {
        self.admin.post(path, &body).await.unwrap()
    }
}
