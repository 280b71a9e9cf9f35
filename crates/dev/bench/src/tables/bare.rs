//! What bounds a build: the database alone. It gets rows that are made and sorted already, one transaction for each
//! table, and then creates the indexes. Nothing is read, folded, checked or compared.

use crate::logs::timed;
use charter_store::tables_sql::{self, Dialect};
use charter_tables::{Changes, TableSpec, ValueRef};
use futures_util::future::try_join_all;
use rusqlite::types::Null;
use sqlx::{AssertSqlSafe, Connection, PgConnection, raw_sql};
use std::{path::Path, time::Instant};

/// No build of a server gets this number.
const GENERATION: u32 = 0;

/// The settings of the store that matter for speed: while it writes rows, and while it creates indexes.
const SQLITE_SETTINGS: &str = "PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL; \
                               PRAGMA cache_size = -65536; PRAGMA wal_autocheckpoint = 8000";
const SQLITE_SORT_SETTINGS: &str = "PRAGMA threads = 2; PRAGMA cache_size = -1000";

/// A table with all its rows.
pub(super) struct Table {
    pub(super) spec: &'static TableSpec,
    pub(super) rows: Changes,
}

/// The nanoseconds of both steps.
pub(super) struct Times {
    pub(super) rows: f64,
    pub(super) indexes: f64,
}

/// Fills a new file in a folder. SQLite has one writer for a file.
pub(super) fn sqlite(folder: &Path, tables: &[Table]) -> anyhow::Result<Times> {
    let folder = tempfile::tempdir_in(folder)?;
    let mut connection = rusqlite::Connection::open(folder.path().join("tables.db"))?;
    connection.execute_batch(SQLITE_SETTINGS)?;
    let start = Instant::now();
    for table in tables {
        let transaction = connection.transaction()?;
        transaction.execute_batch(&tables_sql::create_table(Dialect::Sqlite, table.spec, GENERATION))?;
        let mut insert =
            transaction.prepare(&tables_sql::put_rows(Dialect::Sqlite, table.spec, GENERATION))?;
        for row in table.rows.iter() {
            for (value, at) in row.values.iter().zip(1_usize..) {
                match value {
                    ValueRef::Null => insert.raw_bind_parameter(at, Null),
                    ValueRef::Uuid(id) => insert.raw_bind_parameter(at, id.as_bytes()),
                    ValueRef::Text(text) => insert.raw_bind_parameter(at, text),
                    ValueRef::Int(number) => insert.raw_bind_parameter(at, number),
                    ValueRef::Bool(truth) => insert.raw_bind_parameter(at, truth),
                    ValueRef::Bytes(bytes) => insert.raw_bind_parameter(at, bytes),
                }?;
            }
            insert.raw_execute()?;
        }
        drop(insert);
        transaction.commit()?;
    }
    let rows = start.elapsed();
    connection.execute_batch(SQLITE_SORT_SETTINGS)?;
    for table in tables {
        for text in tables_sql::create_indexes(Dialect::Sqlite, table.spec, GENERATION) {
            connection.execute_batch(&text)?;
        }
    }
    Ok(Times { rows: rows.as_nanos() as f64, indexes: (start.elapsed() - rows).as_nanos() as f64 })
}

/// Fills all tables at the same time, each on a connection of its own.
pub(super) async fn postgres(url: &str, tables: &[Table]) -> anyhow::Result<Times> {
    let mut work = Vec::new();
    for table in tables {
        let mut connection = PgConnection::connect(url).await?;
        run(&mut connection, "SET synchronous_commit = off".to_owned()).await?;
        run(&mut connection, tables_sql::create_table(Dialect::Postgres, table.spec, GENERATION)).await?;
        work.push((connection, table.spec, copy_data(table)));
    }
    let copies = work.iter_mut().map(|(connection, spec, data)| async move {
        let mut copy = connection.copy_in_raw(&tables_sql::copy_rows(spec, GENERATION)).await?;
        for part in data.chunks(1 << 20) {
            copy.send(part).await?;
        }
        anyhow::Ok(copy.finish().await?)
    });
    let (_, rows) = timed(try_join_all(copies)).await?;
    let indexes = work.iter_mut().map(|(connection, spec, _)| {
        run(connection, tables_sql::create_indexes(Dialect::Postgres, spec, GENERATION).join("; "))
    });
    let (_, indexes) = timed(try_join_all(indexes)).await?;
    for (connection, spec, _) in &mut work {
        run(connection, tables_sql::drop_table(Dialect::Postgres, spec.name, GENERATION)).await?;
    }
    Ok(Times { rows, indexes })
}

async fn run(connection: &mut PgConnection, text: String) -> anyhow::Result<()> {
    raw_sql(AssertSqlSafe(text)).execute(connection).await?;
    Ok(())
}

/// Encodes the rows in the binary format of `COPY`.
fn copy_data(table: &Table) -> Vec<u8> {
    fn push(data: &mut Vec<u8>, value: &[u8]) {
        data.extend_from_slice(&(value.len() as i32).to_be_bytes());
        data.extend_from_slice(value);
    }
    let mut data = b"PGCOPY\n\xff\r\n\0\0\0\0\0\0\0\0\0".to_vec();
    for row in table.rows.iter() {
        data.extend_from_slice(&(table.spec.columns.len() as i16).to_be_bytes());
        for value in row.values.iter() {
            match value {
                ValueRef::Null => data.extend_from_slice(&(-1_i32).to_be_bytes()),
                ValueRef::Uuid(id) => push(&mut data, id.as_bytes()),
                ValueRef::Text(text) => push(&mut data, text.as_bytes()),
                ValueRef::Int(number) => push(&mut data, &number.to_be_bytes()),
                ValueRef::Bool(truth) => push(&mut data, &[u8::from(truth)]),
                ValueRef::Bytes(bytes) => push(&mut data, bytes),
            }
        }
    }
    data.extend_from_slice(&(-1_i16).to_be_bytes());
    data
}
