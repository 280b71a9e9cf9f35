//! [`Projector`]: what the task that updates the tables shares with their readers and administrators.

use crate::{config::ProjectorConfig, status::Tables, targets::active};
use charter_engine::{Engine, Operations};
use charter_store::{Generation, Store};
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

    /// Records how far the tables are. Commands are slowed only for those that are read, and can catch up.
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
