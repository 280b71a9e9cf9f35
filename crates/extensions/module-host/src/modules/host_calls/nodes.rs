//! A module's calls about nodes. It reaches only the runtimes that have its name.

use super::{CallContext, Result, parse};
use crate::{codes, modules::error::ModuleError};
use charter_commands::{Code, QueueJob};
use charter_control::Request;
use charter_events::{Hash, JobOrder, PermissionKey, Scope, Slug};
use charter_module_protocol::{self as wire, HostReply};
use charter_policy::{AccessControl, Agent, Job};
use sha2::{Digest, Sha256};

impl CallContext<'_> {
    pub(super) fn list_nodes(&self) -> Vec<wire::Node> {
        let texts = |names: &[Slug]| names.iter().map(ToString::to_string).collect();
        let node = |agent: &Agent| {
            let runtime = agent.runtime(self.module.as_str())?;
            let capabilities = wire::Capabilities {
                version: runtime.version.to_string(),
                server_types: texts(&runtime.server_types),
                resource_kinds: texts(&runtime.resource_kinds),
            };
            Some(wire::Node {
                id: agent.id.to_string(),
                name: agent.name.to_string(),
                connected: agent.connection.is_some(),
                capabilities: Some(capabilities),
            })
        };
        self.access.policy().agents().filter_map(node).collect()
    }

    pub(super) async fn call_node(&self, call: wire::CallNode) -> Result<HostReply> {
        let agent = self.agent(&call.node)?;
        let task = call.task.unwrap_or_default();
        Ok(match self.nodes.call(agent, self.module, task, self.caller.user()).await {
            Ok(output) => HostReply { output, ..HostReply::default() },
            Err(problem) => HostReply { problem: Some(problem), ..HostReply::default() },
        })
    }

    pub(super) async fn queue_job(&self, call: wire::QueueJob) -> Result<wire::Job> {
        let order = JobOrder {
            module: self.module.clone(),
            permission: self.key(&call.permission)?,
            object: self.own_object(&call.object)?,
            action: parse(&call.action)?,
            expires_at: self
                .control
                .now()
                .saturating_add_micros(i64::from(call.expires_in_seconds) * 1_000_000),
        };
        let agent = self.agent(&call.node)?.id;
        let mut meta = self.meta.clone();
        if !call.idempotency_key.is_empty() {
            let hash = |text: String| Hash::new(Sha256::digest(text).into());
            let key = hash(format!("{} {}", self.module, call.idempotency_key)).to_string();
            meta.idempotency = Some((key, hash(format!("{agent} {} {}", order.object, order.action))));
        }
        let receipt = self
            .control
            .submit(Request::new(self.caller.clone(), QueueJob { agent, order }.into(), meta))
            .await?;
        let policy = self.control.wait_for_version(receipt.last).await?;
        let job = policy
            .agent(agent)
            .and_then(|agent| agent.jobs.iter().find(|job| Some(job.id.as_uuid()) == receipt.created));
        job.map(|job| describe(job)).ok_or_else(|| {
            ModuleError::new(Code::InvalidState, "the job has ended, and only the history has it")
        })
    }

    pub(super) fn list_jobs(&self, object: &str) -> Result<Vec<wire::Job>> {
        let policy = self.access.policy();
        let Some(object) = policy.object(self.own_object(object)?) else { return Ok(Vec::new()) };
        let has =
            |key: &PermissionKey| self.access.require(&self.caller, key, Scope::Object(object.id)).is_ok();
        let sees_all =
            policy.object_type(object.object_type.as_str()).is_some_and(|known| has(&known.definition.read));
        let jobs = policy.agents().flat_map(|agent| &agent.jobs).filter(|job| job.order.object == object.id);
        Ok(jobs.filter(|job| sees_all || has(&job.order.permission)).map(|job| describe(job)).collect())
    }

    fn agent(&self, id: &str) -> Result<&Agent> {
        self.access
            .policy()
            .agent(parse(id)?)
            .ok_or_else(|| ModuleError::new(codes::NODE_REMOVED, "the node was removed"))
    }
}

fn describe(job: &Job) -> wire::Job {
    wire::Job {
        id: job.id.to_string(),
        action: job.order.action.to_string(),
        state: job.state.as_str().to_owned(),
        detail: job.detail.clone(),
        queued_at: job.queued_at.to_string(),
        expires_at: job.order.expires_at.to_string(),
    }
}
