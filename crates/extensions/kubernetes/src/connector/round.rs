//! What the parts of one round share: the cluster as it was read, and what they have to report.

use super::{
    plan::{EARLY_SECONDS_MAX, End, seconds},
    report::Reporter,
};
use crate::{
    charter::Charter,
    cluster::Cluster,
    names::{DIRECT, MANAGED},
    objects::{Binding, Place, Record, Timer},
    program::describe,
    settings::Settings,
    status::{Status, binding_key},
};
use k8s_openapi::{api::batch::v1::Job, jiff::Timestamp};
use kube::{Api, api::ListParams};
use std::{
    cell::Cell,
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};
use uuid::Uuid;

/// The longest time between two rounds.
pub(crate) const ROUND_EVERY: Duration = Duration::from_secs(5);
/// The time until the next round, after a change.
pub(super) const SOON: Duration = Duration::from_millis(100);
/// The time until the next round, after a failure.
pub(super) const RETRY_AFTER: Duration = Duration::from_secs(1);
/// How often Charter is asked whether an escalation began or ended.
pub(super) const POLL_EVERY: Duration = Duration::from_millis(250);

pub(super) struct Round<'a> {
    pub(super) cluster: &'a Cluster,
    pub(super) charter: &'a Charter,
    pub(super) settings: Settings,
    /// What the last round reported, on whichever connector.
    pub(super) previous: Status,
    pub(super) bindings: Vec<Binding>,
    /// Without those of direct escalations, which end by themselves.
    pub(super) timers: Vec<Timer>,
    /// By the cluster's clock, after the bindings were read.
    pub(super) now: Timestamp,
    pub(super) jobs_hang: Cell<bool>,
}

impl<'a> Round<'a> {
    pub(super) async fn begin(cluster: &'a Cluster, charter: &'a Charter) -> anyhow::Result<Self> {
        let settings = cluster.settings().await?;
        let previous = cluster.status().await?;
        let own_jobs = ListParams::default().labels(&format!("{MANAGED}=true,!{DIRECT}"));
        let jobs = Api::<Job>::all(cluster.0.clone()).list(&own_jobs).await?;
        let timers = jobs.into_iter().map(Timer::from).collect();
        let bindings = cluster.managed_bindings().await?;
        let now = cluster.now().await?;
        Ok(Self { cluster, charter, settings, previous, bindings, timers, now, jobs_hang: Cell::new(false) })
    }

    /// If the marks can't be written, neither can the status, so the next round finds the same.
    pub(super) async fn mark_ended(&mut self, escalations: Vec<Uuid>, outcome: &mut Outcome) {
        if !escalations.is_empty()
            && let Err(error) = self.cluster.mark_ended(&escalations).await
        {
            outcome.failures.insert("the status".to_owned(), describe(&error.into()));
        }
        self.previous.ended.extend(escalations);
    }

    /// Returns the escalations whose binding is gone before its time. Neither its Job nor the connector did that.
    pub(super) fn deleted_early(&self) -> Vec<Uuid> {
        let present: BTreeSet<&str> =
            self.bindings.iter().map(|binding| binding_key(&binding.place.name)).collect();
        let gone = self.previous.bindings.iter().filter(|(key, _)| !present.contains(key.as_str()));
        gone.filter(|(_, seen)| seconds(self.now, seen.until.0) >= EARLY_SECONDS_MAX)
            .flat_map(|(_, seen)| seen.escalations.clone())
            .collect()
    }

    pub(super) fn was_ended_here(&self, record: &Record) -> bool {
        record.escalation.is_some_and(|id| self.previous.ended.contains(&id))
    }

    pub(super) fn end_of(&self, record: &Record, planned: End) -> End {
        let has_no_charter_to_ask = self.settings.standalone && planned == End::Withdrawn;
        if self.was_ended_here(record) || has_no_charter_to_ask { End::Deleted } else { planned }
    }

    pub(super) fn reporter(&self, place: &'a Place) -> Reporter<'a> {
        Reporter { cluster: self.cluster, charter: self.charter, place }
    }
}

pub(super) struct Outcome {
    pub(super) status: Status,
    /// The time until the next round.
    pub(super) pause: Duration,
    /// The error of each thing that failed.
    pub(super) failures: BTreeMap<String, String>,
}

impl Outcome {
    pub(super) fn come_back_in(&mut self, time: Duration) {
        self.pause = self.pause.min(time);
    }

    /// Notes a failure that `check` shows too.
    pub(super) fn note_problem(&mut self, what: &str, problem: String) {
        self.status.problems.push(problem.clone());
        self.failures.insert(what.to_owned(), problem);
    }
}
