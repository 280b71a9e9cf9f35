//! The state that the tasks of the engine share.

use crate::{
    backpressure::Backpressure,
    clock::{LogTime, SteeredClock},
    command_queue::Queue,
    config::EngineConfig,
    fair_share::BlockingPool,
    follower_signals::FollowerSignals,
    health::{Health, NotReady},
    leases::Servers,
    listener::Listeners,
    load::Folding,
    published_policy::{Published, State},
    store_connectivity::StoreConnectivity,
};
use charter_events::{Head, Timestamp};
use charter_policy::Policy;
use charter_store::Store;
use std::sync::{Arc, atomic::AtomicU64};
use tokio_util::{sync::CancellationToken, task::TaskTracker};

pub(crate) struct EngineState {
    pub(crate) store: Arc<dyn Store>,
    pub(crate) config: EngineConfig,
    pub(crate) published: Published,
    pub(crate) health: Health,
    pub(crate) connectivity: StoreConnectivity,
    pub(crate) clock: SteeredClock,
    pub(crate) log_follower: FollowerSignals,
    pub(crate) servers: Servers,
    pub(crate) queue: Queue,
    pub(crate) backpressure: Backpressure,
    /// Limits how many previews are decided at the same time.
    pub(crate) previews: BlockingPool,
    /// The version of the last snapshot.
    pub(crate) last_snapshot: AtomicU64,
    pub(crate) listeners: Listeners,
    pub(crate) tasks: TaskTracker,
    pub(crate) stop: CancellationToken,
}

impl EngineState {
    /// Returns the time of the store's clock, which all servers share. If the store has none, the time of this server's
    /// own.
    pub(crate) fn time(&self) -> Timestamp {
        self.clock.time()
    }

    /// Returns the current time, or that of the last event if it is later. So a clock that goes backwards revives
    /// nothing that has expired.
    pub(crate) fn now(&self) -> Timestamp {
        self.published.with_policy(|policy| self.now_of(policy))
    }

    /// Returns the time of decisions on a policy that may be newer than the published one.
    pub(crate) fn now_of(&self, policy: &Policy) -> Timestamp {
        self.clock.now(LogTime::of(policy))
    }

    /// Returns why this server is not ready. A server without contact to the store for too long is not ready, even if
    /// no failure was seen.
    pub(crate) fn not_ready(&self) -> Option<NotReady> {
        match self.health.get() {
            None | Some(NotReady::StreamForked { .. }) if self.connectivity.unavailable_for().is_some() => {
                Some(NotReady::StoreUnavailable)
            }
            None | Some(NotReady::StreamForked { .. }) if self.clock.has_store_jumped_ahead() => {
                Some(NotReady::ClockDiffers)
            }
            Some(NotReady::StoreUnavailable) if self.connectivity.unavailable_for().is_none() => {
                Some(NotReady::StoreUnwritable)
            }
            reason => reason,
        }
    }

    /// Returns why commands are refused: a fault of the log, or a clock that may be wrong. A wrong timestamp would stay
    /// in the log for ever.
    pub(crate) fn write_blocker(&self) -> Option<NotReady> {
        let clock_differs = || self.clock.has_store_jumped_ahead().then_some(NotReady::ClockDiffers);
        self.health.write_blocker().or_else(clock_differs)
    }

    /// Publishes what other servers appended, and reports the users that were erased by it.
    pub(crate) fn publish(&self, folding: Folding, head: Head) -> Arc<State> {
        let Folding { policy, erased, .. } = folding;
        let state = self.published.publish(policy, head);
        for listener in self.listeners.all() {
            erased.iter().for_each(|user| listener.user_erased(*user));
        }
        state
    }
}
