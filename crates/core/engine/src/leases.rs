//! Tracks which other servers are active on the same store, and which events they can read.
//!
//! An active server of an older build stops at an event of a kind that it does not know. So a command that would write
//! one is refused until the last such server has shut down, or its lease has expired. What the servers know is taken
//! from the last renewal of this server's lease. A server of an older build that starts later is not waited for: the
//! log may hold events that it can't read already, and then it stops there with an error.

use crate::{
    boot_time::BootInstant, config::EngineConfig, error::CommandError, store_connectivity::with_timeout,
};
use charter_events::{EVENT_TYPES, Event, Offset, Timestamp};
use charter_store::{Lease, Store, StoreError, causes};
use std::{
    collections::HashSet,
    sync::{
        Mutex, MutexGuard, PoisonError,
        atomic::{AtomicBool, AtomicUsize, Ordering},
    },
    time::Duration,
};
use uuid::Uuid;

/// The lease of this server, and those of the others on its store.
pub(crate) struct Servers {
    id: Uuid,
    build: String,
    started_at: Timestamp,
    knows: Vec<String>,
    active: Mutex<Vec<Lease>>,
    renewed_at: Mutex<Option<BootInstant>>,
    previous: Mutex<Option<PreviousServers>>,
    /// Whether each active server can read every kind of event that this build writes.
    all_read_all_kinds: AtomicBool,
    /// How many version gauges were last set.
    version_gauges: AtomicUsize,
}

/// The servers that were active before an outage.
struct PreviousServers {
    servers: Vec<Lease>,
    since: BootInstant,
    duration: Duration,
}

/// Returns the name that leases use for a kind of event in a version.
fn event_kind(type_name: &str, schema: u16) -> String {
    format!("{type_name}.v{schema}")
}

/// Returns every kind of event that this build can read: each type, in all of its versions.
fn known_kinds() -> Vec<String> {
    let versions = EVENT_TYPES.iter().flat_map(|event_type| {
        event_type
            .upcast
            .iter()
            .chain([&event_type.schema])
            .map(|schema| event_kind(event_type.name, *schema))
    });
    let mut kinds: Vec<String> = versions.collect();
    kinds.sort_unstable();
    kinds
}

impl Servers {
    pub(crate) fn new(config: &EngineConfig, started_at: Timestamp) -> Self {
        let id = Uuid::now_v7();
        let build = config.server.build.clone();
        metrics::gauge!("charter_server_info", "server" => id.to_string(), "build" => build.clone()).set(1.0);
        Self {
            id,
            build,
            started_at,
            knows: known_kinds(),
            active: Mutex::default(),
            renewed_at: Mutex::default(),
            previous: Mutex::default(),
            all_read_all_kinds: AtomicBool::new(true),
            version_gauges: AtomicUsize::new(0),
        }
    }

    pub(crate) const fn id(&self) -> Uuid {
        self.id
    }

    /// Renews the lease of this server, and updates the list of active servers.
    pub(crate) async fn renew(
        &self,
        store: &dyn Store,
        config: &EngineConfig,
        now: Timestamp,
        version: Offset,
    ) -> Result<(), StoreError> {
        let mut event_types = self.knows.clone();
        event_types.extend_from_slice(&config.server.notes);
        if !config.answers_checks {
            event_types.push(Lease::ANSWERS_NO_CHECKS.to_owned());
        }
        let lease = Lease {
            server: self.id,
            build: self.build.clone(),
            started_at: self.started_at,
            version,
            event_types,
            expires_at: now,
        };
        let renewed = store.renew_lease(&lease, now, config.lease_duration);
        let active = with_timeout(config.store_wait, "renewing this server's lease", renewed).await?;
        self.record_renewal(active, config, BootInstant::now());
        Ok(())
    }

    /// Records a renewal. After an outage in which every lease may have expired, the servers known before it count as
    /// active for the duration of one more lease: they may not have reconnected yet.
    fn record_renewal(&self, active: Vec<Lease>, config: &EngineConfig, at: BootInstant) {
        let last = self.renewed_at.lock().unwrap_or_else(PoisonError::into_inner).replace(at);
        let outage = config.lease_duration.saturating_sub(config.lease_renew_every);
        if last.is_some_and(|last| at.since(last) > outage) {
            let previous =
                PreviousServers { servers: self.active(), since: at, duration: config.lease_duration };
            *self.previous.lock().unwrap_or_else(PoisonError::into_inner) = Some(previous);
        }
        self.update(active, at);
    }

    /// Returns the time since the last renewal.
    pub(crate) fn age(&self) -> Duration {
        let last = *self.renewed_at.lock().unwrap_or_else(PoisonError::into_inner);
        last.map_or(Duration::ZERO, BootInstant::elapsed)
    }

    /// Ends the lease of this server.
    pub(crate) async fn end(&self, store: &dyn Store, config: &EngineConfig) {
        let ended = store.end_lease(self.id);
        if let Err(error) = with_timeout(config.store_wait, "ending this server's lease", ended).await {
            tracing::warn!(error = %causes(&error), "this server's lease can't be ended: it expires later");
        }
    }

    /// Returns the active servers as of the last renewal, in the order they started.
    pub(crate) fn active(&self) -> Vec<Lease> {
        self.lock().clone()
    }

