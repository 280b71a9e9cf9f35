//! What all events of a node share.

use crate::{
    cluster::{
        lease::Lease,
        members::Members,
        protocol::{Identity, PeerMessage, SendError},
    },
    event::{CALL_DEPTH_MAX, Output, SocketId},
    faults::Faults,
    node_metrics::Metrics,
    open_sockets::OpenSockets,
    options::Options,
    permissions::Permissions,
    version_watcher::VersionWatcher,
};
use charter_deploy_bucket::{App, NodeId};
use futures_util::future::join_all;
use serde::de::DeserializeOwned;
use std::{collections::HashMap, time::Duration};
use tokio::sync::Semaphore;

/// How many actors run at once, at each depth of calls. Each takes one of tokio's 512 blocking threads. If depths
/// shared a limit, callers could take all of it and wait for ever.
pub(crate) const RUNS_MAX: [usize; CALL_DEPTH_MAX + 1] = [160, 96, 48, 32, 24, 24, 24, 24, 24];
const DELIVERY_TIMEOUT: Duration = Duration::from_secs(5);

pub(crate) struct NodeState {
    pub(crate) options: Options,
    pub(crate) app: App,
    pub(crate) version_watcher: VersionWatcher,
    pub(crate) identity: Identity,
    pub(crate) lease: Lease,
    pub(crate) members: Members,
    pub(crate) permissions: Permissions,
    pub(crate) sockets: OpenSockets,
    pub(crate) runs: [Semaphore; CALL_DEPTH_MAX + 1],
    pub(crate) metrics: Metrics,
    pub(crate) faults: Faults,
}

impl NodeState {
    pub(crate) async fn send<Answer: DeserializeOwned>(
        &self,
        to: &NodeId,
        message: &PeerMessage,
        timeout: Duration,
    ) -> Result<Answer, SendError> {
        let answer = self.identity.send(&self.lease, &self.members, to, message, timeout).await;
        if answer.is_err() {
            self.members.doubt(to);
        }
        answer
    }

    /// Hands outputs to the nodes of their sockets. Returns the sockets that are closed, or may have missed one.
    pub(crate) async fn deliver(&self, outputs: Vec<(SocketId, Output)>) -> Vec<SocketId> {
        let mut by_home: HashMap<NodeId, Vec<_>> = HashMap::new();
        for (socket, output) in outputs {
            by_home.entry(socket.home.clone()).or_default().push((socket, output));
        }
        let deliveries = by_home.into_iter().map(|(home, outputs)| async move {
            if self.lease.id().as_ref() == Some(&home) {
                return self.sockets.deliver(outputs);
            }
            let all = outputs.iter().map(|(socket, _)| socket.clone()).collect();
            match self.send(&home, &PeerMessage::Outputs(outputs), DELIVERY_TIMEOUT).await {
                Ok(gone) => gone,
                Err(SendError::NotSent(error) | SendError::Unknown(error)) => {
                    tracing::warn!("the sockets of node {home} are given up: {error:#}");
                    all
                }
            }
        });
        join_all(deliveries).await.concat()
    }
}
