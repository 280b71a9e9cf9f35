//! Connects the store, the control plane, the features, HTTP and the stream, and shuts them down in order.

use crate::{
    accounts,
    backup::RunningBackups,
    banner::Banner,
    error::{Result, ResultExt, ServerError, error_chain},
    features::{Features, Listeners},
    loss::{Records, keep_head_file},
    lost_events::{self, Cleared},
    options::Setup,
    reporter::Reporter,
    schema::bring_up_to_date,
    shutdown::{Shutdown, StopRequest},
    store::{OpenStore, store_failure},
    stream::{BusConnection, RunningPublisher},
    telemetry::{metrics::Metrics, traces, upkeep::UpkeepGauges},
    wrapping,
};
use charter_control::{Backups, Clock, Config, ControlPlane, PeriodicWork, StartError, Started, SystemClock};
use charter_http::HttpConfig;
use std::{sync::Arc, time::Duration};

/// How often a server checks a shared log for events of other servers. It is usually notified earlier.
const FOLLOW_EVERY: Duration = Duration::from_millis(25);

/// A server that has started, and does not answer yet.
pub(crate) struct Assembly {
    store: OpenStore,
    parts: Parts,
}

/// What runs on the open store.
struct Parts {
    control: ControlPlane,
    features: Features,
    copies: Copies,
    metrics: Metrics,
    listeners: Listeners,
    http_config: HttpConfig,
    stop_request: StopRequest,
}

/// What copies the log's events to other places.
struct Copies {
    publisher: Option<RunningPublisher>,
    backups: RunningBackups,
}

impl Assembly {
    /// Returns `None` if the server was stopped while it waited for an agreement to lost events.
    pub(crate) async fn start(
        mut setup: Setup,
        reporter: &Arc<dyn Reporter>,
        mut shutdown: Shutdown,
    ) -> Result<Option<(Self, Banner)>> {
        let location = &setup.location;
        if let Some(file) = location.unused_sqlite_file() {
            reporter.warn(&format!(
                "`{}` exists and is not used: the data is in the database {location}.",
                file.display()
            ));
        }
        bring_up_to_date(location, &setup.options.owner, |text| reporter.warn(text)).await?;
        let opening = lost_events::open_store(&mut setup, reporter.as_ref(), &mut shutdown);
        let Some((store, cleared)) = Box::pin(opening).await? else { return Ok(None) };
        match Parts::start(setup, reporter, &store, cleared, shutdown).await {
            Ok((parts, banner)) => Ok(Some((Self { store, parts }, banner))),
            Err(error) => {
                store.close().await;
                Err(error)
            }
        }
    }

    pub(crate) const fn control(&self) -> &ControlPlane {
        &self.parts.control
    }

    /// Answers requests until the server is to stop, and then shuts it down.
    pub(crate) async fn serve(self) -> Result<()> {
        let served = self.parts.serve().await;
        self.store.close().await;
        served
    }

    /// Shuts the server down without having answered a request.
    pub(crate) async fn abandon(self) {
        let Parts { control, features, copies, .. } = self.parts;
        stop(control, features, copies).await;
        self.store.close().await;
    }
}

impl Parts {
    async fn start(
        mut setup: Setup,
        reporter: &Arc<dyn Reporter>,
        opened: &OpenStore,
        Cleared { bus, listener }: Cleared,
        shutdown: Shutdown,
    ) -> Result<(Self, Banner)> {
        let options = &setup.options;
        let location = &setup.location;
        let (api, address) = match listener {
            Some(bound) => bound,
            None => options.listening.bind().await?,
        };
        let gateway = options.features.gateway.listen(setup.gateway_routes.take()).await?;
        let metrics = Metrics::start()?;
        if options.traces.address()?.is_some() {
            traces::show_counters();
        }
        let others = opened.store.active_servers(SystemClock.now()).await;
        let others = others.map_err(|error| store_failure(&error))?;
        let mut config = control_config(&setup, reporter)?;
        let records = Records::new(location.data_folder());
        config.lost_times = records.share_lost_times(opened.store.as_ref()).await?;
        wrapping::require_unwrapped(opened.store.as_ref(), &config.wrapping_keys).await?;
        let started = ControlPlane::start(opened.store.clone(), config).await;
        let Started { control, setup_code, .. } = started.map_err(|error| not_started(&error))?;
        control.spawn(keep_head_file(control.clone(), location.data_folder().to_owned()));
        let gauges = UpkeepGauges { control: control.clone(), location: location.clone() };
        control.spawn(gauges.repeat_until(control.stop_signal().clone()));
        if let Some(place) = &setup.backups {
            place.warn_about_old_key_file(control.log_id());
        }
        let (copies, features) = match start_copies_and_features(&setup, &control, bus).await {
            Ok(started) => started,
            Err(error) => {
                control.shutdown().await;
                return Err(error);
            }
        };
        wrapping::warn_of_unwrapped_keys(reporter.as_ref(), &control);
        accounts::warn_of_lasting_tokens(reporter.as_ref(), &control);
        accounts::warn_if_no_administrator_can_sign_in(reporter.as_ref(), &control);
        if let Some(gateway) = &gateway {
            gateway.warn_about_routes(reporter.as_ref(), &control);
        }
        // Set up before the banner is printed: a caller that waits for the banner may end the server immediately.
        let stop_request =
            shutdown.after_delay(control.clone(), Duration::from_secs(options.shutdown_delay))?;
        let banner = Banner {
            location: location.clone(),
            stream: copies.publisher.as_ref().map(|publisher| publisher.banner_entry.clone()),
            server: location.is_shared().then(|| control.server_id()),
            others,
            setup_code,
            address,
            encrypted: setup.tls.is_some(),
            agents: features.agent_address(),
            gateways: gateway.as_ref().map(|gateway| gateway.address),
        };
        let listeners =
            Listeners { api, gateway, options: options.listening.server_options(setup.tls.clone()) };
        let http_config = http_config(setup, &metrics)?;
        Ok((Self { control, features, copies, metrics, listeners, http_config, stop_request }, banner))
    }

