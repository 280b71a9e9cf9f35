//! The connector. In rounds, the leader reads the cluster, asks Charter, and makes the bindings follow. Beside that,
//! every connector deletes bindings at their end. All state is in the cluster, so it can be killed at any time.

mod answer;
mod apply;
mod desired;
mod expiry;
mod failures;
mod leader;
mod metrics;
mod mirror;
mod namespaces;
mod plan;
mod records;
mod report;
mod round;

pub(crate) use desired::{end_in_cluster, gives};
pub(crate) use round::ROUND_EVERY;

use crate::{
    charter::Charter,
    cluster::Cluster,
    program::describe,
    settings::Settings,
    status::{State, Status},
};
use answer::Answer;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use round::{Outcome, POLL_EVERY, RETRY_AFTER, Round};
use std::{cell::Cell, collections::BTreeMap, net::SocketAddr, time::Duration};
use tokio::sync::{Notify, watch};
use uuid::Uuid;

pub(crate) async fn run(
    cluster: Cluster,
    address: SocketAddr,
    stop: impl Future<Output = ()>,
) -> anyhow::Result<()> {
    let cluster = &cluster;
    let charter = &Charter::from_environment()?;
    let settings = cluster.settings().await?;
    let address = metrics::serve(address).await?;
    tracing::info!(cluster = settings.cluster, keeps_access = settings.keeps_access(), "the connector runs");
    let changed = &Notify::new();
    let reaches_charter = &Cell::new(None);
    let leads = watch::Sender::new(false);
    let mut election = leader::Election::new(cluster, address);
    let expiry = expiry::Expiry { cluster, charter, changed };
    let connector = Connector {
        cluster,
        charter,
        changed,
        reaches_charter,
        settings: settings.clone(),
        memory: Memory::default(),
    };
    tokio::select! {
        () = election.run(&leads, reaches_charter) => {}
        () = expiry.run(settings) => {}
        () = connector.run(leads.subscribe()) => {}
        () = stop => {}
    }
    if !tokio::time::timeout(RETRY_AFTER, election.resign()).await.is_ok_and(|resigned| resigned.is_ok()) {
        tracing::warn!("the Lease can't be given back, so another connector waits for its end");
    }
    Ok(())
}

struct Connector<'a> {
    cluster: &'a Cluster,
    charter: &'a Charter,
    changed: &'a Notify,
    /// `None` until it has tried.
    reaches_charter: &'a Cell<Option<bool>>,
    settings: Settings,
    memory: Memory,
}

/// What a leader keeps between rounds.
#[derive(Default)]
struct Memory {
    /// The active escalations of the last round. `None` if Charter did not answer.
    active: Option<Vec<Uuid>>,
    mirror: mirror::Mirror,
    records: records::Records,
    failures: failures::Failures,
    gauge: metrics::ActiveGauge,
}

impl Connector<'_> {
    async fn run(mut self, mut leads: watch::Receiver<bool>) {
        loop {
            if *leads.borrow() {
                self.lead().await;
            } else {
                tokio::select! {
                    _ = leads.wait_for(|leads| *leads) => {}
                    () = self.stand_by() => {}
                }
            }
        }
    }

    /// The gauges of all connectors add up to the leader's, and each says whether it could take over.
    async fn stand_by(&mut self) {
        self.memory.gauge.set(std::iter::empty());
        self.memory = Memory::default();
        metrics::set_without_job(0);
        metrics::set_unreported(0);
        metrics::set_reachable("cluster", self.cluster.settings().await.is_ok());
        if !self.settings.standalone {
            let has_answer = desired::require_sight(self.charter, &self.settings).await.is_ok();
            metrics::set_reachable("charter", has_answer);
            self.reaches_charter.set(Some(has_answer));
        }
        tokio::time::sleep(ROUND_EVERY).await;
    }

    async fn lead(&mut self) {
        let outcome = self.round().await;
        metrics::set_reachable("cluster", outcome.is_ok());
        let outcome = match outcome {
            Ok(outcome) => outcome,
            Err(error) => {
                self.memory.failures.add("the cluster", describe(&error));
                return tokio::time::sleep(RETRY_AFTER).await;
            }
        };
        self.memory.failures.replace(outcome.failures);
        tokio::select! {
            () = tokio::time::sleep(outcome.pause) => {}
            () = self.changed.notified() => {}
            () = self.escalations_changed(), if !self.settings.standalone => {}
        }
    }

    async fn escalations_changed(&self) {
        loop {
            tokio::time::sleep(if self.memory.active.is_some() { POLL_EVERY } else { RETRY_AFTER }).await;
            let active = self.charter.escalations(&self.settings, "state=active").await.ok();
            if active.map(|all| all.iter().map(|escalation| escalation.id).collect()) != self.memory.active {
                return;
            }
        }
    }

    async fn round(&mut self) -> anyhow::Result<Outcome> {
        let mut round = Round::begin(self.cluster, self.charter).await?;
        self.memory.gauge.set(round.bindings.iter().map(|binding| &binding.record));
        let in_namespaces = round.bindings.iter().filter(|binding| binding.place.namespace.is_some());
        metrics::set_without_job(in_namespaces.filter(|binding| binding.owners.is_empty()).count());
        let mut outcome = Outcome {
            status: Status { report: Uuid::new_v4(), read_at: Some(Time(round.now)), ..Status::default() },
            // A lease is renewed after a third of it, and has to survive a round that fails.
            pause: ROUND_EVERY.min(Duration::from_secs(round.settings.lease.0.into()) / 6),
            failures: BTreeMap::new(),
        };
        round.mark_ended(round.deleted_early(), &mut outcome).await;
        // Charter is asked after the Jobs are read: the plan relies on that order.
        let mut answer = ask_charter(&mut round, &mut outcome).await;
        self.reaches_charter.set(Some(answer.is_some()));
        self.memory.active = answer.as_ref().map(|answer| answer.active.clone());
        for (id, cause) in answer.iter_mut().flat_map(|answer| answer.live.refused.drain(..)) {
            outcome.status.note(id, State::Refused(cause));
        }
        let desired = answer.as_mut().map(|answer| std::mem::take(&mut answer.live.desired));
        self.memory.mirror.follow(&round, desired, &mut outcome).await;
        if let Some(answer) = &answer
            && let Err(error) = answer.confirm_ends(&round).await
        {
            outcome.note_problem("confirmations", format!("an end is not confirmed: {}", describe(&error)));
        }
        let can_report = answer.is_some_and(|answer| answer.can_report);
        if let Err(error) = self.memory.records.follow(&round, can_report, &mut outcome).await {
            outcome.note_problem(
                "records",
                format!("direct escalations are not followed: {}", describe(&error)),
            );
        }
        outcome.status.selected = round.settings.selected.clone();
        self.settings = round.settings;
        self.cluster.change_status(outcome.status.to_data()?).await?;
        Ok(outcome)
    }
}

async fn ask_charter(round: &mut Round<'_>, outcome: &mut Outcome) -> Option<Answer> {
    if round.settings.standalone {
        return Some(Answer::default());
    }
    let answer = Answer::ask(round, outcome).await.map_err(|error| describe(&error));
    metrics::set_reachable("charter", answer.is_ok());
    if let Err(error) = &answer {
        outcome.status.charter_error = Some(error.clone());
        outcome.failures.insert("Charter".to_owned(), error.clone());
    }
    answer.ok()
}
