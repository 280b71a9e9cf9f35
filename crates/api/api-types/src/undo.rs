//! Undoing a command.

use charter_events::{CommandId, Offset};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The command to undo.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct UndoRequest {
    /// The offset of any event of the command.
    #[schema(value_type = u64, minimum = 1)]
    pub offset: Offset,
}

/// A command that was undone, and the command that reversed it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct UndoResponse {
    /// The offset of the first event of the undone command.
    #[schema(value_type = u64)]
    pub undone_first: Offset,
    /// The offset of the last event of the undone command.
    #[schema(value_type = u64)]
    pub undone_last: Offset,
    /// The id of the command that reversed it.
    #[schema(value_type = Uuid)]
    pub command_id: CommandId,
    /// The offset of the first event of that command. To undo the undo, send any offset from `first` to `last`.
    #[schema(value_type = u64)]
    pub first: Offset,
    /// The offset of the last event of that command.
    #[schema(value_type = u64)]
    pub last: Offset,
}

/// An event that prevents an undo.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct UndoBlocker {
    /// The offset of the event.
    #[schema(value_type = u64)]
    pub offset: Offset,
    /// The type of the event.
    #[serde(rename = "type")]
    pub type_name: String,
    /// The code of the reason. It is stable, so programs can rely on it.
    pub reason: String,
    /// The reason, as text for people.
    pub detail: String,
}
