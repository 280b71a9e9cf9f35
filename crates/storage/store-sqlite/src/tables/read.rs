//! Reads rows: a page of the readable generation with its checkpoint, pages of any generation, and digests of several
//! generations. Each is read in one transaction, which sees the state of its first statement until it ends.

use super::{Failure, Tables, checkpoint_moved, values};
use charter_store::{
    Checkpoint, GenerationRef, Query, RowPage, StoreError,
    background::Priority,
    table_checks::table_at,
    tables_sql::{self, Dialect},
};
use charter_tables::{Row, RowsDigest, TableSpec, ValueRef};
use rusqlite::{Connection, OptionalExtension, params, types};
use std::time::Duration;

const LISTING: &str = "reading a page of a table";
const COMPARING: &str = "reading tables to compare them";

const CHECKPOINT: &str =
    "SELECT log_id, at_offset, hash FROM generations WHERE projection = ? AND number = ?";

/// The time limit for reading a page, including the wait for a connection.
const PAGE_TIME_MAX: Duration = Duration::from_secs(10);
/// The index of a table's first column in a listed row, after the checkpoint.
const FIRST_COLUMN: usize = 3;

pub(super) async fn list(tables: &Tables, query: &Query) -> Result<Option<RowPage>, StoreError> {
    let table = query.check()?;
    let query = query.clone();
    let work = move |connection: &Connection| {
        let mut lookup = connection.prepare_cached(&tables_sql::readable_generation(Dialect::Sqlite))?;
        let readable = lookup.query_row(params![query.spec.name, query.spec.version], |row| row.get(0));
        let Some(generation) = readable.optional()? else { return Ok(None) };
        let sql = tables_sql::list_rows(Dialect::Sqlite, &query, generation)?;
        let mut statement = values::prepare(connection, &sql)?;
        let mut found = statement.raw_query();
        let mut checkpoint = None;
        let mut rows = Vec::new();
        while let Some(row) = found.next()? {
            checkpoint = Some(values::checkpoint(row)?);
            // A key is null only if no row of the table matched.
            if !matches!(row.get_ref(FIRST_COLUMN)?, types::ValueRef::Null) {
                rows.push(values::row(table.columns, row, FIRST_COLUMN)?);
            }
        }
        Ok(checkpoint.map(|checkpoint| RowPage { rows, checkpoint, generation }))
    };
    Ok(read_page(tables, LISTING, work).await?.flatten())
}

pub(super) async fn scan(
    tables: &Tables,
    target: GenerationRef,
    table: usize,
    after: Option<&Row>,
    limit: usize,
) -> Result<Vec<Row>, StoreError> {
    let table = table_at(target.spec, table)?;
    let sql = tables_sql::scan_rows(Dialect::Sqlite, table, target.number, after, limit)?;
    let work = move |connection: &Connection| {
        checkpoint_of(connection, target)?;
        let mut statement = values::prepare(connection, &sql)?;
        let rows = statement.raw_query().mapped(|row| values::row(table.columns, row, 0));
        Ok(rows.collect::<Result<Vec<_>, _>>()?)
    };
    read_page(tables, COMPARING, work).await?.ok_or_else(|| checkpoint_moved(target.spec.name))
}

async fn read_page<T: Send + 'static>(
    tables: &Tables,
    what: &'static str,
    work: impl FnOnce(&Connection) -> Result<T, Failure> + Send + 'static,
) -> Result<Option<T>, StoreError> {
    let reading = tables.read(&tables.readers, what, Priority::Normal, work);
    tokio::time::timeout(PAGE_TIME_MAX, reading).await.map_err(|e| StoreError::unavailable(what, e))?
}

pub(super) async fn digests(
    tables: &Tables,
    targets: &[GenerationRef],
) -> Result<Vec<(Checkpoint, RowsDigest)>, StoreError> {
    let Some(first) = targets.first() else { return Ok(Vec::new()) };
    let targets = targets.to_vec();
    let work = move |connection: &Connection| {
        let mut all = Vec::with_capacity(targets.len());
        for target in &targets {
            all.push((checkpoint_of(connection, *target)?, RowsDigest::default()));
        }
        for (target, (_, digest)) in targets.iter().zip(&mut all) {
            for table in target.spec.tables {
                digest_table(connection, table, target.number, digest)?;
            }
        }
        Ok(all)
    };
    let all = tables.read(&tables.digest_readers, COMPARING, Priority::Paced, work).await?;
    all.ok_or_else(|| checkpoint_moved(first.spec.name))
}

/// Fails if the generation was removed.
fn checkpoint_of(connection: &Connection, target: GenerationRef) -> Result<Checkpoint, Failure> {
    let mut lookup = connection.prepare_cached(CHECKPOINT)?;
    let found = lookup.query_row(params![target.spec.name, target.number], values::checkpoint).optional()?;
    found.ok_or_else(|| checkpoint_moved(target.spec.name))
}

fn digest_table(
    connection: &Connection,
    table: &TableSpec,
    number: u32,
    digest: &mut RowsDigest,
) -> rusqlite::Result<()> {
    let mut statement = connection.prepare(&tables_sql::all_rows(Dialect::Sqlite, table, number))?;
    let mut rows = statement.raw_query();
    while let Some(row) = rows.next()? {
        let mut all: Vec<ValueRef<'_>> = Vec::with_capacity(table.columns.len());
        for (at, column) in table.columns.iter().enumerate() {
            all.push(values::value(column, row, at)?);
        }
        digest.add(table.name, all);
    }
    Ok(())
}
