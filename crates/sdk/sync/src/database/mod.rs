//! Connections to PostgreSQL, MySQL and SQLite, behind one interface in which every value is text.

mod dialect;
mod lock;
mod servers;
mod sqlite;

pub(crate) use dialect::{Dialect, KeyForm};
pub(crate) use lock::Lock;

use crate::error::Error;
use sqlx::{MySqlConnection, PgConnection, mysql::MySqlConnectOptions, postgres::PgConnectOptions};
use std::{
    path::{Path, PathBuf},
    time::Duration,
};

const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);

/// Where the application's database is. It can hold a password, so it can't be printed.
#[derive(Clone)]
pub struct Address(Target);

#[derive(Clone)]
enum Target {
    Postgres(Box<PgConnectOptions>),
    MySql(Box<MySqlConnectOptions>),
    Sqlite(PathBuf),
}

impl Address {
    /// Reads an address. A relative path of SQLite begins at `folder`.
    pub fn parse(text: &str, folder: &Path) -> Result<Self, Error> {
        let invalid =
            |error: sqlx::Error| Error::File(format!("the address of the database is invalid: {error}"));
        let text = text.trim();
        let target = match text.split_once(':') {
            Some(("postgres" | "postgresql", _)) => {
                Target::Postgres(Box::new(text.parse().map_err(invalid)?))
            }
            Some(("mysql" | "mariadb", _)) => Target::MySql(Box::new(text.parse().map_err(invalid)?)),
            Some(("sqlite", path)) => Target::Sqlite(folder.join(path.strip_prefix("//").unwrap_or(path))),
            _ => {
                let rule =
                    "the address of the database must begin with `postgres://`, `mysql://` or `sqlite:`";
                return Err(Error::File(rule.to_owned()));
            }
        };
        Ok(Self(target))
    }
}

/// A value as the database prints it. `None` is NULL.
pub(crate) type Cell = Option<Vec<u8>>;

/// A column of a query's result.
#[derive(Debug, Clone)]
pub(crate) struct Column {
    pub(crate) name: String,
    pub(crate) form: KeyForm,
}

/// Why the database did not carry out a statement.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Failure {
    /// The database has refused this statement, and would take other statements.
    #[error("{0}")]
    Statement(String),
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
    /// How long one statement may take.
    timeout: Duration,
}

enum Driver {
    Postgres(PgConnection),
    MySql(MySqlConnection),
    Sqlite(rusqlite::Connection),
}

impl Connection {
    pub(crate) async fn open(address: &Address, timeout: Duration) -> Result<Self, Failure> {
        let driver = match &address.0 {
            Target::Postgres(options) => {
                Driver::Postgres(within(CONNECT_TIMEOUT, servers::postgres(options)).await?)
            }
            Target::MySql(options) => Driver::MySql(within(CONNECT_TIMEOUT, servers::mysql(options)).await?),
            Target::Sqlite(path) => Driver::Sqlite(sqlite::open(path)?),
        };
        let mut connection = Self { driver, timeout };
        for statement in connection.dialect().settings() {
            connection.execute(statement).await?;
        }
        Ok(connection)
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
            Driver::Postgres(it) => within(self.timeout, servers::postgres_rows(it, sql, each)).await,
            Driver::MySql(it) => within(self.timeout, servers::mysql_rows(it, sql, each)).await,
            Driver::Sqlite(it) => sqlite::rows(it, sql, each),
        }
    }

    pub(crate) async fn execute(&mut self, sql: &str) -> Result<(), Failure> {
        self.for_each_row(sql, &mut drop).await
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
            Driver::Postgres(it) => within(self.timeout, servers::postgres_columns(it, sql)).await,
            Driver::MySql(it) => within(self.timeout, servers::mysql_columns(it, sql)).await,
            Driver::Sqlite(it) => sqlite::columns(it, sql),
        }
    }
}

async fn within<T>(limit: Duration, work: impl Future<Output = Result<T, Failure>>) -> Result<T, Failure> {
    let too_late = |_| Failure::Connection(format!("it gave no response within {} seconds", limit.as_secs()));
    tokio::time::timeout(limit, work).await.map_err(too_late)?
}
