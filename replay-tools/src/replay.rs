//! The step that every tool takes for a stored event: it decodes the event, and applies it to a policy.

use crate::ToolError;
use charter_events::{Event, Offset, StoredEvent};
use charter_policy::Policy;

/// An event that this build can't decode, or that contradicts the events before it.
pub(crate) struct NotApplied {
    pub(crate) offset: Offset,
    pub(crate) why: String,
}

impl From<NotApplied> for ToolError {
    fn from(NotApplied { offset, why }: NotApplied) -> Self {
        Self::Fold { offset, why }
    }
}

pub(crate) fn apply(policy: &mut Policy, stored: &StoredEvent) -> Result<(), NotApplied> {
    inspect_and_apply(policy, stored, |_, _| Ok(()))
}

/// Shows `inspect` the event with the policy before it, and then applies the event.
pub(crate) fn inspect_and_apply<Found, Error: From<NotApplied>>(
    policy: &mut Policy,
    stored: &StoredEvent,
    inspect: impl FnOnce(&Policy, &Event) -> Result<Found, Error>,
) -> Result<Found, Error> {
    let failed = |why: String| NotApplied { offset: stored.offset, why };
    let event = stored.decode().map_err(|error| failed(error.to_string()))?;
    let found = inspect(policy, &event)?;
    policy.apply(&stored.meta(), &event).map_err(|error| failed(error.to_string()))?;
    Ok(found)
}
