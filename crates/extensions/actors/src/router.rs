//! Brings an event to its actor, here or on another node. It repeats an attempt only if that certainly did not run.

use crate::{
    actor::mailboxes::Mailboxes,
    cluster::protocol::{PeerMessage, SendError},
    event::{Address, Dispatch, Event, Handled, Refusal, Reply},
    node_state::NodeState,
    sync::lock,
};
use charter_deploy_bucket::NodeId;
use futures_util::FutureExt;
use std::{
    collections::HashMap,
    sync::{Arc, Mutex, Weak},
    time::Duration,
};
use tokio::time::{Instant, sleep, timeout};
use tokio_util::sync::CancellationToken;

const REMEMBERED_OWNERS_MAX: usize = 50_000;
/// Finding an actor that has just moved takes this many attempts. After them, its owner is dead or unreachable.
const QUICK_ATTEMPTS: usize = 4;
/// How long a node may take to apply a version before it hands an actor to a node that has.
const CATCH_UP_TIME_MAX: Duration = Duration::from_secs(5);

pub(crate) struct Router {
    pub(crate) node_state: Arc<NodeState>,
    pub(crate) mailboxes: Arc<Mailboxes>,
    /// Where actors were last found. It only saves a read of the bucket.
    owners: Mutex<HashMap<Address, NodeId>>,
}

impl Router {
    pub(crate) fn new(node_state: Arc<NodeState>, stop: CancellationToken) -> Arc<Self> {
        Arc::new_cyclic(|router: &Weak<Self>| {
            let router = Weak::clone(router);
            let dispatch: Dispatch = Arc::new(move |event| {
                let router = router.upgrade();
                async move {
                    match router {
                        Some(router) => router.dispatch(event).await,
                        None => Refusal::Unavailable.into(),
                    }
                }
                .boxed()
            });
            Self {
                mailboxes: Mailboxes::new(Arc::clone(&node_state), dispatch, stop),
                node_state,
                owners: Mutex::default(),
            }
        })
    }

    /// How long one attempt may take: `on-init`, the event, and waiting for others.
    fn attempt_time_max(&self) -> Duration {
        self.node_state.options.event_timeout * 2 + Duration::from_secs(10)
    }

    /// Waits long enough for the lease of a dead owner to end.
    pub(crate) async fn dispatch(&self, event: Event) -> Reply {
        let event = Arc::new(event);
        let options = &self.node_state.options;
        let deadline = Instant::now() + options.lease + options.heartbeat * 3 + CATCH_UP_TIME_MAX;
        for attempt in 1.. {
            let owner = lock(&self.owners).get(&event.to).cloned();
            let handled = match owner {
                Some(owner) => self.forward(&owner, &event).await,
                None => self.post(Arc::clone(&event), None).await,
            };
            let left = deadline.saturating_duration_since(Instant::now());
            match handled {
                Handled::Replied(reply) => return reply,
                Handled::Elsewhere(owner) => self.remember(&event.to, owner),
                Handled::Behind(sequence)
                    if self.node_state.version_watcher.catch_up(sequence, left).await =>
                {
                    self.remember(&event.to, None);
                }
                Handled::Behind(_) => return Refusal::Behind.into(),
            }
            if left.is_zero() {
                break;
            }
            if attempt >= QUICK_ATTEMPTS {
                sleep(options.heartbeat / 8).await;
            }
        }
        tracing::warn!(actor = %event.to, "the actor's node can't be reached: check its --peer-address");
        Refusal::Unavailable.into()
    }

    /// Handles an event that another node has forwarded. It is never forwarded again.
    pub(crate) async fn accept(&self, event: Arc<Event>, sequence: u64) -> Handled {
        self.node_state.version_watcher.catch_up(sequence, CATCH_UP_TIME_MAX).await;
        self.post(event, Some(sequence)).await
    }

    pub(crate) async fn post(&self, event: Arc<Event>, forwarded_at: Option<u64>) -> Handled {
        let posted = timeout(self.attempt_time_max(), self.mailboxes.post(event, forwarded_at)).await;
        posted.unwrap_or_else(|_| Refusal::OutcomeUnknown.into())
    }

    async fn forward(&self, owner: &NodeId, event: &Arc<Event>) -> Handled {
        let Some(version) = self.node_state.version_watcher.take() else { return Handled::Behind(0) };
        let message = PeerMessage::Event(Arc::clone(event), version.current.sequence);
        // A machine that dies resets no connection, so only the end of its lease shows it.
        let lease_ends = async {
            loop {
                sleep(self.node_state.options.heartbeat).await;
                if matches!(self.node_state.members.find(owner).await, Ok(None)) {
                    break;
                }
            }
        };
        let sent = tokio::select! {
        sent = self.node_state.send(owner, &message, self.attempt_time_max() + CATCH_UP_TIME_MAX) => sent,
        () = lease_ends => Err(SendError::Unknown(anyhow::anyhow!("its lease is over"))),
        };
        match sent {
            Ok(handled) => handled,
            Err(SendError::NotSent(error)) => {
                tracing::debug!(actor = %event.to, "node {owner} can't be reached: {error:#}");
                Handled::Elsewhere(None)
            }
            Err(SendError::Unknown(error)) => {
                tracing::warn!(actor = %event.to, "node {owner} did not answer: {error:#}");
                self.remember(&event.to, None);
                Refusal::OutcomeUnknown.into()
            }
        }
    }

    fn remember(&self, actor: &Address, owner: Option<NodeId>) {
        let mut owners = lock(&self.owners);
        if owners.len() >= REMEMBERED_OWNERS_MAX {
            owners.clear();
        }
        match owner.filter(|owner| self.node_state.lease.id().as_ref() != Some(owner)) {
            Some(owner) => owners.insert(actor.clone(), owner),
            None => owners.remove(actor),
        };
    }
}
