//! Failures and pauses on demand, for tests that need a certain order of events or a fault at a certain point.

use crate::error::StoreError;
use std::sync::{
    Arc, Mutex, MutexGuard,
    atomic::{AtomicBool, Ordering},
};
use tokio::sync::oneshot;

/// A point at which a store in memory can be paused.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PausePoint {
    /// Before the head's lock is requested.
    BeforeLock,
    /// The lock is held, and a batch is not staged yet.
    BeforeWrite,
    /// The lock is held, and nothing is durable yet.
    BeforeCommit,
    /// Everything is durable and visible; the lock is still held, and the caller has no result yet.
    AfterCommit,
}

/// How the next commit fails.
pub enum CommitFault {
    /// Nothing is stored.
    Lost(Box<dyn Fn() -> StoreError + Send + Sync>),
    /// Everything is stored, but the caller gets an error, as if the connection broke too late.
    Kept(Box<dyn Fn() -> StoreError + Send + Sync>),
}

/// Lets tests make a store in memory fail or pause.
#[derive(Default)]
pub struct Hooks {
    commit_fault: Mutex<Option<CommitFault>>,
    pauses: Mutex<Vec<Pause>>,
    unavailable: Arc<AtomicBool>,
}

struct Pause {
    point: PausePoint,
    reached: oneshot::Sender<()>,
    resume: oneshot::Receiver<()>,
}

/// A pause that a test requested. Dropping it lets the paused call continue.
pub struct PauseHandle {
    reached: Option<oneshot::Receiver<()>>,
    resume: oneshot::Sender<()>,
}

impl PauseHandle {
    /// Waits until a call reaches the point.
    pub async fn reached(&mut self) {
        if let Some(reached) = self.reached.take() {
            // An error means that the store was dropped, and no call will reach the point.
            let _ = reached.await;
        }
    }

    /// Lets the call that is or will be paused there continue.
    pub fn resume(self) {
        let _ = self.resume.send(());
    }
}

impl Hooks {
    /// Makes the next commit fail this way.
    pub fn fail_next_commit(&self, fault: CommitFault) {
        *lock(&self.commit_fault) = Some(fault);
    }

    /// Makes the next commit store nothing and return that the store is unavailable.
    pub fn lose_next_commit(&self) {
        self.fail_next_commit(CommitFault::Lost(Box::new(unavailable)));
    }

    /// Makes the next commit store everything but return that the store is unavailable.
    pub fn keep_next_commit_but_fail(&self) {
        self.fail_next_commit(CommitFault::Kept(Box::new(unavailable)));
    }

    /// Makes reading and locking fail from now on (true) or work again (false).
    pub fn set_unavailable(&self, unavailable: bool) {
        self.unavailable.store(unavailable, Ordering::SeqCst);
    }

    /// Pauses the next call that reaches the point, until [`PauseHandle::resume`]. Several pauses at one point queue
    /// up.
    pub fn pause_at(&self, point: PausePoint) -> PauseHandle {
        let (reached, was_reached) = oneshot::channel();
        let (resume, resumed) = oneshot::channel();
        lock(&self.pauses).push(Pause { point, reached, resume: resumed });
        PauseHandle { reached: Some(was_reached), resume }
    }

    pub(super) async fn pause_if_requested(&self, point: PausePoint) {
        let pause = {
            let mut pauses = lock(&self.pauses);
            let found = pauses.iter().position(|pause| pause.point == point);
            found.map(|index| pauses.remove(index))
        };
        if let Some(pause) = pause {
            let _ = pause.reached.send(());
            let _ = pause.resume.await;
        }
    }

    pub(super) fn take_commit_fault(&self) -> Option<CommitFault> {
        lock(&self.commit_fault).take()
    }

    pub(super) fn check_available(&self) -> Result<(), StoreError> {
        if self.unavailable.load(Ordering::SeqCst) { Err(unavailable()) } else { Ok(()) }
    }
}

fn unavailable() -> StoreError {
    StoreError::Unavailable { what: "a fault was asked for", source: None }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(std::sync::PoisonError::into_inner)
}
