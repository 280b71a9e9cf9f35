//! The features beside the core: their options, their start and stop, and the routes that they add.

mod apps;
mod escalations;
mod gateway;
mod modules;

pub(crate) use gateway::GatewayListener;

use crate::{error::Result, store::StoreLocation};
use charter_control::ControlPlane;
use charter_deploy_host::Apps;
use charter_http::{Feature, HttpConfig, ServerOptions};
use charter_module_host::Modules;
use std::{net::SocketAddr, sync::Arc};
use tokio::net::TcpListener;
use tokio_util::sync::CancellationToken;

/// What the API has beside the core.
pub const FEATURES: &[Feature] = &[
    charter_http_management::FEATURE,
    charter_oversight_host::FEATURE,
    charter_module_host::FEATURE,
    charter_deploy_host::FEATURE,
    charter_escalation_host::FEATURE,
    charter_gateway::FEATURE,
];

#[derive(Debug, clap::Args)]
pub(crate) struct FeatureArgs {
    #[command(flatten)]
    pub(crate) modules: modules::ModuleArgs,
    #[command(flatten)]
    pub(crate) escalations: escalations::EscalationArgs,
    #[command(flatten)]
    pub(crate) gateway: gateway::GatewayArgs,
    #[command(flatten)]
    pub(crate) apps: apps::AppArgs,
}

/// The features of a running server.
pub(crate) struct Features {
    apps: Option<Apps>,
    modules: Modules,
}

/// The listeners for HTTP, which do not answer yet.
pub(crate) struct Listeners {
    pub(crate) api: TcpListener,
    pub(crate) gateway: Option<GatewayListener>,
    pub(crate) options: ServerOptions,
}

impl Features {
    pub(crate) async fn start(
        args: &FeatureArgs,
        control: &ControlPlane,
        location: &StoreLocation,
        is_copy: bool,
    ) -> Result<Self> {
        charter_oversight_host::start(control).await;
        if let Some(endpoint) = args.escalations.webhook()?.filter(|_| !is_copy) {
            charter_escalation_host::start_delivery(control, endpoint);
        }
        let apps = if is_copy { None } else { args.apps.start(control).await? };
        let modules = args.modules.start(control, location).await?;
        Ok(Self { apps, modules })
    }

    /// Returns where agents connect, if they may.
    pub(crate) fn agent_address(&self) -> Option<SocketAddr> {
        self.modules.nodes().address()
    }

    /// Serves the API and the gateways until `shutdown` resolves.
    pub(crate) async fn serve(
        &self,
        control: &ControlPlane,
        mut config: HttpConfig,
        listeners: Listeners,
        shutdown: impl Future<Output = ()> + Send,
    ) -> std::io::Result<()> {
        let Listeners { api, gateway, options } = listeners;
        config.feature_states.insert(self.modules.clone());
        if let Some(apps) = &self.apps {
            config.feature_states.insert(apps.clone());
        }
        if let Some(gateway) = &gateway {
            config.feature_states.insert(Arc::clone(&gateway.routes));
        }
        let mut routes = charter_http::routes_with_features(control.clone(), config.clone(), FEATURES);
        if let Some(OuterLayer(wrap)) = config.feature_states.get() {
            routes = wrap(routes.into_router()).into();
        }
        let Some(gateway) = gateway else {
            return charter_http::serve_with(api, options, routes, shutdown).await;
        };
        let stopping = CancellationToken::new();
        let shutdown = async {
            shutdown.await;
            stopping.cancel();
        };
        let serving_api = charter_http::serve_with(api, options.clone(), routes, shutdown);
        let serving_gateways = gateway.serve(control.clone(), config, options, stopping.cancelled());
        tokio::try_join!(serving_api, serving_gateways).map(drop)
    }

    /// Stops what does not end with the control plane. It must come before that ends.
    pub(crate) async fn stop(self) {
        self.modules.stop().await;
    }
}

/// Wraps the router of the API.
#[derive(Clone)]
pub struct OuterLayer(pub Arc<dyn Fn(axum::Router) -> axum::Router + Send + Sync>);

impl std::fmt::Debug for OuterLayer {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("OuterLayer")
    }
}
