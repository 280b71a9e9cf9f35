//! Reads the row with the head of the log.

use crate::{connection::select_one, error};
use charter_events::{Hash, Head, LogId, Offset, Timestamp};
use charter_store::StoreError;
use rusqlite::Connection;
use uuid::Uuid;

pub(crate) const UNREADABLE: &str = "the head row is missing or can't be read";

pub(crate) fn read(connection: &Connection) -> Result<Head, StoreError> {
    const SQL: &str = "SELECT log_id, head, head_hash, recorded_at FROM log_head WHERE one = 1";
    let row: Option<(Vec<u8>, i64, Vec<u8>, i64)> =
        select_one(connection, "reading the head", SQL, (), |row| row.try_into())?;
    let head = row.and_then(|(log_id, offset, hash, recorded_at)| {
        Some(Head {
            log_id: LogId::new(Uuid::from_slice(&log_id).ok()?),
            offset: Offset::new(u64::try_from(offset).ok()?)?,
            hash: Hash::new(hash.try_into().ok()?),
            recorded_at: Timestamp::from_micros(recorded_at)?,
        })
    });
    head.ok_or_else(|| error::damaged(UNREADABLE))
}
