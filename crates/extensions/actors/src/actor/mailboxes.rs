//! Each actor in memory has a task with a mailbox, so it gets one event at a time. An idle actor sleeps: its task ends,
//! and only its record remains.

use super::{
    handling::{Actor, Unconfirmed},
    writer::Receipt,
};
use crate::{
    event::{Address, Dispatch, Event, Handled, Kind, Refusal, Reply, now},
    node_state::NodeState,
    sync::lock,
};
use std::{
    collections::HashMap,
    sync::{Arc, Mutex},
    time::Duration,
};
use tokio::{
    sync::{
        Notify,
        mpsc::{self, error::TrySendError},
        oneshot,
    },
    time::sleep,
};
use tokio_util::sync::CancellationToken;

const WAITING_EVENTS_MAX: usize = 2_000;
/// How many actors beyond `--resident-actors` may be busy at once.
const EXTRA_MAILBOXES_MAX: usize = 4_000;
const IDLE_TIME_MAX: Duration = Duration::from_secs(60);

struct Job {
    event: Arc<Event>,
    forwarded_at: Option<u64>,
    reply: oneshot::Sender<Unconfirmed>,
}

pub(crate) struct Mailboxes {
    node_state: Arc<NodeState>,
    dispatch: Dispatch,
    open: Mutex<HashMap<Address, mpsc::Sender<Job>>>,
    /// Waiters are notified in order, so this wakes the actor that has been idle longest.
    crowded: Notify,
    stop: CancellationToken,
}

impl Mailboxes {
    pub(crate) fn new(node_state: Arc<NodeState>, dispatch: Dispatch, stop: CancellationToken) -> Arc<Self> {
        Arc::new(Self { node_state, dispatch, open: Mutex::default(), crowded: Notify::new(), stop })
    }

    /// Queues an event on this node. If the future is dropped before the event's turn, the event does not run.
    pub(crate) async fn post(self: &Arc<Self>, event: Arc<Event>, forwarded_at: Option<u64>) -> Handled {
        let (reply, handled) = oneshot::channel();
        if let Err(refusal) = self.enqueue(Job { event, forwarded_at, reply }) {
            return refusal.into();
        }
        match handled.await {
            Ok(unconfirmed) => unconfirmed.confirmed().await,
            Err(_) => Refusal::OutcomeUnknown.into(),
        }
    }

    fn enqueue(self: &Arc<Self>, mut job: Job) -> Result<(), Refusal> {
        let mut open = lock(&self.open);
        let address = job.event.to.clone();
        if let Some(mailbox) = open.get(&address) {
            match mailbox.try_send(job) {
                Ok(()) => return Ok(()),
                Err(TrySendError::Full(_)) => return Err(Refusal::Busy),
                // Its task has panicked.
                Err(TrySendError::Closed(returned)) => job = returned,
            }
        }
        if open.len() >= self.residents_max() + EXTRA_MAILBOXES_MAX || self.stop.is_cancelled() {
            return Err(Refusal::Busy);
        }
        let (mailbox, jobs) = mpsc::channel(WAITING_EVENTS_MAX);
        mailbox.try_send(job).map_err(|_| Refusal::Busy)?;
        open.insert(address.clone(), mailbox);
        tokio::spawn(self.stop.clone().run_until_cancelled_owned(Arc::clone(self).serve(address, jobs)));
        Ok(())
    }

    fn residents_max(&self) -> usize {
        self.node_state.options.resident_actors.into()
    }

    fn is_crowded(&self) -> bool {
        lock(&self.open).len() > self.residents_max()
    }

    async fn serve(self: Arc<Self>, address: Address, mut jobs: mpsc::Receiver<Job>) {
        let node_state = Arc::clone(&self.node_state);
        let dispatch = Arc::clone(&self.dispatch);
        let mut actor = Actor { node_state, dispatch, address, resident: None };
        loop {
            let mut is_sleepy = false;
            // A write may fail or find closed sockets, so the next own event is chosen again after it.
            let pending_write = actor.pending_write();
            tokio::select! {
                Some(job) = jobs.recv() => if !job.reply.is_closed() {
                    // The client may have left meanwhile.
                    drop(job.reply.send(actor.handle(&job.event, job.forwarded_at).await));
                },
                kind = when_due(actor.next_own_event()) => handle_own_event(&mut actor, kind).await,
                () = when_written(pending_write) => actor.recover(),
                () = sleep(IDLE_TIME_MAX) => is_sleepy = true,
                () = self.crowded.notified() => is_sleepy = self.is_crowded(),
            }
            if is_sleepy || actor.resident.is_none() {
                actor.settle().await;
                // Events are queued under this lock, so none can arrive in a mailbox that is gone.
                let mut open = lock(&self.open);
                if jobs.is_empty() {
                    open.remove(&actor.address);
                    if is_sleepy && open.len() > self.residents_max() {
                        self.crowded.notify_one();
                    }
                    return;
                }
            } else if self.is_crowded() {
                self.crowded.notify_one();
            }
        }
    }

    pub(crate) fn waiting_events(&self) -> usize {
        lock(&self.open).values().map(|mailbox| mailbox.max_capacity() - mailbox.capacity()).sum()
    }

    pub(crate) fn len(&self) -> usize {
        lock(&self.open).len()
    }
}

async fn when_due(event: Option<(u64, Kind)>) -> Kind {
    let Some((at, kind)) = event else { return std::future::pending().await };
    sleep(Duration::from_millis(at.saturating_sub(now()))).await;
    kind
}

async fn when_written(receipt: Option<Receipt>) {
    let Some(receipt) = receipt else { return std::future::pending().await };
    // The writer logs a failure, and the events of its group report it.
    let _stored = receipt.wait().await;
}

async fn handle_own_event(actor: &mut Actor, kind: Kind) {
    let handled = actor.handle(&Event::of_node(actor.address.clone(), kind), None).await.confirmed().await;
    if !matches!(handled, Handled::Replied(Reply { outcome: Ok(_), .. })) {
        // Trying again at once would spin. The event stays in the record, and an alarm's marker wakes the actor.
        actor.unload().await;
    }
}
