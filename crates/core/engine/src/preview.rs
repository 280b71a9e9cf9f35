//! Decides what a command would do, without appending it.
//!
//! A preview takes the same path as the command itself, through the use case that builds the command and encrypts its
//! names, up to the queue of the writer. There it is decided on a copy of the policy, and the result is stored in the
//! slot of the request. The caller gets [`CommandError::Previewed`](crate::CommandError::Previewed). So nothing is
//! queued, and nothing happens that follows an accepted command. Must not know who may see which part of the result.

use charter_events::{StoredEvent, Timestamp, UserId};
use charter_policy::Policy;
use charter_store::UserKey;
use std::sync::{Arc, OnceLock};
use uuid::Uuid;

/// What a command would do, at the version and time it was decided.
#[derive(Clone)]
pub struct Preview {
    /// The policy that the command was decided on.
    pub before: Arc<Policy>,
    /// The policy that the command would result in.
    pub after: Arc<Policy>,
    /// The time of the decision.
    pub now: Timestamp,
    /// The events that would be appended. Empty if nothing would change. New resources have random ids, which differ
    /// each time.
    pub events: Vec<StoredEvent>,
    /// The random id of the main resource that would be created.
    pub created: Option<Uuid>,
    /// What would become of each item, if the command states goals.
    pub items: Vec<charter_commands::goals::ItemResult>,
    /// The keys of the users who would be created. The store does not have them, and the users' names need them.
    pub new_user_keys: Vec<(UserId, UserKey)>,
}

/// Stores the preview of one request. A request that has a slot writes nothing.
#[derive(Debug, Clone, Default)]
pub struct PreviewSlot(Arc<OnceLock<Preview>>);

impl PreviewSlot {
    /// Returns the preview. None if no command was decided, or it was refused.
    pub fn get(&self) -> Option<&Preview> {
        self.0.get()
    }

    /// Keeps the first command of a request only: a later one would depend on what the first one wrote.
    pub(crate) fn fill(&self, preview: Preview) {
        let _ = self.0.set(preview);
    }
}

impl std::fmt::Debug for Preview {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Preview")
            .field("version", &self.before.version())
            .field("events", &self.events.len())
            .finish_non_exhaustive()
    }
}
