//! The other nodes. A node is alive while it has a heartbeat in the bucket. Any node deletes one that has not changed
//! for the length of its lease.

use super::lease::Lease;
use crate::sync::lock;
use charter_deploy_bucket::{App, Error, Heartbeat, NodeId};
use std::{
    collections::HashMap,
    sync::{Arc, Mutex, OnceLock},
    time::{Duration, Instant},
};

const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);

pub(crate) struct Members {
    app: App,
    known: Mutex<HashMap<NodeId, Arc<Member>>>,
    /// The last beat of each node, and when it was first seen.
    beats: Mutex<HashMap<NodeId, (u64, Instant)>>,
}

pub(crate) struct Member {
    pub(crate) peer: charter_deploy_bucket::Peer,
    client: OnceLock<reqwest::Client>,
}

impl Member {
    /// Returns a client that trusts only this node's certificate.
    pub(crate) fn client(&self) -> reqwest::Result<&reqwest::Client> {
        if let Some(client) = self.client.get() {
            return Ok(client);
        }
        let client = reqwest::Client::builder()
            .tls_certs_only([reqwest::Certificate::from_pem(self.peer.certificate.as_bytes())?])
            .connect_timeout(CONNECT_TIMEOUT)
            .redirect(reqwest::redirect::Policy::none())
            .no_proxy()
            .build()?;
        Ok(self.client.get_or_init(|| client))
    }
}

impl Members {
    pub(crate) fn new(app: App) -> Self {
        Self { app, known: Mutex::default(), beats: Mutex::default() }
    }

    /// Returns a node that was alive a moment ago. `None` is certain: its lease is over.
    pub(crate) async fn find(&self, node: &NodeId) -> Result<Option<Arc<Member>>, Error> {
        if let Some(member) = lock(&self.known).get(node) {
            return Ok(Some(Arc::clone(member)));
        }
        let Some(heartbeat) = self.app.heartbeat(node).await? else { return Ok(None) };
        let member = Arc::new(Member { peer: heartbeat.peer, client: OnceLock::new() });
        lock(&self.known).insert(node.clone(), Arc::clone(&member));
        Ok(Some(member))
    }

    /// Makes the next [`Members::find`] ask the bucket.
    pub(crate) fn doubt(&self, node: &NodeId) {
        lock(&self.known).remove(node);
    }

    /// Reads all heartbeats, and deletes those whose lease is over.
    pub(crate) async fn review(&self, lease: &Lease) -> Result<(), Error> {
        let own = lease.id();
        let began = Instant::now();
        let heartbeats = self.app.heartbeats().await?;
        let exists = |node: &NodeId| heartbeats.iter().any(|(id, ..)| id == node);
        lock(&self.known).retain(|node, _| exists(node));
        lock(&self.beats).retain(|node, _| exists(node));
        for (node, heartbeat, _) in &heartbeats {
            let is_lost = own.as_ref().is_some_and(|own| lease.has_lost(node, heartbeat, own));
            if is_lost || self.has_expired(node, heartbeat, began) {
                tracing::warn!(
                    "a lease of node {} is over, so its actors are free",
                    heartbeat.name.escape_debug()
                );
                self.app.bucket().delete(&self.app.heartbeat_key(node)).await?;
                self.doubt(node);
            }
        }
        Ok(())
    }

    fn has_expired(&self, node: &NodeId, heartbeat: &Heartbeat, read_began: Instant) -> bool {
        let mut beats = lock(&self.beats);
        match beats.get(node) {
            Some((beat, first_seen)) if *beat == heartbeat.beat => {
                read_began.saturating_duration_since(*first_seen)
                    >= Duration::from_millis(heartbeat.lease_milliseconds)
            }
            _ => {
                beats.insert(node.clone(), (heartbeat.beat, Instant::now()));
                false
            }
        }
    }
}
