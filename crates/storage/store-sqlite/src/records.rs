//! Reads and writes the records beside the log.

use crate::{
    connection::{execute, select_all, select_one},
    error,
};
use charter_events::{Timestamp, UserId};
use charter_store::{DELETE_ROWS_MAX, Record, RecordKind, RecordQuery, RecordValue, StoreError};
use rusqlite::{Connection, Row};
use uuid::Uuid;

const READING: &str = "reading records";

pub(crate) const INSERT: &str =
    "INSERT INTO records (kind, id, user_id, created_at, expires_at, value) VALUES (?, ?, ?, ?, ?, ?)";
pub(crate) const PUT: &str = "INSERT OR REPLACE INTO records (kind, id, user_id, created_at, expires_at, value) \
                              VALUES (?, ?, ?, ?, ?, ?)";
pub(crate) const REMOVE: &str = "DELETE FROM records WHERE kind = ? AND id = ?";
pub(crate) const REMOVE_OF_KIND: &str = "DELETE FROM records WHERE user_id = ? AND kind = ?";
pub(crate) const REMOVE_OF_USER: &str = "DELETE FROM records WHERE user_id = ?";

/// Runs [`INSERT`] or [`PUT`].
pub(crate) fn write(
    connection: &Connection,
    sql: &'static str,
    record: &Record,
) -> Result<usize, StoreError> {
    let values = (
        record.kind.as_str(),
        record.id.as_bytes(),
        record.user.map(|user| user.as_uuid().into_bytes()),
        record.created_at.as_micros(),
        record.expires_at.map(Timestamp::as_micros),
        record.value.expose(),
    );
    execute(connection, "writing", sql, values)
}

pub(crate) fn delete_expired_before(connection: &Connection, time: Timestamp) -> Result<usize, StoreError> {
    const SQL: &str = "DELETE FROM records WHERE rowid IN \
                       (SELECT rowid FROM records WHERE expires_at < ? ORDER BY expires_at LIMIT ?)";
    let limit = i64::try_from(DELETE_ROWS_MAX).unwrap_or(i64::MAX);
    execute(connection, "writing", SQL, (time.as_micros(), limit))
}

pub(crate) fn select(
    connection: &Connection,
    kind: RecordKind,
    id: Uuid,
) -> Result<Option<Record>, StoreError> {
    const SQL: &str = "SELECT * FROM records WHERE kind = ? AND id = ?";
    if !has_table(connection)? {
        return Ok(None);
    }
    let values = (kind.as_str(), id.into_bytes());
    select_one(connection, READING, SQL, values, |row| Ok(decode(kind, row)))?.transpose()
}

pub(crate) fn select_page(connection: &Connection, query: RecordQuery) -> Result<Vec<Record>, StoreError> {
    const OF_ALL: &str = "SELECT * FROM records WHERE kind = ? AND id <= ? ORDER BY id DESC LIMIT ?";
    // Without statistics the planner may prefer the primary key, and read the records of all users.
    const OF_USER: &str = "SELECT * FROM records INDEXED BY records_by_user \
                           WHERE kind = ? AND id <= ? AND user_id = ? ORDER BY id DESC LIMIT ?";
    let Some(highest) = query.highest_id().map(Uuid::into_bytes) else { return Ok(Vec::new()) };
    if !has_table(connection)? {
        return Ok(Vec::new());
    }
    let kind = query.kind.as_str();
    let limit = i64::try_from(query.rows_max()).unwrap_or(i64::MAX);
    let convert = |row: &Row<'_>| Ok(decode(query.kind, row));
    let rows = match query.user {
        None => select_all(connection, READING, OF_ALL, (kind, highest, limit), convert)?,
        Some(user) => {
            let values = (kind, highest, user.as_uuid().into_bytes(), limit);
            select_all(connection, READING, OF_USER, values, convert)?
        }
    };
    rows.into_iter().collect()
}

/// A file that is opened read-only may have a schema before version 5, and so no records.
fn has_table(connection: &Connection) -> Result<bool, StoreError> {
    const SQL: &str = "SELECT 1 FROM sqlite_schema WHERE name = 'records'";
    Ok(select_one(connection, READING, SQL, (), |_| Ok(()))?.is_some())
}

fn decode(kind: RecordKind, row: &Row<'_>) -> Result<Record, StoreError> {
    let read = || {
        let user: Option<[u8; 16]> = row.get("user_id").ok()?;
        let expires_at = match row.get::<_, Option<i64>>("expires_at").ok()? {
            Some(micros) => Some(Timestamp::from_micros(micros)?),
            None => None,
        };
        Some(Record {
            kind,
            id: Uuid::from_bytes(row.get("id").ok()?),
            user: user.map(|bytes| UserId::new(Uuid::from_bytes(bytes))),
            created_at: Timestamp::from_micros(row.get("created_at").ok()?)?,
            expires_at,
            value: RecordValue::new(row.get("value").ok()?),
        })
    };
    read().ok_or_else(|| error::damaged("a record can't be read"))
}
