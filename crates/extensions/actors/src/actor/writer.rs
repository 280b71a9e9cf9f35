//! Stores what an actor's events have done, while its next events run. All events that end during one write form a
//! group, which the next write stores at once. Nothing of an event leaves before its group is stored.

use super::record::{BUCKET_TIMEOUT, Record, State};
use crate::{
    event::{Address, AlarmId, Output, Refusal, SocketId},
    image::Image,
    node_state::NodeState,
    sync::{lock, within},
};
use charter_deploy_bucket::Error;
use std::{
    sync::{Arc, Mutex},
    time::Instant,
};
use tokio::sync::watch;

const GROUP_EVENTS_MAX: usize = 256;
/// Of responses and messages. With those of one more event, the messages still fit in one request to another node.
const GROUP_BYTES_MAX: usize = 1 << 20;

/// [`Refusal::Unavailable`] promises that nothing was stored.
type Stored = Result<(), Refusal>;

/// The actor as its last event has left it, whether that is stored yet or not.
pub(super) struct Draft {
    pub(super) state: State,
    pub(super) image: Image,
    /// The number after that of the last confirmed write.
    pub(super) next_write: u64,
}

impl Draft {
    pub(super) fn set_alarm(&mut self, at: Option<u64>) {
        self.state.alarm = at.map(|at| AlarmId { at, write: self.next_write });
    }
}

/// What an event adds to a group, besides its changes of the state.
#[derive(Default)]
pub(super) struct Change {
    pub(super) image: Option<Image>,
    pub(super) outputs: Vec<(SocketId, Output)>,
    pub(super) response_bytes: usize,
    pub(super) has_called: bool,
}

/// Tells when a group is stored, and with it all groups before it.
#[derive(Clone)]
pub(super) struct Receipt {
    stored: watch::Receiver<Option<Stored>>,
    has_called: bool,
}

impl Receipt {
    pub(super) fn ready(stored: Stored) -> Self {
        Self { stored: watch::channel(Some(stored)).1, has_called: false }
    }

    pub(super) fn is_pending(&self) -> bool {
        let is_group_alive = self.stored.has_changed().is_ok();
        is_group_alive && self.stored.borrow().is_none()
    }

    pub(super) async fn wait(mut self) -> Stored {
        let stored = self.stored.wait_for(Option::is_some).await.ok().and_then(|stored| *stored);
        match stored {
            // What a called actor has stored stays, so the client must not hear that nothing has happened.
            Some(Err(_)) if self.has_called => Err(Refusal::OutcomeUnknown),
            Some(stored) => stored,
            None => Err(Refusal::OutcomeUnknown),
        }
    }
}

#[derive(Default)]
struct Group {
    image: Option<Image>,
    outputs: Vec<(SocketId, Output)>,
    events: usize,
    bytes: usize,
    stored: watch::Sender<Option<Stored>>,
}

struct Queue {
    draft: Draft,
    /// The task that writes has it meanwhile. After a write with an unknown outcome, it is gone.
    record: Option<Record>,
    next: Option<Group>,
    latest: Receipt,
    has_failed: bool,
}

impl Queue {
    fn next_group(&mut self) -> &mut Group {
        let group = self.next.get_or_insert_default();
        self.latest = Receipt { stored: group.stored.subscribe(), has_called: false };
        group
    }

    fn add(&mut self, mut change: Change) {
        // A socket that has missed a message gets no later one.
        change.outputs.retain(|(socket, _)| !self.draft.state.lost_sockets.contains(socket));
        if let Some(image) = &change.image {
            self.draft.image = image.clone();
        }
        let group = self.next_group();
        if let Some(mut image) = change.image {
            image.is_snapshot_new |= group.image.as_ref().is_some_and(|earlier| earlier.is_snapshot_new);
            group.image = Some(image);
        }
        let output_bytes: usize = change.outputs.iter().map(|(_, output)| output.bytes()).sum();
        group.events += 1;
        group.bytes += change.response_bytes + output_bytes;
        group.outputs.append(&mut change.outputs);
    }

    fn lose(&mut self, mut gone: Vec<SocketId>) {
        gone.sort();
        let state = &mut self.draft.state;
        for socket in &gone {
            state.lost_sockets.extend(state.sockets.take(socket));
        }
        self.next_group().outputs.retain(|(socket, _)| gone.binary_search(socket).is_err());
    }

