//! How features above the engine take part in every command, whichever route or task submits it.

use crate::{error::CommandError, request::Request};
use charter_events::{Event, Timestamp, UserId};
use charter_policy::{Caller, Policy};
use std::sync::{Arc, PoisonError, RwLock, Weak};

/// Work to begin once a command is durable. It runs on the writer's task, so it must not block.
pub type AfterCommit = Box<dyn FnOnce() + Send + Sync>;

/// A feature that limits commands, or reacts to them.
pub trait Listener: Send + Sync {
    /// Is called before a command is queued, but not for previews.
    ///
    /// # Errors
    /// Why the command is not queued.
    fn admit(&self, _policy: &Policy, _request: &Request) -> Result<(), CommandError> {
        Ok(())
    }

    /// Is called when this server has decided a command on the policy `before`. It must have no effect itself: the
    /// result is dropped if the command was a preview, or its commit fails.
    fn decided(
        self: Arc<Self>,
        before: &Policy,
        caller: &Caller,
        events: &[Event],
        at: Timestamp,
    ) -> Option<AfterCommit>;

    /// Is called when this server reads from the log that a user was erased.
    fn user_erased(&self, _user: UserId) {}
}

/// The listeners of an engine. They hold the engine, so strong references would keep both, and the store, for ever.
#[derive(Default)]
pub(crate) struct Listeners(RwLock<Vec<Weak<dyn Listener>>>);

impl Listeners {
    pub(crate) fn add(&self, listener: &Arc<dyn Listener>) {
        self.0.write().unwrap_or_else(PoisonError::into_inner).push(Arc::downgrade(listener));
    }

    pub(crate) fn all(&self) -> Vec<Arc<dyn Listener>> {
        self.0.read().unwrap_or_else(PoisonError::into_inner).iter().filter_map(Weak::upgrade).collect()
    }
}
