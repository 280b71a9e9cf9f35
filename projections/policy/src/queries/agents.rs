//! Queries for agents.

use crate::{Agent, Policy};
use charter_events::{AgentId, Hash};
use std::sync::Arc;

impl Policy {
    /// Returns an agent.
    pub fn agent(&self, id: AgentId) -> Option<&Agent> {
        self.agents.get(&id).map(Arc::as_ref)
    }

    /// Returns all agents, ordered by id.
    pub fn agents(&self) -> impl Iterator<Item = &Agent> {
        self.agents.values().map(Arc::as_ref)
    }

    /// Returns the agent with an id or a name. No name has the form of an id.
    pub fn find_agent(&self, text: &str) -> Option<&Agent> {
        match text.parse() {
            Ok(id) => self.agent(id),
            Err(_) => self.agents().find(|agent| agent.name.as_str() == text),
        }
    }

    /// Returns the agent whose newest certificate has a public key.
    pub fn agent_with_key(&self, public_key: Hash) -> Option<&Agent> {
        self.agents().find(|agent| {
            agent.credential.as_ref().is_some_and(|held| held.certificate.public_key == public_key)
        })
    }
}
