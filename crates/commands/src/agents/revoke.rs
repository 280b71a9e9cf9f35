//! Ends all that one node has: its token, its certificates, its connection and its open jobs.
//!
//! Refusals: `forbidden` without `core.agent.revoke`; `not_found`.

use super::existing;
use crate::{CommandEvents, Context, Refusal, authorize::require_global, command::Decide};
use charter_events::{
    AgentBootstrapRevoked, AgentCredentialRevoked, AgentDisconnected, AgentId, AgentJobFinished,
    AgentRemoved, CorePermission, Event, JobOutcome, Timestamp,
};
use charter_policy::{Agent, JobState, Policy};

const CAUSE: &str = "the node was revoked";

/// Revokes an agent.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RevokeAgent {
    /// The agent.
    pub agent: AgentId,
    /// Whether it also leaves the inventory.
    pub remove: bool,
}

impl Decide for RevokeAgent {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        require_global(policy, ctx, CorePermission::AgentRevoke)?;
        let agent = self.agent;
        let mut events = revocation(existing(policy, agent)?, ctx.now);
        if self.remove {
            events.push(AgentRemoved { agent }.into());
        }
        Ok(CommandEvents::new(events))
    }
}

/// Returns the events that end all that a node has.
pub(crate) fn revocation(known: &Agent, now: Timestamp) -> Vec<Event> {
    let agent = known.id;
    let mut events = Vec::new();
    if known.token.is_some() {
        events.push(AgentBootstrapRevoked { agent }.into());
    }
    if known.credential.is_some() {
        events.push(AgentCredentialRevoked { agent }.into());
    }
    if known.connection.is_some() {
        events.push(AgentDisconnected { agent, cause: CAUSE.to_owned(), last_seen: Some(now) }.into());
    }
    for job in known.open_jobs() {
        let outcome = if job.state == JobState::Queued { JobOutcome::Cancelled } else { JobOutcome::Unknown };
        events.push(AgentJobFinished { agent, job: job.id, outcome, detail: CAUSE.to_owned() }.into());
    }
    events
}
