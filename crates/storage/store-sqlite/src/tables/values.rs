//! Converts rows to SQLite's values and back.

use charter_events::{Hash, LogId, Offset};
use charter_store::{
    Checkpoint,
    tables_sql::{Param, Sql},
};
use charter_tables::{Column, Kind, Row, Value, ValueRef};
use rusqlite::{
    Connection, Statement,
    types::{self, FromSql, FromSqlError, FromSqlResult, Null},
};
use uuid::Uuid;

/// Prepares generated SQL, and binds its values.
pub(super) fn prepare<'a>(connection: &'a Connection, sql: &Sql) -> rusqlite::Result<Statement<'a>> {
    let mut statement = connection.prepare(&sql.text)?;
    for (param, parameter) in sql.values.iter().zip(1..) {
        match param {
            Param::Ids(ids) => {
                let bytes: Vec<u8> = ids.iter().flat_map(|id| *id.as_bytes()).collect();
                bind(&mut statement, parameter, ValueRef::Bytes(&bytes))?;
            }
            Param::Value(value) => bind(&mut statement, parameter, value.into())?,
        }
    }
    Ok(statement)
}

/// Binds a value to a parameter, counted from 1.
pub(super) fn bind(
    statement: &mut Statement<'_>,
    parameter: usize,
    value: ValueRef<'_>,
) -> rusqlite::Result<()> {
    match value {
        ValueRef::Null => statement.raw_bind_parameter(parameter, Null),
        ValueRef::Uuid(id) => statement.raw_bind_parameter(parameter, id.as_bytes()),
        ValueRef::Text(text) => statement.raw_bind_parameter(parameter, text),
        ValueRef::Int(number) => statement.raw_bind_parameter(parameter, number),
        ValueRef::Bool(truth) => statement.raw_bind_parameter(parameter, truth),
        ValueRef::Bytes(bytes) => statement.raw_bind_parameter(parameter, bytes),
    }
}

/// Converts an offset to SQLite's integer type, which holds every one.
pub(super) fn offset(offset: Offset) -> i64 {
    i64::try_from(offset.get()).unwrap_or(i64::MAX)
}

/// Reads the values of the columns, the first of which is at index `from`.
pub(super) fn row(columns: &[Column], found: &rusqlite::Row<'_>, from: usize) -> rusqlite::Result<Row> {
    columns.iter().zip(from..).map(|(column, at)| value(column, found, at).map(Value::from)).collect()
}

/// Reads the value of a column at an index.
pub(super) fn value<'a>(
    column: &Column,
    found: &'a rusqlite::Row<'_>,
    at: usize,
) -> rusqlite::Result<ValueRef<'a>> {
    let stored = found.get_ref(at)?;
    let value: FromSqlResult<ValueRef<'a>> = match column.kind {
        _ if matches!(stored, types::ValueRef::Null) => Ok(ValueRef::Null),
        Kind::Uuid => FromSql::column_result(stored).map(|id| ValueRef::Uuid(Uuid::from_bytes(id))),
        Kind::Text => stored.as_str().map(ValueRef::Text),
        Kind::Int => stored.as_i64().map(ValueRef::Int),
        Kind::Bool => stored.as_i64().map(|truth| ValueRef::Bool(truth != 0)),
        Kind::Bytes => stored.as_blob().map(ValueRef::Bytes),
    };
    value.map_err(|e: FromSqlError| {
        rusqlite::Error::FromSqlConversionFailure(at, stored.data_type(), e.into())
    })
}

/// Reads an integer of which only some values are valid.
pub(super) fn checked<T>(
    found: &rusqlite::Row<'_>,
    at: usize,
    convert: impl FnOnce(i64) -> Option<T>,
) -> rusqlite::Result<T> {
    let number = found.get(at)?;
    convert(number).ok_or(rusqlite::Error::IntegralValueOutOfRange(at, number))
}

/// Reads an offset.
pub(super) fn offset_at(found: &rusqlite::Row<'_>, at: usize) -> rusqlite::Result<Offset> {
    checked(found, at, |number| u64::try_from(number).ok().and_then(Offset::new))
}

/// Reads a checkpoint from `log_id`, `at_offset` and `hash`, which are the first columns.
pub(super) fn checkpoint(found: &rusqlite::Row<'_>) -> rusqlite::Result<Checkpoint> {
    Ok(Checkpoint {
        log_id: LogId::new(Uuid::from_bytes(found.get(0)?)),
        offset: offset_at(found, 1)?,
        hash: Hash::new(found.get(2)?),
    })
}
