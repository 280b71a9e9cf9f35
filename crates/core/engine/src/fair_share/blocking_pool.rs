//! Runs tasks on a bounded number of blocking threads, shared fairly among clients: a client with many tasks waits
//! behind clients with few, not the other way round.

use super::{ClientKey, Usage};
use std::{
    collections::VecDeque,
    future::Future,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};
use tokio::{sync::oneshot, task::JoinError};

/// The permits and the queue for one kind of task. Clones are the same pool.
#[derive(Clone)]
pub struct BlockingPool(Arc<PoolState>);

struct PoolState {
    running_max: usize,
    /// How many of them one client may run.
    running_per_client_max: usize,
    waiting_max: usize,
    queue: Mutex<Queue>,
}

#[derive(Default)]
struct Queue {
    running: Usage,
    waiting: VecDeque<WaitingTask>,
    /// The rank of the last task that was started.
    last_rank: usize,
}

/// A task that waits for a permit.
struct WaitingTask {
    client: ClientKey,
    /// The task with the lowest rank starts next. Each further task of a client has a higher rank, so that tasks of
    /// other clients start in between.
    rank: usize,
    sender: oneshot::Sender<BlockingPermit>,
}

/// The permit to run a task. It is released when this is dropped.
pub struct BlockingPermit {
    pool: Arc<PoolState>,
    client: ClientKey,
}

/// As many tasks wait as may, or other clients need the rest of the queue.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct QueueFull;

#[derive(Debug)]
pub enum BlockingError {
    /// The queue is full, or the task got no permit in time.
    Busy,
    /// The task panicked, or the program ends.
    Failed(JoinError),
}

impl BlockingPool {
    /// Creates a pool that runs and queues at most this many tasks.
    pub fn new(running_max: usize, waiting_max: usize) -> Self {
        let running_max = running_max.max(1);
        Self::with_share(running_max, running_max, waiting_max)
    }

    /// Creates a pool for tasks that take long. One client never has all its permits, even while no other client needs
    /// one.
    pub fn for_long_tasks(running_max: usize, waiting_max: usize) -> Self {
        Self::with_share(running_max, running_max.saturating_sub(1).max(1), waiting_max)
    }

    /// Creates a pool in which one client runs at most `running_per_client_max` tasks.
    pub fn with_share(running_max: usize, running_per_client_max: usize, waiting_max: usize) -> Self {
        Self(Arc::new(PoolState {
            running_max,
            running_per_client_max,
            waiting_max,
            queue: Mutex::default(),
        }))
    }

    /// Joins the queue at once. Dropping the future leaves the queue.
    pub fn enqueue(
        &self,
        client: ClientKey,
    ) -> Result<impl Future<Output = Option<BlockingPermit>> + Send + 'static, QueueFull> {
        let (sender, receiver) = oneshot::channel();
        let mut queue = self.0.queue();
        queue.waiting.retain(|task| !task.sender.is_closed());
        let mut waiting = Usage::default();
        queue.waiting.iter().for_each(|task| waiting.add(task.client, 1));
        let starts_now = self.0.can_start(&queue, client);
        if !starts_now && !waiting.has_capacity(self.0.waiting_max, client, 1) {
            return Err(QueueFull);
        }
        let rank = queue.last_rank + queue.running.used_by(client) + waiting.used_by(client);
        queue.waiting.push_back(WaitingTask { client, rank, sender });
        drop(queue);
        self.0.start_waiting();
        Ok(async move { receiver.await.ok() })
    }

    /// Runs a task on a blocking thread once it has a permit. Dropping the future while the task waits cancels it. A
    /// task that has started always runs to its end, and holds its permit until then.
    pub async fn run<T: Send + 'static>(
        &self,
        client: ClientKey,
        wait: Duration,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, BlockingError> {
        let permit = self.enqueue(client).map_err(|QueueFull| BlockingError::Busy)?;
        let Ok(Some(permit)) = tokio::time::timeout(wait, permit).await else {
            return Err(BlockingError::Busy);
        };
        let running = tokio::task::spawn_blocking(move || {
            let result = work();
            drop(permit);
            result
        });
        running.await.map_err(BlockingError::Failed)
    }

    /// Acquires a permit, if one is free.
    #[cfg(any(test, feature = "failpoints"))]
    pub fn try_acquire(&self, client: ClientKey) -> Option<BlockingPermit> {
        let mut queue = self.0.queue();
        let starts_now = self.0.can_start(&queue, client);
        starts_now.then(|| {
            queue.running.add(client, 1);
            BlockingPermit { pool: Arc::clone(&self.0), client }
        })
    }
}

