//! Inserts events and idempotency records.

use crate::{connection::execute, error};
use charter_events::StoredEvent;
use charter_store::{IdempotencyRecord, StoreError, event_columns::actor_columns};
use rusqlite::Connection;

/// Inserts events.
pub(crate) fn events(connection: &Connection, events: &[StoredEvent]) -> Result<(), StoreError> {
    const SQL: &str = "INSERT INTO events (\"offset\", event_id, command_id, command_index, command_size, type, \
                       schema, recorded_at, actor_kind, actor_id, via, request_id, reason, payload, prev_hash, hash) \
                       VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)";
    let map = |e| error::map("writing", e);
    let mut insert = connection.prepare_cached(SQL).map_err(map)?;
    for event in events {
        let (actor_kind, actor_id) = actor_columns(&event.command.actor);
        let values = (
            integer(event.offset.get())?,
            event.event_id.as_uuid().into_bytes(),
            event.command.command_id.as_uuid().into_bytes(),
            event.command_index,
            event.command_size,
            event.type_name.as_str(),
            event.schema,
            event.recorded_at.as_micros(),
            actor_kind,
            actor_id,
            event.command.via.as_str(),
            event.command.request_id.as_deref(),
            event.command.reason.as_deref(),
            event.payload.as_slice(),
            event.prev_hash.as_bytes(),
            event.hash.as_bytes(),
        );
        insert.execute(values).map_err(map)?;
    }
    Ok(())
}

/// Inserts idempotency records.
pub(crate) fn records(connection: &Connection, records: &[IdempotencyRecord]) -> Result<(), StoreError> {
    const SQL: &str = "INSERT INTO answers (caller, key, request_hash, command_id, first, last, created, secret, at) \
                       VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)";
    for record in records {
        let values = (
            record.key.caller.as_str(),
            record.key.key.as_str(),
            record.request_hash.as_bytes(),
            record.command_id.as_uuid().into_bytes(),
            integer(record.first.get())?,
            integer(record.last.get())?,
            record.created_id.map(uuid::Uuid::into_bytes),
            record.has_secret,
            record.at.as_micros(),
        );
        execute(connection, "writing", SQL, values)?;
    }
    Ok(())
}

/// Converts an offset to SQLite's integer type.
pub(crate) fn integer(number: u64) -> Result<i64, StoreError> {
    i64::try_from(number).map_err(|_| StoreError::Refused("the offset is too large".into()))
}
