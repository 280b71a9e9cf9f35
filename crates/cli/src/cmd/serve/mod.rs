//! `charter serve`: runs the server. Connects the store, the control plane, HTTP and the stream, prints the banner, and
//! shuts down in order.

mod accounts;
mod apps;
mod banner;
mod escalations;
mod gateway;
mod listening;
mod logs;
mod lost_events;
mod metrics;
mod modules;
mod oidc;
mod shutdown;
mod smtp_mailer;
mod stream;
mod traces;

use self::metrics::install_recorder;
use super::{
    backup::{FolderArgs, FolderBackups},
    common::now,
    loss::keep_head_file,
    nats::NatsArgs,
    schema::{OwnerArgs, bring_up_to_date},
    store::{OpenStore, StoreArgs, StoreLocation, store_failure},
};
use crate::{
    app::App,
    exit::{Exit, Failure, Outcome, ResultExt, error_chain},
    output::Progress as Bar,
};
use accounts::AccountArgs;
use banner::Banner;
use charter_control::{Backups, Config, ControlPlane, StartError, StartProgress, StartProgressFn, Started};
use charter_events::DisplayName;
use charter_gateway::Routes;
use charter_http::{HttpConfig, IdentityProvider, ServerOptions, SubjectType, Tls};
use charter_store::Lease;
use gateway::GatewayListener;
use listening::ListeningArgs;
use logs::{LogFormat, start_logs};
use lost_events::Cleared;
use oidc::OidcArgs;
use smtp_mailer::MailArgs;
use std::{
    net::SocketAddr,
    num::NonZeroU64,
    sync::{Arc, Mutex, PoisonError},
    time::Duration,
};
use stream::{BusConnection, RunningPublisher};
use tokio::net::TcpListener;
use tokio_util::sync::CancellationToken;
use traces::{Traces, TracesArgs};

/// The default port of a server.
const PORT: u16 = 7400;
/// How often a server checks a shared log for events of other servers. It is usually notified earlier.
const FOLLOW_EVERY: Duration = Duration::from_millis(25);

/// How to run.
#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Where everything is kept
    #[command(flatten)]
    store: StoreArgs,
    /// Who may change the database's schema
    #[command(flatten)]
    owner: OwnerArgs,
    /// Where the log is published
    #[command(flatten)]
    nats: NatsArgs,
    /// Size limit of the stream in bytes, for NATS accounts that require one. A full stream takes no more events and
    /// deletes none
    #[arg(long, env = "CHARTER_NATS_MAX_BYTES", value_name = "BYTES")]
    nats_max_bytes: Option<NonZeroU64>,
    /// Where backups go
    #[command(flatten)]
    backups: FolderArgs,
    /// How people are written to
    #[command(flatten)]
    mail: MailArgs,
    /// Where people sign in besides
    #[command(flatten)]
    oidc: OidcArgs,
    /// Who signs in how
    #[command(flatten)]
    accounts: AccountArgs,
    /// Where to listen, and whom to trust there
    #[command(flatten)]
    listening: ListeningArgs,
    /// Where traces go
    #[command(flatten)]
    traces: TracesArgs,
    #[command(flatten)]
    modules: modules::ModuleArgs,
    #[command(flatten)]
    escalations: escalations::EscalationArgs,
    #[command(flatten)]
    gateway: gateway::GatewayArgs,
    #[command(flatten)]
    apps: apps::AppArgs,
    /// Subject type in AuthZEN requests that also means a user, besides `user`, such as identity. Can be repeated
    #[arg(long, env = "CHARTER_AUTHZEN_SUBJECT_TYPE", value_name = "TYPE", value_delimiter = ',')]
    authzen_subject_type: Vec<SubjectType>,
    /// Display name of a new installation
    #[arg(long, env = "CHARTER_INSTALLATION_NAME", value_name = "TEXT")]
    installation_name: Option<DisplayName>,
    /// For how many seconds access checks continue while the database is unreachable
    #[arg(long, env = "CHARTER_STALE_DECISIONS", value_name = "SECONDS", default_value_t = 10)]
    #[arg(value_parser = clap::value_parser!(u64).range(0..=86_400))]
    stale_decisions: u64,
    /// Begin each undo and each apply of a set with an event that says so. Earlier followers stop at those
    #[arg(long, env = "CHARTER_HISTORY_EVENTS")]
    history_events: bool,
    /// For how many seconds a server continues to answer after SIGTERM while it reports that it is not ready, so that
    /// load balancers can take it out first
    #[arg(long, env = "CHARTER_SHUTDOWN_DELAY", value_name = "SECONDS", default_value_t = 0)]
    #[arg(value_parser = clap::value_parser!(u64).range(0..=3_600))]
    shutdown_delay: u64,
    /// Format of the logs on stderr
    #[arg(long, env = "CHARTER_LOG_FORMAT", value_enum, default_value = "text")]
    log_format: LogFormat,
    /// What to log: a level such as info, or directives such as charter_http=debug
    #[arg(long, env = "CHARTER_LOG", default_value = "info", value_name = "DIRECTIVES")]
    log: String,
}

