//! Converts events to rows and back. A value that no event can have makes the row unreadable at its offset; whether the
//! values are correct is checked by the hash chain.

use charter_events::{CommandId, CommandMeta, EventId, Offset, StoredEvent, Timestamp};
use charter_store::{
    Fault, FaultKind,
    event_columns::{actor, hash, via},
};
use sqlx::{Row, ValueRef, postgres::PgRow};
use uuid::Uuid;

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

/// Reads the events after `$1`, at most `$2`, with the columns of [`SELECT_EVENTS`]. A payload of more than `$3` bytes
/// is left out, so its row is unreadable.
pub(crate) const SELECT_SMALL_EVENTS: &str = "SELECT \"offset\", event_id, command_id, command_index, command_size, \
     type, schema, recorded_at, actor_kind, actor_id, via, request_id, reason, \
     CASE WHEN octet_length(payload) <= $3 THEN payload END, prev_hash, hash \
     FROM log.events WHERE \"offset\" > $1 ORDER BY \"offset\" LIMIT $2";

/// Decodes one row. Its values are taken from PostgreSQL's binary format directly: sqlx compares the type of each value
/// again in every row, which takes longer than decoding it. A column of another type has values of another length, or
/// fails the hash chain.
///
/// # Errors
/// The fault, at the row's offset.
pub(crate) fn event(row: &PgRow) -> Result<StoredEvent, Fault> {
    let offset = u64::try_from(fixed(row, 0).map_or(-1, i64::from_be_bytes)).ok().and_then(Offset::new);
    let Some(offset) = offset else {
        return Err(Fault::new(Offset::ZERO, FaultKind::Unreadable("its offset is out of range".into())));
    };
    read(row, offset).map_err(|why| Fault::new(offset, FaultKind::Unreadable(why)))
}

fn read(row: &PgRow, offset: Offset) -> Result<StoredEvent, String> {
    let uuid = |index| fixed(row, index).map(Uuid::from_bytes);
    let optional_text = |index, what| optional(row, index).map(|bytes| text(bytes, what)).transpose();
    let recorded_at = i64::from_be_bytes(fixed(row, 7)?);
    Ok(StoredEvent {
        offset,
        event_id: EventId::new(uuid(1)?),
        command: CommandMeta {
            command_id: CommandId::new(uuid(2)?),
            actor: actor(text(required(row, 8)?, "actor kind")?, optional(row, 9))?,
            via: via(text(required(row, 10)?, "source")?)?,
            request_id: optional_text(11, "request id")?.map(str::to_owned),
            reason: optional_text(12, "reason")?.map(str::to_owned),
        },
        command_index: small(fixed(row, 3)?, "command index")?,
        command_size: small(fixed(row, 4)?, "command size")?,
        type_name: text(required(row, 5)?, "type")?.to_owned(),
        schema: small(fixed(row, 6)?, "schema")?,
        recorded_at: Timestamp::from_micros(recorded_at).ok_or("its time is out of range")?,
        payload: required(row, 13)?.to_vec(),
        prev_hash: hash(required(row, 14)?)?,
        hash: hash(required(row, 15)?)?,
    })
}

/// Returns the bytes of a column; `None` if it is null.
fn optional(row: &PgRow, index: usize) -> Option<&[u8]> {
    match row.try_get_raw(index) {
        Ok(ref value) if !value.is_null() => value.as_bytes().ok(),
        _ => None,
    }
}

fn required(row: &PgRow, index: usize) -> Result<&[u8], String> {
    optional(row, index).ok_or_else(|| format!("its column {index} is null"))
}

fn fixed<const N: usize>(row: &PgRow, index: usize) -> Result<[u8; N], String> {
    required(row, index)?.try_into().map_err(|_| format!("its column {index} does not have {N} bytes"))
}

fn small<T: TryFrom<i32>>(bytes: [u8; 4], what: &str) -> Result<T, String> {
    T::try_from(i32::from_be_bytes(bytes)).map_err(|_| format!("its {what} is out of range"))
}

fn text<'r>(bytes: &'r [u8], what: &str) -> Result<&'r str, String> {
    std::str::from_utf8(bytes).map_err(|_| format!("its {what} is not text"))
}
