//! The schema: the version that a file has, and its migrations.

use crate::{data_dir::DataDir, error};
use charter_store::StoreError;
use rusqlite::{Connection, TransactionBehavior};

/// `CHRT`: the application id of Charter's database files.
const APPLICATION_ID: i64 = 0x4348_5254;

/// All migrations in order. The position (from 1) is the migration's number and the schema version after it.
const MIGRATIONS: &[&str] = &[
    include_str!("../../../../migrations/sqlite/0001_log.sql"),
    include_str!("../../../../migrations/sqlite/0002_signing_key.sql"),
    include_str!("../../../../migrations/sqlite/0003_links.sql"),
    include_str!("../../../../migrations/sqlite/0004_origins.sql"),
    include_str!("../../../../migrations/sqlite/0005_records.sql"),
];

/// The schema version of this build.
pub const SCHEMA_VERSION: i64 = MIGRATIONS.len() as i64;

/// The oldest schema version that a tool can read without a migration: later versions changed nothing in the log
/// itself.
pub(crate) const OLDEST_READABLE_VERSION: i64 = 1;

/// Each sets the version in the transaction of its migration. SQLite accepts no parameter here.
const SET_VERSION: &[&str] = &[
    "PRAGMA user_version = 1",
    "PRAGMA user_version = 2",
    "PRAGMA user_version = 3",
    "PRAGMA user_version = 4",
    "PRAGMA user_version = 5",
];

/// Refuses a file that belongs to another program or a newer build, and returns its schema version; 0 for an empty
/// file.
pub(crate) fn check(connection: &Connection, data_dir: &DataDir) -> Result<i64, StoreError> {
    let map = |e| match error::code(&e) {
        Some(error::NOT_A_DATABASE) => data_dir.not_a_store("`charter.db` is not an SQLite database"),
        _ => error::map("reading the schema's version", e),
    };
    let application: i64 = number(connection, "PRAGMA application_id").map_err(map)?;
    let found: i64 = number(connection, "PRAGMA user_version").map_err(map)?;
    let tables: i64 = number(connection, "SELECT count(*) FROM sqlite_schema").map_err(map)?;
    if application != APPLICATION_ID && (application != 0 || found != 0 || tables != 0) {
        return Err(data_dir.not_a_store("`charter.db` belongs to another program"));
    }
    if found > SCHEMA_VERSION {
        return Err(StoreError::TooNew { found, known: SCHEMA_VERSION });
    }
    Ok(found)
}

/// Applies the missing migrations, each in its own transaction.
pub(crate) fn migrate(connection: &mut Connection, found: i64) -> Result<(), StoreError> {
    let done = usize::try_from(found).unwrap_or(0);
    for (migration, set_version) in MIGRATIONS.iter().zip(SET_VERSION).skip(done) {
        let map = |e| error::map("upgrading the schema", e);
        let transaction =
            connection.transaction_with_behavior(TransactionBehavior::Immediate).map_err(map)?;
        transaction.execute_batch(migration).map_err(map)?;
        transaction.execute_batch("PRAGMA application_id = 1128813140").map_err(map)?;
        transaction.execute_batch(set_version).map_err(map)?;
        transaction.commit().map_err(map)?;
    }
    Ok(())
}

fn number(connection: &Connection, sql: &str) -> rusqlite::Result<i64> {
    connection.query_row(sql, (), |row| row.get(0))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_migration_sets_its_own_version() {
        assert_eq!(MIGRATIONS.len(), SET_VERSION.len());
        for (index, sql) in SET_VERSION.iter().enumerate() {
            assert_eq!(*sql, format!("PRAGMA user_version = {}", index + 1));
        }
        assert_eq!(APPLICATION_ID, 1_128_813_140);
    }
}
