//! Has the database describe the file's queries, and compares the tables that they read with the file's list.

use super::{Reader, prepared::Prepared};
use crate::{database::Dialect, error::Error, file::Query, item::Source};
use std::{
    sync::Arc,
    time::{Duration, Instant},
};

/// A migration may change the type of a column, which decides how the column's ids are looked up.
const DESCRIPTION_LASTS: Duration = Duration::from_secs(60);

/// The tables that the transaction has read. A partition gets the triggers of its table.
const READ_IN_POSTGRES: &str = "SELECT c.oid::regclass::text FROM pg_catalog.pg_locks l \
    JOIN pg_catalog.pg_class c ON c.oid = l.relation WHERE l.pid = pg_catalog.pg_backend_pid() \
    AND c.oid >= 16384 AND c.relkind IN ('r', 'p', 'm', 'f') AND NOT c.relispartition";

impl Reader {
    /// Requires that every query works, and that the file's list of tables is complete if it has one.
    pub(crate) async fn check_queries(&mut self) -> Result<(), Error> {
        self.prepare(&|_| true).await?;
        let file = Arc::clone(&self.session.file);
        if file.tables.is_empty() {
            return Ok(());
        }
        let is_listed = |read: &String| {
            let read = read.replace('"', "");
            let without_schema = |name: &str| name.rsplit('.').next().unwrap_or(name).to_lowercase();
            file.tables.iter().any(|listed| without_schema(&listed.name) == without_schema(&read))
        };
        match self.tables_that_are_read().await?.iter().find(|read| !is_listed(read)) {
            Some(table) => {
                Err(Error::File(format!("a query reads the table `{table}`, which `tables` does not list")))
            }
            None => Ok(()),
        }
    }

    /// Prepares the queries that a job needs. So a job is not held up by a query that it does not need.
    pub(super) async fn prepare(&mut self, is_needed: &(dyn Fn(&Query) -> bool + Sync)) -> Result<(), Error> {
        if self.described_at.elapsed() > DESCRIPTION_LASTS {
            self.forget_descriptions();
        }
        let session = &mut self.session;
        for (query, prepared) in session.file.all.iter().zip(&mut self.queries) {
            if !is_needed(query) {
                continue;
            }
            session.reading.require_free(query)?;
            if prepared.is_some() {
                continue;
            }
            let refused = |failure| {
                session.reading.error_of(query, failure, |query, cause| Error::InvalidQuery { query, cause })
            };
            let connection = &mut session.connection;
            connection.begin_snapshot().await?;
            let columns = connection.columns(&query.sql).await.map_err(refused)?;
            let described = Prepared::new(query, &session.file, columns, connection.dialect())?;
            // Only a query can stand inside another statement, so this refuses a statement that writes.
            connection.columns(&described.select_all()).await.map_err(refused)?;
            connection.abandon_snapshot().await?;
            if let Source::Objects(object_type) = &query.source
                && described.has_column("owner")
            {
                session.reading.note_owners(object_type);
            }
            *prepared = Some(described);
        }
        Ok(())
    }

    /// Makes the reader usable again after a query has failed. A migration may have changed that query's columns.
    pub(crate) async fn recover(&mut self, error: &Error) -> Result<(), Error> {
        if matches!(error, Error::Query { .. }) {
            self.forget_descriptions();
        }
        self.session.connection.abandon_snapshot().await
    }

    fn forget_descriptions(&mut self) {
        self.queries.fill_with(|| None);
        self.described_at = Instant::now();
    }

    /// MySQL can't tell which tables a query reads, so its list is empty.
    async fn tables_that_are_read(&mut self) -> Result<Vec<String>, Error> {
        let connection = &mut self.session.connection;
        let mut rows = Vec::new();
        connection.begin_snapshot().await?;
        for prepared in self.queries.iter().flatten() {
            match connection.dialect() {
                Dialect::MySql => {}
                Dialect::Postgres => {
                    rows.extend(
                        connection
                            .texts(&format!("{} LIMIT 0; {READ_IN_POSTGRES}", prepared.select_all()))
                            .await?,
                    );
                }
                Dialect::Sqlite => {
                    let program = connection.texts(&format!("EXPLAIN {}", prepared.select_all())).await?;
                    let pages: Vec<&str> = program.iter().filter_map(|step| page_opened_by(step)).collect();
                    let sql = format!(
                        "SELECT tbl_name FROM sqlite_schema WHERE rootpage IN ({})",
                        pages.join(", ")
                    );
                    rows.extend(connection.texts(&sql).await?);
                }
            }
        }
        connection.abandon_snapshot().await?;
        Ok(rows.into_iter().flatten().flatten().collect())
    }
}

/// Returns the first page of the table or index that a step of SQLite's program opens.
fn page_opened_by(step: &[Option<String>]) -> Option<&str> {
    let [_, Some(operation), _, Some(page), ..] = step else { return None };
    ["OpenRead", "ReopenIdx"].contains(&operation.as_str()).then_some(page.as_str())
}
