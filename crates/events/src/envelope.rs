//! The envelope: the metadata recorded with each payload.

use crate::{
    areas::{Event, old_versions::with_envelope},
    ids::{CommandId, EventId, LogId},
    position::{Hash, Offset},
    registry::DecodeError,
    time::Timestamp,
    users::{Actor, Via},
};

/// The maximum length of a reason, in bytes.
pub const REASON_BYTES_MAX: usize = 1024;
/// The maximum length of a request id, in bytes.
pub const REQUEST_ID_BYTES_MAX: usize = 128;

/// The metadata that all events of one command share.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CommandMeta {
    /// The command's id.
    pub command_id: CommandId,
    /// Who issued the command.
    pub actor: Actor,
    /// The interface through which the command was issued.
    pub via: Via,
    /// The id of the request, given by the caller or else by the server.
    pub request_id: Option<String>,
    /// The reason that the caller gave.
    pub reason: Option<String>,
}

/// An event as it is stored: the envelope and the payload's bytes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StoredEvent {
    /// The event's offset in the log.
    pub offset: Offset,
    /// The event's id.
    pub event_id: EventId,
    /// The command that the event belongs to.
    pub command: CommandMeta,
    /// The event's index in the command, from 0.
    pub command_index: u32,
    /// The number of events of the command.
    pub command_size: u32,
    /// The event type: `<area>.<past tense>`.
    pub type_name: String,
    /// The version of the payload.
    pub schema: u16,
    /// When the event was recorded: never before its predecessor, unless it corrects the clock.
    pub recorded_at: Timestamp,
    /// The payload: the bytes that were hashed.
    pub payload: Vec<u8>,
    /// The predecessor's hash.
    pub prev_hash: Hash,
    /// The hash of all fields above.
    pub hash: Hash,
}

impl StoredEvent {
    /// Returns the payload, read as the current version of its type.
    ///
    /// # Errors
    /// [`DecodeError`] when this build can't read it.
    pub fn decode(&self) -> Result<Event, DecodeError> {
        let event = Event::decode(&self.type_name, self.schema, &self.payload)?;
        Ok(with_envelope(event, self.schema, self.command.via))
    }

    /// Whether this is the last event of its command. Readers publish a state only after such an event.
    pub const fn ends_command(&self) -> bool {
        self.command_index.saturating_add(1) == self.command_size
    }

    /// Returns the metadata that a fold needs.
    pub fn meta(&self) -> EventMeta {
        EventMeta { offset: self.offset, recorded_at: self.recorded_at, actor: self.command.actor.clone() }
    }
}

/// The metadata that a fold needs besides the payload.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EventMeta {
    /// The event's offset in the log.
    pub offset: Offset,
    /// When the event was recorded.
    pub recorded_at: Timestamp,
    /// Who caused the event.
    pub actor: Actor,
}

/// The head of a log: its last event.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Head {
    /// The log's id.
    pub log_id: LogId,
    /// The offset of the last event; 0 if there is none.
    pub offset: Offset,
    /// The hash of the last event; zero if there is none.
    pub hash: Hash,
    /// When the last event was recorded; [`Timestamp::MIN`] if there is none.
    pub recorded_at: Timestamp,
}
