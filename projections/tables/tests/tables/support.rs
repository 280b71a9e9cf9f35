//! Applies a history to all projections, event by event or in batches.

use charter_events::{CommandId, CommandMeta, Event, EventId, EventMeta, Hash, StoredEvent, Via};
use charter_policy::Policy;
use charter_tables::{
    Action, ApplyError, Changes, PROJECTIONS, Projection, RecordedEvent, Row, RowsDigest, Value,
};
use std::collections::BTreeMap;

/// Returns an event as a log would store it, in a separate command.
pub(crate) fn stored(meta: &EventMeta, event: &Event) -> StoredEvent {
    let command = CommandMeta {
        command_id: CommandId::from_u128(u128::from(meta.offset.get())),
        actor: meta.actor.clone(),
        via: Via::Api,
        request_id: Some("request-1".into()),
        reason: Some("Because of Night shift".into()),
    };
    StoredEvent {
        offset: meta.offset,
        event_id: EventId::from_u128(u128::from(meta.offset.get())),
        command,
        command_index: 0,
        command_size: 1,
        type_name: event.type_name().into(),
        schema: event.schema(),
        recorded_at: meta.recorded_at,
        payload: event.encode().unwrap(),
        prev_hash: Hash::ZERO,
        hash: Hash::ZERO,
    }
}

/// The rows of a projection, by table index and key.
pub(crate) type Tables = BTreeMap<(usize, Row), Row>;

pub(crate) fn write_changes(tables: &mut Tables, changes: &Changes) {
    for change in changes.clone().merged().iter() {
        let place = (change.table, change.key().map(Value::from).collect());
        match change.action {
            Action::Insert => assert_eq!(tables.insert(place, change.values.to_row()), None, "it is not new"),
            Action::Put => drop(tables.insert(place, change.values.to_row())),
            Action::Delete => drop(tables.remove(&place)),
        }
    }
}

/// The policy and the tables of all projections after a history.
pub(crate) struct Projected {
    pub(crate) policy: Policy,
    pub(crate) tables: BTreeMap<&'static str, Tables>,
}

impl Projected {
    /// Returns the rows of a table, in order of their keys.
    pub(crate) fn rows(&self, projection: &str, table: &str) -> Vec<Row> {
        let spec = charter_tables::projection(projection).unwrap().spec();
        let (index, _) = spec.table(table).unwrap();
        let tables = &self.tables[projection];
        tables.iter().filter(|((at, _), _)| *at == index).map(|(_, row)| row.clone()).collect()
    }

    pub(crate) fn digest(&self, projection: &str) -> [u8; 32] {
        let spec = charter_tables::projection(projection).unwrap().spec();
        let mut digest = RowsDigest::default();
        for ((index, _), row) in &self.tables[projection] {
            digest.add(spec.tables[*index].name, row);
        }
        digest.finish()
    }
}

/// Returns the changes that a projection makes for one event.
pub(crate) fn changes_of(
    projection: &dyn Projection,
    before: &Policy,
    meta: &EventMeta,
    event: &Event,
) -> Result<Changes, ApplyError> {
    let mut changes = Changes::default();
    let stored = stored(meta, event);
    projection.apply(before, RecordedEvent { stored: &stored, event }, &mut changes)?;
    Ok(changes)
}

/// Applies a history; changes are written after every `batch` events.
pub(crate) fn fold(events: &[(EventMeta, Event)], batch: usize) -> Projected {
    let mut folded = Projected { policy: Policy::new(), tables: BTreeMap::new() };
    for projection in PROJECTIONS {
        folded.tables.insert(projection.spec().name, Tables::new());
    }
    for events in events.chunks(batch) {
        let mut pending: BTreeMap<&str, Changes> = BTreeMap::new();
        for (meta, event) in events {
            for projection in PROJECTIONS {
                let changes = changes_of(*projection, &folded.policy, meta, event)
                    .unwrap_or_else(|error| panic!("{} at {}: {error}", projection.spec().name, meta.offset));
                pending.entry(projection.spec().name).or_default().then(changes);
            }
            folded.policy.apply(meta, event).unwrap();
        }
        for (projection, changes) in pending {
            write_changes(folded.tables.get_mut(projection).unwrap(), &changes);
        }
    }
    folded
}
