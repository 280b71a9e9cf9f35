//! Converts events to rows and back. A value that no event can have makes the row unreadable at its offset; whether the
//! values are correct is checked by the hash chain.

use charter_events::{CommandId, CommandMeta, EventId, Offset, StoredEvent, Timestamp};
use charter_store::{
    Fault, FaultKind,
    event_columns::{actor, hash, via},
};
use sqlx::{Decode, Row, Sqlite, sqlite::SqliteRow, types::Type};
use uuid::Uuid;

/// Reads rows with the columns in the order that [`event`] expects.
pub(crate) const SELECT_EVENTS: &str = "SELECT \"offset\", event_id, command_id, command_index, command_size, \
     type, schema, recorded_at, actor_kind, actor_id, via, request_id, reason, payload, prev_hash, hash \
     FROM events WHERE \"offset\" > ? ORDER BY \"offset\" LIMIT ?";

/// Decodes one row.
///
/// # Errors
/// The fault, at the row's offset.
pub(crate) fn event(row: &SqliteRow) -> Result<StoredEvent, Fault> {
    let offset = u64::try_from(get::<i64>(row, 0).unwrap_or(-1)).ok().and_then(Offset::new);
    let Some(offset) = offset else {
        return Err(Fault::new(Offset::ZERO, FaultKind::Unreadable("its offset is out of range".into())));
    };
    read(row, offset).map_err(|why| Fault::new(offset, FaultKind::Unreadable(why)))
}

fn read(row: &SqliteRow, offset: Offset) -> Result<StoredEvent, String> {
    Ok(StoredEvent {
        offset,
        event_id: EventId::new(uuid(get(row, 1)?, "event id")?),
        command: CommandMeta {
            command_id: CommandId::new(uuid(get(row, 2)?, "command id")?),
            actor: actor(get(row, 8)?, get(row, 9)?)?,
            via: via(get(row, 10)?)?,
            request_id: get::<Option<&str>>(row, 11)?.map(str::to_owned),
            reason: get::<Option<&str>>(row, 12)?.map(str::to_owned),
        },
        command_index: small(get(row, 3)?, "command index")?,
        command_size: small(get(row, 4)?, "command size")?,
        type_name: get::<&str>(row, 5)?.to_owned(),
        schema: small(get(row, 6)?, "schema")?,
        recorded_at: Timestamp::from_micros(get(row, 7)?).ok_or("its time is out of range")?,
        payload: get::<&[u8]>(row, 13)?.to_vec(),
        prev_hash: hash(get(row, 14)?)?,
        hash: hash(get(row, 15)?)?,
    })
}

/// Reads a column by its index and checks its type, because a damaged row may have another type than its table
/// declares.
fn get<'r, T: Decode<'r, Sqlite> + Type<Sqlite>>(row: &'r SqliteRow, index: usize) -> Result<T, String> {
    row.try_get(index).map_err(|e| e.to_string())
}

fn small<T: TryFrom<i64>>(value: i64, what: &str) -> Result<T, String> {
    T::try_from(value).map_err(|_| format!("its {what} is out of range"))
}

fn uuid(bytes: &[u8], what: &str) -> Result<Uuid, String> {
    Uuid::from_slice(bytes).map_err(|_| format!("its {what} is not 16 bytes"))
}
