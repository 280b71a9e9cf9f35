//! What a feature adds to the API. The server lists its features once, and nothing here knows any of them.

use crate::{
    app::App, codes::CodeTable, config::HttpConfig, problem::Problem, request_context::AuthenticatedRequest,
    route::Route,
};
use charter_events::ObjectId;
use futures_util::future::BoxFuture;

/// What a feature answers when a route of the core asks it.
pub type Answer<'a, T> = BoxFuture<'a, Result<T, Problem>>;

/// A feature's part of the API. What it keeps while it runs is in `HttpConfig::feature_states`.
#[derive(Debug)]
pub struct Feature {
    /// The feature's access table. Declare it as a `static`: the handlers of a `const` are compiled in each crate that
    /// uses the table, and at that crate's level of optimisation.
    pub routes: &'static [Route],
    /// The error codes that the feature adds, for the API document and the manual.
    pub codes: &'static [CodeTable],
    /// Runs before an object is deleted, and may refuse that.
    pub require_may_delete: Option<fn(&AuthenticatedRequest, ObjectId) -> Answer<'_, ()>>,
    /// Returns the metrics that depend on who scrapes them, in the text format of Prometheus.
    pub metrics: Option<fn(&AuthenticatedRequest) -> Answer<'_, String>>,
    /// Creates the feature's other metrics, before the first request.
    pub register_metrics: Option<fn()>,
}

impl Feature {
    /// Returns a feature that only has routes.
    pub const fn with_routes(routes: &'static [Route]) -> Self {
        Self { routes, codes: &[], require_may_delete: None, metrics: None, register_metrics: None }
    }
}

/// The features of an API. They are kept among their states, which every handler reaches.
#[derive(Clone, Copy)]
struct Installed(&'static [Feature]);

/// Makes the routes of the core ask these features, and creates their metrics.
pub fn install(features: &'static [Feature], config: &mut HttpConfig) {
    config.feature_states.insert(Installed(features));
    for register in features.iter().filter_map(|feature| feature.register_metrics) {
        register();
    }
}

/// Returns the features that the routes of the core have to ask.
pub fn installed(app: &App) -> &'static [Feature] {
    app.feature_state::<Installed>().map_or(&[], |installed| installed.0)
}
