//! The file of tables: how it is opened and recognised, and what happens to an unusable one. All its data can be
//! rebuilt from the log, so it never prevents a server from starting.

use super::{failed, values};
use crate::{connection, data_dir::DataDir};
use charter_events::LogId;
use charter_store::{Checkpoint, StoreError};
use rusqlite::{Connection, ErrorCode, OptionalExtension, TransactionBehavior};
use std::{fs, io, path::Path};

pub(super) const OPENING: &str = "opening the file with the tables";

/// `CHTB`: the application id of Charter's files of tables.
const APPLICATION_ID: i64 = 0x4348_5442;
/// The version of the bookkeeping tables.
const LAYOUT_VERSION: i64 = 1;

/// Each table has two statements for each generation.
const STATEMENTS_KEPT: usize = 100;

/// A negative number is a size in KiB.
const CACHE_SIZE: &str = "-65536";
const SORTING_CACHE_SIZE: &str = "-1000";

/// The further settings of the connection that writes.
const WRITE_SETTINGS: [(&str, &str); 7] = [
    ("journal_mode", "WAL"),
    // A power failure may lose the last changes, but never part of one. SQLite syncs only at checkpoints.
    ("synchronous", "NORMAL"),
    ("secure_delete", "ON"),
    ("cache_size", CACHE_SIZE),
    // In pages. Rare checkpoints copy a page that changes often only once, and leave the disk to the log.
    ("wal_autocheckpoint", "8000"),
    // Further threads that sort for an index. They inherit the priority of the one that creates it.
    ("threads", "2"),
    ("journal_size_limit", "67108864"),
];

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

pub(super) fn connect_writer(path: &Path) -> rusqlite::Result<Connection> {
    let connection = connection::open_writer(path, &WRITE_SETTINGS)?;
    connection.set_prepared_statement_cache_capacity(STATEMENTS_KEPT);
    Ok(connection)
}

/// Runs work that sorts a whole table. SQLite sorts as much at once as its cache holds, and then merges the runs from a
/// temporary file. Small runs fit into a processor's cache, and are sorted while the table is still being read.
pub(super) fn sorting(
    connection: &Connection,
    work: impl FnOnce() -> rusqlite::Result<()>,
) -> rusqlite::Result<()> {
    let set_cache = |size: &str| connection.execute_batch(&format!("PRAGMA cache_size = {size}"));
    set_cache(SORTING_CACHE_SIZE)?;
    let done = work();
    done.and(set_cache(CACHE_SIZE))
}

/// Whether a tool can read the file.
pub(super) fn is_usable(connection: &Connection) -> bool {
    matches!(file_content(connection), Ok(FileContent::Charter))
}

/// Returns the checkpoint that is furthest in its log; `None` if the file holds no event. The file is only read.
pub(super) fn furthest_checkpoint(data_dir: &DataDir) -> rusqlite::Result<Option<Checkpoint>> {
    const SQL: &str =
        "SELECT log_id, at_offset, hash FROM generations WHERE at_offset > 0 ORDER BY at_offset DESC LIMIT 1";
    if !data_dir.tables().is_file() {
        return Ok(None);
    }
    let connection = connection::open_reader(&data_dir.tables())?;
    match file_content(&connection)? {
        FileContent::Charter => connection.query_row(SQL, [], values::checkpoint).optional(),
        FileContent::Empty | FileContent::Foreign(_) => Ok(None),
    }
}

/// Opens the connection that writes. A file that is damaged, or made from another log or by another build, is renamed.
pub(super) fn open(data_dir: &DataDir, log: LogId) -> Result<Connection, StoreError> {
    let make_file = || data_dir.make_tables().map_err(|e| StoreError::unavailable(OPENING, e));
    if data_dir.tables_damaged().is_file() {
        set_aside(data_dir, "it was found damaged")?;
    }
    make_file()?;
    match try_open(data_dir, log) {
        Ok(Opened::Usable(connection)) => return Ok(connection),
        Ok(Opened::Unusable { why }) => set_aside(data_dir, why)?,
        Err(error) if is_damaged(&error) => set_aside(data_dir, "it is damaged, or not a database")?,
        Err(error) => return Err(failed(OPENING, error)),
    }
    make_file()?;
    match try_open(data_dir, log).map_err(|e| failed(OPENING, e))? {
        Opened::Usable(connection) => Ok(connection),
        Opened::Unusable { why } => {
            Err(StoreError::Refused(format!("the new file with the tables can't be used: {why}")))
        }
    }
}

enum FileContent {
    Empty,
    Charter,
    Foreign(&'static str),
}

enum Opened {
    Usable(Connection),
    Unusable { why: &'static str },
}

fn try_open(data_dir: &DataDir, log: LogId) -> rusqlite::Result<Opened> {
    let mut connection = connect_writer(&data_dir.tables())?;
    match file_content(&connection)? {
        FileContent::Empty => {
            let transaction = connection.transaction_with_behavior(TransactionBehavior::Immediate)?;
            transaction.execute_batch(LAYOUT)?;
            transaction.commit()?;
        }
        FileContent::Charter => {
            let others = "SELECT count(*) FROM generations WHERE log_id <> ?";
            let others: i64 = connection.query_row(others, [log.as_uuid().as_bytes()], |row| row.get(0))?;
            if others > 0 {
                return Ok(Opened::Unusable { why: "it was made from another log" });
            }
        }
        FileContent::Foreign(why) => return Ok(Opened::Unusable { why }),
    }
    Ok(Opened::Usable(connection))
}

fn file_content(connection: &Connection) -> rusqlite::Result<FileContent> {
    let mut numbers = [0_i64; 3];
    let queries = ["PRAGMA application_id", "PRAGMA user_version", "SELECT count(*) FROM sqlite_schema"];
    for (number, query) in numbers.iter_mut().zip(queries) {
        *number = connection.query_row(query, [], |row| row.get(0))?;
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
    let from = data_dir.tables();
    let to = data_dir.tables_backup();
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
pub(super) fn is_damaged(error: &rusqlite::Error) -> bool {
    matches!(error.sqlite_error_code(), Some(ErrorCode::DatabaseCorrupt | ErrorCode::NotADatabase))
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
