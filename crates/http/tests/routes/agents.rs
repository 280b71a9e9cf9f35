//! Agents for the tests of all routes. The end-to-end tests run real ones.

use crate::support::Api;
use charter_commands::EnrollAgent;
use charter_control::{Request, RequestMeta};
use charter_events::{AgentCertificate, AgentId, Timestamp, Via};
use charter_policy::Caller;
use serde_json::json;

/// Enrolls a node that never connects.
pub(crate) async fn enroll(api: &Api, name: &str) -> AgentId {
    api.admin("POST", "/agents", json!({"name": name})).await.ok(201);
    let agent = api.control.policy().find_agent(name).unwrap().clone();
    let token = agent.token.unwrap();
    let certificate = AgentCertificate {
        fingerprint: token.hash,
        public_key: token.hash,
        pem: String::new(),
        expires_at: Timestamp::MAX,
    };
    let command = EnrollAgent { agent: agent.id, token_hash: token.hash, certificate };
    api.control
        .submit(Request::new(Caller::of(token.issued_by), command.into(), RequestMeta::new(Via::Api)))
        .await
        .unwrap();
    agent.id
}
