//! The hash chain: the canonical record of an event, its hash, and how the next events are made and checked.
//!
//! Only this file defines the layout of the record. It must not know where events are stored.
//!
//! # The canonical record, version 1
//!
//! `hash = SHA-256(0x00 ‖ record)`. Integers are big-endian; `text` is a u32 length in bytes and that many bytes of
//! UTF-8; `optional x` is one byte, 0x00 for none or 0x01 followed by x. There is nothing else between the fields.
//!
//! | field | form |
//! |---|---|
//! | version | u8, 0x01 |
//! | log id | 16 bytes of the UUID |
//! | offset | u64 |
//! | event id | 16 bytes |
//! | command id | 16 bytes |
//! | command index | u32 |
//! | command size | u32 |
//! | type | text |
//! | schema | u16 |
//! | recorded at | i64, microseconds since 1970-01-01T00:00:00Z |
//! | actor kind | u8: 1 user, 2 service, 3 module, 4 system |
//! | actor id | optional text: the 16 bytes of a user's UUID, or a module's name; none for the system |
//! | via | u8: 1 api, 2 cli, 3 module, 4 import, 5 system |
//! | request id | optional text |
//! | reason | optional SHA-256 of its UTF-8 bytes |
//! | payload | SHA-256 of its bytes |
//! | prev hash | 32 bytes: the predecessor's hash, zeros for offset 1 |
//!
//! The 0x00 separates records from the inner nodes of a Merkle tree (RFC 6962). Reason and payload enter as hashes, so
//! that the chain can be checked without them.

use crate::{
    error::{Fault, FaultKind},
    limits::{COMMAND_EVENTS_MAX, TYPE_NAME_BYTES_MAX},
    sha256::Sha256,
};
use charter_events::{
    Actor, ClockCorrected, CommandId, CommandMeta, Event, EventId, Hash, Head, LogId, Offset, StoredEvent,
    Timestamp, Via,
    envelope::{REASON_BYTES_MAX, REQUEST_ID_BYTES_MAX},
    registry::PAYLOAD_BYTES_MAX,
};
use uuid::Uuid;

/// The version of the canonical record that this build writes.
pub const RECORD_VERSION: u8 = 1;

/// Why events can't be made to continue a log.
#[derive(Debug, thiserror::Error)]
pub enum ChainError {
    /// The log has reached the highest offset.
    #[error("the log is full: its last offset is {}", Offset::MAX)]
    OffsetsExhausted,
    /// A command makes at least one event and at most [`COMMAND_EVENTS_MAX`].
    #[error("a command has {0} events, and must have 1 to {COMMAND_EVENTS_MAX}")]
    CommandSize(usize),
    /// A field is longer than an event's envelope allows.
    #[error("{what} has {bytes} bytes, and the limit is {limit}")]
    TooLong {
        /// Which field it is.
        what: &'static str,
        /// Its size in bytes.
        bytes: usize,
        /// The largest size that is accepted.
        limit: usize,
    },
    /// A payload can't be encoded.
    #[error("a payload of `{type_name}` can't be written")]
    Encode {
        type_name: &'static str,
        /// The encoder's error.
        #[source]
        source: serde_json::Error,
    },
}

/// Writes the canonical record of an event to the end of a buffer.
pub fn write_record(log_id: LogId, event: &StoredEvent, record: &mut Vec<u8>) {
    record.push(RECORD_VERSION);
    record.extend(log_id.as_uuid().as_bytes());
    record.extend(event.offset.get().to_be_bytes());
    record.extend(event.event_id.as_uuid().as_bytes());
    record.extend(event.command.command_id.as_uuid().as_bytes());
    record.extend(event.command_index.to_be_bytes());
    record.extend(event.command_size.to_be_bytes());
    text(record, event.type_name.as_bytes());
    record.extend(event.schema.to_be_bytes());
    record.extend(event.recorded_at.as_micros().to_be_bytes());
    let (kind, id): (u8, Option<&[u8]>) = match &event.command.actor {
        Actor::User(user) => (1, Some(&user.as_uuid().into_bytes())),
        Actor::Service(user) => (2, Some(&user.as_uuid().into_bytes())),
        Actor::Module(namespace) => (3, Some(namespace.as_str().as_bytes())),
        Actor::System => (4, None),
    };
    record.push(kind);
    optional(record, id, text);
    record.push(match event.command.via {
        Via::Api => 1,
        Via::Cli => 2,
        Via::Module => 3,
        Via::Import => 4,
        Via::System => 5,
    });
    optional(record, event.command.request_id.as_ref().map(String::as_bytes), text);
    optional(record, event.command.reason.as_ref().map(String::as_bytes), |record, reason| {
        record.extend(Sha256::digest(reason));
    });
    record.extend(Sha256::digest(&event.payload));
    record.extend(event.prev_hash.as_bytes());
}

