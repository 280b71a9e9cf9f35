//! Statistics of a log: the number and size of its events by type and version, and which ones this build can't read.

use crate::{Progress, ToolError};
use charter_events::{Head, Offset, StoredEvent, Timestamp};
use charter_store::{LogStore, verify};
use std::collections::BTreeMap;

/// The statistics of a log.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Inventory {
    pub head: Head,
    /// When its first event was recorded; `None` for an empty log.
    pub began: Option<Timestamp>,
    /// The number of events.
    pub events: u64,
    /// The number of commands.
    pub commands: u64,
    /// The size of all payloads, in bytes.
    pub payload_bytes: u64,
    /// The statistics of each type and version, ordered by name.
    pub kinds: Vec<Kind>,
}

/// The events of one type and version.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Kind {
    pub type_name: String,
    /// The version of the payload.
    pub schema: u16,
    /// The number of these events.
    pub events: u64,
    /// The size of their payloads, in bytes.
    pub payload_bytes: u64,
    /// The offset of the first one.
    pub first: Offset,
    /// The offset of the last one.
    pub last: Offset,
    /// The offset of the first one that this build can't read, because a newer build wrote it or it is not a Charter
    /// event.
    pub unreadable: Option<Offset>,
}

/// Counts all events of a log and verifies its chain. Events that this build can't read are counted too.
///
/// # Errors
/// [`ToolError::Store`] with the first invalid offset.
pub async fn inventory(
    log: &dyn LogStore,
    progress: impl FnMut(Progress) + Send,
) -> Result<Inventory, ToolError> {
    let mut counter = Counter::default();
    let scanned = verify::scan_each(log, Offset::ZERO, progress, |event| counter.count(event)).await?;
    Ok(Inventory {
        head: scanned.head,
        began: counter.began,
        events: scanned.events,
        commands: counter.commands,
        payload_bytes: counter.kinds.values().map(|kind| kind.payload_bytes).sum(),
        kinds: counter.kinds.into_values().collect(),
    })
}

#[derive(Default)]
struct Counter {
    began: Option<Timestamp>,
    commands: u64,
    kinds: BTreeMap<(String, u16), Kind>,
}

impl Counter {
    fn count(&mut self, event: &StoredEvent) {
        self.began.get_or_insert(event.recorded_at);
        self.commands = self.commands.saturating_add(u64::from(event.ends_command()));
        let kind = self.kinds.entry((event.type_name.clone(), event.schema)).or_insert_with(|| Kind {
            type_name: event.type_name.clone(),
            schema: event.schema,
            events: 0,
            payload_bytes: 0,
            first: event.offset,
            last: event.offset,
            unreadable: None,
        });
        kind.events = kind.events.saturating_add(1);
        kind.payload_bytes = kind.payload_bytes.saturating_add(event.payload.len() as u64);
        kind.last = event.offset;
        if kind.unreadable.is_none() && event.decode().is_err() {
            kind.unreadable = Some(event.offset);
        }
    }
}
