//! Applies the events of agents.

use super::{Agent, AgentCredential, Job, JobState, SupersededCertificate};
use crate::{FoldError, features::feature::FoldContext};
use charter_events::{
    AgentBootstrapIssued, AgentCertificate, AgentEvent, AgentId, AgentJobQueued, JobId, JobOutcome,
};
use imbl::OrdMap;
use std::sync::Arc;

/// Older finished jobs of an agent are only in the log.
const FINISHED_JOBS_KEPT: usize = 100;

type FoldResult = Result<(), FoldError>;

/// One event being applied.
pub(super) struct Fold<'a> {
    pub(super) agents: &'a mut OrdMap<AgentId, Arc<Agent>>,
    pub(super) context: FoldContext<'a>,
}

impl Fold<'_> {
    pub(super) fn apply(&mut self, event: AgentEvent<'_>) -> FoldResult {
        let now = self.context.meta.recorded_at;
        match event {
            AgentEvent::BootstrapIssued(e) => self.bootstrap_issued(e),
            AgentEvent::Enrolled(e) => self.change_agent(e.agent, |agent| {
                agent.credential = Some(credential(&e.certificate, None));
                agent.token = None;
                agent.last_seen = Some(now);
            }),
            AgentEvent::RotationRequested(e) => self.change_certificates(e.agent, |held| {
                held.rotation_requested = true;
                held.suspended = false;
            }),
            AgentEvent::CredentialRotated(e) => self.change_certificates(e.agent, |held| {
                let fingerprint = held.certificate.fingerprint;
                let overlap_until = e.overlap_until;
                // Keep the `misused` alarm across the rotation, because an attacker with a copied key may be rotating.
                let misused = held.superseded.is_some_and(|old| old.misused);
                let superseded = SupersededCertificate { fingerprint, overlap_until, misused };
                *held = credential(&e.certificate, Some(superseded));
            }),
            AgentEvent::SupersededCredentialUsed(e) => self.change_certificates(e.agent, |held| {
                held.superseded.iter_mut().for_each(|old| old.misused = true);
            }),
            AgentEvent::Connected(e) => self.change_agent(e.agent, |agent| {
                agent.connection = Some(e.connection.clone());
                agent.last_seen = Some(now);
                agent.version = Some(e.version.clone());
                agent.runtimes = e.runtimes.clone();
            }),
            AgentEvent::Disconnected(e) => self.change_agent(e.agent, |agent| {
                agent.connection = None;
                agent.last_seen = agent.last_seen.max(e.last_seen);
            }),
            AgentEvent::JobQueued(e) => self.job_queued(e),
            AgentEvent::JobStarted(e) => {
                self.change_job(e.agent, e.job, |job| job.state = JobState::Running(0))
            }
            AgentEvent::JobProgressed(e) => self.change_job(e.agent, e.job, |job| {
                job.detail.clone_from(&e.detail);
                if let JobState::Running(steps) = &mut job.state {
                    *steps = steps.saturating_add(1);
                }
            }),
            AgentEvent::JobFinished(e) => self.change_job(e.agent, e.job, |job| {
                job.state = JobState::Finished(e.outcome, now);
                job.detail = e.detail.clone();
            }),
            AgentEvent::FleetSuspended(_) => {
                self.agents.clone().keys().try_for_each(|id| self.suspend_agent(*id))
            }
            AgentEvent::BootstrapRevoked(e) => self.change_agent(e.agent, |agent| agent.token = None),
            AgentEvent::CredentialRevoked(e) => self.change_agent(e.agent, |agent| agent.credential = None),
            AgentEvent::Removed(e) => {
                self.agents.remove(&e.agent).map(drop).ok_or_else(|| self.context.missing("agent", &e.agent))
            }
        }
    }

    fn bootstrap_issued(&mut self, e: &AgentBootstrapIssued) -> FoldResult {
        let new = Agent {
            id: e.agent,
            name: e.name.clone(),
            token: None,
            credential: None,
            connection: None,
            last_seen: None,
            version: None,
            runtimes: Vec::new(),
            jobs: Vec::new(),
        };
        self.agents.entry(e.agent).or_insert(Arc::new(new));
        self.change_agent(e.agent, |agent| agent.token = Some(e.token.clone()))
    }

    fn job_queued(&mut self, e: &AgentJobQueued) -> FoldResult {
        let job = Job {
            id: e.job,
            order: e.order.clone(),
            requested_by: e.requested_by,
            queued_at: self.context.meta.recorded_at,
            state: JobState::Queued,
            detail: String::new(),
        };
        self.change_agent(e.agent, |agent| {
            let finished = || agent.jobs.iter().filter_map(|job| Some((job.state.finished_at()?, job.id)));
            if finished().count() >= FINISHED_JOBS_KEPT
                && let Some((_, oldest)) = finished().min()
            {
                agent.jobs.retain(|job| job.id != oldest);
            }
            agent.jobs.push(Arc::new(job));
        })
    }

    fn suspend_agent(&mut self, id: AgentId) -> FoldResult {
        let unknown = JobState::Finished(JobOutcome::Unknown, self.context.meta.recorded_at);
        self.change_agent(id, |agent| {
            agent.token = None;
            agent.connection = None;
            agent.credential.iter_mut().for_each(|held| held.suspended = true);
            for job in
                agent.jobs.iter_mut().filter(|job| job.state.finished_at().is_none()).map(Arc::make_mut)
            {
                job.state = unknown;
                job.detail = "a backup was restored".to_owned();
            }
        })
    }

    fn change_agent(&mut self, id: AgentId, change: impl FnOnce(&mut Agent)) -> FoldResult {
        self.agent_mut(id).map(change).ok_or_else(|| self.context.missing("agent", &id))
    }

    fn change_certificates(&mut self, id: AgentId, change: impl FnOnce(&mut AgentCredential)) -> FoldResult {
        let held = self.agent_mut(id).and_then(|agent| agent.credential.as_mut());
        held.map(change).ok_or_else(|| self.context.missing("enrolled agent", &id))
    }

    fn change_job(&mut self, agent: AgentId, id: JobId, change: impl FnOnce(&mut Job)) -> FoldResult {
        let job = self.agent_mut(agent).and_then(|agent| agent.jobs.iter_mut().find(|job| job.id == id));
        job.map(Arc::make_mut).map(change).ok_or_else(|| self.context.missing("job", &id))
    }

    fn agent_mut(&mut self, id: AgentId) -> Option<&mut Agent> {
        self.agents.get_mut(&id).map(Arc::make_mut)
    }
}

fn credential(certificate: &AgentCertificate, superseded: Option<SupersededCertificate>) -> AgentCredential {
    AgentCredential {
        certificate: certificate.clone(),
        superseded,
        rotation_requested: false,
        suspended: false,
    }
}
