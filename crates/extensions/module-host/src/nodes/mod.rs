//! The server's end of agents: enrolls them, holds their connections, and hands them jobs and calls. Credentials,
//! connections and jobs are in the log, so any server can take any agent. Must not know modules or HTTP routes.

mod authorities;
mod calls;
mod certificates;
mod housekeeping;
mod listener;
mod service;
mod session;
mod shared;

use self::shared::{NodesState, pseudonym, sha256};
use crate::{
    codes::{self, Code},
    peers::Peers,
};
use charter_agent_protocol::{Assignment, Token, relay_server::RelayServer};
use charter_control::{ControlPlane, PeriodicWork, SecretText, Shared};
use charter_events::{Hash, Namespace, UserId};
use charter_module_protocol::{Problem, Task};
use charter_policy::Agent;
use governor::{Quota, RateLimiter};
use std::{
    io,
    net::SocketAddr,
    num::NonZeroU32,
    sync::{Arc, OnceLock},
};
use tokio::{net::TcpSocket, sync::Mutex};
use tokio_util::{sync::CancellationToken, task::TaskTracker};
use tonic::service::Routes;
use uuid::Uuid;

const CONNECTION_RATE: Quota =
    Quota::per_minute(NonZeroU32::new(2).unwrap()).allow_burst(NonZeroU32::new(30).unwrap());
/// All agents connect at once after a restart.
const BACKLOG: u32 = 2_048;
const TASK_BYTES_MAX: usize = 2 * 1024 * 1024;

/// The nodes, as one server sees them.
#[derive(Clone)]
pub struct Nodes(Shared<Arc<NodesState>>);

impl Nodes {
    /// Creates the use cases. No agent can connect before [`Nodes::start`].
    pub(crate) fn new(control: ControlPlane, peers: Arc<Peers>) -> Self {
        Self(Shared::new(Arc::new(NodesState {
            control,
            peers,
            authorities: authorities::AuthorityCache::default(),
            address: OnceLock::new(),
            sessions: Mutex::default(),
            connection_rate: RateLimiter::keyed(CONNECTION_RATE),
            stop: CancellationToken::new(),
            tasks: TaskTracker::new(),
        })))
    }

    /// Returns what other servers need to reach the agents of this one.
    pub(crate) fn peer_routes(&self) -> Routes {
        Routes::new(RelayServer::from_arc(Arc::clone(&self.0)))
    }

    /// Starts the housekeeping, and accepts agents if there is an address.
    pub async fn start(&self, address: Option<SocketAddr>) -> io::Result<()> {
        let NodesState { tasks, stop, .. } = &**self.0;
        if let Some(address) = address {
            let socket = if address.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
            socket.set_reuseaddr(true)?;
            socket.bind(address)?;
            let bound = socket.local_addr()?;
            // A key that can't be used ends the start, and not each connection.
            self.0.authorities().await?;
            self.0.address.get_or_init(|| bound);
            tasks.spawn(
                stop.clone()
                    .run_until_cancelled_owned(listener::run(Arc::clone(&self.0), socket.listen(BACKLOG)?)),
            );
        }
        tasks.spawn(housekeeping::Housekeeping(Arc::clone(&self.0)).repeat_until(stop.clone()));
        Ok(())
    }

    /// Closes the connections of this server, and records that. Call it before the control plane shuts down.
    pub async fn stop(&self) {
        self.0.stop.cancel();
        self.0.tasks.close();
        self.0.tasks.wait().await;
    }

    /// Returns where this server accepts agents.
    pub fn address(&self) -> Option<SocketAddr> {
        self.0.address.get().copied()
    }

    /// Creates a bootstrap token. It works once a command has recorded its hash.
    pub async fn new_token(&self) -> io::Result<(SecretText, Hash)> {
        let mut token =
            Token { secret: [0; 32], authority: self.0.authorities().await?.current.public_key() };
        getrandom::fill(&mut token.secret).map_err(io::Error::other)?;
        Ok((token.expose().into(), sha256(&token.secret)))
    }

    /// Has a runtime do a task now, and returns its output. It uses the user's share of the node's calls.
    pub async fn call(
        &self,
        agent: &Agent,
        runtime: &Namespace,
        task: Task,
        user: Option<UserId>,
    ) -> Result<Vec<u8>, Problem> {
        if prost::Message::encoded_len(&task) > TASK_BYTES_MAX {
            return Err(codes::problem(Code::LimitExceeded, "a task has at most 2 MiB"));
        }
        let call = Assignment {
            id: Uuid::new_v4().to_string(),
            runtime: runtime.to_string(),
            task: Some(Task { pseudonym: pseudonym(agent.id, user), ..task }),
            claimed: false,
        };
        let result =
            calls::send(&self.0, agent.connection.as_ref().ok_or_else(calls::offline)?, call, user).await?;
        match result.problem {
            None => Ok(result.output),
            Some(problem @ Problem { status: 404 | 409 | 422 | 500..=503, .. }) => Err(problem),
            // A node has no say in who is signed in, or allowed.
            Some(problem) => Err(codes::problem(codes::NODE_FAILED, problem.detail)),
        }
    }
}
