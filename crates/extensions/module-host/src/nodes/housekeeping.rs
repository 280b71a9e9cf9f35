//! Records what no agent reports: jobs that expired, and connections that ended with their server. Every server does
//! it; the second command for the same thing changes nothing.

use crate::nodes::shared::NodesState;
use charter_commands::{DisconnectAgent, EndQueuedJobs};
use charter_control::PeriodicWork;
use charter_events::AgentDisconnected;
use charter_policy::{Agent, Policy};
use std::{sync::Arc, time::Duration};
use tonic::Status;

pub(crate) struct Housekeeping(pub(crate) Arc<NodesState>);

impl PeriodicWork for Housekeeping {
    const PAUSE: Duration = Duration::from_millis(500);

    async fn round(&mut self) {
        let shared = &self.0;
        let policy = shared.control.policy();
        set_gauges(&policy);
        let agents: Vec<_> = policy.agents().filter(|_| shared.control.accepts_commands()).collect();
        for agent in agents {
            if let Err(status) = reconcile(shared, agent).await {
                tracing::debug!(error = status.message(), "the housekeeping of agents will be repeated");
                break;
            }
        }
    }
}

async fn reconcile(shared: &NodesState, agent: &Agent) -> Result<(), Status> {
    if agent.open_jobs().next().is_some() {
        shared.submit(EndQueuedJobs { agent: agent.id }).await?;
    }
    let Some(connection) = &agent.connection else { return Ok(()) };
    let (is_held, cause) = if connection.host.server == shared.control.server_id() {
        (shared.sessions.lock().await.contains_key(&connection.id), "the connection was closed")
    } else {
        (shared.peers.is_running(connection.host.server).await, "its server stopped")
    };
    if is_held {
        return Ok(());
    }
    let disconnected = AgentDisconnected { agent: agent.id, cause: cause.to_owned(), last_seen: None };
    shared.submit(DisconnectAgent { connection: connection.id, disconnected }).await
}

fn set_gauges(policy: &Policy) {
    let sum =
        |of: fn(&Agent) -> usize| u32::try_from(policy.agents().map(of).sum::<usize>()).unwrap_or(u32::MAX);
    metrics::gauge!("charter_agents_enrolled").set(sum(|agent| agent.credential.is_some().into()));
    metrics::gauge!("charter_agents_connected").set(sum(|agent| agent.connection.is_some().into()));
    metrics::gauge!("charter_agents_alarmed").set(sum(|agent| agent.has_alarm().into()));
    metrics::gauge!("charter_agent_jobs_open").set(sum(|agent| agent.open_jobs().count()));
}