impl Args {
    /// Returns the settings that can't be used, by key. Opens nothing and sends no request.
    pub(crate) fn faults(&self) -> Vec<(&'static str, Failure)> {
        let checks = [
            ("database_url", self.store.location().map(drop)),
            ("migration_url", self.owner.owner().map(drop)),
            ("nats_url", self.nats.config("charter server").map(drop)),
            ("listen", self.listening.refuse_plaintext()),
            ("tls_certificate", self.listening.tls().map(drop)),
            ("trusted_proxy", self.listening.refuse_trust_in_all()),
            ("webhook_url", self.escalations.webhook().map(drop)),
            ("gateway_routes", self.gateway_routes().map(drop)),
            ("bucket", self.apps.check()),
            ("smtp_url", self.mail.check()),
            ("otlp_endpoint", self.traces.address().map(drop)),
            ("oidc_issuer", self.mail.public_url().map_or(Ok(()), |url| self.oidc.check(url.as_ref()))),
            ("password_users", self.accounts.check(&self.oidc)),
            ("log", logs::filter(&self.log).map(drop)),
        ];
        checks.into_iter().filter_map(|(key, checked)| Some((key, checked.err()?))).collect()
    }

    fn gateway_routes(&self) -> Outcome<Option<Routes>> {
        // A wrong public URL is reported by its own check.
        let Ok(public_url) = self.mail.public_url() else { return Ok(None) };
        self.gateway.routes(&self.listening, public_url.as_ref(), !matches!(self.oidc.issuer(), Ok(None)))
    }
}

pub(crate) async fn run(app: &App, args: Args) -> Outcome {
    args.listening.refuse_plaintext()?;
    args.listening.refuse_trust_in_all()?;
    let tls = args.listening.tls()?;
    args.mail.check()?;
    args.escalations.webhook()?;
    args.apps.check()?;
    let provider = args.oidc.provider(args.mail.public_url()?.as_ref())?;
    args.accounts.check(&args.oidc)?;
    let routes = args.gateway_routes()?;
    let location = args.store.location()?;
    let nats = args.nats.config("charter server")?;
    let traces = args.traces.begin()?;
    let _logs = start_logs(args.log_format, &args.log, traces.as_ref().map(Traces::tracer))?;
    // Before the log is read, which may take long.
    args.listening.reload_on_change(tls.clone())?;
    // As many again are for the store, NATS and files. macOS allows no more than 10,240.
    charter_http::raise_open_files_limit(2 * charter_http::CONNECTIONS_MAX as u64);
    if let Some(file) = location.unused_sqlite_file() {
        app.out.warn(&format!(
            "`{}` exists and is not used: the data is in the database {location}.",
            file.display()
        ));
    }
    bring_up_to_date(app, &location, &args.owner).await?;
    let opening = lost_events::open_store(app, &args, &location, nats.as_ref(), tls.as_ref());
    let Some((opened, cleared)) = Box::pin(opening).await? else { return Ok(Exit::Done) };
    let done = serve(app, &args, &location, &opened, cleared, (tls, provider, routes)).await;
    opened.close().await;
    if let Some(traces) = traces {
        traces.end().await;
    }
    done
}

async fn serve(
    app: &App,
    args: &Args,
    location: &StoreLocation,
    opened: &OpenStore,
    Cleared { bus, listener, shutdown }: Cleared,
    (tls, provider, routes): (Option<Tls>, Option<IdentityProvider>, Option<Routes>),
) -> Outcome {
    let (listener, address) = match listener {
        Some(bound) => bound,
        None => args.listening.bind().await?,
    };
    let gateway = args.gateway.listen(routes).await?;
    let metrics = install_recorder()?;
    if args.traces.address()?.is_some() {
        traces::show_counters();
    }
    let others = opened.store.active_servers(now()).await.map_err(|error| store_failure(&error))?;
    let started = ControlPlane::start(opened.store.clone(), config(app, args, location)?).await;
    let started = started.map_err(|error| not_started(&error))?;
    let control = started.control.clone();
    control.spawn(keep_head_file(control.clone(), location.data_folder().to_owned()));
    args.backups.warn_about_old_keys_file(location, control.log_id());
    let parts = async {
        let publishing = start_publishing(bus, &control, args.nats_max_bytes).await?;
        if let Some(endpoint) = args.escalations.webhook()? {
            charter_escalation_host::start_delivery(&control, endpoint);
        }
        Ok((publishing, args.apps.start(&control).await?, args.modules.start(&control, location).await?))
    };
    let (publishing, apps, modules) = match parts.await {
        Ok(parts) => parts,
        Err(failure) => {
            control.shutdown().await;
            return Err(failure);
        }
    };
    accounts::warn_if_nobody_can_administer(app, &control);
    gateway.iter().for_each(|gateway| gateway.warn_about_routes(app, &control));
    // Set up before the banner is printed: a caller that waits for the banner may end the server immediately.
    let shutdown =
        shutdown::after_signal(control.clone(), Duration::from_secs(args.shutdown_delay), shutdown)?;
    let addresses =
        (address, tls.is_some(), modules.nodes().address(), gateway.as_ref().map(|it| it.address));
    app.out.text(&banner_text(location, &started, &others, publishing.as_ref(), addresses))?;
    let config = args.listening.http_config(HttpConfig {
        modules: Some(modules.clone()),
        apps,
        metrics: Some(metrics),
        encrypted: tls.is_some(),
        public_url: args.mail.public_url()?,
        subject_types: args.authzen_subject_type.clone(),
        oidc: provider,
        ..HttpConfig::default()
    });
    let served =
        answer((listener, gateway), &control, (config, args.listening.server_options(tls)), shutdown).await;
    tracing::info!("completing running commands and writing a snapshot");
    modules.stop().await;
    control.clone().shutdown().await;
    if let Some(publishing) = publishing {
        publishing.end(control.policy().version()).await;
    }
    served.context("serve")?;
    Ok(Exit::Done)
}

