//! The file of tables: how it is opened and recognised, and what happens to an unusable one. All its data can be
//! rebuilt from the log, so it never prevents a server from starting.

use super::failed;
use crate::{data_dir::DataDir, error, file_system};
use charter_events::LogId;
use charter_store::StoreError;
use sqlx::{
    ConnectOptions, Connection, SqliteConnection, SqlitePool, raw_sql,
    sqlite::{SqliteConnectOptions, SqliteJournalMode, SqlitePoolOptions, SqliteSynchronous},
};
use std::{fs, io, path::Path, time::Duration};
use uuid::Uuid;

const OPENING: &str = "opening the file with the tables";

/// `CHTB`: the application id of Charter's files of tables.
const APPLICATION_ID: i64 = 0x4348_5442;
/// The version of the bookkeeping tables.
const LAYOUT_VERSION: i64 = 1;

const CORRUPT: i32 = 11;

const BUSY_SECONDS_MAX: u64 = 5;
pub(super) const READERS_MAX: u32 = 4;
/// Connections for generations and operations.
pub(super) const METADATA_READERS_MAX: u32 = 2;
const ROWS_BUFFERED_MAX: usize = 1024;
const WAL_BYTES_KEPT: &str = "67108864";
/// A negative number is a size in KiB.
const CACHE: &str = "-65536";
/// Each table has a few statements of each size for each generation.
const STATEMENTS_KEPT: usize = 500;

