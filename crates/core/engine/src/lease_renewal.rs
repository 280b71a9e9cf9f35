//! Renews this server's lease, and reads from the leases whether every server has a version.

use crate::{engine::Engine, engine_state::EngineState, store_connectivity::with_timeout};
use charter_events::Offset;
use charter_policy::Policy;
use charter_store::{Lease, StoreError, causes};
use std::{sync::Arc, time::Duration};
use tokio::time::{Instant, sleep, timeout};

/// The shortest time between two renewals.
const RENEWAL_PAUSE_MIN: Duration = Duration::from_millis(10);
const LEASES_READ_EVERY: Duration = Duration::from_millis(4);

/// Renews the lease of this server until it stops.
pub(crate) async fn run(inner: Arc<EngineState>) {
    let config = &inner.config;
    let every = config.lease_renew_every.min(config.lease_duration / 2);
    let mut version = inner.published.version();
    let mut failing = false;
    while inner.stop.run_until_cancelled(timeout(every, awaited_version(&inner, version))).await.is_some() {
        version = inner.published.version();
        let renewed = inner.servers.renew(inner.store.as_ref(), config, inner.time(), version).await;
        if let Err(error) = &renewed
            && !failing
        {
            tracing::warn!(error = %causes(&error), "this server's lease can't be renewed");
        }
        failing = renewed.is_err();
        metrics::gauge!("charter_lease_age_seconds").set(inner.servers.age().as_secs_f64());
    }
}

/// Returns when this server has a newer version than its lease says, and another server may be waiting to learn that.
/// Only the synchronization of an application's tables waits for all servers.
async fn awaited_version(inner: &EngineState, in_lease: Offset) {
    sleep(RENEWAL_PAUSE_MIN).await;
    let is_awaited = !inner.servers.is_alone() && inner.published.with_policy(Policy::has_syncs);
    if !is_awaited || inner.published.versions().wait_for(|version| *version > in_lease).await.is_err() {
        std::future::pending::<()>().await;
    }
}

impl Engine {
    /// Waits until every ready server has a version that this server has.
    ///
    /// A server that has not read the log for a certain time is no longer ready. So the wait ends after that time, even
    /// if a crashed server still has a lease.
    ///
    /// # Errors
    /// If the leases can't be read.
    pub async fn wait_until_everywhere(&self, version: Offset) -> Result<(), StoreError> {
        let config = &self.inner.config;
        let Some(follow_every) = config.follow_every else { return Ok(()) };
        let deadline = Instant::now() + follow_every + config.store_wait;
        // A server whose lease has no version yet is still starting, and reads the log again before it answers.
        let lacks_version = |lease: &Lease| {
            lease.server != self.server_id()
                && lease.answers_checks()
                && lease.version != Offset::ZERO
                && lease.version < version
        };
        while Instant::now() <= deadline {
            let leases = self.inner.store.active_servers(self.time());
            if !with_timeout(config.store_wait, "reading the leases of the servers", leases)
                .await?
                .iter()
                .any(lacks_version)
            {
                break;
            }
            sleep(LEASES_READ_EVERY).await;
        }
        Ok(())
    }
}
