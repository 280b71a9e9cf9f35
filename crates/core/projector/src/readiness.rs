//! Decides when a new server is ready for traffic during an upgrade.
//!
//! While an older server can answer everything, a new server waits for its own tables. Without such a server it takes
//! traffic at once, because checks matter more than the history.

use crate::{
    projector::Projector,
    releases::OlderServers,
    targets::{is_due, newest_operation},
};
use charter_store::{Generation, Operation, OperationState};
use charter_tables::Spec;
use std::sync::atomic::Ordering;

/// Tables that lack at most this many events catch up while a request waits for them.
const READY_LAG_EVENTS_MAX: u64 = 2_000;

impl Projector {
    /// Whether traffic should stay with the older servers, because this server's tables are still being built. A server
    /// that was ready once never waits again.
    pub fn leaves_traffic_to_older_servers(&self) -> bool {
        !self.tables.was_ready.load(Ordering::Relaxed) && self.known_older_servers().take_traffic
    }

    /// Whether a projection has no tables for this server yet, and the log is too long to build them while a request
    /// waits.
    pub fn lacks_tables(&self, spec: &Spec) -> bool {
        self.engine.version().get() > self.config.tables_batch_events_max as u64
            && self.tables.is_known_to_lack(spec)
    }

    /// Records that this server is ready, once it has nothing to wait for. It does not wait for a build that has
    /// stopped, because an operator must reach a new server to continue that build.
    pub(crate) fn review_readiness(
        &self,
        older: &OlderServers,
        all: &[Generation],
        operations: &[Operation],
    ) {
        let version = self.engine.version().get();
        let is_under_way = |spec: &Spec| match Generation::readable(all, spec) {
            Some(read) => {
                read.fault.is_none()
                    && version.saturating_sub(read.checkpoint.offset.get()) > READY_LAG_EVENTS_MAX
            }
            None => {
                is_due(all, operations, spec.name, spec.version)
                    || newest_operation(operations, spec.name)
                        .is_some_and(|last| last.state == OperationState::Running)
            }
        };
        let mut specs = self.config.projections.iter().map(|projection| projection.spec());
        let must_wait = older.take_traffic && specs.any(|spec| !older.update(spec) && is_under_way(spec));
        if !must_wait && !self.tables.was_ready.swap(true, Ordering::Relaxed) && older.take_traffic {
            tracing::info!("this server no longer waits for its tables, and is ready for traffic");
        }
    }
}
