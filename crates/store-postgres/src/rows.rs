//! Converts events to rows and back. A value that no event can have makes the row unreadable at its offset; whether the
//! values are correct is checked by the hash chain.

use charter_events::{CommandId, CommandMeta, EventId, Offset, StoredEvent, Timestamp};
use charter_store::{
    Fault, FaultKind,
    event_columns::{actor, hash, via},
};
use sqlx::{
    Decode, Row, Type,
    postgres::{PgRow, Postgres},
};

/// Reads the events after `$1` and up to `$2`, at most `$3`, until their payloads exceed `$4` bytes in total. The
/// columns are in the order that [`event`] expects.
///
/// The upper bound is outside the scan. Without statistics, as after an import, the planner takes a range with two
/// bounds for small, and sorts the rest of the log for every page.
pub(crate) const SELECT_EVENTS: &str = "SELECT \"offset\", event_id, command_id, command_index, command_size, \
     type, schema, recorded_at, actor_kind, actor_id, via, request_id, reason, payload, prev_hash, hash \
     FROM (SELECT *, sum(octet_length(payload)) \
                     OVER (ORDER BY \"offset\" ROWS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING) AS bytes_before \
           FROM log.events WHERE \"offset\" > $1 ORDER BY \"offset\" LIMIT $3) AS page \
     WHERE \"offset\" <= $2 AND coalesce(bytes_before, 0) <= $4 ORDER BY \"offset\"";

/// Decodes one row.
///
/// # Errors
/// The fault, at the row's offset.
pub(crate) fn event(row: &PgRow) -> Result<StoredEvent, Fault> {
    let offset = u64::try_from(get::<i64>(row, 0).unwrap_or(-1)).ok().and_then(Offset::new);
    let Some(offset) = offset else {
        return Err(Fault::new(Offset::ZERO, FaultKind::Unreadable("its offset is out of range".into())));
    };
    read(row, offset).map_err(|why| Fault::new(offset, FaultKind::Unreadable(why)))
}

fn read(row: &PgRow, offset: Offset) -> Result<StoredEvent, String> {
    Ok(StoredEvent {
        offset,
        event_id: EventId::new(get(row, 1)?),
        command: CommandMeta {
            command_id: CommandId::new(get(row, 2)?),
            actor: actor(get(row, 8)?, get(row, 9)?)?,
            via: via(get(row, 10)?)?,
            request_id: text(get(row, 11)?, "request id")?,
            reason: text(get(row, 12)?, "reason")?,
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

/// Reads a column by its index and checks its type, because a damaged table may declare another type.
fn get<'r, T: Decode<'r, Postgres> + Type<Postgres>>(row: &'r PgRow, index: usize) -> Result<T, String> {
    row.try_get(index).map_err(|e| e.to_string())
}

fn small<T: TryFrom<i32>>(value: i32, what: &str) -> Result<T, String> {
    T::try_from(value).map_err(|_| format!("its {what} is out of range"))
}

fn text(bytes: Option<&[u8]>, what: &str) -> Result<Option<String>, String> {
    let text = bytes.map(|bytes| String::from_utf8(bytes.to_vec())).transpose();
    text.map_err(|_| format!("its {what} is not text"))
}
