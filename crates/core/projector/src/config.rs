//! The configuration of the projector.

use charter_tables::{PROJECTIONS, Projection};
use std::time::Duration;

/// Which tables a server updates, and in which steps.
#[derive(Clone)]
pub struct ProjectorConfig {
    /// The projections that this server updates when it has the leadership for that. When empty, it never does.
    pub projections: Vec<&'static dyn Projection>,
    /// How many events one update of the projections contains at most. The events of one command are never divided.
    pub tables_batch_events_max: usize,
    /// How often to check whether a rebuild of the projections is requested, or another server updates them now.
    pub tables_poll_every: Duration,
}

impl Default for ProjectorConfig {
    fn default() -> Self {
        Self {
            projections: PROJECTIONS.to_vec(),
            tables_batch_events_max: 20_000,
            tables_poll_every: Duration::from_millis(500),
        }
    }
}
