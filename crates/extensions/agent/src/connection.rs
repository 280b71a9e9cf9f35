//! Keeps a connection to one of the servers, and passes on the work that comes over it.

use crate::{
    identity::{Identity, is_rotating},
    jobs::Jobs,
    rpc::{answered, explained},
    runtimes::{self, Runtimes},
    state::StateFolder,
};
use anyhow::{Context, Result};
use charter_agent_protocol::{Assignment, CallResult, Client, HEARTBEAT_EVERY, Heartbeat, SILENCE_MAX};
use charter_backoff::Backoff;
use charter_module_protocol::Problem;
use std::{convert::Infallible, sync::Arc, time::Duration};
use tokio::{
    task::JoinSet,
    time::{Instant, interval, sleep, timeout},
};
use tokio_stream::{StreamExt, wrappers::IntervalStream};
use uuid::Uuid;

/// The pause between attempts doubles from the first to the longest.
const FIRST_PAUSE: Duration = Duration::from_millis(100);
const LONGEST_PAUSE: Duration = Duration::from_secs(5);

pub(crate) struct Agent {
    pub(crate) state: StateFolder,
    /// If there are none, those of the enrollment are used.
    pub(crate) servers: Vec<String>,
    pub(crate) process: Uuid,
    pub(crate) runtimes: Arc<Runtimes>,
    pub(crate) jobs: Arc<Jobs>,
}

impl Agent {
    /// Tries the servers in turn. It never gives up: even a revoked node can be enrolled again while its games run.
    pub(crate) async fn stay_connected(&self) -> Infallible {
        let mut attempt = 0;
        let mut backoff = Backoff::new(FIRST_PAUSE, LONGEST_PAUSE);
        loop {
            let began = Instant::now();
            let result = self.attempt(attempt).await;
            if result.is_ok() || began.elapsed() > LONGEST_PAUSE {
                backoff.reset();
            }
            match result {
                Ok(()) => tracing::info!("the node has a new key"),
                Err(error) => {
                    tracing::warn!("not connected: {error:#}");
                    attempt += 1;
                }
            }
            // The pauses of a fleet differ, so that it does not come back all at once.
            sleep(backoff.next_random_pause()).await;
        }
    }

    /// Succeeds after a rotation, which needs a new connection.
    async fn attempt(&self, attempt: usize) -> Result<()> {
        let identity = Identity::read(&self.state)?;
        let servers = if self.servers.is_empty() { &identity.servers } else { &self.servers };
        let server = servers.get(attempt % servers.len().max(1)).context("no server is configured")?.clone();
        let served = async {
            let client = identity.connect(&server).await?;
            if !is_rotating(&self.state)? {
                self.work_until_rotation(&server, client.clone()).await?;
            }
            identity.rotate(&self.state, client).await
        };
        served.await.context(server)
    }

    async fn work_until_rotation(&self, server: &str, mut client: Client) -> Result<()> {
        let process = self.process;
        let runtimes = Arc::clone(&self.runtimes);
        let heartbeats = IntervalStream::new(interval(HEARTBEAT_EVERY)).map(move |_| Heartbeat {
            process: process.to_string(),
            version: env!("CARGO_PKG_VERSION").to_owned(),
            runtimes: runtimes.capabilities(),
        });
        let mut stream = answered(client.attach(heartbeats)).await.map_err(explained)?;
        let mut calls = JoinSet::new();
        let mut is_first = true;
        loop {
            let message =
                timeout(SILENCE_MAX, stream.message()).await.ok().context("the server is silent")?;
            let work = message.map_err(explained)?.context("the server closed the connection")?;
            if std::mem::take(&mut is_first) {
                tracing::info!(server, "connected");
            }
            if work.rotate {
                return Ok(());
            }
            for job in work.jobs {
                self.jobs.take(&client, job).await;
            }
            while calls.try_join_next().is_some() {}
            if let Some(call) = work.call {
                calls.spawn(answer(Arc::clone(&self.runtimes), client.clone(), call));
            }
        }
    }
}

async fn answer(runtimes: Arc<Runtimes>, mut client: Client, call: Assignment) {
    let result = match runtimes.client(&call.runtime) {
        None => {
            Problem::new(503, "node_unavailable", "the node's runtime is not running, so nothing was done")
                .into()
        }
        Some(runtime) => {
            runtimes::run(runtime, call.task.unwrap_or_default(), drop).await.unwrap_or_else(|| {
                Problem::new(502, "node_failed", "the node's runtime did not answer; it may have acted")
                    .into()
            })
        }
    };
    if let Err(status) = client.answer(CallResult { call: call.id, result: Some(result) }).await {
        tracing::warn!("the result of a call was not delivered: {}", explained(status));
    }
}
