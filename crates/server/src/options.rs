//! The options of a server, and the checks of them that need no store.

use crate::{
    accounts::{AccountArgs, oidc::OidcArgs, smtp_mailer::MailArgs},
    backup::{BackupPlace, PlaceArgs, ScheduleArgs},
    decision_log::DecisionLogArgs,
    demo_clock::DemoClock,
    error::{Result, ServerError},
    features::{FeatureArgs, OuterLayer},
    listening::ListeningArgs,
    nats::NatsArgs,
    schema::OwnerArgs,
    store::{StoreArgs, StoreLocation},
    telemetry::{
        logs::{self, LogFormat},
        traces::TracesArgs,
    },
    wrapping::WrappingArgs,
};
use charter_bus_nats::NatsConfig;
use charter_events::DisplayName;
use charter_gateway::Routes;
use charter_http::{IdentityProvider, Manual, SubjectType, Tls};
use std::{num::NonZeroU64, path::PathBuf, sync::Arc};

/// The arguments of `charter serve`. Each is also a variable, and a key of the configuration file.
#[derive(Debug, clap::Args)]
pub struct Options {
    #[command(flatten)]
    pub(crate) store: StoreArgs,
    #[command(flatten)]
    pub(crate) owner: OwnerArgs,
    #[command(flatten)]
    pub(crate) nats: NatsArgs,
    /// Size limit of the stream in bytes, for NATS accounts that require one. A full stream takes no more events and
    /// deletes none
    #[arg(long, env = "CHARTER_NATS_MAX_BYTES", value_name = "BYTES")]
    pub(crate) nats_max_bytes: Option<NonZeroU64>,
    #[command(flatten)]
    pub(crate) backups: PlaceArgs,
    #[command(flatten)]
    pub(crate) schedule: ScheduleArgs,
    #[command(flatten)]
    pub(crate) wrapping: WrappingArgs,
    #[command(flatten)]
    pub(crate) mail: MailArgs,
    #[command(flatten)]
    pub(crate) oidc: OidcArgs,
    #[command(flatten)]
    pub(crate) accounts: AccountArgs,
    #[command(flatten)]
    pub(crate) listening: ListeningArgs,
    #[command(flatten)]
    pub(crate) traces: TracesArgs,
    #[command(flatten)]
    pub(crate) features: FeatureArgs,
    #[command(flatten)]
    pub(crate) decision_log: DecisionLogArgs,
    /// Subject type in AuthZEN requests that also means a user, besides `user`, such as identity. Can be repeated
    #[arg(long, env = "CHARTER_AUTHZEN_SUBJECT_TYPE", value_name = "TYPE", value_delimiter = ',')]
    pub(crate) authzen_subject_type: Vec<SubjectType>,
    /// Display name of a new installation
    #[arg(long, env = "CHARTER_INSTALLATION_NAME", value_name = "TEXT")]
    pub(crate) installation_name: Option<DisplayName>,
    /// For how many seconds access checks continue while the database is unreachable
    #[arg(long, env = "CHARTER_STALE_DECISIONS", value_name = "SECONDS", default_value_t = 10)]
    #[arg(value_parser = clap::value_parser!(u64).range(0..=86_400))]
    pub(crate) stale_decisions: u64,
    /// For how many seconds a server continues to answer after SIGTERM while it reports that it is not ready, so that
    /// load balancers can take it out first
    #[arg(long, env = "CHARTER_SHUTDOWN_DELAY", value_name = "SECONDS", default_value_t = 0)]
    #[arg(value_parser = clap::value_parser!(u64).range(0..=3_600))]
    pub(crate) shutdown_delay: u64,
    /// Format of the logs on stderr
    #[arg(long, env = "CHARTER_LOG_FORMAT", value_enum, default_value = "text")]
    pub(crate) log_format: LogFormat,
    /// What to log: a level such as info, or directives such as charter_http=debug
    #[arg(long, env = "CHARTER_LOG", default_value = "info", value_name = "DIRECTIVES")]
    pub(crate) log: String,
    // The program supplies what the server has at `/docs`.
    #[arg(skip)]
    pub manual: Option<Manual>,
    // A temporary installation puts a layer of its own in front of the API.
    #[arg(skip)]
    pub outer_layer: Option<OuterLayer>,
}

