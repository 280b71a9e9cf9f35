//! One connection of an agent, from its first heartbeat to the record of its end.

use crate::nodes::shared::{Identity, NodesState, SessionHandle, count_refusal, failed, pseudonym};
use charter_agent_protocol::{Assignment, HEARTBEAT_EVERY, Heartbeat, SILENCE_MAX, Work};
use charter_commands::{AgentReport, DisconnectAgent};
use charter_control::PermitPool;
use charter_events::{AgentConnection, AgentDisconnected, AgentRuntime, InvalidName, Timestamp};
use charter_module_protocol::{Capabilities, Task};
use charter_policy::JobState;
use std::{
    collections::{HashMap, HashSet},
    convert::Infallible,
    sync::Arc,
    time::Duration,
};
use tokio::{
    sync::mpsc,
    time::{Instant, sleep, timeout},
};
use tonic::{Status, Streaming};
use uuid::Uuid;

/// The most calls that wait for one node. A node that hangs must not hold up all calls of a module.
const CALLS_MAX: usize = 16;
/// However fast the log grows, a connection looks at it only this often.
const LOOK_EVERY: Duration = Duration::from_millis(50);

/// Starts a session, and returns its messages. The last one says why it ended.
pub(crate) fn start(
    shared: &Arc<NodesState>,
    identity: Identity,
    heartbeats: Streaming<Heartbeat>,
) -> mpsc::Receiver<Result<Work, Status>> {
    let (outbox, messages) = mpsc::channel(2);
    shared
        .tasks
        .spawn(Session { shared: Arc::clone(shared), identity, id: Uuid::now_v7(), outbox }.run(heartbeats));
    messages
}

struct Session {
    shared: Arc<NodesState>,
    identity: Identity,
    id: Uuid,
    outbox: mpsc::Sender<Result<Work, Status>>,
}

impl Session {
    async fn run(self, mut heartbeats: Streaming<Heartbeat>) {
        let shared = &self.shared;
        let agent = self.identity.agent;
        let (calls, queued_calls) = mpsc::channel(CALLS_MAX);
        // Housekeeping ends a recorded connection that has no handle, so the handle comes first.
        let handle =
            SessionHandle { agent, calls, permits: PermitPool::new(CALLS_MAX), waiting: HashMap::new() };
        shared.sessions.lock().await.insert(self.id, handle);
        let mut last_seen = shared.control.now();
        let served = async {
            let first = next_heartbeat(&mut heartbeats).await?;
            self.record_connection(&first).await?;
            tokio::try_join!(self.listen(heartbeats, first, &mut last_seen), self.send_work(queued_calls))
        };
        let end = match shared.stop.run_until_cancelled(served).await {
            Some(Err(status)) => status,
            None => Status::unavailable("its server stopped"),
        };
        let disconnected =
            AgentDisconnected { agent, cause: end.message().to_owned(), last_seen: Some(last_seen) };
        let is_notified = self.outbox.try_send(Err(end)).is_ok();
        tracing::info!(%agent, cause = disconnected.cause, is_notified, "the connection of an agent ended");
        if shared.submit(DisconnectAgent { connection: self.id, disconnected }).await.is_err() {
            tracing::debug!(%agent, "housekeeping will record that");
        }
        shared.sessions.lock().await.remove(&self.id);
    }

