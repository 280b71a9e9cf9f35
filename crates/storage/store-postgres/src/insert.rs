//! Turns batches into SQL statements: one for many rows, with an array for each column.

use crate::{
    credentials, idempotency,
    literals::Parameters,
    statement::{Statement, integer},
};
use charter_events::StoredEvent;
use charter_store::{Batch, StoreError, event_columns::actor_columns};

const INSERT_EVENTS: &str = "INSERT INTO log.events (\"offset\", event_id, command_id, command_index, command_size, \
     type, schema, recorded_at, actor_kind, actor_id, via, request_id, reason, payload, prev_hash, hash) \
     SELECT * FROM unnest($1::bigint[], $2::uuid[], $3::uuid[], $4::integer[], $5::integer[], $6::text[], \
     $7::integer[], $8::bigint[], $9::text[], $10::bytea[], $11::text[], $12::bytea[], $13::bytea[], $14::bytea[], \
     $15::bytea[], $16::bytea[])";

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
        (!chunk.is_empty()).then(|| bind_events(Statement::new(INSERT_EVENTS), chunk))
    })
}

fn small_integer(number: u32) -> Result<i32, StoreError> {
    i32::try_from(number)
        .map_err(|_| StoreError::Refused("a number of an event beyond those that are kept".into()))
}

/// Binds an array for each column of the events.
pub(crate) fn bind_events<P: Parameters>(statement: P, events: &[StoredEvent]) -> Result<P, StoreError> {
    fn column<'a, T>(events: &'a [StoredEvent], of: impl Fn(&'a StoredEvent) -> T) -> Vec<T> {
        events.iter().map(of).collect()
    }
    let offsets = events.iter().map(|e| integer(e.offset.get())).collect::<Result<Vec<_>, _>>()?;
    let small =
        |of: fn(&StoredEvent) -> u32| events.iter().map(of).map(small_integer).collect::<Result<Vec<_>, _>>();
    statement
        .bind(offsets)?
        .bind(column(events, |e| e.event_id.as_uuid()))?
        .bind(column(events, |e| e.command.command_id.as_uuid()))?
        .bind(small(|e| e.command_index)?)?
        .bind(small(|e| e.command_size)?)?
        .bind(column(events, |e| e.type_name.as_str()))?
        .bind(column(events, |e| i32::from(e.schema)))?
        .bind(column(events, |e| e.recorded_at.as_micros()))?
        .bind(column(events, |e| actor_columns(&e.command.actor).0))?
        .bind(column(events, |e| actor_columns(&e.command.actor).1))?
        .bind(column(events, |e| e.command.via.as_str()))?
        .bind(column(events, |e| e.command.request_id.as_ref().map(String::as_bytes)))?
        .bind(column(events, |e| e.command.reason.as_ref().map(String::as_bytes)))?
        .bind(column(events, |e| e.payload.as_slice()))?
        .bind(column(events, |e| e.prev_hash.as_bytes().as_slice()))?
        .bind(column(events, |e| e.hash.as_bytes().as_slice()))
}

/// Returns the statements for the rest of a batch: idempotency records, then changes of secrets.
pub(crate) fn records_and_secrets(
    batch: &Batch,
) -> impl Iterator<Item = Result<Statement, StoreError>> + Send + '_ {
    idempotency::insert(&batch.idempotency_records).chain(credentials::statements(&batch.secrets))
}
