//! Statements with their values, which callers pass to the owner of a connection.

use charter_store::StoreError;
use sqlx::{
    Arguments, AssertSqlSafe, Encode, PgConnection, SqlSafeStr, SqlStr, Type,
    postgres::{PgArguments, PgRow, Postgres},
};

/// A statement with its values, which never become part of its text.
#[derive(Clone)]
pub(crate) struct Statement {
    sql: SqlStr,
    values: PgArguments,
    /// Whether the connection caches the prepared statement.
    prepared: bool,
}

impl Statement {
    pub(crate) fn new(sql: &'static str) -> Self {
        Self { sql: SqlStr::from_static(sql), values: PgArguments::default(), prepared: true }
    }

    /// Creates a statement with text from [`charter_store::tables_sql`]. `prepared` is worthwhile for a text that is
    /// used again; otherwise the database plans it for these values.
    pub(crate) fn generated(sql: String, prepared: bool) -> Self {
        Self { sql: AssertSqlSafe(sql).into_sql_str(), values: PgArguments::default(), prepared }
    }

    /// Adds a value.
    pub(crate) fn with<'t, T>(mut self, value: T) -> Result<Self, StoreError>
    where
        T: Encode<'t, Postgres> + Type<Postgres>,
    {
        let added = self.values.add(value);
        added.map_err(|e| StoreError::Refused(format!("a value can't be stored: {e}")))?;
        Ok(self)
    }

    /// Executes the statement and returns how many rows it changed.
    pub(crate) async fn execute(self, connection: &mut PgConnection) -> Result<u64, sqlx::Error> {
        let query = sqlx::query_with(self.sql, self.values).persistent(self.prepared);
        Ok(query.execute(connection).await?.rows_affected())
    }

    /// Executes the statement and returns its rows.
    pub(crate) async fn rows(self, connection: &mut PgConnection) -> Result<Vec<PgRow>, sqlx::Error> {
        sqlx::query_with(self.sql, self.values).persistent(self.prepared).fetch_all(connection).await
    }

    /// Executes the statement and converts each row when it arrives, while the database produces the next ones.
    pub(crate) async fn rows_as<T: Send + Unpin>(
        self,
        connection: &mut PgConnection,
        convert: fn(PgRow) -> T,
    ) -> Result<Vec<T>, sqlx::Error> {
        let query = sqlx::query_with(self.sql, self.values).persistent(self.prepared);
        query.map(convert).fetch_all(connection).await
    }
}

/// Converts an offset to PostgreSQL's integer type.
pub(crate) fn integer(number: u64) -> Result<i64, StoreError> {
    i64::try_from(number).map_err(|_| StoreError::Refused("the offset is too large".into()))
}

/// Converts a limit to PostgreSQL's integer type.
pub(crate) fn limit(number: usize) -> i64 {
    i64::try_from(number).unwrap_or(i64::MAX)
}
