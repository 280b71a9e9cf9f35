//! The connector: in rounds, it reads the cluster, asks Charter, and makes the bindings follow. All of its state is in
//! the cluster, so it can be killed at any time.

mod apply;
mod desired;
mod metrics;
mod plan;
mod report;

pub(crate) use desired::{end_in_cluster, gives};
pub(crate) use plan::with_ceiling;

use crate::{
    charter::Charter,
    cluster::{Cluster, managed},
    names::binding_name,
    objects::{Binding, Place, Timer, TimerState},
    program::describe,
    settings::Settings,
    status::{State, Status},
};
use apply::Work;
use desired::{DesiredBinding, Live};
use futures_util::{StreamExt, stream};
use k8s_openapi::{api::batch::v1::Job, jiff::Timestamp};
use kube::Api;
use plan::{End, Step, Verdict};
use std::{
    collections::{BTreeMap, BTreeSet},
    net::SocketAddr,
    time::Duration,
};
use uuid::Uuid;

/// How often Charter is asked whether an escalation began or ended.
const POLL_EVERY: Duration = Duration::from_millis(250);
/// The longest time between two rounds.
pub(crate) const ROUND_EVERY: Duration = Duration::from_secs(5);
/// The time until the next round, after a change.
const SOON: Duration = Duration::from_millis(100);
/// The time until the next round, after a failure.
const RETRY_AFTER: Duration = Duration::from_secs(1);
const BINDINGS_AT_ONCE: usize = 8;

pub(crate) struct Connector {
    cluster: Cluster,
    charter: Charter,
    settings: Settings,
    /// The active escalations of the last round. `None` if Charter did not answer.
    active: Option<Vec<Uuid>>,
    /// The bindings of kube-escalate without a Job. Nothing else would show that one was deleted.
    untimed: Vec<Binding>,
    /// The uids of the bindings of kube-escalate that this process has reported.
    taken_over: BTreeSet<String>,
    /// The last error of each thing that is failing, so that it is logged once.
    failures: BTreeMap<String, String>,
    gauge: metrics::ActiveGauge,
}

impl Connector {
    pub(crate) async fn start(
        cluster: Cluster,
        charter: Charter,
        metrics: SocketAddr,
    ) -> anyhow::Result<Self> {
        let settings = cluster.settings().await?;
        metrics::serve(metrics).await?;
        tracing::info!(cluster = settings.cluster, lease = %settings.lease, "the connector runs");
        Ok(Self {
            cluster,
            charter,
            settings,
            active: None,
            untimed: Vec::new(),
            taken_over: BTreeSet::new(),
            failures: BTreeMap::new(),
            gauge: metrics::ActiveGauge::default(),
        })
    }

    pub(crate) async fn run(mut self) {
        loop {
            let round = self.round().await;
            metrics::set_reachable("cluster", round.is_ok());
            self.log_change("the cluster", round.as_ref().err().map(describe));
            match round {
                // At the end of the pause there is a round in any case.
                Ok(pause) => drop(tokio::time::timeout(pause, self.escalations_changed()).await),
                Err(_) => tokio::time::sleep(RETRY_AFTER).await,
            }
        }
    }

    async fn escalations_changed(&self) {
        loop {
            tokio::time::sleep(POLL_EVERY).await;
            let active = desired::active(&self.charter, &self.settings).await.ok();
            if active.map(|all| all.iter().map(|escalation| escalation.id).collect()) != self.active {
                return;
            }
        }
    }

    /// Returns the time until the next round.
    async fn round(&mut self) -> anyhow::Result<Duration> {
        self.settings = self.cluster.settings().await?;
        let jobs = Api::<Job>::all(self.cluster.0.clone()).list(&managed()).await?;
        let bindings = self.cluster.managed_bindings().await?;
        self.gauge.set(bindings.iter().map(|binding| &binding.record));
        // Charter is asked after the Jobs are read: the plan relies on that order.
        let live = self.ask_charter().await;
        let mut status = Status { charter_error: live.as_ref().err().cloned(), ..Status::default() };
        status.has_taken_over = bindings.iter().any(|binding| binding.record.escalation.is_none());
        let mut live = live.ok();
        for (id, cause) in live.iter_mut().flat_map(|live| live.refused.drain(..)) {
            status.note(id, State::Refused(cause));
        }
        let all = self.plan(jobs.into_iter().map(Timer::from), bindings, live.map(|live| live.desired));
        let results: Vec<_> =
            stream::iter(&all).map(|work| self.carry_out(work)).buffered(BINDINGS_AT_ONCE).collect().await;
        // A lease is renewed after a third of it, and has to survive a round that fails.
        let mut pause = ROUND_EVERY.min(Duration::from_secs(self.settings.lease.0.into()) / 6);
        for (work, result) in all.iter().zip(results) {
            let failure = result.err().as_ref().map(describe);
            pause = pause.min(self.pause_for(work, failure.is_some()));
            note_state(&mut status, work, failure.as_deref());
            self.log_change(&work.place.name, failure);
        }
        self.remember_taken_over(all).await;
        status.write(&self.cluster).await?;
        Ok(pause)
    }

    async fn ask_charter(&mut self) -> Result<Live, String> {
        self.active = None;
        let live = async {
            let active = desired::active(&self.charter, &self.settings).await?;
            self.active = Some(active.iter().map(|escalation| escalation.id).collect());
            desired::require_sight(&self.charter, &self.settings).await?;
            anyhow::Ok(desired::confirm(&self.charter, &self.settings, &active).await?)
        };
        let live = live.await.map_err(|error| describe(&error));
        metrics::set_reachable("charter", live.is_ok());
        self.log_change("Charter", live.as_ref().err().cloned());
        live
    }