    /// Whether this server was the only one when it last renewed its lease.
    pub(crate) fn is_alone(&self) -> bool {
        self.lock().len() <= 1
    }

    fn lock(&self) -> MutexGuard<'_, Vec<Lease>> {
        self.active.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn update(&self, mut active: Vec<Lease>, at: BootInstant) {
        let mut previous = self.previous.lock().unwrap_or_else(PoisonError::into_inner);
        *previous = previous.take().filter(|previous| at.since(previous.since) < previous.duration);
        if let Some(PreviousServers { servers, .. }) = &*previous {
            let ids: HashSet<Uuid> = active.iter().map(|lease| lease.server).collect();
            active.extend(servers.iter().filter(|lease| !ids.contains(&lease.server)).cloned());
        }
        drop(previous);
        active.sort_by_key(|lease| (lease.started_at, lease.server));
        let all_read_all_kinds = active.iter().all(|lease| self.unknown_to(lease, &self.knows).is_none());
        self.all_read_all_kinds.store(all_read_all_kinds, Ordering::Relaxed);
        self.record_metrics(&active);
        *self.lock() = active;
    }

    /// Returns the first of these kinds that a server can't read. This server can read all that it writes.
    fn unknown_to<'a>(&self, lease: &Lease, kinds: &'a [String]) -> Option<&'a String> {
        kinds.iter().find(|kind| lease.server != self.id && !lease.event_types.contains(kind))
    }

    /// Updates the list of active servers if one of them could not read everything that this build writes. This is one
    /// query for a whole batch, and none once all servers are of one build. On an error the list stays as it is, so the
    /// events are still refused.
    pub(crate) async fn refresh(&self, store: &dyn Store, config: &EngineConfig, now: Timestamp) {
        if self.all_read_all_kinds.load(Ordering::Relaxed) {
            return;
        }
        let active = store.active_servers(now);
        match with_timeout(config.store_wait, "reading the leases of the servers", active).await {
            Ok(active) => self.update(active, BootInstant::now()),
            Err(error) => {
                tracing::warn!(error = %causes(&error), "the list of running servers can't be read")
            }
        }
    }

    /// Refuses events of a kind that an active server can't read.
    pub(crate) fn require_readable_by_all(&self, events: &[Event]) -> Result<(), CommandError> {
        if self.all_read_all_kinds.load(Ordering::Relaxed) {
            return Ok(());
        }
        let mut kinds: Vec<String> =
            events.iter().map(|event| event_kind(event.type_name(), event.schema())).collect();
        kinds.sort_unstable();
        kinds.dedup();
        for lease in self.lock().iter() {
            if let Some(kind) = self.unknown_to(lease, &kinds) {
                let Lease { server, build, .. } = lease;
                let reason = format!("server {server} (build `{build}`) can't read `{kind}` yet");
                return Err(CommandError::UpgradeInProgress { reason });
            }
        }
        Ok(())
    }

    /// Sets one gauge for each position in the list, which has at most as many as the store returns. An unused position
    /// is NaN.
    #[expect(clippy::cast_precision_loss, reason = "a gauge is a float; offsets stay far below 2^53")]
    fn record_metrics(&self, active: &[Lease]) {
        metrics::gauge!("charter_servers").set(active.len() as f64);
        let version_gauges = self.version_gauges.swap(active.len(), Ordering::Relaxed);
        for position in 0..active.len().max(version_gauges) {
            let version = active.get(position).map_or(f64::NAN, |lease| lease.version.get() as f64);
            metrics::gauge!("charter_server_version", "place" => position.to_string()).set(version);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lease_names_every_version_of_every_type_and_fits() {
        let kinds = known_kinds();
        assert!(kinds.contains(&"grant.issued.v1".to_owned()));
        let versions: usize = EVENT_TYPES.iter().map(|event_type| event_type.upcast.len() + 1).sum();
        assert_eq!(kinds.len(), versions);
        assert!(kinds.iter().map(String::len).sum::<usize>() < charter_store::EVENT_TYPES_BYTES_MAX / 4);
    }

    #[test]
    fn server_active_before_outage_counts_as_active_after_it() {
        let config = EngineConfig::default();
        let began = config.clock.now();
        let servers = Servers::new(&config, began);
        let lease = |server, knows: Vec<String>| Lease {
            server,
            build: "0.0.9".to_owned(),
            started_at: began,
            version: Offset::ZERO,
            event_types: knows,
            expires_at: began,
        };
        let own = lease(servers.id, known_kinds());
        let old = lease(Uuid::from_u128(7), Vec::new());
        let at = |seconds| BootInstant::now().later(Duration::from_secs(seconds));
        let waits = || !servers.all_read_all_kinds.load(Ordering::Relaxed);
        servers.record_renewal(vec![own.clone(), old], &config, at(0));
        assert!(waits());
        // Without an outage, a server that is missing from the store's leases counts as gone at once.
        let before = servers.active();
        servers.record_renewal(vec![own.clone()], &config, at(3));
        assert!(!waits());
        servers.record_renewal(before, &config, at(6));
        // After an outage, a missing server counts as active for one more lease period, so that it can reconnect.
        servers.record_renewal(vec![own.clone()], &config, at(20));
        assert!(waits());
        servers.update(vec![own.clone()], at(29));
        assert!(waits());
        servers.update(vec![own], at(31));
        assert!(!waits());
    }
}
