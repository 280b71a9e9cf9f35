//! Opens connections with their settings, and runs single statements on them. Everything here blocks.

use crate::{error, file_system};
use charter_store::StoreError;
use rusqlite::{Connection, OpenFlags, OptionalExtension, Params, Row};
use std::{path::Path, time::Duration};

/// How long to wait for another program that locks the file, such as a backup.
pub(crate) const BUSY_TIMEOUT: Duration = Duration::from_secs(5);
/// More than there are statements that write the log.
const PREPARED_STATEMENTS_MAX: usize = 32;

/// The settings of every connection.
const SETTINGS: [(&str, &str); 3] =
    [("foreign_keys", "ON"), ("trusted_schema", "OFF"), ("cell_size_check", "ON")];

/// The further settings of a connection that writes the log.
const WRITE_SETTINGS: [(&str, &str); 5] = [
    ("journal_mode", "WAL"),
    // A commit is durable when it returns.
    ("synchronous", "FULL"),
    // On macOS, a plain `fsync` leaves the data in the cache of the disk.
    ("fullfsync", "ON"),
    // Deleted data is overwritten, so that a destroyed key can't be found in the file.
    ("secure_delete", "ON"),
    ("journal_size_limit", "67108864"),
];

/// Opens a connection that only reads.
pub(crate) fn open_reader(database: &Path) -> rusqlite::Result<Connection> {
    if file_system::is_read_only_copy(database) {
        let flags = OpenFlags::SQLITE_OPEN_READ_ONLY | OpenFlags::SQLITE_OPEN_URI;
        open(Path::new(&immutable_uri(database)), flags, &[])
    } else {
        open(database, OpenFlags::SQLITE_OPEN_READ_ONLY, &[])
    }
}

/// Opens a connection that may write to an existing file, with further settings.
pub(crate) fn open_writer(database: &Path, settings: &[(&str, &str)]) -> rusqlite::Result<Connection> {
    open(database, OpenFlags::SQLITE_OPEN_READ_WRITE, settings)
}

/// Opens a connection whose commits are durable, as the log requires.
pub(crate) fn open_log_writer(database: &Path) -> rusqlite::Result<Connection> {
    let connection = open_writer(database, &WRITE_SETTINGS)?;
    connection.set_prepared_statement_cache_capacity(PREPARED_STATEMENTS_MAX);
    Ok(connection)
}

fn open(database: &Path, flags: OpenFlags, settings: &[(&str, &str)]) -> rusqlite::Result<Connection> {
    let connection = Connection::open_with_flags(database, flags | OpenFlags::SQLITE_OPEN_NO_MUTEX)?;
    connection.busy_timeout(BUSY_TIMEOUT)?;
    for (name, value) in SETTINGS.iter().chain(settings) {
        connection.execute_batch(&format!("PRAGMA {name} = {value}"))?;
    }
    Ok(connection)
}

/// Every byte of the path is escaped, so that none can be taken for a part of the URI.
fn immutable_uri(database: &Path) -> String {
    let bytes = database.as_os_str().as_encoded_bytes();
    let path: String = bytes.iter().map(|byte| format!("%{byte:02X}")).collect();
    format!("file:{path}?immutable=true")
}

/// Executes a statement, which stays prepared, and returns how many rows it changed; `what` names the action.
pub(crate) fn execute(
    connection: &Connection,
    what: &'static str,
    sql: &'static str,
    values: impl Params,
) -> Result<usize, StoreError> {
    let changed = connection.prepare_cached(sql).and_then(|mut statement| statement.execute(values));
    changed.map_err(|e| error::map(what, e))
}

/// Returns the first row of a query, which stays prepared; `what` names the action.
pub(crate) fn select_one<T>(
    connection: &Connection,
    what: &'static str,
    sql: &'static str,
    values: impl Params,
    convert: impl FnOnce(&Row<'_>) -> rusqlite::Result<T>,
) -> Result<Option<T>, StoreError> {
    let row =
        connection.prepare_cached(sql).and_then(|mut query| query.query_row(values, convert).optional());
    row.map_err(|e| error::map(what, e))
}

/// As [`select_one`], for all rows.
pub(crate) fn select_all<T>(
    connection: &Connection,
    what: &'static str,
    sql: &'static str,
    values: impl Params,
    convert: impl FnMut(&Row<'_>) -> rusqlite::Result<T>,
) -> Result<Vec<T>, StoreError> {
    let rows =
        connection.prepare_cached(sql).and_then(|mut query| query.query_map(values, convert)?.collect());
    rows.map_err(|e| error::map(what, e))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn commits_reach_the_disk_also_on_macos() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let connection = open_log_writer(file.path()).unwrap();
        let setting = |name| connection.pragma_query_value(None, name, |row| row.get::<_, i64>(0)).unwrap();
        assert_eq!((setting("synchronous"), setting("fullfsync")), (2, 1));
    }
}
