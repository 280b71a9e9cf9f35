//! Sample events and batches. Ids are counted and times are fixed, so that every run is the same.

use charter_events::{
    Actor, CommandId, CommandMeta, DisplayName, Event, GroupId, GroupRenamed, Hash, Head, Offset,
    StoredEvent, Timestamp, Via,
};
use charter_store::{Append, Batch, Chain, IdempotencyKey, IdempotencyRecord, Store, verify};
use uuid::Uuid;

/// A source of consecutive ids.
#[derive(Debug, Default, Clone)]
pub struct IdCounter(u128);

impl IdCounter {
    /// Starts after a number, so that the ids of several counters do not overlap.
    pub const fn after(number: u128) -> Self {
        Self(number)
    }

    /// Returns the next id.
    pub const fn next_id(&mut self) -> Uuid {
        self.0 += 1;
        Uuid::from_u128(self.0)
    }
}

/// The time a number of seconds after 2026-03-01T12:00:00Z.
pub fn sample_time(seconds: i64) -> Timestamp {
    Timestamp::from_micros(1_772_366_400_000_000 + seconds * 1_000_000).unwrap()
}

/// Metadata of a command by the system.
pub fn meta(command: u128) -> CommandMeta {
    CommandMeta {
        command_id: CommandId::from_u128(command),
        actor: Actor::System,
        via: Via::System,
        request_id: None,
        reason: None,
    }
}

/// A simple event: a group gets another name.
pub fn group_renamed(number: u128, name: &str) -> Event {
    GroupRenamed { group: GroupId::from_u128(number), name: name.parse::<DisplayName>().unwrap() }.into()
}

/// Makes events that continue a head.
#[derive(Debug)]
pub struct EventWriter {
    chain: Chain,
    ids: IdCounter,
}

impl EventWriter {
    /// Creates a writer that continues this head.
    pub const fn new(head: Head) -> Self {
        // Ids made for different heads do not overlap.
        Self { chain: Chain::new(head), ids: IdCounter::after((head.offset.get() as u128) << 32) }
    }

    /// Makes a command with this number of events.
    pub fn command(&mut self, size: usize) -> Vec<StoredEvent> {
        let id = self.ids.next_id().as_u128();
        let events: Vec<_> = (0..size).map(|n| group_renamed(n as u128 + 1, "Sample")).collect();
        self.with(&meta(id), &events)
    }

    /// Makes one command of these events.
    pub fn with(&mut self, meta: &CommandMeta, events: &[Event]) -> Vec<StoredEvent> {
        let now = sample_time(i64::try_from(self.chain.head().offset.get()).unwrap());
        let ids = &mut self.ids;
        self.chain.extend(meta, events, now, &mut || ids.next_id()).unwrap()
    }
}

/// A batch that has only events.
pub fn batch_of(events: Vec<StoredEvent>) -> Batch {
    Batch { events, ..Batch::default() }
}

/// Appends one command with this number of events and returns them.
pub async fn append_command(store: &dyn Store, size: usize) -> Vec<StoredEvent> {
    let mut append = store.append().await.unwrap();
    let events = EventWriter::new(append.head()).command(size);
    append.write(&batch_of(events.clone())).await.unwrap();
    let head = append.commit().await.unwrap();
    assert_eq!(head.offset, events.last().unwrap().offset);
    events
}

/// Reads the whole log and checks its chain.
pub async fn read_verified(store: &dyn Store) -> Vec<StoredEvent> {
    let mut events = Vec::new();
    loop {
        let after = events.last().map_or(Offset::ZERO, |event: &StoredEvent| event.offset);
        let page = store.read(after, 1_000).await.unwrap();
        if page.is_empty() {
            break;
        }
        events.extend(page);
    }
    let scanned = verify::scan(store, Offset::ZERO, |_| ()).await.unwrap();
    assert_eq!(scanned.events, events.len() as u64);
    assert_eq!(scanned.head, store.head().await.unwrap());
    events
}

/// An idempotency record with this key.
pub(super) fn sample_record(key: &str, head: Head) -> IdempotencyRecord {
    IdempotencyRecord {
        key: IdempotencyKey { caller: "caller".into(), key: key.into() },
        request_hash: Hash::new([7; 32]),
        command_id: CommandId::from_u128(9),
        first: head.offset,
        last: head.offset,
        created_id: Some(Uuid::from_u128(11)),
        has_secret: true,
        at: sample_time(5),
    }
}

/// A batch of one event and an idempotency record with this key.
pub(super) fn batch_with_record(append: &dyn Append, key: &str) -> Batch {
    let events = EventWriter::new(append.head()).command(1);
    let head = Head { offset: events[0].offset, ..append.head() };
    Batch { events, idempotency_records: vec![sample_record(key, head)], ..Batch::default() }
}
