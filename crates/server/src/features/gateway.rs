//! The listener that gateways ask, and its routes.

use crate::{
    error::{Result, ResultExt, ServerError},
    input::{path_or_empty, text_file},
    listening::ListeningArgs,
    reporter::Reporter,
};
use charter_control::ControlPlane;
use charter_gateway::{ROUTES_BYTES_MAX, Routes};
use charter_http::{HttpConfig, PublicUrl, ServerOptions};
use std::{fs::File, io::Read, net::SocketAddr, path::PathBuf, sync::Arc};
use tokio::net::TcpListener;

#[derive(Debug, clap::Args)]
pub(crate) struct GatewayArgs {
    /// YAML file that says which permission each request behind a gateway needs. Without it, no gateway is answered
    #[arg(long, env = "CHARTER_GATEWAY_ROUTES", value_name = "FILE", value_parser = path_or_empty())]
    gateway_routes: Option<PathBuf>,
    /// Address and port that gateways ask. It uses the TLS certificate of the API
    #[arg(long, env = "CHARTER_GATEWAY_LISTEN", value_name = "ADDRESS", default_value = "127.0.0.1:7403")]
    gateway_listen: SocketAddr,
}

/// A listener that does not answer yet.
pub(crate) struct GatewayListener {
    listener: TcpListener,
    pub(crate) address: SocketAddr,
    pub(crate) routes: Arc<Routes>,
}

impl GatewayArgs {
    /// Reads the routes, if a file is configured.
    pub(crate) fn routes(
        &self,
        listening: &ListeningArgs,
        public_url: Option<&PublicUrl>,
        has_provider: bool,
    ) -> Result<Option<Routes>> {
        let Some(path) = self.gateway_routes.as_ref().filter(|path| !path.as_os_str().is_empty()) else {
            return Ok(None);
        };
        listening.refuse_plaintext_at(self.gateway_listen)?;
        let wrong = |cause: String| {
            ServerError::usage(format!("can't use the routes in `{}`: {cause}", path.display()))
        };
        let mut bytes = Vec::new();
        File::open(path)
            .and_then(|file| file.take(ROUTES_BYTES_MAX as u64 + 1).read_to_end(&mut bytes))
            .context(format_args!("read `{}`", path.display()))?;
        if bytes.len() > ROUTES_BYTES_MAX {
            return Err(wrong("it has more than 1 MiB".to_owned()));
        }
        let routes =
            Routes::parse(&text_file::decode(path, &bytes)?).map_err(|error| wrong(error.to_string()))?;
        if routes.provider_audience().is_some() && !has_provider {
            return Err(wrong("`provider_audience` needs an identity provider".to_owned())
                .hint("set `--oidc-issuer`"));
        }
        routes.check_public_url(public_url).map_err(wrong)?;
        Ok(Some(routes))
    }

    pub(crate) async fn listen(&self, routes: Option<Routes>) -> Result<Option<GatewayListener>> {
        let Some(routes) = routes else { return Ok(None) };
        let what = format!("listen for gateways on {}", self.gateway_listen);
        let listener = TcpListener::bind(self.gateway_listen).await.context(&what)?;
        Ok(Some(GatewayListener {
            address: listener.local_addr().context(&what)?,
            listener,
            routes: routes.into(),
        }))
    }
}

impl GatewayListener {
    pub(crate) fn warn_about_routes(&self, reporter: &dyn Reporter, control: &ControlPlane) {
        if self.routes.provider_audience() == Some("account") {
            reporter.warn(
                "warning: Keycloak gives the audience `account` to the tokens of all its clients, so gateways accept \
                 them all. Add an audience mapper to the application's client, and name it in `provider_audience`.",
            );
        }
        // A catalog can change while the server runs, so it is no reason to refuse the next start.
        for fault in self.routes.faults(&control.policy()) {
            reporter.warn(&format!("warning: gateway {fault}. It refuses every request."));
        }
    }

    pub(crate) async fn serve(
        self,
        control: ControlPlane,
        config: HttpConfig,
        options: ServerOptions,
        shutdown: impl Future<Output = ()> + Send,
    ) -> std::io::Result<()> {
        // All connections come from a few gateways.
        let options = ServerOptions { connections_of_address_max: None, ..options };
        let router = charter_gateway::router(control, config, self.routes);
        charter_http::serve_with(self.listener, options, router, shutdown).await
    }
}
