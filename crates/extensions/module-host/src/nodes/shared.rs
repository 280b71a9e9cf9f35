//! The state that the parts of this crate share, and the check of an agent's certificate.

use crate::{
    nodes::authorities::{Authorities, AuthorityCache},
    peers::Peers,
};
use charter_agent_protocol::Assignment;
use charter_commands::{AgentReport, Class, Code, Command, ReportAgent};
use charter_control::{CommandError, ControlPlane, PermitPool, Request};
use charter_events::{AgentId, Hash, UserId};
use charter_module_protocol::TaskResult;
use charter_policy::{Agent, CertificateFault, Policy};
use governor::DefaultKeyedRateLimiter;
use sha2::{Digest, Sha256};
use std::{
    collections::HashMap,
    io,
    net::SocketAddr,
    sync::{Arc, OnceLock},
};
use tokio::sync::{Mutex, mpsc, oneshot};
use tokio_util::{sync::CancellationToken, task::TaskTracker};
use tonic::Status;
use uuid::Uuid;

pub(crate) struct NodesState {
    pub(crate) control: ControlPlane,
    pub(crate) peers: Arc<Peers>,
    pub(crate) authorities: AuthorityCache,
    pub(crate) address: OnceLock<SocketAddr>,
    /// The connections that this server holds, by their id in the log.
    pub(crate) sessions: Mutex<HashMap<Uuid, SessionHandle>>,
    /// Each connection is two events, so an agent must not be able to repeat them without limit.
    pub(crate) connection_rate: DefaultKeyedRateLimiter<AgentId>,
    pub(crate) stop: CancellationToken,
    pub(crate) tasks: TaskTracker,
}

/// How calls reach one connection. Dropping it notifies their callers that no result will come.
pub(crate) struct SessionHandle {
    pub(crate) agent: AgentId,
    pub(crate) calls: mpsc::Sender<Assignment>,
    /// One for each call that waits, so that no user takes all of them.
    pub(crate) permits: PermitPool,
    pub(crate) waiting: HashMap<String, oneshot::Sender<TaskResult>>,
}

/// A client certificate that the log knows. It may have ended since.
#[derive(Clone, Copy)]
pub(crate) struct Identity {
    pub(crate) agent: AgentId,
    pub(crate) fingerprint: Hash,
}

impl NodesState {
    pub(crate) async fn authorities(&self) -> io::Result<Arc<Authorities>> {
        self.authorities.get(&self.control).await
    }

    pub(crate) fn authenticate<'p>(
        &self,
        policy: &'p Policy,
        identity: Identity,
    ) -> Result<&'p Agent, Status> {
        // Without the database, a revocation would go unnoticed.
        if self.control.is_store_failing() {
            return Err(unavailable());
        }
        let agent = policy.agent(identity.agent).ok_or_else(|| refused(CertificateFault::Unknown))?;
        agent.authenticate(identity.fingerprint, self.control.now()).map_err(refused)?;
        Ok(agent)
    }

    /// Returns the policy with all that other servers have written.
    pub(crate) async fn newest_policy(&self) -> Result<Arc<Policy>, Status> {
        if self.control.sync().await { Ok(self.control.policy()) } else { Err(unavailable()) }
    }

    pub(crate) async fn report(
        &self,
        Identity { agent, fingerprint }: Identity,
        report: AgentReport,
    ) -> Result<(), Status> {
        self.submit(ReportAgent { agent, fingerprint, report }).await
    }

    pub(crate) async fn submit(&self, command: impl Into<Command>) -> Result<(), Status> {
        self.submit_request(Request::by_system(command)).await
    }

    /// What changes nothing on this server's policy stays out of the writer's queue, which a node could fill otherwise.
    pub(crate) async fn submit_request(&self, request: Request) -> Result<(), Status> {
        let submitted = async {
            if !self.control.dry_run(&request).map_err(CommandError::Refused)?.events.is_empty() {
                self.control.submit(request).await?;
            }
            Ok(())
        };
        submitted.await.map_err(|error| match error {
            CommandError::Refused(refusal) if refusal.code == Code::InvalidCredential => {
                Status::unauthenticated(refusal.detail)
            }
            CommandError::Refused(refusal) if refusal.code.class() == Class::NotFound => {
                Status::not_found(refusal.detail)
            }
            CommandError::Refused(refusal) => Status::failed_precondition(refusal.detail),
            error => failed(error),
        })
    }
}

pub(crate) fn sha256(bytes: &[u8]) -> Hash {
    Hash::new(Sha256::digest(bytes).into())
}

/// Returns what stands for a user on one node. Two nodes can't tell that they serve the same user.
pub(crate) fn pseudonym(agent: AgentId, user: Option<UserId>) -> String {
    user.map(|user| sha256(format!("pseudonym {agent} {user}").as_bytes()).to_string()).unwrap_or_default()
}

pub(crate) fn refused(fault: CertificateFault) -> Status {
    Status::unauthenticated(fault.to_string())
}

fn unavailable() -> Status {
    Status::unavailable("the server can't serve agents now")
}

/// Logs a cause that a node must not learn.
pub(crate) fn failed(error: impl std::fmt::Display) -> Status {
    tracing::warn!(%error, "an agent can't be served");
    unavailable()
}

pub(crate) fn count_refusal(reason: &'static str) {
    metrics::counter!("charter_agent_refusals_total", "reason" => reason).increment(1);
}
