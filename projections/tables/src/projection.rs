//! The trait of a projection.

use crate::{changes::Changes, rows::Spec};
use charter_events::{Event, StoredEvent};
use charter_policy::Policy;

/// An event as a projection gets it.
#[derive(Debug, Clone, Copy)]
pub struct RecordedEvent<'a> {
    /// The event as it is stored in the log.
    pub stored: &'a StoredEvent,
    /// The decoded payload.
    pub event: &'a Event,
}

/// An event that a projection can't process. The projection stops there; the others continue.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{why}")]
pub struct ApplyError {
    /// What is wrong with the event, for operators.
    pub why: String,
}

/// A pure function from events to rows.
pub trait Projection: Send + Sync {
    /// Returns the projection's tables.
    fn spec(&self) -> &'static Spec;

    /// Adds the row changes of an event to `out`. `before` is the state just before the event. It provides what the
    /// event does not contain, such as an old name.
    ///
    /// # Errors
    /// [`ApplyError`]; then no change of the event is written.
    fn apply(
        &self,
        before: &Policy,
        recorded: RecordedEvent<'_>,
        out: &mut Changes,
    ) -> Result<(), ApplyError>;
}