    async fn record_connection(&self, heartbeat: &Heartbeat) -> Result<(), Status> {
        let invalid =
            |error: InvalidName| Status::invalid_argument(format!("the heartbeat is invalid: {error}"));
        // One faulty runtime must not keep the others out.
        let (valid, faulty): (Vec<_>, Vec<_>) =
            heartbeat.runtimes.iter().map(|(name, given)| runtime(name, given)).partition(Result::is_ok);
        if let Some(Err(error)) = faulty.first() {
            tracing::warn!(agent = %self.identity.agent, %error, "a runtime is left out");
        }
        let mut runtimes: Vec<_> = valid.into_iter().flatten().collect();
        runtimes.sort_by(|one, other| one.name.cmp(&other.name));
        let process =
            heartbeat.process.parse().map_err(|_| Status::invalid_argument("`process` is not a UUID"))?;
        let policy = self.shared.control.policy();
        let other = self.shared.authenticate(&policy, self.identity)?.connection.as_ref();
        // The attempts of a second process are refused below, and must not use up those of the first.
        if other.is_none_or(|other| other.process == process)
            && self.shared.connection_rate.check_key(&self.identity.agent).is_err()
        {
            count_refusal("rate");
            return Err(Status::resource_exhausted("the node connects too often"));
        }
        let connection = AgentConnection {
            id: self.id,
            process,
            host: self.shared.peers.this_server().await.map_err(failed)?,
        };
        let version = heartbeat.version.parse().map_err(invalid)?;
        self.shared.report(self.identity, AgentReport::Connected(connection, version, runtimes)).await
    }

    async fn listen(
        &self,
        mut heartbeats: Streaming<Heartbeat>,
        first: Heartbeat,
        last_seen: &mut Timestamp,
    ) -> Result<Infallible, Status> {
        while next_heartbeat(&mut heartbeats).await? == first {
            *last_seen = self.shared.control.now();
        }
        Err(Status::aborted("its runtimes changed"))
    }

    async fn send_work(&self, mut calls: mpsc::Receiver<Assignment>) -> Result<Infallible, Status> {
        let mut versions = self.shared.control.versions();
        let mut sent = Work::default();
        let mut due = Instant::now();
        let mut call = None;
        loop {
            versions.mark_unchanged();
            let work = self.work()?;
            if call.is_some() || work != sent || due <= Instant::now() {
                (sent, due) = (work.clone(), Instant::now() + HEARTBEAT_EVERY);
                let sending = self.outbox.send_timeout(Ok(Work { call, ..work }), SILENCE_MAX);
                sending.await.map_err(|_| Status::aborted("it stopped reading"))?;
            }
            let changed = async {
                sleep(LOOK_EVERY).await;
                versions.changed().await
            };
            call = tokio::select! {
                Some(call) = calls.recv() => Some(call),
                _ = tokio::time::timeout_at(due, changed) => None,
            };
        }
    }

    /// This is all that a node learns of the policy.
    fn work(&self) -> Result<Work, Status> {
        let policy = self.shared.control.policy();
        let agent = self.shared.authenticate(&policy, self.identity)?;
        if agent.connection.as_ref().is_none_or(|connection| connection.id != self.id) {
            return Err(Status::aborted("the connection was replaced"));
        }
        let mut objects = HashSet::new();
        let jobs = agent.open_jobs().filter(|job| objects.insert(job.order.object)).map(|job| Assignment {
            id: job.id.to_string(),
            runtime: job.order.module.to_string(),
            task: Some(Task {
                pseudonym: pseudonym(agent.id, job.requested_by),
                ..Task::new(job.order.action.as_str(), &job.order.object.to_string())
            }),
            claimed: job.state != JobState::Queued,
        });
        let rotate =
            agent.credential.as_ref().is_some_and(|held| held.is_rotation_due(self.shared.control.now()));
        Ok(Work { jobs: jobs.collect(), call: None, rotate })
    }
}

async fn next_heartbeat(heartbeats: &mut Streaming<Heartbeat>) -> Result<Heartbeat, Status> {
    match timeout(SILENCE_MAX, heartbeats.message()).await {
        Ok(Ok(Some(heartbeat))) => Ok(heartbeat),
        Ok(_) => Err(Status::aborted("the connection was closed")),
        Err(_) => Err(Status::aborted("it sent no heartbeat")),
    }
}

fn runtime(name: &str, given: &Capabilities) -> Result<AgentRuntime, InvalidName> {
    let names = |list: &[String]| list.iter().map(|name| name.parse()).collect::<Result<_, InvalidName>>();
    Ok(AgentRuntime {
        name: name.parse()?,
        version: given.version.parse()?,
        server_types: names(&given.server_types)?,
        resource_kinds: names(&given.resource_kinds)?,
    })
}
