//! What the policy knows of the log itself.

use charter_events::Offset;
use serde::{Deserialize, Serialize};

/// What a command is for.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Purpose {
    /// It reverses the command that begins with this event.
    Undo(Offset),
    /// It applies the set of this name.
    ApplySet(String),
}

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(crate) struct Log {
    /// The offset of `installation.format_changed`.
    pub(crate) format_changed_at: Option<Offset>,
    /// The last event that stated the purpose of its command.
    pub(crate) last_purpose: Option<(Offset, Purpose)>,
}