impl PoolState {
    fn queue(&self) -> MutexGuard<'_, Queue> {
        self.queue.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn can_start(&self, queue: &Queue, client: ClientKey) -> bool {
        queue.running.total < self.running_max && queue.running.used_by(client) < self.running_per_client_max
    }

    /// Gives free permits to waiting tasks.
    fn start_waiting(self: &Arc<Self>) {
        while let Some(WaitingTask { client, sender, .. }) = self.take_next() {
            // If the task has stopped waiting, `send` returns the permit, and dropping the permit releases it.
            // Releasing locks the queue, so the queue must not be locked here.
            drop(sender.send(BlockingPermit { pool: Arc::clone(self), client }));
        }
    }

    fn take_next(&self) -> Option<WaitingTask> {
        let mut queue = self.queue();
        queue.waiting.retain(|task| !task.sender.is_closed());
        let can_start =
            queue.waiting.iter().enumerate().filter(|(_, task)| self.can_start(&queue, task.client));
        let (index, _) = can_start.min_by_key(|(_, task)| task.rank)?;
        let next = queue.waiting.remove(index)?;
        queue.running.add(next.client, 1);
        queue.last_rank = queue.last_rank.max(next.rank);
        Some(next)
    }
}

impl Drop for BlockingPermit {
    fn drop(&mut self) {
        self.pool.queue().running.remove(self.client, 1);
        self.pool.start_waiting();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::atomic::{AtomicUsize, Ordering};

    fn client(number: u8) -> ClientKey {
        ClientKey::address(Some([192, 0, 2, number].into()))
    }

    #[tokio::test]
    async fn few_tasks_do_not_wait_behind_many_of_another_client() {
        let pool = BlockingPool::new(1, 64);
        let held = pool.try_acquire(client(0)).unwrap();
        let started = Arc::new(AtomicUsize::new(0));
        let spawn_task = |number| {
            let permit = pool.enqueue(client(number));
            let started = Arc::clone(&started);
            permit.map(|permit| {
                tokio::spawn(async move {
                    let _permit = permit.await.unwrap();
                    started.fetch_add(1, Ordering::SeqCst)
                })
            })
        };
        let many: Vec<_> = (0..33).map(|_| spawn_task(1).unwrap()).collect();
        assert_eq!(spawn_task(1).unwrap_err(), QueueFull, "the rest of the queue is for other clients");
        let few = [spawn_task(2).unwrap(), spawn_task(3).unwrap()];
        drop(held);
        for task in few {
            assert!(task.await.unwrap() <= 2, "at most one task of the busy client runs first");
        }
        for task in many {
            task.await.unwrap();
        }
    }

    #[tokio::test]
    async fn one_client_never_has_all_permits_for_long_tasks() {
        let pool = BlockingPool::for_long_tasks(2, 16);
        let held = pool.try_acquire(client(1)).unwrap();
        let second = pool.enqueue(client(1)).unwrap();
        assert!(pool.try_acquire(client(1)).is_none());
        assert!(pool.enqueue(client(2)).unwrap().await.is_some());
        drop(held);
        assert!(second.await.is_some());
    }

    #[tokio::test]
    async fn abandoned_permit_goes_to_next_task() {
        let pool = BlockingPool::new(1, 16);
        let held = pool.try_acquire(client(1)).unwrap();
        let abandoned = pool.enqueue(client(2)).unwrap();
        let next = pool.enqueue(client(3)).unwrap();
        drop(abandoned);
        drop(held);
        // Drop `next` after the permit was sent to it but before it is read. The permit must return to the pool.
        drop(next);
        assert!(pool.enqueue(client(4)).unwrap().await.is_some());
        assert_eq!(pool.0.queue().running.total, 0);
    }

    #[tokio::test]
    async fn task_without_permit_in_time_is_refused() {
        let pool = BlockingPool::new(1, 16);
        let held = pool.try_acquire(client(1)).unwrap();
        let busy = pool.run(client(2), Duration::from_millis(10), || ()).await;
        assert!(matches!(busy, Err(BlockingError::Busy)));
        drop(held);
        assert_eq!(pool.run(client(2), Duration::from_secs(60), || 7).await.unwrap(), 7);
    }
}
