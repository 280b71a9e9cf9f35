//! Starts a control plane on a store in memory, and puts the API before it.

use axum::Router;
use charter_control::{Config, ControlPlane};
use charter_events::Offset;
use charter_http::{Feature, HttpConfig, router_with_features};
use charter_store::MemoryStore;
use std::sync::Arc;

/// What an installation starts with. By default, it has an empty store and only the routes of the core.
pub struct Options {
    pub store: MemoryStore,
    pub config: Config,
    pub http: HttpConfig,
    pub features: &'static [Feature],
}

impl Default for Options {
    fn default() -> Self {
        Self {
            store: MemoryStore::default(),
            config: Config::default(),
            http: HttpConfig::default(),
            features: &[charter_http_management::FEATURE],
        }
    }
}

/// One installation. It runs until the test ends.
pub struct Installation {
    pub router: Router,
    pub control: ControlPlane,
    pub store: Arc<MemoryStore>,
    /// The setup code, if the store had no administrator at the start.
    pub setup_code: Option<String>,
    /// The secret of the administrator's session. It is empty before the setup.
    pub admin: String,
}

impl Installation {
    /// Starts an installation, and does not set it up.
    pub async fn start(options: Options) -> Self {
        Self::start_with_feature_states(options, |_, _| {}).await
    }

    /// Does the same for features whose state needs the running control plane.
    pub async fn start_with_feature_states(
        options: Options,
        insert_states: impl FnOnce(&ControlPlane, &mut HttpConfig),
    ) -> Self {
        let Options { store, config, mut http, features } = options;
        let store = Arc::new(store);
        let started = ControlPlane::start(store.clone(), config).await.unwrap();
        let setup_code = started.setup_code.map(|code| code.expose().to_owned());
        let control = started.control;
        insert_states(&control, &mut http);
        let router = router_with_features(control.clone(), http, features);
        Self { router, control, store, setup_code, admin: String::new() }
    }

    pub fn head(&self) -> Offset {
        self.control.head().offset
    }

    /// Asserts that nothing was appended since.
    #[track_caller]
    pub fn unchanged_since(&self, head: Offset) {
        assert_eq!(self.head(), head, "something was appended");
    }
}
