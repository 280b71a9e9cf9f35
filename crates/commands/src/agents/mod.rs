//! Agents: their credentials, what their servers record of them, and their jobs.

mod cancel_job;
mod enroll;
mod jobs;
mod report;
mod revoke;

pub use cancel_job::CancelJob;
pub use enroll::{AGENTS_MAX, EnrollAgent, IssueBootstrapToken, RequestRotation};
pub use jobs::{EndQueuedJobs, QueueJob};
pub use report::{AgentReport, DisconnectAgent, RecordSupersededUse, ReportAgent};
pub use revoke::RevokeAgent;
pub(crate) use revoke::revocation;

use crate::{
    Code, Refusal,
    limits::{DAY_MICROS, MINUTE_MICROS},
};
use charter_events::{AgentCertificate, AgentId};
use charter_policy::{Agent, Policy};

fn existing(policy: &Policy, id: AgentId) -> Result<&Agent, Refusal> {
    policy.agent(id).ok_or_else(|| Refusal::not_found("agent"))
}

fn require_state(holds: bool, detail: &str) -> Result<(), Refusal> {
    if holds { Ok(()) } else { Err(Refusal::new(Code::InvalidState, detail)) }
}

fn require_new_key(policy: &Policy, certificate: &AgentCertificate) -> Result<(), Refusal> {
    require_state(policy.agent_with_key(certificate.public_key).is_none(), "the key is in use")
}