    fn plan(
        &self,
        timers: impl Iterator<Item = Timer>,
        bindings: Vec<Binding>,
        desired: Option<BTreeMap<Place, DesiredBinding>>,
    ) -> Vec<Work> {
        let mut all: BTreeMap<Place, Work> = BTreeMap::new();
        let has_answer = desired.is_some();
        let now = Timestamp::now();
        for timer in timers {
            all.entry(timer.place.clone()).or_default().timer.replace(timer);
        }
        for binding in bindings {
            all.entry(place_of_timer(&binding)).or_default().binding.replace(binding);
        }
        for (place, desired) in desired.into_iter().flatten() {
            all.entry(place).or_default().desired = Some(desired);
        }
        for (place, work) in &mut all {
            work.place = place.clone();
            let timer = work.timer.as_ref();
            let binding = work.binding.as_ref();
            let record = binding.map(|binding| &binding.record).or(timer.map(|timer| &timer.record));
            let verdict = match &work.desired {
                Some(desired) => Verdict::Desired(desired),
                None if has_answer => Verdict::NotDesired,
                None => Verdict::Unknown,
            };
            work.steps = if record.is_some_and(|record| record.escalation.is_none()) {
                plan::for_taken_over(&self.settings, now, timer, binding)
            } else {
                plan::for_escalation(self.settings.lease.0.into(), verdict, timer, binding)
            };
        }
        let uids: BTreeSet<_> =
            all.values().filter_map(|work| Some(work.binding.as_ref()?.uid.clone())).collect();
        let deleted =
            self.untimed.iter().filter(|binding| !uids.contains(&binding.uid)).map(|binding| Work {
                place: binding.place.clone(),
                steps: vec![Step::Report(binding.record.clone(), End::Revoked)],
                ..Work::default()
            });
        all.into_values().chain(deleted).collect()
    }

    async fn carry_out(&self, work: &Work) -> anyhow::Result<()> {
        work.apply(&self.cluster, &self.charter).await?;
        let is_bound =
            work.steps.iter().any(|step| matches!(step, Step::CreateBinding | Step::UpdateBinding));
        let bound_before = work.binding.as_ref().and_then(|binding| binding.record.escalation);
        if let Some(desired) =
            work.desired.as_ref().filter(|desired| is_bound && desired.record.escalation != bound_before)
        {
            work.reporter(&self.cluster, &self.charter).start(&desired.record, desired.is_clamped).await;
        }
        Ok(())
    }

    /// Returns when this binding needs the next round.
    fn pause_for(&self, work: &Work, has_failed: bool) -> Duration {
        let left = match (&work.desired, &work.binding) {
            _ if has_failed => return RETRY_AFTER,
            _ if work.steps.iter().any(|step| !matches!(step, Step::RenewTimer { .. })) => return SOON,
            _ if work.timer.as_ref().is_some_and(|timer| timer.state == TimerState::Waiting) => {
                return POLL_EVERY;
            }
            (Some(desired), _) => desired.record.expires_at.duration_since(desired.now),
            (None, Some(binding)) if binding.record.escalation.is_none() => {
                with_ceiling(&self.settings, &binding.record).expires_at.duration_since(Timestamp::now())
            }
            _ => return ROUND_EVERY,
        };
        left.try_into().unwrap_or(ROUND_EVERY)
    }

    async fn remember_taken_over(&mut self, all: Vec<Work>) {
        let known = std::mem::take(&mut self.taken_over);
        self.untimed.clear();
        for work in all.iter().filter(|work| !work.steps.contains(&Step::DeleteBinding)) {
            let Some(binding) = work.binding.as_ref().filter(|binding| binding.record.escalation.is_none())
            else {
                continue;
            };
            let record = with_ceiling(&self.settings, &binding.record);
            if work.timer.is_none() {
                if !known.contains(&binding.uid) {
                    work.reporter(&self.cluster, &self.charter)
                        .start(&record, record != binding.record)
                        .await;
                }
                self.untimed.push(Binding { record, ..binding.clone() });
            }
            self.taken_over.insert(binding.uid.clone());
        }
    }

    fn log_change(&mut self, what: &str, failure: Option<String>) {
        match (self.failures.remove(what), &failure) {
            (before, Some(error)) if before != failure => {
                tracing::warn!(with = what, error, "there is a problem")
            }
            (Some(_), None) => tracing::info!(with = what, "the problem is over"),
            _ => {}
        }
        self.failures.extend(failure.map(|error| (what.to_owned(), error)));
    }
}

/// The names of kube-escalate's bindings can be too long for a Job.
fn place_of_timer(binding: &Binding) -> Place {
    let name = match binding.record.escalation {
        Some(_) => binding.place.name.clone(),
        None => binding_name(&binding.record.requester, &[&binding.uid]),
    };
    Place { name, ..binding.place.clone() }
}

fn note_state(status: &mut Status, work: &Work, failure: Option<&str>) {
    let has = |step| work.steps.contains(&step);
    let is_bound = match failure {
        None => has(Step::CreateBinding) || (work.binding.is_some() && !has(Step::DeleteBinding)),
        Some(_) => work.binding.is_some(),
    };
    let creates =
        work.steps.iter().any(|step| matches!(step, Step::CreateTimer { .. } | Step::CreateBinding));
    let state = match failure {
        Some(error) if creates => State::Refused(error.to_owned()),
        None if is_bound => State::Bound,
        _ => State::Changing,
    };
    match &work.desired {
        Some(desired) => desired.escalations.iter().for_each(|id| status.note(*id, state.clone())),
        None => {
            let still_bound =
                work.binding.as_ref().filter(|_| is_bound).and_then(|binding| binding.record.escalation);
            still_bound.into_iter().for_each(|id| status.note(id, State::Changing));
        }
    }
}
