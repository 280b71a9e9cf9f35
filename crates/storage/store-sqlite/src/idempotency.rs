//! Reads idempotency records.

use crate::{connection::select_one, error, readers::Readers};
use charter_events::{CommandId, Hash, Offset, Timestamp};
use charter_store::{IdempotencyKey, IdempotencyRecord, StoreError};
use rusqlite::{Connection, Row};
use uuid::Uuid;

/// Reads a committed record.
pub(crate) async fn find(
    from: &Readers,
    key: &IdempotencyKey,
) -> Result<Option<IdempotencyRecord>, StoreError> {
    let key = key.clone();
    from.query(move |log| select(log, &key)).await
}

pub(crate) fn select(
    connection: &Connection,
    key: &IdempotencyKey,
) -> Result<Option<IdempotencyRecord>, StoreError> {
    const SQL: &str = "SELECT * FROM answers WHERE caller = ? AND key = ?";
    let values = (&key.caller, &key.key);
    let row = select_one(connection, "reading an idempotency record", SQL, values, RecordRow::read)?;
    row.map(RecordRow::decode).transpose()
}

/// A row of the table `answers`.
pub(crate) struct RecordRow {
    key: IdempotencyKey,
    request_hash: Vec<u8>,
    command_id: Vec<u8>,
    first: i64,
    last: i64,
    created: Option<Vec<u8>>,
    secret: bool,
    at: i64,
}

impl RecordRow {
    pub(crate) fn read(row: &Row<'_>) -> rusqlite::Result<Self> {
        Ok(Self {
            key: IdempotencyKey { caller: row.get("caller")?, key: row.get("key")? },
            request_hash: row.get("request_hash")?,
            command_id: row.get("command_id")?,
            first: row.get("first")?,
            last: row.get("last")?,
            created: row.get("created")?,
            secret: row.get("secret")?,
            at: row.get("at")?,
        })
    }

    pub(crate) fn decode(self) -> Result<IdempotencyRecord, StoreError> {
        let Self { key, request_hash, command_id, first, last, created, secret, at } = self;
        let offset = |number| u64::try_from(number).ok().and_then(Offset::new);
        let read = || {
            Some(IdempotencyRecord {
                key,
                request_hash: Hash::new(request_hash.try_into().ok()?),
                command_id: CommandId::new(Uuid::from_slice(&command_id).ok()?),
                first: offset(first)?,
                last: offset(last)?,
                created_id: created.map(|id| Uuid::from_slice(&id)).transpose().ok()?,
                has_secret: secret,
                at: Timestamp::from_micros(at)?,
            })
        };
        read().ok_or_else(|| error::damaged("an idempotency record can't be read"))
    }
}
