//! Idempotency records as rows.

use crate::{
    error,
    literals::Parameters,
    statement::{Statement, integer},
};
use charter_events::{CommandId, Hash, Offset, Timestamp};
use charter_store::{IdempotencyKey, IdempotencyRecord, StoreError};
use sqlx::{Row, postgres::PgRow};
use uuid::Uuid;

/// The action, for error messages.
pub(crate) const READING: &str = "reading an idempotency record";
/// The most rows that one statement inserts.
const ROWS_MAX: usize = 1_000;

/// Returns the statement that finds the record of a key.
pub(crate) fn find(key: &IdempotencyKey) -> Result<Statement, StoreError> {
    const SQL: &str = "SELECT caller, key, request_hash, command_id, first, last, created, secret, at \
                       FROM log.answers WHERE caller = $1 AND key = $2";
    Statement::new(SQL).with(key.caller.as_bytes())?.with(key.key.as_bytes())
}

/// Returns the statement that finds the records of several keys. The limit keeps the planner from joining with the
/// whole table: that plan would stay prepared while the table grows.
pub(crate) fn find_all<P: Parameters>(keys: &[&IdempotencyKey]) -> Result<P, StoreError> {
    const SQL: &str = "SELECT found.* FROM unnest($1::bytea[], $2::bytea[]) AS wanted (caller, key), LATERAL \
                       (SELECT caller, key, request_hash, command_id, first, last, created, secret, at \
                       FROM log.answers WHERE caller = wanted.caller AND key = wanted.key LIMIT 1) AS found";
    let callers: Vec<_> = keys.iter().map(|key| key.caller.as_bytes()).collect();
    let texts: Vec<_> = keys.iter().map(|key| key.key.as_bytes()).collect();
    P::of(SQL).bind(callers)?.bind(texts)
}

/// Returns the statement for a page of records after a key, ordered by key.
pub(crate) fn page_after(key: Option<&IdempotencyKey>, limit: i64) -> Result<Statement, StoreError> {
    const FIRST: &str = "SELECT caller, key, request_hash, command_id, first, last, created, secret, at \
                         FROM log.answers ORDER BY caller, key LIMIT $1";
    const NEXT: &str = "SELECT caller, key, request_hash, command_id, first, last, created, secret, at \
                        FROM log.answers WHERE (caller, key) > ($2, $3) ORDER BY caller, key LIMIT $1";
    match key {
        None => Statement::new(FIRST).with(limit),
        Some(key) => Statement::new(NEXT).with(limit)?.with(key.caller.as_bytes())?.with(key.key.as_bytes()),
    }
}

/// Returns the statements that insert records.
pub(crate) fn insert(
    records: &[IdempotencyRecord],
) -> impl Iterator<Item = Result<Statement, StoreError>> + Send + '_ {
    records.chunks(ROWS_MAX).map(chunk)
}

fn chunk(records: &[IdempotencyRecord]) -> Result<Statement, StoreError> {
    const SQL: &str = "INSERT INTO log.answers \
        (caller, key, request_hash, command_id, first, last, created, secret, at) \
        SELECT * FROM unnest($1::bytea[], $2::bytea[], $3::bytea[], $4::uuid[], $5::bigint[], $6::bigint[], \
        $7::uuid[], $8::boolean[], $9::bigint[])";
    bind_records(Statement::new(SQL), records)
}

/// Binds an array for each column of the records.
pub(crate) fn bind_records<P: Parameters>(
    statement: P,
    records: &[IdempotencyRecord],
) -> Result<P, StoreError> {
    fn column<'a, T>(records: &'a [IdempotencyRecord], of: impl Fn(&'a IdempotencyRecord) -> T) -> Vec<T> {
        records.iter().map(of).collect()
    }
    let offsets = |of: fn(&IdempotencyRecord) -> Offset| {
        records.iter().map(|a| integer(of(a).get())).collect::<Result<Vec<_>, _>>()
    };
    statement
        .bind(column(records, |a| a.key.caller.as_bytes()))?
        .bind(column(records, |a| a.key.key.as_bytes()))?
        .bind(column(records, |a| a.request_hash.as_bytes().as_slice()))?
        .bind(column(records, |a| a.command_id.as_uuid()))?
        .bind(offsets(|a| a.first)?)?
        .bind(offsets(|a| a.last)?)?
        .bind(column(records, |a| a.created_id))?
        .bind(column(records, |a| a.has_secret))?
        .bind(column(records, |a| a.at.as_micros()))
}

/// Decodes one row.
pub(crate) fn decode(row: &PgRow) -> Result<IdempotencyRecord, StoreError> {
    let offset = |index: usize| u64::try_from(row.try_get::<i64, _>(index).ok()?).ok().and_then(Offset::new);
    let text = |index: usize| String::from_utf8(row.try_get(index).ok()?).ok();
    let read = || {
        Some(IdempotencyRecord {
            key: IdempotencyKey { caller: text(0)?, key: text(1)? },
            request_hash: Hash::new(row.try_get::<Vec<u8>, _>(2).ok()?.try_into().ok()?),
            command_id: CommandId::new(row.try_get(3).ok()?),
            first: offset(4)?,
            last: offset(5)?,
            created_id: row.try_get::<Option<Uuid>, _>(6).ok()?,
            has_secret: row.try_get(7).ok()?,
            at: Timestamp::from_micros(row.try_get(8).ok()?)?,
        })
    };
    read().ok_or_else(|| error::damaged("an idempotency record can't be read"))
}
