//! Runs work that no caller waits for on threads of low priority, so that it takes little from requests while the
//! processors are busy, and all of them while they are not.
//!
//! A thread can't raise its priority again, and the threads that it starts inherit it. So these threads are a pool of
//! their own, and their work must not call a store: that could start a thread or open a connection which later serves
//! requests. Pass them what was read, and store what they return.

mod pacing;

pub use pacing::pause;

use std::sync::{
    LazyLock,
    atomic::{AtomicUsize, Ordering},
};
use tokio::{
    runtime::{Builder, Handle, Runtime},
    task::JoinHandle,
};

/// Work on fewer events or rows than this is over before it delays anyone.
const BRIEF_ITEMS_MAX: usize = 256;

/// How many [`Urgency`] guards exist.
static WAITING_CALLERS: AtomicUsize = AtomicUsize::new(0);

/// Only the blocking threads of this runtime are used.
static LOW_PRIORITY_THREADS: LazyLock<Option<Runtime>> = LazyLock::new(|| {
    Builder::new_current_thread().thread_name("background").on_thread_start(lower_priority).build().ok()
});

/// The priority of blocking work.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Priority {
    /// The same as that of requests.
    Normal,
    /// About a tenth of the share of a normal thread. This has an effect only on Linux.
    Low,
    /// Low, and while requests keep the server busy, the work also rests most of the time: wherever it calls [`pause`],
    /// and at its end. It is for long work that may fall behind.
    Paced,
}

impl Priority {
    /// Returns the priority of background work on this many events or rows.
    pub const fn for_items(count: usize) -> Self {
        if count < BRIEF_ITEMS_MAX { Self::Normal } else { Self::Low }
    }

    /// Returns [`Priority::Paced`] in place of [`Priority::Low`].
    #[must_use]
    pub const fn paced(self) -> Self {
        match self {
            Self::Normal => Self::Normal,
            Self::Low | Self::Paced => Self::Paced,
        }
    }

    /// Returns the priority that work gets if it starts now: none is low while an [`Urgency`] exists.
    #[must_use]
    pub fn effective(self) -> Self {
        if Urgency::exists() { Self::Normal } else { self }
    }

    /// Starts work on a thread that may block. It runs to its end even if the handle is dropped.
    pub fn spawn<T: Send + 'static>(self, work: impl FnOnce() -> T + Send + 'static) -> JoinHandle<T> {
        match (self.effective(), LOW_PRIORITY_THREADS.as_ref()) {
            (Self::Normal, _) | (_, None) => tokio::task::spawn_blocking(work),
            (Self::Low, Some(threads)) => threads.spawn_blocking(work),
            (Self::Paced, Some(threads)) => {
                let requests = Handle::current().metrics();
                threads.spawn_blocking(move || pacing::run(requests, work))
            }
        }
    }
}

/// Drops a value in the background. Freeing a whole policy would stall a thread that serves requests.
pub fn discard(value: impl Send + 'static) {
    drop(Priority::Low.spawn(move || drop(value)));
}

/// Says that a caller waits for background work. While one exists, such work starts with normal priority.
#[derive(Debug)]
pub struct Urgency(());

impl Urgency {
    /// Makes background work urgent until the result is dropped.
    #[must_use]
    pub fn begin() -> Self {
        WAITING_CALLERS.fetch_add(1, Ordering::Relaxed);
        Self(())
    }

    /// Whether a caller waits for background work.
    pub fn exists() -> bool {
        WAITING_CALLERS.load(Ordering::Relaxed) > 0
    }
}

impl Drop for Urgency {
    fn drop(&mut self) {
        WAITING_CALLERS.fetch_sub(1, Ordering::Relaxed);
    }
}

/// Elsewhere than on Linux, the priority belongs to the whole process.
fn lower_priority() {
    #[cfg(target_os = "linux")]
    {
        /// With a lower priority still, work would hardly advance on a busy server.
        const NICENESS: i32 = 10;
        // If the system refuses, the work is done all the same.
        let _ = rustix::process::nice(NICENESS);
    }
}

#[cfg(test)]
#[cfg(target_os = "linux")]
mod tests {
    use super::*;

    fn niceness() -> i32 {
        rustix::process::getpriority_process(None).unwrap()
    }

    #[tokio::test]
    async fn low_priority_is_confined_to_work_that_no_caller_waits_for() {
        let normal = niceness();
        let low = (normal + 10).min(19);
        assert_eq!(Priority::Low.spawn(niceness).await.unwrap(), low);
        assert_eq!((niceness(), Priority::Normal.spawn(niceness).await.unwrap()), (normal, normal));
        assert_eq!(Priority::Paced.spawn(niceness).await.unwrap(), low);
        let urgency = Urgency::begin();
        assert_eq!(Priority::Low.spawn(niceness).await.unwrap(), normal);
        drop(urgency);
        assert_eq!(Priority::Low.spawn(niceness).await.unwrap(), low);
    }
}
