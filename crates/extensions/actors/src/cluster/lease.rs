//! This node's lease. Its actors are its own while the lease lasts.
//!
//! The node counts from the start of its last write, and others from their first sight of that write. So the node
//! gives up before any other takes over, and no two clocks have to agree. A lease that lapsed never resumes.

use crate::{
    sync::{lock, within},
    version_watcher::Status,
};
use charter_deploy_bucket::{App, Error, Heartbeat, NodeId, Peer};
use std::{
    sync::Mutex,
    time::{Duration, Instant},
};

pub(crate) struct Lease {
    app: App,
    name: String,
    peer: Peer,
    duration: Duration,
    held: Mutex<Option<Held>>,
    /// Is locked while a heartbeat is written.
    writing: tokio::sync::Mutex<()>,
}

#[derive(Clone)]
struct Held {
    id: NodeId,
    beat: u64,
    until: Instant,
}

impl Lease {
    pub(crate) fn new(app: App, name: String, peer: Peer, duration: Duration) -> Self {
        Self { app, name, peer, duration, held: Mutex::default(), writing: tokio::sync::Mutex::default() }
    }

    /// Returns the id of the lease, while it lasts.
    pub(crate) fn id(&self) -> Option<NodeId> {
        self.lasting().map(|held| held.id)
    }

    fn lasting(&self) -> Option<Held> {
        lock(&self.held).clone().filter(|held| Instant::now() < held.until)
    }

    /// Writes a heartbeat. Only one task may call this.
    pub(crate) async fn renew(&self, status: &Status) -> Result<(), Error> {
        let _writing = self.writing.lock().await;
        let before = self.lasting();
        let began = Instant::now();
        let (id, beat) = match &before {
            Some(held) => (held.id.clone(), held.beat + 1),
            None => (random_bytes().map_err(|error| Error::Unavailable(error.to_string()))?.into(), 1),
        };
        let current = status.running.as_ref().map(|running| &running.current);
        let heartbeat = Heartbeat {
            name: self.name.clone(),
            beat,
            lease_milliseconds: self.duration.as_millis().try_into().unwrap_or(u64::MAX),
            version: current.map(|current| current.version.clone()),
            sequence: current.map_or(0, |current| current.sequence),
            problem: status.problem.clone(),
            refused: status.refused.clone(),
            peer: self.peer.clone(),
        };
        let bytes = serde_json::to_vec(&heartbeat).map_err(|error| Error::Invalid(error.to_string()))?;
        // A write that fails may still land, and others would take the next one with this number for the same.
        if let Some(held) = lock(&self.held).as_mut() {
            held.beat = beat;
        }
        within(self.duration / 3, self.app.bucket().put(&self.app.heartbeat_key(&id), bytes.into())).await?;
        let mut held = lock(&self.held);
        if before.is_none_or(|before| Instant::now() < before.until) {
            // The margin is for clocks that run at different speeds.
            *held = Some(Held { id, beat, until: began + self.duration * 9 / 10 });
        }
        Ok(())
    }

    /// Waits for the heartbeat that is being written, and lets no other begin while the result is kept. A write that is
    /// cancelled may still land, and after [`Lease::end`] it would bring the lease back.
    pub(crate) async fn pause(&self) -> tokio::sync::MutexGuard<'_, ()> {
        self.writing.lock().await
    }

    /// Hands all actors to the other nodes at once.
    pub(crate) async fn end(&self) -> Result<(), Error> {
        let Some(held) = lock(&self.held).take() else { return Ok(()) };
        within(self.duration / 3, self.app.bucket().delete(&self.app.heartbeat_key(&held.id))).await
    }

    /// Returns whether a heartbeat is one of a lease that this process has lost.
    pub(crate) fn has_lost(&self, id: &NodeId, heartbeat: &Heartbeat, own: &NodeId) -> bool {
        id != own && heartbeat.peer == self.peer && self.id().as_ref() == Some(own)
    }
}

pub(crate) fn random_bytes<const N: usize>() -> Result<[u8; N], getrandom::Error> {
    let mut bytes = [0; N];
    getrandom::fill(&mut bytes).map(|()| bytes)
}
