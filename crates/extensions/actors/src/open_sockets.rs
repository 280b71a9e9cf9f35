//! The sockets that clients have open on this node, and what is waiting to be sent on each.

use crate::{
    event::{Output, SocketId},
    sync::lock,
};
use charter_deploy_bucket::NodeId;
use std::{
    collections::HashMap,
    sync::{
        Arc, Mutex,
        atomic::{AtomicU64, Ordering},
    },
};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc};

const SOCKETS_MAX: usize = 10_000;
/// A client that reads more slowly than its actor sends loses its socket.
const QUEUED_BYTES_MAX: usize = 16 << 20;

const ALL_QUEUED_BYTES_MAX: usize = 1 << 30;

type Queued = (Output, [OwnedSemaphorePermit; 2]);
type Queue = (mpsc::UnboundedSender<Queued>, Arc<Semaphore>);

pub(crate) struct OpenSockets {
    queues: Arc<Mutex<HashMap<SocketId, Queue>>>,
    opened: AtomicU64,
    space: Arc<Semaphore>,
}

/// The socket counts as open until this is dropped.
pub(crate) struct Registration {
    pub(crate) id: SocketId,
    pub(crate) outputs: mpsc::UnboundedReceiver<Queued>,
    queues: Arc<Mutex<HashMap<SocketId, Queue>>>,
}

impl OpenSockets {
    pub(crate) fn new() -> Self {
        Self {
            queues: Arc::default(),
            opened: 0.into(),
            space: Arc::new(Semaphore::new(ALL_QUEUED_BYTES_MAX)),
        }
    }

    pub(crate) fn register(&self, home: NodeId) -> Option<Registration> {
        let mut queues = lock(&self.queues);
        if queues.len() >= SOCKETS_MAX {
            return None;
        }
        let id = SocketId { home, number: self.opened.fetch_add(1, Ordering::Relaxed) };
        let (queue, outputs) = mpsc::unbounded_channel();
        queues.insert(id.clone(), (queue, Arc::new(Semaphore::new(QUEUED_BYTES_MAX))));
        Some(Registration { id, outputs, queues: Arc::clone(&self.queues) })
    }

    pub(crate) fn len(&self) -> usize {
        lock(&self.queues).len()
    }

    /// Closes the sockets of a lease that is over: their actors can no longer reach them.
    pub(crate) fn close_all_but(&self, home: Option<&NodeId>) {
        lock(&self.queues).retain(|socket, _| Some(&socket.home) == home);
    }

    /// Queues outputs, and returns the sockets that are not open.
    pub(crate) fn deliver(&self, outputs: Vec<(SocketId, Output)>) -> Vec<SocketId> {
        let mut queues = lock(&self.queues);
        let mut gone = Vec::new();
        for (socket, output) in outputs {
            let queued = queues.get(&socket).and_then(|(queue, space)| {
                let bytes = output.bytes().try_into().ok()?;
                let take = |space: &Arc<Semaphore>| Arc::clone(space).try_acquire_many_owned(bytes).ok();
                let space = [take(space)?, take(&self.space)?];
                queue.send((output, space)).ok()
            });
            if queued.is_none() {
                queues.remove(&socket);
                gone.push(socket);
            }
        }
        gone
    }
}

impl Drop for Registration {
    fn drop(&mut self) {
        lock(&self.queues).remove(&self.id);
    }
}