    /// Later events have built on what was not stored, so they are not stored either.
    fn fail(&mut self, unchanged_record: Option<Record>) {
        self.has_failed = true;
        self.record = unchanged_record;
        if let Some(next) = self.next.take() {
            next.stored.send_replace(Some(Err(Refusal::Unavailable)));
        }
    }
}

pub(super) struct Writer {
    node_state: Arc<NodeState>,
    address: Address,
    queue: Mutex<Queue>,
}

impl Writer {
    pub(super) fn new(node_state: Arc<NodeState>, address: Address, record: Record) -> Arc<Self> {
        let draft = Draft {
            state: record.state().clone(),
            image: record.image.clone(),
            next_write: record.next_write(),
        };
        let latest = Receipt::ready(Ok(()));
        let queue = Queue { draft, record: Some(record), next: None, latest, has_failed: false };
        Arc::new(Self { node_state, address, queue: Mutex::new(queue) })
    }

    pub(super) fn read<T>(&self, read: impl FnOnce(&Draft) -> T) -> T {
        read(&lock(&self.queue).draft)
    }

    /// Returns the receipt for all that was staged so far.
    pub(super) fn latest(&self) -> Receipt {
        lock(&self.queue).latest.clone()
    }

    /// Waits until nothing is being written.
    pub(super) async fn settle(&self) -> Stored {
        while self.latest().is_pending() {
            self.latest().wait().await?;
        }
        self.latest().wait().await
    }

    pub(super) fn is_full(&self) -> bool {
        let queue = lock(&self.queue);
        queue
            .next
            .as_ref()
            .is_some_and(|next| next.events >= GROUP_EVENTS_MAX || next.bytes >= GROUP_BYTES_MAX)
    }

    pub(super) fn has_failed(&self) -> bool {
        lock(&self.queue).has_failed
    }

    /// After a failure, returns a writer that begins at what is stored, if that is known.
    pub(super) fn restart(&self) -> Option<Arc<Self>> {
        let record = lock(&self.queue).record.take()?;
        Some(Self::new(Arc::clone(&self.node_state), self.address.clone(), record))
    }

    /// Adds an event to the next group, and begins its write unless one is under way.
    pub(super) fn stage(self: &Arc<Self>, change: Change, change_state: impl FnOnce(&mut Draft)) -> Receipt {
        let has_called = change.has_called;
        let mut queue = lock(&self.queue);
        if queue.has_failed {
            return Receipt { has_called, ..Receipt::ready(Err(Refusal::Unavailable)) };
        }
        queue.add(change);
        change_state(&mut queue.draft);
        if let Some(record) = queue.record.take() {
            tokio::spawn(Arc::clone(self).write_groups(record));
        }
        Receipt { has_called, ..queue.latest.clone() }
    }

    async fn write_groups(self: Arc<Self>, mut record: Record) {
        loop {
            let state;
            let group = {
                let mut queue = lock(&self.queue);
                let Some(group) = queue.next.take() else {
                    queue.record = Some(record);
                    return;
                };
                state = queue.draft.state.clone();
                group
            };
            if let Err(refusal) = self.store(&mut record, state, group.image).await {
                lock(&self.queue).fail((refusal == Refusal::Unavailable).then_some(record));
                group.stored.send_replace(Some(Err(refusal)));
                return;
            }
            lock(&self.queue).draft.next_write = record.next_write();
            let gone = self.node_state.deliver(group.outputs).await;
            if !gone.is_empty() {
                lock(&self.queue).lose(gone);
            }
            group.stored.send_replace(Some(Ok(())));
        }
    }

    /// Writes the record if anything has changed. Otherwise only the lease shows that the state was the newest.
    async fn store(&self, record: &mut Record, state: State, image: Option<Image>) -> Stored {
        if image.is_none() && state == *record.state() {
            return if self.node_state.lease.id() == state.owner {
                Ok(())
            } else {
                Err(Refusal::OutcomeUnknown)
            };
        }
        let began = Instant::now();
        let written = within(BUCKET_TIMEOUT, record.write(state, image)).await;
        self.node_state.metrics.count_write(&written, began.elapsed());
        let Err(error) = written else { return Ok(()) };
        match &error {
            Error::Conflict => tracing::warn!(actor = %self.address, "another node has taken the actor"),
            error => tracing::warn!(actor = %self.address, "an event could not be stored: {error}"),
        }
        Err(if error == Error::Throttled { Refusal::Unavailable } else { Refusal::OutcomeUnknown })
    }
}
