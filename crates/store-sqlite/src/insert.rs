//! Turns batches into SQL statements. Their text is static: a statement inserts 64, 8 or 1 rows, because each statement
//! costs a hand-over to the connection's thread, whatever it contains.

use crate::credentials;
use charter_events::StoredEvent;
use charter_store::{Batch, IdempotencyRecord, StoreError, event_columns::actor_columns};
use sqlx::{
    Arguments, AssertSqlSafe, SqlSafeStr, SqlStr, SqliteConnection,
    sqlite::{Sqlite, SqliteArguments, SqliteRow},
};

/// A statement with its values.
pub(crate) struct Statement {
    pub(crate) sql: SqlStr,
    pub(crate) values: SqliteArguments,
    /// Whether the connection caches the prepared statement.
    prepared: bool,
}

impl Statement {
    pub(crate) fn new(sql: &'static str) -> Self {
        Self::prepared(SqlStr::from_static(sql))
    }

    /// Creates a statement with generated text that will be used again.
    pub(crate) fn prepared(sql: SqlStr) -> Self {
        Self { sql, values: SqliteArguments::default(), prepared: true }
    }

    /// Creates a statement with generated text that is used only once.
    pub(crate) fn once(sql: String) -> Self {
        Self { sql: AssertSqlSafe(sql).into_sql_str(), values: SqliteArguments::default(), prepared: false }
    }

    /// Executes the statement and returns how many rows it changed.
    pub(crate) async fn execute(self, connection: &mut SqliteConnection) -> Result<u64, sqlx::Error> {
        let query = sqlx::query_with(self.sql, self.values).persistent(self.prepared);
        Ok(query.execute(connection).await?.rows_affected())
    }

    /// Executes the statement and returns its rows.
    pub(crate) async fn rows(self, connection: &mut SqliteConnection) -> Result<Vec<SqliteRow>, sqlx::Error> {
        sqlx::query_with(self.sql, self.values).persistent(self.prepared).fetch_all(connection).await
    }

    /// Adds a value.
    pub(crate) fn with<'t, T>(mut self, value: T) -> Result<Self, StoreError>
    where
        T: sqlx::Encode<'t, Sqlite> + sqlx::Type<Sqlite>,
    {
        self.add(value)?;
        Ok(self)
    }

    fn add<'t, T>(&mut self, value: T) -> Result<(), StoreError>
    where
        T: sqlx::Encode<'t, Sqlite> + sqlx::Type<Sqlite>,
    {
        self.values.add(value).map_err(|e| StoreError::Refused(format!("a value can't be stored: {e}")))
    }
}

macro_rules! columns {
    () => {
        "INSERT INTO events (\"offset\", event_id, command_id, command_index, command_size, type, schema, \
         recorded_at, actor_kind, actor_id, via, request_id, reason, payload, prev_hash, hash) VALUES "
    };
}

macro_rules! one_row {
    () => {
        "(?,?,?,?,?,?,?,?,?,?,?,?,?,?,?,?)"
    };
}

macro_rules! eight {
    ($rows:ident) => {
        concat!(
            $rows!(),
            ",",
            $rows!(),
            ",",
            $rows!(),
            ",",
            $rows!(),
            ",",
            $rows!(),
            ",",
            $rows!(),
            ",",
            $rows!(),
            ",",
            $rows!()
        )
    };
}

macro_rules! eight_rows {
    () => {
        eight!(one_row)
    };
}

const INSERT_1: &str = concat!(columns!(), one_row!());
const INSERT_8: &str = concat!(columns!(), eight!(one_row));
const INSERT_64: &str = concat!(columns!(), eight!(eight_rows));

const VALUES_A_ROW: usize = 16;

/// Returns the statements for the events of a batch, the largest first. They are made when they are taken, so that a
/// large batch is not in memory twice.
pub(crate) fn events(
    events: &[StoredEvent],
) -> impl Iterator<Item = Result<Statement, StoreError>> + Send + '_ {
    let mut rest = events;
    std::iter::from_fn(move || {
        let (sql, size) = match rest.len() {
            0 => return None,
            1..8 => (INSERT_1, 1),
            8..64 => (INSERT_8, 8),
            _ => (INSERT_64, 64),
        };
        let (rows, later) = rest.split_at(size);
        rest = later;
        let mut statement = Statement::new(sql);
        statement.values.reserve(size * VALUES_A_ROW, 0);
        Some(rows.iter().try_for_each(|event| add_event(&mut statement, event)).map(|()| statement))
    })
}

fn add_event(statement: &mut Statement, event: &StoredEvent) -> Result<(), StoreError> {
    let (actor_kind, actor_id) = actor_columns(&event.command.actor);
    statement.add(integer(event.offset.get())?)?;
    statement.add(event.event_id.as_uuid().as_bytes().as_slice())?;
    statement.add(event.command.command_id.as_uuid().as_bytes().as_slice())?;
    statement.add(i64::from(event.command_index))?;
    statement.add(i64::from(event.command_size))?;
    statement.add(event.type_name.as_str())?;
    statement.add(i64::from(event.schema))?;
    statement.add(event.recorded_at.as_micros())?;
    statement.add(actor_kind)?;
    statement.add(actor_id)?;
    statement.add(event.command.via.as_str())?;
    statement.add(event.command.request_id.as_deref())?;
    statement.add(event.command.reason.as_deref())?;
    statement.add(event.payload.as_slice())?;
    statement.add(event.prev_hash.as_bytes().as_slice())?;
    statement.add(event.hash.as_bytes().as_slice())
}

/// Returns the statements for the rest of a batch: idempotency records, then changes of secrets.
pub(crate) fn records_and_secrets(
    batch: &Batch,
) -> impl Iterator<Item = Result<Statement, StoreError>> + Send + '_ {
    batch
        .idempotency_records
        .iter()
        .map(insert_record)
        .chain(batch.secrets.iter().map(credentials::statement))
}

fn insert_record(record: &IdempotencyRecord) -> Result<Statement, StoreError> {
    const SQL: &str = "INSERT INTO answers (caller, key, request_hash, command_id, first, last, created, secret, at) \
                       VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)";
    Statement::new(SQL)
        .with(record.key.caller.as_str())?
        .with(record.key.key.as_str())?
        .with(record.request_hash.as_bytes().as_slice())?
        .with(record.command_id.as_uuid().as_bytes().as_slice())?
        .with(integer(record.first.get())?)?
        .with(integer(record.last.get())?)?
        .with(record.created_id.as_ref().map(|id| id.as_bytes().as_slice()))?
        .with(record.has_secret)?
        .with(record.at.as_micros())
}

/// Converts an offset to SQLite's integer type.
pub(crate) fn integer(number: u64) -> Result<i64, StoreError> {
    i64::try_from(number).map_err(|_| StoreError::Refused("the offset is too large".into()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn statements_have_one_parameter_for_each_value() {
        for (sql, rows) in [(INSERT_1, 1), (INSERT_8, 8), (INSERT_64, 64)] {
            assert_eq!(sql.matches('?').count(), rows * VALUES_A_ROW);
        }
    }
}