fn text(record: &mut Vec<u8>, bytes: &[u8]) {
    // No text of 4 GiB is ever accepted; see `check_limits`.
    record.extend(u32::try_from(bytes.len()).unwrap_or(u32::MAX).to_be_bytes());
    record.extend(bytes);
}

fn optional(record: &mut Vec<u8>, bytes: Option<&[u8]>, write: impl FnOnce(&mut Vec<u8>, &[u8])) {
    match bytes {
        None => record.push(0),
        Some(bytes) => {
            record.push(1);
            write(record, bytes);
        }
    }
}

/// Computes the hash of an event from all its fields except the hash itself.
pub fn hash(log_id: LogId, event: &StoredEvent) -> Hash {
    let mut record = Vec::with_capacity(320);
    record.push(0);
    write_record(log_id, event, &mut record);
    Hash::new(Sha256::digest(&record))
}

/// Refuses an event with a field that is longer than its limit.
pub(crate) fn check_limits(event: &StoredEvent) -> Result<(), ChainError> {
    let length = |text: &Option<String>| text.as_ref().map_or(0, String::len);
    for (what, bytes, limit) in [
        ("a payload", event.payload.len(), PAYLOAD_BYTES_MAX),
        ("a type", event.type_name.len(), TYPE_NAME_BYTES_MAX),
        ("a request id", length(&event.command.request_id), REQUEST_ID_BYTES_MAX),
        ("a reason", length(&event.command.reason), REASON_BYTES_MAX),
    ] {
        if bytes > limit {
            return Err(ChainError::TooLong { what, bytes, limit });
        }
    }
    Ok(())
}

/// Makes the events that continue a log.
#[derive(Debug, Clone)]
pub struct Chain {
    head: Head,
}

impl Chain {
    /// Creates a chain that continues a log at its head.
    pub const fn new(head: Head) -> Self {
        Self { head }
    }

    /// The head of the log, including the events made so far.
    pub const fn head(&self) -> Head {
        self.head
    }

    /// Makes the events of one command: envelopes around the payloads, consecutive offsets, hashes. Their time is
    /// `now`, or that of their predecessor if the clock went back. Only a correction of the clock sets it back. `ids`
    /// supplies the event ids.
    ///
    /// # Errors
    /// [`ChainError`]; the chain is unchanged then.
    pub fn extend(
        &mut self,
        meta: &CommandMeta,
        events: &[Event],
        now: Timestamp,
        ids: &mut dyn FnMut() -> Uuid,
    ) -> Result<Vec<StoredEvent>, ChainError> {
        let size = events.len();
        if size == 0 || size > COMMAND_EVENTS_MAX {
            return Err(ChainError::CommandSize(size));
        }
        let command_size = u32::try_from(size).map_err(|_| ChainError::CommandSize(size))?;
        let mut head = self.head;
        head.recorded_at = head.recorded_at.max(now);
        let mut stored = Vec::with_capacity(size);
        for (command_index, event) in (0..command_size).zip(events) {
            let offset = head.offset.plus(1).ok_or(ChainError::OffsetsExhausted)?;
            let type_name = event.type_name();
            let payload = event.encode().map_err(|source| ChainError::Encode { type_name, source })?;
            if let Event::ClockCorrected(correction) = event {
                head.recorded_at = correction.to;
            }
            let mut next = StoredEvent {
                offset,
                event_id: EventId::new(ids()),
                command: meta.clone(),
                command_index,
                command_size,
                type_name: type_name.to_owned(),
                schema: event.schema(),
                recorded_at: head.recorded_at,
                payload,
                prev_hash: head.hash,
                hash: Hash::ZERO,
            };
            check_limits(&next)?;
            next.hash = hash(head.log_id, &next);
            head = Head { offset, hash: next.hash, ..head };
            stored.push(next);
        }
        self.head = head;
        Ok(stored)
    }
}

