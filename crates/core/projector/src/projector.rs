//! [`Projector`]: what the task that updates the tables shares with their readers and administrators.

use crate::{config::ProjectorConfig, releases::OlderServers, status::Tables, targets::active};
use charter_engine::{Engine, Operations, with_timeout};
use charter_store::{Generation, Store, StoreError};
use std::sync::Arc;

/// Reads and administers the tables of projections.
pub struct Projector {
    pub(crate) engine: Engine,
    pub(crate) store: Arc<dyn Store>,
    pub(crate) config: ProjectorConfig,
    pub(crate) operations: Operations,
    pub(crate) tables: Tables,
}

impl Projector {
    /// Creates a projector. It updates nothing before [`Self::start`].
    pub fn new(engine: &Engine, operations: Operations, config: ProjectorConfig) -> Self {
        Self { engine: engine.clone(), store: engine.store(), config, operations, tables: Tables::default() }
    }

    /// Returns the older servers as of the last renewal of this server's lease. After an outage, this includes servers
    /// that have not reconnected yet.
    pub(crate) fn known_older_servers(&self) -> OlderServers {
        OlderServers::among(&self.engine.servers(), self.engine.server_id(), &self.config)
    }

    /// Returns the older servers that hold a lease now.
    pub(crate) async fn read_older_servers(&self) -> Result<OlderServers, StoreError> {
        let leases = self.store.active_servers(self.engine.time());
        let leases =
            with_timeout(self.engine.config().store_wait, "reading the leases of the servers", leases)
                .await?;
        Ok(OlderServers::among(&leases, self.engine.server_id(), &self.config))
    }

    /// Records how far the tables are. Commands are slowed only for those that are active, and can catch up.
    pub(crate) fn record_generations(&self, all: &[Generation]) {
        let specs = self.config.projections.iter().map(|projection| projection.spec());
        let following = specs.filter_map(|spec| {
            active(all, spec.name).filter(|one| one.version == spec.version && one.fault.is_none())
        });
        let slowest = following.map(|one| one.checkpoint.offset).min();
        self.engine.report_slowest_reader(slowest.filter(|_| !self.store.are_tables_damaged()));
        self.tables.record_generations(all);
    }
}
