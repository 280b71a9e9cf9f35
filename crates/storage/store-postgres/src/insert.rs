//! Turns batches into SQL statements: one for many rows, with an array for each column.

use crate::{
    credentials, idempotency,
    statement::{Statement, integer},
};
use charter_events::StoredEvent;
use charter_store::{Batch, StoreError, event_columns::actor_columns};

const INSERT_EVENTS: &str = "INSERT INTO log.events (\"offset\", event_id, command_id, command_index, command_size, \
     type, schema, recorded_at, actor_kind, actor_id, via, request_id, reason, payload, prev_hash, hash) \
     SELECT * FROM unnest($1::bigint[], $2::uuid[], $3::uuid[], $4::integer[], $5::integer[], $6::text[], \
     $7::integer[], $8::bigint[], $9::text[], $10::bytea[], $11::text[], $12::bytea[], $13::bytea[], $14::bytea[], \
     $15::bytea[], $16::bytea[])";

/// Unpacking arrays takes the database longer than inserting one row.
const INSERT_EVENT: &str = "INSERT INTO log.events (\"offset\", event_id, command_id, command_index, command_size, \
     type, schema, recorded_at, actor_kind, actor_id, via, request_id, reason, payload, prev_hash, hash) \
     VALUES ($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, $13, $14, $15, $16)";

/// The most events that one statement inserts.
const ROWS_MAX: usize = 1_000;
/// A statement ends after the event whose payload exceeds this total of bytes.
const PAYLOAD_BYTES_MAX: usize = 4 * 1024 * 1024;

/// Returns the statements for the events of a batch. They are made when they are taken, so that a large batch is not in
/// memory twice.
pub(crate) fn events(
    events: &[StoredEvent],
) -> impl Iterator<Item = Result<Statement, StoreError>> + Send + '_ {
    let mut rest = events;
    std::iter::from_fn(move || {
        let mut bytes = 0_usize;
        let fits = |event: &&StoredEvent| {
            let fits_chunk = bytes <= PAYLOAD_BYTES_MAX;
            bytes = bytes.saturating_add(event.payload.len());
            fits_chunk
        };
        let size = rest.iter().take(ROWS_MAX).take_while(fits).count();
        let (chunk, later) = rest.split_at(size);
        rest = later;
        match chunk {
            [] => None,
            [event] => Some(insert_one(event)),
            _ => Some(insert(chunk)),
        }
    })
}

fn small_integer(number: u32) -> Result<i32, StoreError> {
    i32::try_from(number)
        .map_err(|_| StoreError::Refused("a number of an event beyond those that are kept".into()))
}

fn insert_one(event: &StoredEvent) -> Result<Statement, StoreError> {
    let (actor_kind, actor_id) = actor_columns(&event.command.actor);
    Statement::new(INSERT_EVENT)
        .with(integer(event.offset.get())?)?
        .with(event.event_id.as_uuid())?
        .with(event.command.command_id.as_uuid())?
        .with(small_integer(event.command_index)?)?
        .with(small_integer(event.command_size)?)?
        .with(event.type_name.as_str())?
        .with(i32::from(event.schema))?
        .with(event.recorded_at.as_micros())?
        .with(actor_kind)?
        .with(actor_id)?
        .with(event.command.via.as_str())?
        .with(event.command.request_id.as_ref().map(String::as_bytes))?
        .with(event.command.reason.as_ref().map(String::as_bytes))?
        .with(event.payload.as_slice())?
        .with(event.prev_hash.as_bytes().as_slice())?
        .with(event.hash.as_bytes().as_slice())
}

fn insert(events: &[StoredEvent]) -> Result<Statement, StoreError> {
    fn column<'a, T>(events: &'a [StoredEvent], of: impl Fn(&'a StoredEvent) -> T) -> Vec<T> {
        events.iter().map(of).collect()
    }
    let offsets = events.iter().map(|e| integer(e.offset.get())).collect::<Result<Vec<_>, _>>()?;
    let small =
        |of: fn(&StoredEvent) -> u32| events.iter().map(of).map(small_integer).collect::<Result<Vec<_>, _>>();
    Statement::new(INSERT_EVENTS)
        .with(offsets)?
        .with(column(events, |e| e.event_id.as_uuid()))?
        .with(column(events, |e| e.command.command_id.as_uuid()))?
        .with(small(|e| e.command_index)?)?
        .with(small(|e| e.command_size)?)?
        .with(column(events, |e| e.type_name.as_str()))?
        .with(column(events, |e| i32::from(e.schema)))?
        .with(column(events, |e| e.recorded_at.as_micros()))?
        .with(column(events, |e| actor_columns(&e.command.actor).0))?
        .with(column(events, |e| actor_columns(&e.command.actor).1))?
        .with(column(events, |e| e.command.via.as_str()))?
        .with(column(events, |e| e.command.request_id.as_ref().map(String::as_bytes)))?
        .with(column(events, |e| e.command.reason.as_ref().map(String::as_bytes)))?
        .with(column(events, |e| e.payload.as_slice()))?
        .with(column(events, |e| e.prev_hash.as_bytes().as_slice()))?
        .with(column(events, |e| e.hash.as_bytes().as_slice()))
}

/// Returns the statements for the rest of a batch: idempotency records, then changes of secrets.
pub(crate) fn records_and_secrets(
    batch: &Batch,
) -> impl Iterator<Item = Result<Statement, StoreError>> + Send + '_ {
    idempotency::insert(&batch.idempotency_records).chain(credentials::statements(&batch.secrets))
}
