//! Converts rows to PostgreSQL's values and back: an array for each column when writing, a value of the column's type
//! when reading.

use crate::statement::Statement;
use charter_events::{Hash, LogId, Offset};
use charter_store::{
    Checkpoint, StoreError,
    tables_sql::{Param, Sql},
};
use charter_tables::{Column, Kind, Row, Value, ValueRef, Values};
use sqlx::{Row as _, postgres::PgRow};
use uuid::Uuid;

/// Creates a statement from generated SQL and its values. The database plans it for these values.
pub(super) fn once(sql: Sql) -> Result<Statement, StoreError> {
    let statement = Statement::generated(sql.text, false);
    sql.values.into_iter().try_fold(statement, |statement, param| match param {
        Param::Ids(ids) => statement.with(ids),
        Param::Value(Value::Uuid(id)) => statement.with(id),
        Param::Value(Value::Text(text)) => statement.with(text),
        Param::Value(Value::Int(number)) => statement.with(number),
        Param::Value(Value::Bool(truth)) => statement.with(truth),
        Param::Value(Value::Bytes(bytes)) => statement.with(bytes),
        Param::Value(Value::Null) => Err(StoreError::Refused("a comparison with nothing".into())),
    })
}

/// Adds the columns of rows, each as an array. Values of another kind were refused before; here they would become null.
pub(super) fn with_columns(
    mut statement: Statement,
    columns: &[Column],
    rows: &[Values<'_>],
) -> Result<Statement, StoreError> {
    let mut rows: Vec<_> = rows.iter().map(|row| row.iter()).collect();
    for column in columns {
        let values = rows.iter_mut().map(Iterator::next);
        statement = match column.kind {
            Kind::Uuid => statement.with(array(values, |value| match value {
                ValueRef::Uuid(id) => Some(id),
                _ => None,
            }))?,
            Kind::Text => statement.with(array(values, |value| match value {
                ValueRef::Text(text) => Some(text),
                _ => None,
            }))?,
            Kind::Int => statement.with(array(values, |value| match value {
                ValueRef::Int(number) => Some(number),
                _ => None,
            }))?,
            Kind::Bool => statement.with(array(values, |value| match value {
                ValueRef::Bool(truth) => Some(truth),
                _ => None,
            }))?,
            Kind::Bytes => statement.with(array(values, |value| match value {
                ValueRef::Bytes(bytes) => Some(bytes),
                _ => None,
            }))?,
        };
    }
    Ok(statement)
}

fn array<'a, T>(
    values: impl Iterator<Item = Option<ValueRef<'a>>>,
    convert: impl Fn(ValueRef<'a>) -> Option<T>,
) -> Vec<Option<T>> {
    values.map(|value| value.and_then(&convert)).collect()
}

/// Estimates how many bytes a row takes in a message.
pub(super) fn size(row: Values<'_>) -> usize {
    let of = |value: ValueRef<'_>| match value {
        ValueRef::Text(text) => text.len(),
        ValueRef::Bytes(bytes) => bytes.len(),
        _ => 16,
    };
    row.iter().map(of).sum()
}

/// Reads the values of the columns, the first of which is at index `from`.
pub(super) fn row(columns: &[Column], found: &PgRow, from: usize) -> Result<Row, sqlx::Error> {
    let value = |(column, at): (&Column, usize)| {
        Ok(match column.kind {
            Kind::Uuid => Value::maybe(found.try_get(at)?, Value::Uuid),
            Kind::Text => Value::maybe(found.try_get(at)?, Value::Text),
            Kind::Int => Value::maybe(found.try_get(at)?, Value::Int),
            Kind::Bool => Value::maybe(found.try_get(at)?, Value::Bool),
            Kind::Bytes => Value::maybe(found.try_get(at)?, Value::Bytes),
        })
    };
    columns.iter().zip(from..).map(value).collect()
}

/// Reads a checkpoint from `log_id`, `at_offset` and `hash`, the first of which is at index `from`.
pub(super) fn checkpoint(found: &PgRow, from: usize) -> Result<Checkpoint, sqlx::Error> {
    let unreadable = |what: &str| sqlx::Error::Decode(format!("a checkpoint's {what} can't be read").into());
    let log_id: Uuid = found.try_get(from)?;
    let offset = u64::try_from(found.try_get::<i64, _>(from + 1)?).ok().and_then(Offset::new);
    let hash: Vec<u8> = found.try_get(from + 2)?;
    Ok(Checkpoint {
        log_id: LogId::new(log_id),
        offset: offset.ok_or_else(|| unreadable("offset"))?,
        hash: Hash::new(hash.try_into().map_err(|_| unreadable("hash"))?),
    })
}
