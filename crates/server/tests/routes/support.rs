//! An installation with all features of the server, and the policy that most tests of routes begin with.

use axum::Router;
use charter_control::{Config, ControlPlane};
use charter_deploy_bucket::Bucket;
use charter_deploy_host::Apps;
use charter_http::{HttpConfig, RouteRule};
use charter_module_host::{Modules, ModulesConfig};
use charter_server::FEATURES;
use charter_test_installation::{Installation, Options};
use serde_json::{Value, json};
use std::{
    ops::{Deref, DerefMut},
    sync::LazyLock,
    time::Duration,
};

pub(crate) use charter_test_installation::{Call, PASSWORD, Reply, read};

/// Returns the rule of every route of the server.
pub(crate) fn access_table() -> &'static [RouteRule] {
    static RULES: LazyLock<Vec<RouteRule>> = LazyLock::new(|| charter_http::access_table(FEATURES));
    &RULES
}

/// Returns a router with all features of the server. It runs no module.
pub(crate) fn router(control: ControlPlane, mut config: HttpConfig) -> Router {
    config.feature_states.insert(Modules::new(control.clone(), ModulesConfig::default()));
    charter_http::router_with_features(control, config, FEATURES)
}

/// One installation, called through its router.
pub(crate) struct Api {
    installation: Installation,
    /// The folder of its apps.
    pub(crate) bucket: tempfile::TempDir,
}

impl Deref for Api {
    type Target = Installation;

    fn deref(&self) -> &Installation {
        &self.installation
    }
}

impl DerefMut for Api {
    fn deref_mut(&mut self) -> &mut Installation {
        &mut self.installation
    }
}

impl Api {
    /// Returns an installation that has not been set up.
    pub(crate) async fn before_setup() -> Self {
        Self::start(Config::default()).await
    }

    async fn start(config: Config) -> Self {
        let bucket = tempfile::tempdir().unwrap();
        let opened = Bucket::open(bucket.path().to_str().unwrap(), None).unwrap();
        let options = Options { config, features: FEATURES, ..Options::default() };
        let starting = Installation::start_with_feature_states(options, |control, http| {
            // On a busy machine, the costliest requests take a test build longer than the default of 30 seconds.
            http.request_timeout = Duration::from_secs(300);
            http.feature_states.insert(Apps::new(control.clone(), opened, 10));
            http.feature_states.insert(Modules::new(control.clone(), ModulesConfig::default()));
        });
        let installation = starting.await;
        charter_oversight_host::start(&installation.control).await;
        Self { installation, bucket }
    }

    /// Returns an installation with the administrator `ada`.
    pub(crate) async fn new() -> Self {
        Self::with_config(Config::default()).await
    }

    /// Does the same as `new`, with a configuration.
    pub(crate) async fn with_config(config: Config) -> Self {
        let mut api = Self::start(config).await;
        api.set_up().await;
        api
    }

    /// Returns an installation with a catalog of game servers, the folder `folder:eu` with `server:s1` in it, and
    /// `server:s2` at the top. The administrator owns them all.
    pub(crate) async fn populated() -> Self {
        Self::populated_with(Config::default()).await
    }

    /// Does the same as `populated`, with a configuration.
    pub(crate) async fn populated_with(config: Config) -> Self {
        let api = Self::with_config(config).await;
        api.admin("PUT", "/catalog/minecraft", catalog()).await.ok(200);
        let folder = json!({"type": "folder", "name": "Europe", "external_id": "eu"});
        api.admin("POST", "/objects", folder).await.ok(201);
        let s1 = json!({"type": "server", "name": "One", "external_id": "s1", "parent": "folder:eu"});
        api.admin("POST", "/objects", s1).await.ok(201);
        let s2 = json!({"type": "server", "name": "Two", "external_id": "s2"});
        api.admin("POST", "/objects", s2).await.ok(201);
        api
    }
}

pub(crate) fn catalog() -> Value {
    let key = |key: &str, types: &[&str]| json!({"key": key, "description": key, "object_types": types});
    json!({
        "permissions": [
            key("minecraft.server.read", &["server"]),
            key("minecraft.server.create", &["server"]),
            key("minecraft.server.manage", &["server"]),
            key("minecraft.server.restart", &["server"]),
            key("minecraft.report.read", &[]),
        ],
        "object_types": [{
            "name": "server", "read": "minecraft.server.read", "create": "minecraft.server.create",
            "manage": "minecraft.server.manage", "aliases": {"view": "minecraft.server.read"}
        }]
    })
}

/// Returns the names of the query parameters of a route.
pub(crate) fn parameter_names(row: &RouteRule) -> Vec<&'static str> {
    row.query.iter().map(|parameter| parameter.name).collect()
}
