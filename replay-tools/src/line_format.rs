//! What the formats of an export have in common.

use crate::ToolError;
use charter_events::{EventJson, Offset, StoredEvent};
use charter_store::{Fault, FaultKind};
use std::io::Write;

/// Formats events as lines.
pub(crate) trait LineFormat: Send {
    /// Writes an event as JSON, without the line break.
    fn write(&mut self, event: &StoredEvent, out: &mut (dyn Write + Send)) -> Result<(), ToolError>;
}

/// Converts an event to a JSON object. Fails if its payload is damaged.
pub(crate) fn event_json(event: &StoredEvent) -> Result<EventJson<'_>, ToolError> {
    EventJson::new(event).map_err(|error| damaged(event.offset, FaultKind::Unreadable(error.to_string())))
}

pub(crate) fn damaged(offset: Offset, what: FaultKind) -> ToolError {
    ToolError::Store(Fault::new(offset, what).into())
}

pub(crate) fn write_json(
    out: &mut (dyn Write + Send),
    line: &impl serde::Serialize,
) -> Result<(), ToolError> {
    Ok(serde_json::to_writer(&mut *out, line).map_err(std::io::Error::from)?)
}