    async fn serve(self) -> Result<()> {
        let Self { control, features, copies, metrics, listeners, http_config, stop_request } = self;
        let served = features.serve(&control, http_config, listeners, stop_request).await;
        stop(control, features, copies).await;
        drop(metrics);
        served.context("serve")
    }
}

async fn start_copies_and_features(
    setup: &Setup,
    control: &ControlPlane,
    bus: Option<BusConnection>,
) -> Result<(Copies, Features)> {
    setup.options.decision_log.start(control, bus.as_ref().map(BusConnection::bus)).await;
    let backups = setup.options.schedule.start(control, setup.backups.as_ref(), &setup.location).await;
    if setup.withholds_backups() {
        control.report_backups(true);
    }
    let publisher = match bus {
        Some(bus) => Some(bus.publish(control, setup.options.nats_max_bytes, &backups).await?),
        None => None,
    };
    Ok((
        Copies { publisher, backups },
        Features::start(&setup.options.features, control, &setup.location, setup.is_copy).await?,
    ))
}

/// The copies end last, so that the stream and the segments get the events of the commands that still ran.
async fn stop(control: ControlPlane, features: Features, Copies { publisher, backups }: Copies) {
    tracing::info!("completing running commands and writing a snapshot");
    features.stop().await;
    control.clone().shutdown().await;
    let publishing = async {
        if let Some(publisher) = publisher {
            publisher.end(control.policy().version()).await;
        }
    };
    tokio::join!(publishing, backups.finish());
}

fn control_config(
    Setup { options, location, backups, demo_clock, is_copy, .. }: &Setup,
    reporter: &Arc<dyn Reporter>,
) -> Result<Config> {
    let reporter = Arc::clone(reporter);
    let mut config = Config { installation_name: options.installation_name.clone(), ..Config::default() };
    if let Some(clock) = demo_clock {
        config.engine.clock = Arc::clone(clock) as Arc<dyn Clock>;
    }
    config.engine.limits.escalation_seconds = options.features.escalations.escalation_max;
    config.engine.limits.access_requests_a_day = options.features.escalations.access_requests_per_day.into();
    config.engine.limits.access_requests_need_reason =
        options.features.escalations.access_requests_need_reason;
    config.engine.progress = Some(Arc::new(move |progress| reporter.progress(progress)));
    config.engine.follow_every = location.is_shared().then_some(FOLLOW_EVERY);
    config.engine.stale_decisions = Duration::from_secs(options.stale_decisions);
    config.backups = backups.clone().map(|place| Arc::new(place) as Arc<dyn Backups>);
    config.decision_log = options.decision_log.config();
    config.wrapping_keys = options.wrapping.keys()?;
    config.accounts.mailer = options.mail.mailer()?.filter(|_| !is_copy);
    config.accounts.public_url = options.mail.public_url()?.map(|url| url.to_string());
    config.accounts.oidc_issuer = options.oidc.issuer()?;
    config.accounts.oidc_scim_external_id = options.oidc.links_by_scim();
    options.accounts.control_config(config)
}

fn http_config(
    Setup { options, tls, provider, demo_clock, .. }: Setup,
    metrics: &Metrics,
) -> Result<HttpConfig> {
    let mut config = options.listening.http_config(HttpConfig {
        metrics: Some(metrics.handle()),
        encrypted: tls.is_some(),
        public_url: options.mail.public_url()?,
        subject_types: options.authzen_subject_type.clone(),
        oidc: provider,
        is_demo: demo_clock.is_some(),
        ..HttpConfig::default()
    });
    if let Some(manual) = options.manual {
        config.feature_states.insert(manual);
    }
    if let Some(layer) = &options.outer_layer {
        config.feature_states.insert(layer.clone());
    }
    Ok(config)
}

fn not_started(error: &StartError) -> ServerError {
    match error {
        StartError::Store(error) => store_failure(error),
        _ => ServerError::new(format!("can't start: {}", error_chain(error)))
            .hint("`charter system doctor` examines the store"),
    }
}
