//! Converts events to rows and back. A value that no event can have makes the row unreadable at its offset; whether the
//! values are correct is checked by the hash chain.

use charter_events::{CommandId, CommandMeta, EventId, Offset, StoredEvent, Timestamp};
use charter_store::{
    Fault, FaultKind,
    event_columns::{actor, hash, via},
};
use rusqlite::{
    Row,
    types::{FromSqlResult, ValueRef},
};
use uuid::Uuid;

/// Reads rows with the columns in the order that [`event`] expects.
pub(crate) const SELECT_EVENTS: &str = "SELECT \"offset\", event_id, command_id, command_index, command_size, \
     type, schema, recorded_at, actor_kind, actor_id, via, request_id, reason, payload, prev_hash, hash \
     FROM events WHERE \"offset\" > ? ORDER BY \"offset\" LIMIT ?";

/// Decodes one row.
///
/// # Errors
/// The fault, at the row's offset.
pub(crate) fn event(row: &Row<'_>) -> Result<StoredEvent, Fault> {
    let offset = u64::try_from(get(row, 0, ValueRef::as_i64).unwrap_or(-1)).ok().and_then(Offset::new);
    let Some(offset) = offset else {
        return Err(Fault::new(Offset::ZERO, FaultKind::Unreadable("its offset is out of range".into())));
    };
    read(row, offset).map_err(|why| Fault::new(offset, FaultKind::Unreadable(why)))
}

fn read(row: &Row<'_>, offset: Offset) -> Result<StoredEvent, String> {
    let integer = |index| get(row, index, ValueRef::as_i64);
    let bytes = |index| get(row, index, ValueRef::as_blob);
    let text = |index| get(row, index, ValueRef::as_str);
    Ok(StoredEvent {
        offset,
        event_id: EventId::new(uuid(bytes(1)?, "event id")?),
        command: CommandMeta {
            command_id: CommandId::new(uuid(bytes(2)?, "command id")?),
            actor: actor(text(8)?, get(row, 9, ValueRef::as_blob_or_null)?)?,
            via: via(text(10)?)?,
            request_id: get(row, 11, ValueRef::as_str_or_null)?.map(str::to_owned),
            reason: get(row, 12, ValueRef::as_str_or_null)?.map(str::to_owned),
        },
        command_index: small(integer(3)?, "command index")?,
        command_size: small(integer(4)?, "command size")?,
        type_name: text(5)?.to_owned(),
        schema: small(integer(6)?, "schema")?,
        recorded_at: Timestamp::from_micros(integer(7)?).ok_or("its time is out of range")?,
        payload: bytes(13)?.to_vec(),
        prev_hash: hash(bytes(14)?)?,
        hash: hash(bytes(15)?)?,
    })
}

/// Reads a column by its index and checks its type, because a damaged row may have another type than its table
/// declares.
fn get<'r, T>(
    row: &'r Row<'_>,
    index: usize,
    as_type: impl FnOnce(&ValueRef<'r>) -> FromSqlResult<T>,
) -> Result<T, String> {
    let value = row.get_ref(index).map_err(|e| e.to_string())?;
    as_type(&value).map_err(|e| format!("its column {index} can't be read: {e}"))
}

fn small<T: TryFrom<i64>>(value: i64, what: &str) -> Result<T, String> {
    T::try_from(value).map_err(|_| format!("its {what} is out of range"))
}

fn uuid(bytes: &[u8], what: &str) -> Result<Uuid, String> {
    Uuid::from_slice(bytes).map_err(|_| format!("its {what} is not 16 bytes"))
}
