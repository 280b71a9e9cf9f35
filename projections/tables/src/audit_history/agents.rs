//! The entries of events of agents. Each has a `summary` for people; that of a user's event follows the user's name.

use super::entry::Entry;
use charter_events::{AgentEvent, AgentId, Hash, JobId, JobOrder, JobOutcome, Scope};

impl Entry<'_> {
    pub(super) fn agent_event(self, event: AgentEvent<'_>) -> Self {
        match event {
            AgentEvent::BootstrapIssued(e) => self
                .new_value("expires_at", e.token.expires_at.to_string())
                .named_agent(e.agent, e.name.as_str(), "issued a bootstrap token for NODE"),
            AgentEvent::Enrolled(e) => {
                self.certificate(e.certificate.fingerprint).agent(e.agent, "enrolled NODE")
            }
            AgentEvent::RotationRequested(e) => self.agent(e.agent, "asked NODE to rotate its key"),
            AgentEvent::CredentialRotated(e) => {
                self.certificate(e.certificate.fingerprint).agent(e.agent, "NODE rotated its key")
            }
            AgentEvent::SupersededCredentialUsed(e) => self
                .certificate(e.fingerprint)
                .agent(e.agent, "a replaced certificate of NODE was used: its key may have been copied"),
            AgentEvent::Connected(e) => self.agent(e.agent, "NODE connected"),
            AgentEvent::Disconnected(e) => self.agent(e.agent, &format!("NODE disconnected: {}", e.cause)),
            AgentEvent::JobQueued(e) => self.order(e.agent, e.job, &e.order, "was queued"),
            AgentEvent::JobStarted(e) => self.job(e.agent, e.job, "began", ""),
            AgentEvent::JobProgressed(e) => self.job(e.agent, e.job, "is running", &e.detail),
            AgentEvent::JobFinished(e) => {
                let what = match e.outcome {
                    JobOutcome::Cancelled => "was cancelled",
                    JobOutcome::Unknown => "has an unknown outcome",
                    outcome => outcome.as_str(),
                };
                self.new_value("outcome", e.outcome.as_str()).job(e.agent, e.job, what, &e.detail)
            }
            AgentEvent::FleetSuspended(_) => self.new_value("summary", "a restore suspended all nodes"),
            AgentEvent::BootstrapRevoked(e) => self.agent(e.agent, "revoked the bootstrap token of NODE"),
            AgentEvent::CredentialRevoked(e) => self.agent(e.agent, "revoked NODE"),
            AgentEvent::Removed(e) => self.agent(e.agent, "removed NODE"),
        }
    }

    fn certificate(self, fingerprint: Hash) -> Self {
        self.new_value("fingerprint", fingerprint.to_string())
    }

    fn job(self, agent: AgentId, id: JobId, what: &str, detail: &str) -> Self {
        let Some(job) = self.before.agent(agent).and_then(|agent| agent.open_jobs().find(|job| job.id == id))
        else {
            return self;
        };
        let separator = if detail.is_empty() { "" } else { ": " };
        self.order(agent, id, &job.order, &format!("{what}{separator}{detail}"))
    }

    fn order(self, agent: AgentId, job: JobId, order: &JobOrder, what: &str) -> Self {
        self.scope(Scope::Object(order.object))
            .new_value("job", job.to_string())
            .search_term(&job.to_string())
            .new_value("permission", order.permission.as_str())
            .agent(agent, &format!("{} on NODE {what}", order.action))
    }

    fn agent(self, id: AgentId, summary: &str) -> Self {
        let name = self.before.agent(id).map_or("", |agent| agent.name.as_str());
        self.named_agent(id, name, summary)
    }

    fn named_agent(self, id: AgentId, name: &str, summary: &str) -> Self {
        let summary = summary.replacen("NODE", &format!("node {name}"), 1);
        self.new_value("agent", id.to_string())
            .new_value("node", name)
            .search_term(&summary)
            .new_value("summary", summary)
    }
}
