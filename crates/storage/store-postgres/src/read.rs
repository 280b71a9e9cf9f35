//! The statements that read the head and pages of the log, and the decoding of their rows. Each result comes from one
//! statement, and so from one state. The caller chooses the connection.

use crate::{
    error,
    literals::Parameters,
    rows,
    statement::{self, Statement, integer},
};
use charter_events::{Hash, Head, LogId, Offset, StoredEvent, Timestamp};
use charter_store::{Fault, FaultKind, READ_EVENTS_MAX, READ_PAYLOAD_BYTES_MAX, StoreError};
use sqlx::{Row, postgres::PgRow};

pub(crate) const READING_HEAD: &str = "reading the head";
pub(crate) const READING_EVENTS: &str = "reading events";
pub(crate) const HEAD_UNREADABLE: &str = "the head row is missing or can't be read";

/// Decodes the head from a row of log id, head, its hash and time, in this order. The values may be in text format.
pub(crate) fn head(row: Option<&PgRow>) -> Result<Head, StoreError> {
    let read = |row: &PgRow| {
        Some(Head {
            log_id: LogId::new(row.try_get(0).ok()?),
            offset: Offset::new(u64::try_from(row.try_get::<i64, _>(1).ok()?).ok()?)?,
            hash: Hash::new(row.try_get::<Vec<u8>, _>(2).ok()?.try_into().ok()?),
            recorded_at: Timestamp::from_micros(row.try_get(3).ok()?)?,
        })
    };
    row.and_then(read).ok_or_else(|| error::damaged(HEAD_UNREADABLE))
}

/// Returns the statement for a page of events (see [`LogStore::read`]) up to an offset; `None` if the page is empty.
pub(crate) fn page(after: Offset, up_to: Offset, limit: usize) -> Result<Option<Statement>, StoreError> {
    if limit == 0 || after >= up_to {
        return Ok(None);
    }
    let statement = Statement::new(rows::SELECT_EVENTS)
        .with(integer(after.get())?)?
        .with(integer(up_to.get())?)?
        .with(statement::limit(limit.min(READ_EVENTS_MAX)))?
        .with(statement::limit(READ_PAYLOAD_BYTES_MAX))?;
    Ok(Some(statement))
}

/// Returns the statement for a page without the running total of its bytes, which is about a quarter of the database's
/// work. A row is unreadable if its payload is so large that a page of such payloads would exceed the limit.
pub(crate) fn page_of_small_events<P: Parameters>(after: Offset, limit: usize) -> Result<P, StoreError> {
    let limit = limit.min(READ_EVENTS_MAX);
    P::of(rows::SELECT_SMALL_EVENTS)
        .bind(integer(after.get())?)?
        .bind(statement::limit(limit))?
        .bind(statement::limit(READ_PAYLOAD_BYTES_MAX / limit.max(1)))
}

/// Decodes the events of a page. An unreadable row ends the page, or is the error if it is the first.
pub(crate) fn events(rows: &[PgRow]) -> Result<Vec<StoredEvent>, StoreError> {
    let mut events = Vec::with_capacity(rows.len());
    for row in rows {
        match rows::event(row) {
            Ok(event) => events.push(event),
            Err(fault) if events.is_empty() => return Err(fault.into()),
            // The next page begins with this row and reports the error.
            Err(_) => break,
        }
    }
    Ok(events)
}

/// Adds the offset that could not be read, if the table itself is damaged.
pub(crate) fn with_offset(error: StoreError, after: Offset) -> StoreError {
    match error {
        StoreError::Damaged(Fault { offset: Offset::ZERO, what: what @ FaultKind::File(_) }) => {
            Fault::new(after.plus(1).unwrap_or(Offset::MAX), what).into()
        }
        other => other,
    }
}
