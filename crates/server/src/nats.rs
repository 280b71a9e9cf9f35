//! The NATS servers that the log is published on, as configured on the command line, and the check that they can be
//! used.

use crate::{
    error::{Result, ServerError, error_chain},
    input::{SecretArg, path_or_empty},
};
use charter_bus_nats::{Bus, BusError, InvalidNatsUrl, NatsConfig, connect, connect_later};
use std::{path::PathBuf, time::Duration};

/// How long a start waits for NATS before it continues without it, in seconds.
const FIRST_TRY_SECONDS_MAX: u64 = 3;

#[derive(Debug, Clone, clap::Args)]
pub struct NatsArgs {
    /// Publish the log on NATS JetStream: nats://USER:PASSWORD@HOST:PORT, servers of one cluster separated by commas.
    /// `none` turns it off. Set a URL with a password as a variable: other users of this machine can see arguments
    #[arg(long, env = "CHARTER_NATS_URL", hide_env_values = true, value_name = "URL")]
    nats_url: Option<SecretArg>,
    /// Credentials file of the NATS user, as `nsc` writes it
    #[arg(long, env = "CHARTER_NATS_CREDENTIALS", value_name = "FILE", value_parser = path_or_empty())]
    nats_credentials: Option<PathBuf>,
    /// Number of servers in the NATS cluster that store each message
    #[arg(long, env = "CHARTER_NATS_REPLICAS", value_name = "COUNT", default_value_t = 1)]
    #[arg(value_parser = clap::value_parser!(u8).range(1..=5))]
    nats_replicas: u8,
}

impl NatsArgs {
    /// Returns the connection's settings; `None` if nothing is to be published. `name` is what the NATS servers show.
    pub fn config(&self, name: &str) -> Result<Option<NatsConfig>> {
        let Some(text) = self.nats_url.as_ref().and_then(SecretArg::given) else { return Ok(None) };
        let url = text.parse().map_err(|error: InvalidNatsUrl| {
            ServerError::new(error_chain(&error))
                .hint("correct `CHARTER_NATS_URL`, or the flag given instead")
        })?;
        Ok(Some(NatsConfig {
            credentials_file: self.nats_credentials.clone().filter(|path| !path.as_os_str().is_empty()),
            replicas: usize::from(self.nats_replicas),
            ..NatsConfig::new(url, name)
        }))
    }
}

/// Connects to the bus. An error that a person has to correct ends the start. Any other error may pass: it is returned
/// beside a bus that connects later, because no command and no decision depends on the stream.
///
/// Missing JetStream is an error that may pass once the log has events: JetStream turns itself off when its disk is
/// full.
pub async fn connect_now_or_later(config: &NatsConfig, log_is_new: bool) -> Result<(Bus, Option<BusError>)> {
    let first = tokio::time::timeout(Duration::from_secs(FIRST_TRY_SECONDS_MAX), connect(config)).await;
    let first = first.unwrap_or_else(|_| {
        let why = format!("no response like that of NATS within {FIRST_TRY_SECONDS_MAX} s");
        Err(BusError::Away { url: config.url.to_string(), why })
    });
    match first {
        Ok(bus) => Ok((bus, None)),
        Err(error) if is_configuration_error(&error, log_is_new) => {
            Err(ServerError::new(error_chain(&error)))
        }
        Err(error) => Ok((connect_later(config).await?, Some(error))),
    }
}

/// Whether a person has to correct the configuration.
pub(crate) const fn is_configuration_error(error: &BusError, log_is_new: bool) -> bool {
    match error {
        BusError::Unauthorized { .. }
        | BusError::CredentialsFile { .. }
        | BusError::Tls { .. }
        | BusError::TooOld { .. }
        | BusError::Forbidden { .. }
        | BusError::MaxPayload { .. } => true,
        BusError::NoJetStream { .. } => log_is_new,
        BusError::Away { .. } | BusError::Refused { .. } | BusError::Stream { .. } | BusError::Fork(_) => {
            false
        }
    }
}
