//! Reads rows: a page of the readable generation with its checkpoint in one statement, pages of any generation, and
//! digests of several generations in one snapshot.

use super::{LONG_STEP, STEP, Tables, checkpoint_moved, commit, failed, is_missing_table, values};
use crate::{
    error::within,
    pool::{PooledTransaction, READ_MAX},
    statement::Statement,
};
use charter_store::{
    Checkpoint, GenerationRef, Query, RowPage, StoreError,
    background::Priority,
    table_checks::table_at,
    tables_sql::{self, Dialect},
};
use charter_tables::{Row, RowsDigest, TableSpec};
use futures_util::StreamExt;
use sqlx::{AssertSqlSafe, Row as _, postgres::PgRow};
use std::sync::LazyLock;

const LISTING: &str = "reading a page of a table";
const COMPARING: &str = "reading tables to compare them";

static READABLE: LazyLock<String> = LazyLock::new(|| tables_sql::readable_generation(Dialect::Postgres));

/// How often a list is tried again if another generation is activated meanwhile.
const TRIES_MAX: usize = 5;

/// How many rows are passed to another thread at once, to be added to a digest.
const DIGEST_ROWS_MAX: usize = 5_000;

/// The snapshot is taken by the next statement.
const BEGIN: &str = "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; SET LOCAL statement_timeout = 0; \
                     SET LOCAL enable_seqscan = on";
const CHECKPOINTS: &str = "SELECT log_id, at_offset, hash, asked.place FROM \
     unnest($1::text[], $2::bigint[]) WITH ORDINALITY AS asked (projection, number, place) \
     JOIN tables.generations AS g ON g.projection = asked.projection AND g.number = asked.number ORDER BY asked.place";

pub(super) async fn list(tables: &Tables, query: &Query) -> Result<Option<RowPage>, StoreError> {
    let table = query.check()?;
    for _ in 0..TRIES_MAX {
        let Some(number) = readable(tables, query).await? else { return Ok(None) };
        let statement = values::once(tables_sql::list_rows(Dialect::Postgres, query, number)?)?;
        let rows = match tables.searches.try_rows(statement, READ_MAX).await {
            // The generation was removed after its number was read.
            Err(error) if is_missing_table(&error) => continue,
            rows => rows.map_err(|e| failed(LISTING, e))?,
        };
        let Some(first) = rows.first() else { continue };
        let map = |e| failed(LISTING, e);
        let checkpoint = values::checkpoint(first, 0).map_err(map)?;
        let is_empty = table.columns.first().is_none_or(|_| is_null(first, table));
        let rows = match is_empty {
            true => Vec::new(),
            false => rows
                .iter()
                .map(|row| values::row(table.columns, row, 3))
                .collect::<Result<_, _>>()
                .map_err(map)?,
        };
        return Ok(Some(RowPage { rows, checkpoint, generation: number }));
    }
    Err(StoreError::Unavailable { what: "the tables in use changed too often", source: None })
}

/// Whether no table row matched: a key is never null otherwise.
fn is_null(row: &PgRow, table: &TableSpec) -> bool {
    use sqlx::ValueRef;
    table.key == 0 || row.try_get_raw(3).is_ok_and(|value| value.is_null())
}

async fn readable(tables: &Tables, query: &Query) -> Result<Option<u32>, StoreError> {
    let statement =
        Statement::new(READABLE.as_str()).with(query.spec.name)?.with(i64::from(query.spec.version))?;
    let rows = match tables.searches.try_rows(statement, READ_MAX).await {
        Err(error) if is_missing_table(&error) => return Ok(None),
        rows => rows.map_err(|e| failed(LISTING, e))?,
    };
    let Some(row) = rows.first() else { return Ok(None) };
    let number: i64 = row.try_get(0).map_err(|e| failed(LISTING, e))?;
    Ok(u32::try_from(number).ok())
}

