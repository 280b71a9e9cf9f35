//! The configuration of a running control plane. Every bound has its unit in its name.

use crate::backup_port::Backups;
use charter_accounts::AccountsConfig;
use charter_decision_log::DecisionLogConfig;
use charter_engine::EngineConfig;
use charter_events::DisplayName;
use charter_projector::ProjectorConfig;
use charter_store::{WrappingKeys, as_of::LostTime};
use std::{sync::Arc, time::Duration};

/// The configuration of a running control plane.
#[derive(Clone)]
pub struct Config {
    /// The log: its writer, its clock, its snapshots, and the other servers.
    pub engine: EngineConfig,
    /// Sign-in, sessions, one-time links and e-mail.
    pub accounts: AccountsConfig,
    pub projector: ProjectorConfig,
    pub decision_log: DecisionLogConfig,
    /// The name of a new installation.
    pub installation_name: Option<DisplayName>,
    /// How many historical policies are cached, fewer if they are large: each may be as large as the current one.
    pub historical_policies_max: usize,
    /// How long a request for a historical policy waits until the events are applied.
    pub historical_wait: Duration,
    /// The losses that an operator accepted without a restore. The log itself does not record them.
    pub lost_times: Vec<LostTime>,
    /// How often housekeeping runs: expiries, removal of old idempotency records, writing of last uses.
    pub housekeeping_every: Duration,
    /// How often a checkpoint of the log is signed while it grows.
    pub checkpoint_every: Duration,
    /// Where backups are stored. When absent, no backup can be made.
    pub backups: Option<Arc<dyn Backups>>,
    /// Whether the start creates a setup code while there never was an administrator.
    pub create_setup_code: bool,
    /// What encrypts the installation's keys in the store.
    pub wrapping_keys: WrappingKeys,
}

impl Default for Config {
    fn default() -> Self {
        Self {
            engine: EngineConfig::default(),
            accounts: AccountsConfig::default(),
            projector: ProjectorConfig::default(),
            decision_log: DecisionLogConfig::default(),
            installation_name: None,
            historical_policies_max: 4,
            historical_wait: Duration::from_secs(20),
            lost_times: Vec::new(),
            housekeeping_every: Duration::from_secs(10),
            checkpoint_every: Duration::from_secs(1),
            backups: None,
            create_setup_code: true,
            wrapping_keys: WrappingKeys::default(),
        }
    }
}

impl Config {
    /// Returns the configuration of a command on the host, which does one thing and answers no requests.
    pub fn for_host_command() -> Self {
        Self::default().with(|config| {
            config.create_setup_code = false;
            config.engine.verify_every = None;
            config.engine.answers_checks = false;
        })
    }

    /// Returns the configuration with some settings changed.
    #[must_use]
    pub fn with(mut self, change: impl FnOnce(&mut Self)) -> Self {
        change(&mut self);
        self
    }
}