/// The head of an empty log.
pub const fn empty(log_id: LogId) -> Head {
    Head { log_id, offset: Offset::ZERO, hash: Hash::ZERO, recorded_at: Timestamp::MIN }
}

/// Checks one event against its predecessor's head: offset, link, hash and time. [`Verifier`] also checks its index in
/// its command, which needs more than a head.
///
/// # Errors
/// The [`Fault`], with the first bad offset.
pub fn verify(prev: &Head, event: &StoredEvent) -> Result<Head, Fault> {
    let expected = prev.offset.plus(1).ok_or(Fault::new(prev.offset, FaultKind::BeyondHead))?;
    let fault = |what| Err(Fault::new(expected, what));
    if event.offset > expected {
        return fault(FaultKind::Missing);
    }
    if event.offset < expected {
        return fault(FaultKind::Unordered { found: event.offset });
    }
    if event.prev_hash != prev.hash {
        return fault(FaultKind::BrokenLink);
    }
    if hash(prev.log_id, event) != event.hash {
        return fault(FaultKind::HashMismatch);
    }
    if event.recorded_at < prev.recorded_at && event.type_name != ClockCorrected::TYPE {
        return fault(FaultKind::TimeGoesBack);
    }
    Ok(Head { log_id: prev.log_id, offset: event.offset, hash: event.hash, recorded_at: event.recorded_at })
}

/// Checks events in order: what [`verify`] checks, and that each command is complete.
#[derive(Debug, Clone)]
pub struct Verifier {
    head: Head,
    command: CommandPosition,
}

#[derive(Debug, Clone, Copy)]
enum CommandPosition {
    /// The index is unknown: any event may follow.
    Unknown,
    /// The next event begins a command.
    Between,
    /// The next event has this index in this command.
    Within { command_id: CommandId, next: u32, size: u32 },
}

impl Verifier {
    /// Creates a verifier for a whole log, from its first event.
    pub const fn from_start(log_id: LogId) -> Self {
        Self::between_commands(empty(log_id))
    }

    /// Creates a verifier that continues at a head where a command ended.
    pub const fn between_commands(head: Head) -> Self {
        Self { head, command: CommandPosition::Between }
    }

    /// Creates a verifier that continues at a head where a command may or may not have ended.
    pub const fn from_head(head: Head) -> Self {
        let command =
            if head.offset.get() == 0 { CommandPosition::Between } else { CommandPosition::Unknown };
        Self { head, command }
    }

    /// The head, including the events checked so far.
    pub const fn head(&self) -> Head {
        self.head
    }

    /// Whether the last event's command still lacks events.
    pub const fn within_command(&self) -> bool {
        matches!(self.command, CommandPosition::Within { .. })
    }

    /// Checks the next event.
    ///
    /// # Errors
    /// The [`Fault`], with the first bad offset; the verifier is unchanged then.
    pub fn next(&mut self, event: &StoredEvent) -> Result<Head, Fault> {
        let head = verify(&self.head, event)?;
        let fits = match self.command {
            CommandPosition::Unknown => true,
            CommandPosition::Between => event.command_index == 0,
            CommandPosition::Within { command_id, next, size } => {
                (event.command.command_id, event.command_index, event.command_size)
                    == (command_id, next, size)
            }
        };
        if !fits || event.command_index >= event.command_size {
            return Err(Fault::new(event.offset, FaultKind::CommandIndex));
        }
        self.head = head;
        self.command = match event.command_index.saturating_add(1) {
            next if next == event.command_size => CommandPosition::Between,
            next => CommandPosition::Within {
                command_id: event.command.command_id,
                next,
                size: event.command_size,
            },
        };
        Ok(head)
    }
}