pub(super) async fn scan(
    tables: &Tables,
    target: GenerationRef,
    table: usize,
    after: Option<&Row>,
    limit: usize,
) -> Result<Vec<Row>, StoreError> {
    let table = table_at(target.spec, table)?;
    let sql = tables_sql::scan_rows(Dialect::Postgres, table, target.number, after, limit)?;
    let rows = match tables.searches.try_rows(values::once(sql)?, READ_MAX).await {
        Err(error) if is_missing_table(&error) => return Err(checkpoint_moved(target.spec.name)),
        rows => rows.map_err(|e| failed(COMPARING, e))?,
    };
    let rows = rows.iter().map(|row| values::row(table.columns, row, 0)).collect::<Result<_, _>>();
    rows.map_err(|e| failed(COMPARING, e))
}

pub(super) async fn digests(
    tables: &Tables,
    targets: &[GenerationRef],
) -> Result<Vec<(Checkpoint, RowsDigest)>, StoreError> {
    let mut transaction = tables.work.begin(COMPARING, BEGIN).await?;
    let checkpoints = checkpoints(&mut transaction, targets).await?;
    let mut all = Vec::with_capacity(targets.len());
    for (target, checkpoint) in targets.iter().zip(checkpoints) {
        let mut digest = RowsDigest::default();
        for table in target.spec.tables {
            let done = within(LONG_STEP, digest_table(&mut transaction, *target, table, &mut digest)).await;
            done.map_err(|error| match is_missing_table(&error) {
                true => checkpoint_moved(target.spec.name),
                false => failed(COMPARING, error),
            })?;
        }
        all.push((checkpoint, digest));
    }
    commit(transaction, COMPARING).await?;
    Ok(all)
}

async fn checkpoints(
    transaction: &mut PooledTransaction<'_>,
    targets: &[GenerationRef],
) -> Result<Vec<Checkpoint>, StoreError> {
    let (names, numbers): (Vec<_>, Vec<_>) =
        targets.iter().map(|target| (target.spec.name, i64::from(target.number))).unzip();
    let statement = Statement::new(CHECKPOINTS).with(names)?.with(numbers)?;
    let removed = || checkpoint_moved(targets.first().map_or("", |target| target.spec.name));
    let rows = match within(STEP, statement.rows(&mut transaction.connection)).await {
        Err(error) if is_missing_table(&error) => return Err(removed()),
        rows => rows.map_err(|e| failed(COMPARING, e))?,
    };
    if rows.len() != targets.len() {
        return Err(removed());
    }
    let read = rows.iter().map(|row| values::checkpoint(row, 0)).collect::<Result<_, _>>();
    read.map_err(|e| failed(COMPARING, e))
}

async fn digest_table(
    transaction: &mut PooledTransaction<'_>,
    target: GenerationRef,
    table: &'static TableSpec,
    digest: &mut RowsDigest,
) -> Result<(), sqlx::Error> {
    let text = tables_sql::all_rows(Dialect::Postgres, table, target.number);
    let mut rows = sqlx::query(AssertSqlSafe(text)).persistent(false).fetch(&mut transaction.connection);
    let mut chunk = Vec::new();
    while let Some(row) = rows.next().await {
        chunk.push(row?);
        if chunk.len() == DIGEST_ROWS_MAX {
            *digest = with_rows(*digest, table, std::mem::take(&mut chunk)).await?;
        }
    }
    *digest = with_rows(*digest, table, chunk).await?;
    Ok(())
}

/// Adds rows to a digest in the background.
async fn with_rows(
    mut digest: RowsDigest,
    table: &'static TableSpec,
    rows: Vec<PgRow>,
) -> Result<RowsDigest, sqlx::Error> {
    let adding = Priority::for_items(rows.len()).paced().spawn(move || {
        for row in rows {
            digest.add(table.name, &values::row(table.columns, &row, 0)?);
        }
        Ok::<_, sqlx::Error>(digest)
    });
    adding.await.map_err(std::io::Error::other)?
}
