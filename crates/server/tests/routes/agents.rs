//! Agents for the tests of all routes. The end-to-end tests run real ones.

use crate::support::Api;
use charter_commands::{AgentReport, EnrollAgent, QueueJob, ReportAgent};
use charter_control::{Request, RequestMeta};
use charter_events::{
    AgentCertificate, AgentConnection, AgentId, AgentRuntime, JobId, JobOrder, ModuleHost, Timestamp, Via,
};
use charter_policy::Caller;
use charter_testkit::history::parsed;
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

/// Enrolls a node, and queues a job of the module `idle` for an object. No agent ever claims it.
pub(crate) async fn queue_job(api: &Api, node: &str, object: &str) -> JobId {
    crate::modules::register(api).await;
    let agent = enroll(api, node).await;
    let policy = api.control.policy();
    let fingerprint = policy.agent(agent).unwrap().credential.as_ref().unwrap().certificate.fingerprint;
    let host = ModuleHost { server: api.control.server_id(), address: None };
    let connection = AgentConnection { id: agent.as_uuid(), process: agent.as_uuid(), host };
    let runtime = AgentRuntime {
        name: parsed("idle"),
        version: parsed("1"),
        server_types: Vec::new(),
        resource_kinds: Vec::new(),
    };
    let report = AgentReport::Connected(connection, parsed("1"), vec![runtime]);
    api.control.submit(Request::by_system(ReportAgent { agent, fingerprint, report })).await.unwrap();
    let order = JobOrder {
        module: parsed("idle"),
        permission: parsed("idle.thing.read"),
        object: policy.resolve_object(object).unwrap(),
        action: parsed("wait"),
        expires_at: api.control.now().saturating_add_micros(3_600 * 1_000_000),
    };
    let queued = api.control.submit(Request::by_system(QueueJob { agent, order })).await.unwrap();
    queued.created.unwrap().into()
}
