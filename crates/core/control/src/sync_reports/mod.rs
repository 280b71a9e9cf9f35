//! The reports in which `charter application sync` says how current Charter's copy of an application's tables is.
//!
//! A report is a record beside the log. Each server reads the records every second. A server that has an older record
//! only calls the data stale sooner.

mod record;

pub use record::{CurrentAt, Lag, SyncRecord, SyncReport};

use arc_swap::ArcSwap;
use charter_commands::stale_data_behind;
use charter_engine::{AfterCommit, CommandError, Engine, Listener, PeriodicWork, Request};
use charter_events::{Event, Timestamp, UserId};
use charter_policy::{Caller, Policy, Staleness, SyncProgress};
use charter_store::{Record, RecordKind, RecordQuery, RecordValue, SecretWrite, StoreError, causes};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::Duration,
};

const KIND: RecordKind = RecordKind::SyncReport;

/// The last report of each application, as this server knows it.
pub struct SyncReports {
    engine: Engine,
    by_service: ArcSwap<BTreeMap<UserId, SyncProgress>>,
}

impl SyncReports {
    pub(crate) async fn load(engine: &Engine) -> Result<Arc<Self>, StoreError> {
        let reports = Arc::new(Self { engine: engine.clone(), by_service: ArcSwap::default() });
        reports.read_all().await?;
        engine.add_listener(Arc::clone(&reports) as Arc<dyn Listener>);
        Ok(reports)
    }

    /// Returns what is stale in the current policy.
    #[inline]
    pub fn staleness(&self, policy: &Policy, now: Timestamp) -> Staleness {
        if policy.has_syncs() { policy.staleness(&self.by_service.load(), now) } else { Staleness::default() }
    }

    /// Returns the progress of each application, by its service.
    pub fn progress(&self) -> Arc<BTreeMap<UserId, SyncProgress>> {
        self.by_service.load_full()
    }

    /// Reads an application's record from the store.
    ///
    /// # Errors
    /// If the store can't be read.
    pub async fn record_of(&self, service: UserId) -> Result<Option<SyncRecord>, StoreError> {
        self.engine.store().record(KIND, service.as_uuid()).await?.as_ref().map(parse).transpose()
    }

    /// Stores the report that follows a record, and returns the new record.
    ///
    /// # Errors
    /// If the store can't be written.
    pub async fn store(
        &self,
        service: UserId,
        earlier: Option<SyncRecord>,
        report: SyncReport,
    ) -> Result<SyncRecord, StoreError> {
        let policy = self.engine.policy();
        let now = self.engine.now();
        let record =
            SyncRecord::after(earlier, report, policy.version(), policy.restores().last().copied(), now);
        let value = serde_json::to_vec(&record).map_err(|error| StoreError::Refused(error.to_string()))?;
        let stored = Record {
            kind: KIND,
            id: service.as_uuid(),
            user: Some(service),
            created_at: now,
            expires_at: None,
            value: RecordValue::new(value),
        };
        self.engine.store().write_secrets(&[SecretWrite::PutRecord(stored)]).await?;
        self.by_service.rcu(|known| {
            let mut all = BTreeMap::clone(known);
            all.insert(service, record.progress.clone());
            all
        });
        Ok(record)
    }

    /// One page has the records of all applications.
    async fn read_all(&self) -> Result<(), StoreError> {
        if !self.engine.policy().has_syncs() {
            return Ok(());
        }
        let page = self.engine.store().records(RecordQuery::of_kind(KIND)).await?;
        let progress = |record: &Record| Ok((UserId::new(record.id), parse(record)?.progress));
        let all = page.iter().map(progress).collect::<Result<_, StoreError>>()?;
        self.by_service.store(Arc::new(all));
        Ok(())
    }
}

fn parse(record: &Record) -> Result<SyncRecord, StoreError> {
    serde_json::from_slice(record.value.expose())
        .map_err(|error| StoreError::Refused(format!("the report of an application can't be read: {error}")))
}

impl Listener for SyncReports {
    fn admit(&self, policy: &Policy, request: &Request) -> Result<(), CommandError> {
        let now = self.engine.now();
        let staleness = self.staleness(policy, now);
        let is_of_user =
            request.caller.user().is_some() && policy.integration_served_by(&request.caller).is_none();
        if staleness.is_empty() || !is_of_user {
            return Ok(());
        }
        // The writer refuses what is refused here, or repeats the result of an earlier request.
        let Ok(decided) = self.engine.dry_run(request) else { return Ok(()) };
        match stale_data_behind(&staleness, policy, &request.caller, &decided.events, now) {
            Some(stale) => Err(CommandError::SyncStale(Box::new(stale.clone()))),
            None => Ok(()),
        }
    }

    fn decided(self: Arc<Self>, _: &Policy, _: &Caller, _: &[Event], _: Timestamp) -> Option<AfterCommit> {
        None
    }
}

/// Reads the reports that other servers have taken, and sets the gauges.
pub(crate) struct FollowReports {
    pub(crate) reports: Arc<SyncReports>,
    /// The applications that have gauges.
    pub(crate) measured: BTreeSet<String>,
}

impl PeriodicWork for FollowReports {
    const PAUSE: Duration = Duration::from_secs(1);

    async fn round(&mut self) {
        let engine = &self.reports.engine;
        // An outage of the store is reported elsewhere, and lets the data become stale.
        if engine.config().follow_every.is_some()
            && let Err(error) = self.reports.read_all().await
        {
            tracing::debug!(error = %causes(&error), "the reports of applications can't be read");
        }
        self.set_gauges();
    }
}

impl FollowReports {
    fn set_gauges(&mut self) {
        let policy = self.reports.engine.policy();
        let now = self.reports.engine.now();
        let progress = self.reports.progress();
        let staleness = policy.staleness(&progress, now);
        let mut removed = std::mem::take(&mut self.measured);
        for (service, settings) in policy.followed_integrations() {
            let Some(name) = policy.integration_of_service(service).map(|it| it.name.to_string()) else {
                continue;
            };
            let age = policy.current_at(settings, progress.get(&service)).map_or(f64::INFINITY, |time| {
                Duration::from_micros(now.as_micros().saturating_sub(time.as_micros()).max(0).unsigned_abs())
                    .as_secs_f64()
            });
            set_gauges_of(&name, age, staleness.all().iter().any(|stale| stale.service == service));
            removed.remove(&name);
            self.measured.insert(name);
        }
        // A gauge can't be removed, and must not keep an alert firing.
        removed.iter().for_each(|name| set_gauges_of(name, 0.0, false));
    }
}

fn set_gauges_of(application: &str, age_seconds: f64, is_stale: bool) {
    metrics::gauge!("charter_application_age_seconds", "application" => application.to_owned())
        .set(age_seconds);
    metrics::gauge!("charter_application_stale", "application" => application.to_owned())
        .set(u8::from(is_stale));
}