/// One row of `projections` records which generation is active. `names` has the names of a generation's tables, for
/// builds that drop a generation of an unknown version.
const LAYOUT: &str = "
CREATE TABLE projections (
    projection TEXT PRIMARY KEY, last_number INTEGER NOT NULL, active INTEGER
) STRICT, WITHOUT ROWID;
CREATE TABLE generations (
    projection TEXT NOT NULL, number INTEGER NOT NULL, version INTEGER NOT NULL, names TEXT NOT NULL,
    log_id BLOB NOT NULL, at_offset INTEGER NOT NULL, hash BLOB NOT NULL, indexed INTEGER NOT NULL,
    fault_offset INTEGER, fault_why TEXT, created_at INTEGER NOT NULL, PRIMARY KEY (projection, number)
) STRICT, WITHOUT ROWID;
CREATE TABLE operations (
    id BLOB PRIMARY KEY NOT NULL, kind TEXT NOT NULL, target TEXT NOT NULL, state TEXT NOT NULL, detail TEXT NOT NULL,
    done INTEGER NOT NULL, total INTEGER NOT NULL, asked_by BLOB, started_at INTEGER NOT NULL,
    updated_at INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
PRAGMA application_id = 1128813634;
PRAGMA user_version = 1";

fn base(data_dir: &DataDir) -> SqliteConnectOptions {
    SqliteConnectOptions::new()
        .filename(data_dir.tables())
        .create_if_missing(false)
        .busy_timeout(Duration::from_secs(BUSY_SECONDS_MAX))
        .pragma("trusted_schema", "OFF")
        .pragma("cell_size_check", "ON")
        .row_buffer_size(ROWS_BUFFERED_MAX)
        .disable_statement_logging()
}

/// A power failure may lose the last changes, but never part of one: with `NORMAL`, SQLite syncs only at checkpoints.
pub(super) fn writing(data_dir: &DataDir) -> SqliteConnectOptions {
    base(data_dir)
        .journal_mode(SqliteJournalMode::Wal)
        .synchronous(SqliteSynchronous::Normal)
        .statement_cache_capacity(STATEMENTS_KEPT)
        .pragma("secure_delete", "ON")
        .pragma("cache_size", CACHE)
        .pragma("journal_size_limit", WAL_BYTES_KEPT)
}

fn reading(data_dir: &DataDir) -> SqliteConnectOptions {
    base(data_dir).read_only(true).immutable(file_system::is_read_only_copy(&data_dir.tables()))
}

pub(super) fn pool(data_dir: &DataDir, connections_max: u32) -> SqlitePool {
    SqlitePoolOptions::new()
        .max_connections(connections_max)
        .test_before_acquire(false)
        .idle_timeout(None)
        .max_lifetime(None)
        .connect_lazy_with(reading(data_dir))
}

/// Whether a tool can read the file.
pub(super) async fn is_usable(data_dir: &DataDir) -> bool {
    let Ok(mut connection) = reading(data_dir).connect().await else { return false };
    matches!(file_content(&mut connection).await, Ok(FileContent::Charter))
}

/// Opens the connection that writes. A file that is damaged, or made from another log or by another build, is renamed.
pub(super) async fn open(
    data_dir: &DataDir,
    options: &SqliteConnectOptions,
    log: LogId,
) -> Result<SqliteConnection, StoreError> {
    if data_dir.tables_damaged().is_file() {
        set_aside(data_dir, "it was found damaged")?;
    }
    match try_open(data_dir, options, log).await {
        Ok(Ok(connection)) => return Ok(connection),
        Ok(Err(why)) => set_aside(data_dir, why)?,
        Err(error) if is_damaged(&error) => set_aside(data_dir, "it is damaged, or not a database")?,
        Err(error) => return Err(failed(OPENING, error)),
    }
    match try_open(data_dir, options, log).await.map_err(|e| failed(OPENING, e))? {
        Ok(connection) => Ok(connection),
        Err(why) => Err(StoreError::Refused(format!("the new file with the tables can't be used: {why}"))),
    }
}

enum FileContent {
    Empty,
    Charter,
    Foreign(&'static str),
}

/// Returns the connection, or why this file can't be used.
async fn try_open(
    data_dir: &DataDir,
    options: &SqliteConnectOptions,
    log: LogId,
) -> Result<Result<SqliteConnection, &'static str>, sqlx::Error> {
    data_dir.make_tables().map_err(sqlx::Error::Io)?;
    let mut connection = options.connect().await?;
    match file_content(&mut connection).await? {
        FileContent::Empty => {
            let mut transaction = connection.begin_with("BEGIN IMMEDIATE").await?;
            raw_sql(LAYOUT).execute(&mut *transaction).await?;
            transaction.commit().await?;
        }
        FileContent::Charter => {
            let others = "SELECT count(*) FROM generations WHERE log_id <> ?";
            let log = log.as_uuid();
            let query = sqlx::query_scalar(others).bind(log.as_bytes().as_slice());
            let others: i64 = query.fetch_one(&mut connection).await?;
            if others > 0 {
                connection.close().await?;
                return Ok(Err("it was made from another log"));
            }
        }
        FileContent::Foreign(why) => {
            connection.close().await?;
            return Ok(Err(why));
        }
    }
    Ok(Ok(connection))
}

async fn file_content(connection: &mut SqliteConnection) -> Result<FileContent, sqlx::Error> {
    let mut numbers = [0_i64; 3];
    let queries = ["PRAGMA application_id", "PRAGMA user_version", "SELECT count(*) FROM sqlite_schema"];
    for (number, query) in numbers.iter_mut().zip(queries) {
        *number = sqlx::query_scalar(query).fetch_one(&mut *connection).await?;
    }
    Ok(match numbers {
        [0, 0, 0] => FileContent::Empty,
        [APPLICATION_ID, LAYOUT_VERSION, _] => FileContent::Charter,
        [APPLICATION_ID, ..] => FileContent::Foreign("it was made by another build"),
        _ => FileContent::Foreign("it belongs to another program"),
    })
}

/// Renames the file. Only the latest renamed file is retained.
fn set_aside(data_dir: &DataDir, why: &str) -> Result<(), StoreError> {
    let (from, to) = (data_dir.tables(), data_dir.tables_backup());
    tracing::warn!(why, file = %from.display(), kept_as = %to.display(), "the file with the tables is rebuilt");
    let io_error = |e: io::Error| StoreError::unavailable("moving the file with the tables away", e);
    for ending in ["-wal", "-shm", ""] {
        let with = |path: &Path| {
            let mut name = path.as_os_str().to_owned();
            name.push(ending);
            std::path::PathBuf::from(name)
        };
        ignore_missing(fs::remove_file(with(&to))).map_err(io_error)?;
        ignore_missing(fs::rename(with(&from), with(&to))).map_err(io_error)?;
    }
    ignore_missing(fs::remove_file(data_dir.tables_damaged())).map_err(io_error)
}

fn ignore_missing(done: io::Result<()>) -> io::Result<()> {
    match done {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        done => done,
    }
}

/// Whether the error means that the file is damaged.
pub(super) fn is_damaged(error: &sqlx::Error) -> bool {
    matches!(error::code(error).map(|code| code & 0xff), Some(CORRUPT | error::NOT_A_DATABASE))
}

/// Decodes a stored id.
pub(super) fn id(bytes: &[u8]) -> Result<Uuid, sqlx::Error> {
    Uuid::from_slice(bytes).map_err(|e| sqlx::Error::Decode(e.into()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn layout_sets_application_id_and_version() {
        assert!(LAYOUT.contains(&format!("application_id = {APPLICATION_ID};")));
        assert!(LAYOUT.ends_with(&format!("user_version = {LAYOUT_VERSION}")));
    }
}