/// The options, with what was read from them.
pub(crate) struct Setup {
    pub(crate) options: Options,
    pub(crate) location: StoreLocation,
    pub(crate) nats: Option<NatsConfig>,
    pub(crate) backups: Option<BackupPlace>,
    pub(crate) tls: Option<Tls>,
    pub(crate) provider: Option<IdentityProvider>,
    pub(crate) gateway_routes: Option<Routes>,
    /// Whether the store is a restored copy, which must leave the installation's surroundings alone.
    pub(crate) is_copy: bool,
    /// Only a demo has it.
    pub(crate) demo_clock: Option<Arc<DemoClock>>,
}

impl Options {
    /// Returns the options with the store in a folder of the caller's choice, for a temporary installation. Such an
    /// installation has no step-up, because scripts set it up, and takes no backup by itself.
    ///
    /// # Errors
    /// If they name a store or a stream: a temporary installation must not touch those of a real one.
    pub fn in_folder(self, folder: PathBuf) -> Result<Self> {
        if self.store.is_given() || self.nats.config("charter server")?.is_some() {
            let message =
                "a temporary installation takes none of `--data`, `--database-url` and `--nats-url`";
            return Err(ServerError::usage(message));
        }
        Ok(Self {
            store: StoreArgs::in_folder(folder),
            accounts: self.accounts.without_step_up(),
            schedule: self.schedule.without_default(),
            ..self
        })
    }

    /// Reads the files that the options name, and fails at the first setting that can't be used.
    pub(crate) fn into_setup(self) -> Result<Setup> {
        self.listening.refuse_plaintext()?;
        self.listening.refuse_trust_in_all()?;
        let tls = self.listening.tls()?;
        self.wrapping.keys()?;
        self.mail.check()?;
        self.features.escalations.webhook()?;
        self.features.apps.check()?;
        let provider = self.oidc.provider(self.mail.public_url()?.as_ref())?;
        self.accounts.check(&self.oidc)?;
        let gateway_routes = self.gateway_routes()?;
        let location = self.store.location()?;
        let nats = self.nats.config("charter server")?;
        self.decision_log.check(nats.is_some())?;
        if let Some((_, missing)) = self.backups.missing_choice(&location, &self.wrapping) {
            return Err(missing);
        }
        let backups = self.backup_place()?;
        Ok(Setup {
            options: self,
            location,
            nats,
            backups,
            tls,
            provider,
            gateway_routes,
            demo_clock: None,
            is_copy: false,
        })
    }

    /// Returns the settings that can't be used, by key. Opens nothing and sends no request.
    pub fn faults(&self) -> Vec<(&'static str, ServerError)> {
        let checks = [
            ("database_url", self.store.location().map(drop)),
            ("migration_url", self.owner.owner().map(drop)),
            ("nats_url", self.nats.config("charter server").map(drop)),
            (
                "decisions_to_nats",
                self.decision_log.check(!matches!(self.nats.config("charter server"), Ok(None))),
            ),
            ("backups", self.backup_place().map(drop)),
            ("listen", self.listening.refuse_plaintext()),
            ("tls_certificate", self.listening.tls().map(drop)),
            ("trusted_proxy", self.listening.refuse_trust_in_all()),
            ("webhook_url", self.features.escalations.webhook().map(drop)),
            ("gateway_routes", self.gateway_routes().map(drop)),
            ("wrapping_key_file", self.wrapping.keys().map(drop)),
            ("bucket", self.features.apps.check()),
            ("smtp_url", self.mail.check()),
            ("otlp_endpoint", self.traces.address().map(drop)),
            ("oidc_issuer", self.mail.public_url().map_or(Ok(()), |url| self.oidc.check(url.as_ref()))),
            ("password_users", self.accounts.check(&self.oidc)),
            ("log", logs::filter(&self.log).map(drop)),
        ];
        let missing =
            self.store.location().ok().and_then(|it| self.backups.missing_choice(&it, &self.wrapping));
        checks.into_iter().filter_map(|(key, checked)| Some((key, checked.err()?))).chain(missing).collect()
    }

    fn backup_place(&self) -> Result<Option<BackupPlace>> {
        // A wrong store and a wrong key are reported by their own checks.
        let (Ok(location), Ok(_)) = (self.store.location(), self.wrapping.keys()) else { return Ok(None) };
        let place = self.backups.place(&location, &self.wrapping)?;
        self.schedule.check(place.is_some())?;
        Ok(place)
    }

    fn gateway_routes(&self) -> Result<Option<Routes>> {
        // A wrong public URL is reported by its own check.
        let Ok(public_url) = self.mail.public_url() else { return Ok(None) };
        self.features.gateway.routes(
            &self.listening,
            public_url.as_ref(),
            !matches!(self.oidc.issuer(), Ok(None)),
        )
    }
}
