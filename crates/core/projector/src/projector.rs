//! [`Projector`]: what the task that updates the tables shares with their readers and administrators.

use crate::{config::ProjectorConfig, status::Tables};
use charter_engine::{Engine, Operations};
use charter_store::Store;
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
}
