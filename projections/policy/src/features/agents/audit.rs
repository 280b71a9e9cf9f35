//! What the audit history and exports say about the events of agents.

use crate::{
    Policy,
    features::description::{Activity, AuditDetails, Operation, Target},
};
use charter_events::{AgentEvent, AgentId, Hash, JobId, JobOrder, JobOutcome, Scope, Slug};

pub(super) fn details(before: &Policy, event: AgentEvent<'_>) -> AuditDetails {
    let agent = |id: AgentId, summary: &str| of_agent(before, id, summary);
    let certificate = |id: AgentId, fingerprint: Hash, summary: &str| {
        agent(id, summary).new_value("fingerprint", fingerprint.to_string())
    };
    match event {
        AgentEvent::BootstrapIssued(e) => {
            with_name(e.agent, e.name.as_str(), "issued a bootstrap token for NODE")
                .new_value("expires_at", e.token.expires_at.to_string())
        }
        AgentEvent::Enrolled(e) => certificate(e.agent, e.certificate.fingerprint, "enrolled NODE"),
        AgentEvent::RotationRequested(e) => agent(e.agent, "asked NODE to rotate its key"),
        AgentEvent::CredentialRotated(e) => {
            certificate(e.agent, e.certificate.fingerprint, "NODE rotated its key")
        }
        AgentEvent::SupersededCredentialUsed(e) => {
            let summary = "a replaced certificate of NODE was used: its key may have been copied";
            certificate(e.agent, e.fingerprint, summary)
        }
        AgentEvent::Connected(e) => agent(e.agent, "NODE connected"),
        AgentEvent::Disconnected(e) => agent(e.agent, &format!("NODE disconnected: {}", e.cause)),
        AgentEvent::JobQueued(e) => of_order(before, e.agent, e.job, &e.order, "was queued"),
        AgentEvent::JobStarted(e) => of_job(before, e.agent, e.job, "began", ""),
        AgentEvent::JobProgressed(e) => of_job(before, e.agent, e.job, "is running", &e.detail),
        AgentEvent::JobFinished(e) => {
            let what = match e.outcome {
                JobOutcome::Cancelled => "was cancelled",
                JobOutcome::Unknown => "has an unknown outcome",
                outcome => outcome.as_str(),
            };
            of_job(before, e.agent, e.job, what, &e.detail).new_value("outcome", e.outcome.as_str())
        }
        // Unlike the other summaries, this summary is not added as a search term. Adding it would make new audit rows
        // differ from those already stored.
        AgentEvent::FleetSuspended(_) => {
            AuditDetails::default().new_value("summary", "a restore suspended all nodes")
        }
        AgentEvent::BootstrapRevoked(e) => agent(e.agent, "revoked the bootstrap token of NODE"),
        AgentEvent::CredentialRevoked(e) => agent(e.agent, "revoked NODE"),
        AgentEvent::Removed(e) => agent(e.agent, "removed NODE"),
    }
}

fn of_job(before: &Policy, agent: AgentId, id: JobId, what: &str, detail: &str) -> AuditDetails {
    let Some(job) = before.agent(agent).and_then(|agent| agent.open_jobs().find(|job| job.id == id)) else {
        return AuditDetails::default();
    };
    let separator = if detail.is_empty() { "" } else { ": " };
    of_order(before, agent, id, &job.order, &format!("{what}{separator}{detail}"))
}

fn of_order(before: &Policy, agent: AgentId, job: JobId, order: &JobOrder, what: &str) -> AuditDetails {
    let details = of_agent(before, agent, &format!("{} on NODE {what}", order.action));
    AuditDetails { scope: Some(Scope::Object(order.object)), ..details }
        .new_value("job", job.to_string())
        .search_term(&job.to_string())
        .new_value("permission", order.permission.as_str())
}

fn of_agent(before: &Policy, id: AgentId, summary: &str) -> AuditDetails {
    with_name(id, before.agent(id).map_or("", |agent| agent.name.as_str()), summary)
}

fn with_name(id: AgentId, name: &str, summary: &str) -> AuditDetails {
    AuditDetails::of(summary.replacen("NODE", &format!("node {name}"), 1))
        .new_value("agent", id.to_string())
        .new_value("node", name)
}

pub(super) fn operation(before: &Policy, event: AgentEvent<'_>) -> Operation {
    let (activity, id) = match event {
        AgentEvent::FleetSuspended(_) => {
            return Operation { activity: Activity::Update, target: Target::Installation };
        }
        AgentEvent::BootstrapIssued(e) if before.agent(e.agent).is_none() => {
            return Operation { activity: Activity::Create, target: target(e.agent, Some(&e.name)) };
        }
        AgentEvent::BootstrapIssued(e) => (Activity::Update, e.agent),
        AgentEvent::Enrolled(e) => (Activity::Enroll, e.agent),
        AgentEvent::RotationRequested(e) => (Activity::Update, e.agent),
        AgentEvent::CredentialRotated(e) => (Activity::Update, e.agent),
        AgentEvent::SupersededCredentialUsed(e) => (Activity::Other("Superseded Credential Used"), e.agent),
        AgentEvent::Connected(e) => (Activity::Update, e.agent),
        AgentEvent::JobQueued(e) => (Activity::Other("Job"), e.agent),
        AgentEvent::JobStarted(e) => (Activity::Other("Job"), e.agent),
        AgentEvent::JobProgressed(e) => (Activity::Other("Job"), e.agent),
        AgentEvent::JobFinished(e) => (Activity::Other("Job"), e.agent),
        AgentEvent::Disconnected(e) => (Activity::Update, e.agent),
        AgentEvent::BootstrapRevoked(e) => (Activity::Update, e.agent),
        AgentEvent::CredentialRevoked(e) => (Activity::Unenroll, e.agent),
        AgentEvent::Removed(e) => (Activity::Delete, e.agent),
    };
    Operation { activity, target: target(id, before.agent(id).map(|agent| &agent.name)) }
}

fn target(id: AgentId, name: Option<&Slug>) -> Target {
    Target::Entity { kind: "agent", id: id.to_string(), name: name.map(|name| name.as_str().to_owned()) }
}
