//! Connections to PostgreSQL, MySQL and SQLite, behind one interface in which every value is text.

mod address;
mod counter_table;
mod dialect;
mod lock;
mod servers;
mod snapshot;
mod sqlite;

pub use address::Address;
pub(crate) use counter_table::{CounterRow, counter_table, create_counter_table};
pub(crate) use dialect::{Dialect, KeyForm};
pub(crate) use lock::{Holder, Lock};

use crate::error::Error;
use address::Target;
use sqlx::{MySqlConnection, PgConnection};
use std::time::Duration;

pub(crate) const DEFAULT_MARKS: &str = "charter_marks";
const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);

/// How long a connection waits.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Patience {
    pub(crate) for_statement: Duration,
    /// For a table that another transaction has locked.
    pub(crate) for_lock: Duration,
}

/// A value as the database prints it. `None` is NULL.
pub(crate) type Cell = Option<Vec<u8>>;

/// A column of a query's result.
#[derive(Debug, Clone)]
pub(crate) struct Column {
    pub(crate) name: String,
    pub(crate) form: KeyForm,
    /// Whether the database prints the values with spaces at their end, which it drops when it joins texts.
    pub(crate) is_padded: bool,
}

/// Why the database did not carry out a statement.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Failure {
    /// The database has refused this statement, and would take other statements.
    #[error("{0}")]
    Statement(String),
    /// The statement has waited too long for a table.
    #[error("{0}")]
    Locked(String),
    #[error("{0}")]
    Connection(String),
}

impl From<Failure> for Error {
    fn from(failure: Failure) -> Self {
        Self::Database(failure.to_string())
    }
}

pub(crate) struct Connection {
    driver: Driver,
    patience: Patience,
    is_in_snapshot: bool,
}

enum Driver {
    Postgres(PgConnection),
    MySql(MySqlConnection),
    Sqlite(rusqlite::Connection),
}

impl Connection {
    pub(crate) async fn open(address: &Address, patience: Patience) -> Result<Self, Failure> {
        let driver = match &address.0 {
            Target::Postgres(options) => {
                Driver::Postgres(within(CONNECT_TIMEOUT, servers::postgres(options)).await?)
            }
            Target::MySql(options) => Driver::MySql(within(CONNECT_TIMEOUT, servers::mysql(options)).await?),
            Target::Sqlite(path) => Driver::Sqlite(sqlite::open(path)?),
        };
        let mut connection = Self { driver, patience, is_in_snapshot: false };
        if connection.dialect() == Dialect::MySql {
            connection.set_up_mysql().await?;
        }
        Ok(connection)
    }

    /// Refuses a pool that shares PostgreSQL's sessions between its clients. Locks and prepared statements belong to a
    /// session, and would reach the application's own connections.
    pub(crate) async fn require_own_session(&mut self, address: &Address) -> Result<(), Error> {
        if self.dialect() != Dialect::Postgres {
            return Ok(());
        }
        let question = "SELECT pg_catalog.pg_backend_pid()";
        let before = self.texts(question).await?;
        let mut second = Self::open(address, self.patience).await?;
        let of_second = [second.texts(question).await?, second.texts(question).await?];
        let after = self.texts(question).await?;
        if before == after && of_second.iter().all(|it| *it != before && Some(it) == of_second.first()) {
            return Ok(());
        }
        let advice = "the address leads to a pool such as PgBouncer that shares its sessions: connect to the database itself";
        Err(Error::File(advice.to_owned()))
    }

    pub(crate) const fn dialect(&self) -> Dialect {
        match self.driver {
            Driver::Postgres(_) => Dialect::Postgres,
            Driver::MySql(_) => Dialect::MySql,
            Driver::Sqlite(_) => Dialect::Sqlite,
        }
    }

    /// Runs a statement, and passes on each row as it arrives.
    pub(crate) async fn for_each_row(
        &mut self,
        sql: &str,
        each: &mut (dyn FnMut(Vec<Cell>) + Send),
    ) -> Result<(), Failure> {
        match &mut self.driver {
            Driver::Postgres(it) => {
                within(self.patience.for_statement, servers::postgres_rows(it, sql, each)).await
            }
            Driver::MySql(it) => {
                within(self.patience.for_statement, servers::mysql_rows(it, sql, each)).await
            }
            Driver::Sqlite(it) => sqlite::rows(it, sql, each),
        }
    }

    pub(crate) async fn execute(&mut self, sql: &str) -> Result<(), Failure> {
        self.for_each_row(sql, &mut drop).await
    }

    /// Runs statements in one transaction. After a failure, the connection must not be used again.
    pub(crate) async fn transaction(&mut self, statements: &[String]) -> Result<(), Failure> {
        if self.dialect() != Dialect::Sqlite {
            return self.execute(&format!("START TRANSACTION; {}; COMMIT", statements.join("; "))).await;
        }
        self.execute("BEGIN IMMEDIATE").await?;
        for statement in statements {
            self.execute(statement).await?;
        }
        self.execute("COMMIT").await
    }

    /// Returns all rows of a small result, with NULL as `None`.
    pub(crate) async fn texts(&mut self, sql: &str) -> Result<Vec<Vec<Option<String>>>, Failure> {
        let mut rows = Vec::new();
        let text = |cell: Cell| cell.map(|bytes| String::from_utf8_lossy(&bytes).into_owned());
        self.for_each_row(sql, &mut |row| rows.push(row.into_iter().map(text).collect())).await?;
        Ok(rows)
    }

    /// Returns the columns of a query without running it.
    pub(crate) async fn columns(&mut self, sql: &str) -> Result<Vec<Column>, Failure> {
        match &mut self.driver {
            Driver::Postgres(it) => {
                within(self.patience.for_statement, servers::postgres_columns(it, sql)).await
            }
            Driver::MySql(it) => within(self.patience.for_statement, servers::mysql_columns(it, sql)).await,
            Driver::Sqlite(it) => sqlite::columns(it, sql),
        }
    }
}

async fn within<T>(limit: Duration, work: impl Future<Output = Result<T, Failure>>) -> Result<T, Failure> {
    let too_late = |_| Failure::Connection(format!("it gave no response within {} seconds", limit.as_secs()));
    tokio::time::timeout(limit, work).await.map_err(too_late)?
}
