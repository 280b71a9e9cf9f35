//! Reads pages of events and of their hashes. Each call is one statement, and so sees one state.

use crate::{connection::select_all, error, insert, readers::Readers, rows};
use charter_events::{Hash, Offset, StoredEvent};
use charter_store::{
    Fault, FaultKind, READ_EVENTS_MAX, READ_HASHES_MAX, READ_PAYLOAD_BYTES_MAX, StoreError,
    consecutive_hashes,
};
use rusqlite::{Connection, Row};

/// Reads a page of hashes; see [`LogStore::hashes`](charter_store::LogStore::hashes).
pub(crate) async fn hashes(from: &Readers, after: Offset, limit: usize) -> Result<Vec<Hash>, StoreError> {
    const SQL: &str = "SELECT \"offset\", hash FROM events WHERE \"offset\" > ? ORDER BY \"offset\" LIMIT ?";
    let values =
        [insert::integer(after.get())?, i64::try_from(limit.min(READ_HASHES_MAX)).unwrap_or(i64::MAX)];
    let rows = from.query(move |log| select_all(log, "reading hashes", SQL, values, hash_row)).await;
    let rows = rows.map_err(|error| with_offset(error, after))?;
    let unreadable = || FaultKind::Unreadable("its hash does not have 32 bytes".into());
    let hashes = rows.into_iter().map(|(offset, hash)| match hash {
        Some(hash) => Ok((offset, hash)),
        None => Err(StoreError::from(Fault::new(offset, unreadable()))),
    });
    consecutive_hashes(after, hashes)
}

/// Returns the offset, and the hash if it can be read.
fn hash_row(row: &Row<'_>) -> rusqlite::Result<(Offset, Option<Hash>)> {
    let offset = u64::try_from(row.get::<_, i64>(0)?).ok().and_then(Offset::new).unwrap_or(Offset::ZERO);
    let hash = row.get_ref(1)?.as_bytes().ok().and_then(|bytes| bytes.try_into().ok());
    Ok((offset, hash.map(Hash::new)))
}

/// Reads a page of events; see [`LogStore::read`](charter_store::LogStore::read).
pub(crate) async fn page(
    from: &Readers,
    after: Offset,
    limit: usize,
) -> Result<Vec<StoredEvent>, StoreError> {
    let limit = limit.min(READ_EVENTS_MAX);
    if limit == 0 {
        return Ok(Vec::new());
    }
    let page = from.scan(move |connection| {
        let mut events = Vec::with_capacity(limit);
        match read_events(connection, after, limit, &mut events) {
            Err(error) if events.is_empty() => Err(error),
            // After an error, the next page begins with the row that can't be read, and reports it.
            Ok(()) | Err(_) => Ok(events),
        }
    });
    page.await.map_err(|error| with_offset(error, after))
}

/// Adds events to a page until it is full, the log ends, or a row can't be read.
fn read_events(
    connection: &Connection,
    after: Offset,
    limit: usize,
    events: &mut Vec<StoredEvent>,
) -> Result<(), StoreError> {
    let map = |e| error::map("reading events", e);
    let values = [insert::integer(after.get())?, i64::try_from(limit).unwrap_or(i64::MAX)];
    let mut statement = connection.prepare_cached(rows::SELECT_EVENTS).map_err(map)?;
    let mut rows = statement.query(values).map_err(map)?;
    let mut bytes = 0_usize;
    while bytes <= READ_PAYLOAD_BYTES_MAX
        && let Some(row) = rows.next().map_err(map)?
    {
        let event = rows::event(row)?;
        bytes = bytes.saturating_add(event.payload.len());
        events.push(event);
    }
    Ok(())
}

/// Adds the offset that could not be read, if the file itself is damaged.
fn with_offset(error: StoreError, after: Offset) -> StoreError {
    match error {
        StoreError::Damaged(Fault { offset: Offset::ZERO, what: what @ FaultKind::File(_) }) => {
            Fault::new(after.plus(1).unwrap_or(Offset::MAX), what).into()
        }
        other => other,
    }
}