/// Serves the API and the gateways until `shutdown` resolves.
async fn answer(
    (listener, gateway): (TcpListener, Option<GatewayListener>),
    control: &ControlPlane,
    (config, options): (HttpConfig, ServerOptions),
    shutdown: impl Future<Output = ()> + Send,
) -> std::io::Result<()> {
    let router = charter_http::router(control.clone(), config.clone());
    let Some(gateway) = gateway else {
        return charter_http::serve_with(listener, options, router, shutdown).await;
    };
    let router = charter_http::with_gateway_routes(router, Arc::clone(&gateway.routes));
    let stopping = CancellationToken::new();
    let shutdown = async {
        shutdown.await;
        stopping.cancel();
    };
    let api = charter_http::serve_with(listener, options.clone(), router, shutdown);
    tokio::try_join!(api, gateway.serve(control.clone(), (config, options), stopping.cancelled())).map(drop)
}

fn config(app: &App, args: &Args, location: &StoreLocation) -> Outcome<Config> {
    let mut config = Config { installation_name: args.installation_name.clone(), ..Config::default() };
    config.engine.limits.escalation_seconds = args.escalations.escalation_max;
    config.engine.limits.writes_history_events = args.history_events;
    config.engine.progress = Some(progress(app));
    config.engine.follow_every = location.is_shared().then_some(FOLLOW_EVERY);
    config.engine.stale_decisions = Duration::from_secs(args.stale_decisions);
    config.backups =
        args.backups.folder(location).map(|folder| Arc::new(FolderBackups(folder)) as Arc<dyn Backups>);
    config.accounts.mailer = args.mail.mailer()?;
    config.accounts.public_url = args.mail.public_url()?.map(|url| url.to_string());
    config.accounts.oidc_issuer = args.oidc.issuer()?;
    config.accounts.oidc_scim_external_id = args.oidc.links_by_scim();
    args.accounts.control_config(config)
}

async fn start_publishing(
    bus: Option<BusConnection>,
    control: &ControlPlane,
    bytes_max: Option<NonZeroU64>,
) -> Outcome<Option<RunningPublisher>> {
    match bus {
        Some(bus) => bus.publish(control, bytes_max).await.map(Some),
        None => Ok(None),
    }
}

/// Shows a bar from the first report to the last one, so that a quick start shows none.
fn progress(app: &App) -> StartProgressFn {
    let out = app.out;
    let bar: Mutex<Option<Bar>> = Mutex::new(None);
    Arc::new(move |StartProgress { done, total }| {
        let mut bar = bar.lock().unwrap_or_else(PoisonError::into_inner);
        if done < total {
            bar.get_or_insert_with(|| out.progress("reading the log", Some(total.get())))
                .set_position(done.get());
        } else if let Some(bar) = bar.take() {
            bar.finish();
        }
    })
}

fn not_started(error: &StartError) -> Failure {
    match error {
        StartError::Store(error) => store_failure(error),
        _ => Failure::error(format!("can't start: {}", error_chain(error)))
            .hint("`charter doctor` examines the store"),
    }
}

fn banner_text(
    location: &StoreLocation,
    started: &Started,
    others: &[Lease],
    publishing: Option<&RunningPublisher>,
    (address, encrypted, agents, gateways): (SocketAddr, bool, Option<SocketAddr>, Option<SocketAddr>),
) -> String {
    Banner {
        location,
        agents,
        gateways,
        stream: publishing.map(|publishing| publishing.banner_entry.clone()),
        server: location.is_shared().then(|| started.control.server_id()),
        others,
        setup_code: started.setup_code.as_ref().map(|code| code.expose()),
        address,
        encrypted,
    }
    .text()
}
