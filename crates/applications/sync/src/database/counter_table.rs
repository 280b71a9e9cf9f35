//! The table in which the database keeps a counter for each application and installation.

use super::{Connection, Dialect, Failure};
use crate::error::Error;

/// One application's row in that table.
#[derive(Debug, Clone)]
pub(crate) struct CounterRow {
    table: String,
    /// An id that no other application or installation has.
    application: String,
}

pub(crate) fn counter_table(marks: &str) -> String {
    format!("{marks}_counter")
}

pub(crate) fn create_counter_table(marks: &str) -> String {
    let table = counter_table(marks);
    format!(
        "CREATE TABLE IF NOT EXISTS {table} (application varchar(64) PRIMARY KEY, counter bigint NOT NULL)"
    )
}

impl CounterRow {
    pub(crate) fn new(marks: &str, application: uuid::Uuid) -> Self {
        Self { table: counter_table(marks), application: application.to_string() }
    }

    pub(crate) async fn read(&self, connection: &mut Connection) -> Result<Option<u64>, Failure> {
        let Self { table, application } = self;
        let rows = connection
            .texts(&format!("SELECT counter FROM {table} WHERE application = '{application}'"))
            .await?;
        Ok(rows.into_iter().flatten().flatten().find_map(|text| text.parse().ok()))
    }

    /// Requires that the database has reached a counter. A database without the table has not.
    pub(crate) async fn require(&self, connection: &mut Connection, counter: u64) -> Result<u64, Error> {
        match self.read(connection).await {
            Ok(Some(found)) if found >= counter => Ok(found),
            Ok(_) | Err(Failure::Statement(_)) => Err(Error::OtherDatabase),
            Err(failure) => Err(failure.into()),
        }
    }

    pub(crate) async fn write(&self, connection: &mut Connection, counter: u64) -> Result<(), Failure> {
        let Self { table, application } = self;
        let on_conflict = match connection.dialect() {
            Dialect::MySql => "ON DUPLICATE KEY UPDATE",
            Dialect::Postgres | Dialect::Sqlite => "ON CONFLICT (application) DO UPDATE SET",
        };
        let sql = format!(
            "INSERT INTO {table} VALUES ('{application}', {counter}) {on_conflict} counter = {counter}"
        );
        connection.execute(&sql).await
    }
}
