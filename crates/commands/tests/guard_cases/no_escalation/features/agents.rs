//! Agents in the search.

use crate::{
    agents::{certificate, connect, enroll, issue, report, start},
    fixture::key,
    no_escalation::gain_oracle::AcceptedCommand,
    random_commands::CommandGenerator,
};
use charter_commands::*;
use charter_events::{AgentDisconnected, AgentEvent, AgentId, JobOrder, JobOutcome, Scope, UserId};
use uuid::Uuid;

pub(super) const SENT_BY_SYSTEM: &[&str] =
    &["agent.disconnect", "agent.end_queued_jobs", "agent.record_superseded_use", "agent.report"];

pub(super) fn may_cause(act: &AcceptedCommand<'_>, caller: UserId, event: AgentEvent<'_>) -> bool {
    match event {
        AgentEvent::BootstrapIssued(_) | AgentEvent::Enrolled(_) | AgentEvent::RotationRequested(_) => {
            act.has_permanently(caller, "core.agent.enroll")
        }
        AgentEvent::CredentialRevoked(_) | AgentEvent::Removed(_) => {
            act.before.check(caller, &key("core.agent.revoke"), Scope::Global, act.now).allowed
        }
        AgentEvent::JobQueued(e) => {
            act.before.check(caller, &e.order.permission, Scope::Object(e.order.object), act.now).allowed
        }
        _ => true,
    }
}

impl CommandGenerator {
    pub(super) fn agent_command(&mut self, name: &str) -> Option<Command> {
        let agents: Vec<AgentId> = self.world.policy.agents().map(|agent| agent.id).collect();
        let agent = self.rng.any(&agents).unwrap_or_else(|| Uuid::nil().into());
        Some(match name {
            "agent.issue_bootstrap_token" => issue(self.rng.pick::<&str>(&["eu-1", "eu-2"])).into(),
            "agent.enroll" => EnrollAgent { certificate: certificate(2), ..enroll(agent) }.into(),
            "agent.request_rotation" => RequestRotation { agent }.into(),
            "agent.revoke" => RevokeAgent { agent, remove: self.rng.percent(50) }.into(),
            "agent.report" => report(agent, 1, self.agent_report(agent)).into(),
            "agent.disconnect" => {
                let disconnected = AgentDisconnected { agent, cause: "it left".to_owned(), last_seen: None };
                DisconnectAgent { connection: Uuid::nil(), disconnected }.into()
            }
            "agent.record_superseded_use" => {
                RecordSupersededUse { agent, fingerprint: certificate(1).fingerprint }.into()
            }
            "agent.queue_job" => {
                let expires_at = self.world.now.plus_seconds(1_800);
                let order = start(agent, "s0", crate::fixture::SOON).order;
                QueueJob { agent, order: JobOrder { object: self.object(), expires_at, ..order } }.into()
            }
            "agent.cancel_job" => {
                let open = self.world.policy.agents().flat_map(|agent| agent.open_jobs());
                let jobs: Vec<_> = open.map(|job| job.id).collect();
                CancelJob { job: self.rng.any(&jobs).unwrap_or_else(|| Uuid::nil().into()) }.into()
            }
            "agent.end_queued_jobs" => EndQueuedJobs { agent }.into(),
            _ => return None,
        })
    }

    fn agent_report(&mut self, agent: AgentId) -> AgentReport {
        let Some(known) = self.world.policy.agent(agent) else { return connect() };
        let jobs: Vec<_> = known.open_jobs().map(|job| job.id).collect();
        let is_rotation_due = known.credential.as_ref().is_some_and(|held| held.rotation_requested);
        match self.rng.any(&jobs) {
            _ if is_rotation_due => AgentReport::Rotated(certificate(3)),
            Some(job) if self.rng.percent(75) => AgentReport::Claimed(job),
            Some(job) => AgentReport::Finished(job, JobOutcome::Failed, String::new()),
            None => connect(),
        }
    }
}
