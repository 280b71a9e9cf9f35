//! The policy that all readers use: one pointer, replaced when events are durable, and a notification for callers that
//! wait for a version.

use arc_swap::ArcSwap;
use charter_events::{Head, Offset};
use charter_policy::Policy;
use std::{
    sync::{Arc, Mutex, PoisonError},
    time::Duration,
};
use tokio::sync::watch;

/// A policy and its head.
pub struct State {
    /// The policy after all events up to the head.
    pub policy: Arc<Policy>,
    /// The last event that the policy has seen.
    pub head: Head,
}

/// The newest state. Its version never decreases.
pub(crate) struct Published {
    state: ArcSwap<State>,
    publishing: Mutex<()>,
    version: watch::Sender<Offset>,
}

impl Published {
    pub(crate) fn new(policy: Policy, head: Head) -> Self {
        let state = State { policy: Arc::new(policy), head };
        Self {
            version: watch::Sender::new(head.offset),
            state: ArcSwap::from_pointee(state),
            publishing: Mutex::new(()),
        }
    }

    pub(crate) fn load(&self) -> Arc<State> {
        self.state.load_full()
    }

    pub(crate) fn policy(&self) -> Arc<Policy> {
        Arc::clone(&self.state.load().policy)
    }

    /// Reads the policy briefly, without changing a reference count that all threads share.
    pub(crate) fn with_policy<T>(&self, read: impl FnOnce(&Policy) -> T) -> T {
        read(&self.state.load().policy)
    }

    pub(crate) fn version(&self) -> Offset {
        self.state.load().head.offset
    }

    pub(crate) fn versions(&self) -> watch::Receiver<Offset> {
        self.version.subscribe()
    }

    /// Replaces an earlier state, and returns the published one. The writer and the follower may both publish what
    /// other servers appended. The later call changes nothing, because the log is the same.
    pub(crate) fn publish(&self, policy: Policy, head: Head) -> Arc<State> {
        let _one_at_a_time = self.publishing.lock().unwrap_or_else(PoisonError::into_inner);
        let now = self.load();
        if head.offset <= now.head.offset {
            return now;
        }
        let state = Arc::new(State { policy: Arc::new(policy), head });
        self.state.store(Arc::clone(&state));
        self.version.send_replace(head.offset);
        #[expect(clippy::cast_precision_loss, reason = "a gauge is a float; offsets stay far below 2^53")]
        metrics::gauge!("charter_policy_version").set(head.offset.get() as f64);
        state
    }

    /// Waits until the policy has reached a version, and returns the newest one. Fails after the given time.
    pub(crate) async fn wait_for_version(
        &self,
        requested: Offset,
        wait: Duration,
    ) -> Result<Arc<Policy>, VersionNotReached> {
        let policy = self.policy();
        if policy.version() >= requested {
            return Ok(policy);
        }
        let mut versions = self.version.subscribe();
        let reached = tokio::time::timeout(wait, versions.wait_for(|version| *version >= requested)).await;
        let policy = self.policy();
        match reached {
            _ if policy.version() >= requested => Ok(policy),
            Ok(_) | Err(_) => Err(VersionNotReached { requested, current: policy.version() }),
        }
    }
}

/// The requested version was not reached in time (503 `version_not_reached`).
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error(
    "this server is at version {current}, and did not reach version {requested} in time: try again. If an older \
     backup was restored, restart the application, which remembers a version that no longer exists"
)]
pub struct VersionNotReached {
    pub requested: Offset,
    /// The version of this server.
    pub current: Offset,
}
