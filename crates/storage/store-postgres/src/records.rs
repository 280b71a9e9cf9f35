//! The statements and rows of the records beside the log.

use crate::{
    error,
    statement::{self, Statement},
};
use charter_events::{Timestamp, UserId};
use charter_store::{DELETE_ROWS_MAX, Record, RecordKind, RecordQuery, RecordValue, StoreError};
use sqlx::{Row, postgres::PgRow};
use uuid::Uuid;

pub(crate) const INSERT: &str = "INSERT INTO log.records (kind, id, user_id, created_at, expires_at, value) \
                                 VALUES ($1, $2, $3, $4, $5, $6)";
pub(crate) const PUT: &str = "INSERT INTO log.records (kind, id, user_id, created_at, expires_at, value) \
    VALUES ($1, $2, $3, $4, $5, $6) \
    ON CONFLICT (kind, id) DO UPDATE SET user_id = $3, created_at = $4, expires_at = $5, value = $6";
pub(crate) const REMOVE: &str = "DELETE FROM log.records WHERE kind = $1 AND id = $2";
pub(crate) const REMOVE_OF_KIND: &str = "DELETE FROM log.records WHERE user_id = $1 AND kind = $2";

/// Returns [`INSERT`] or [`PUT`] with its values.
pub(crate) fn write(sql: &'static str, record: &Record) -> Result<Statement, StoreError> {
    Statement::new(sql)
        .with(record.kind.as_str())?
        .with(record.id)?
        .with(record.user.map(|user| user.as_uuid()))?
        .with(record.created_at.as_micros())?
        .with(record.expires_at.map(Timestamp::as_micros))?
        .with(record.value.expose())
}

pub(crate) fn delete_expired_before(time: Timestamp) -> Result<Statement, StoreError> {
    const SQL: &str = "DELETE FROM log.records WHERE (kind, id) IN \
                       (SELECT kind, id FROM log.records WHERE expires_at < $1 ORDER BY expires_at LIMIT $2)";
    Statement::new(SQL).with(time.as_micros())?.with(statement::limit(DELETE_ROWS_MAX))
}

pub(crate) fn select(kind: RecordKind, id: Uuid) -> Result<Statement, StoreError> {
    const SQL: &str =
        "SELECT id, user_id, created_at, expires_at, value FROM log.records WHERE kind = $1 AND id = $2";
    Statement::new(SQL).with(kind.as_str())?.with(id)
}

/// Returns the statement for a page whose ids are at most `highest`.
pub(crate) fn select_page(query: RecordQuery, highest: Uuid) -> Result<Statement, StoreError> {
    const OF_ALL: &str = "SELECT id, user_id, created_at, expires_at, value FROM log.records \
                          WHERE kind = $1 AND id <= $2 ORDER BY id DESC LIMIT $3";
    const OF_USER: &str = "SELECT id, user_id, created_at, expires_at, value FROM log.records \
                           WHERE kind = $1 AND id <= $2 AND user_id = $4 ORDER BY id DESC LIMIT $3";
    let page = |sql: &'static str| {
        Statement::new(sql).with(query.kind.as_str())?.with(highest)?.with(statement::limit(query.rows_max()))
    };
    match query.user {
        None => page(OF_ALL),
        Some(user) => page(OF_USER)?.with(user.as_uuid()),
    }
}

pub(crate) fn decode(kind: RecordKind, row: &PgRow) -> Result<Record, StoreError> {
    let read = || {
        let user: Option<Uuid> = row.try_get("user_id").ok()?;
        let expires_at = match row.try_get::<Option<i64>, _>("expires_at").ok()? {
            Some(micros) => Some(Timestamp::from_micros(micros)?),
            None => None,
        };
        Some(Record {
            kind,
            id: row.try_get("id").ok()?,
            user: user.map(UserId::new),
            created_at: Timestamp::from_micros(row.try_get("created_at").ok()?)?,
            expires_at,
            value: RecordValue::new(row.try_get("value").ok()?),
        })
    };
    read().ok_or_else(|| error::damaged("a record can't be read"))
}
