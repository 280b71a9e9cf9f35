//! Opening and closing a store, and the checks before it is used.

use crate::{
    Access, SqliteStore, connection, data_dir::DataDir, error, head, readers::Readers, schema,
    tables::Tables, writer::Writer,
};
use charter_store::{StoreError, TAIL_EVENTS, snapshot_files::SnapshotFiles, verify};
use rusqlite::{Connection, TransactionBehavior};
use std::{path::Path, sync::Arc};
use uuid::Uuid;
use zeroize::Zeroizing;

/// The oldest supported version of SQLite. Earlier ones could damage a write-ahead log that is reset while it is read.
const SQLITE_OLDEST: [u32; 3] = [3, 51, 3];

impl SqliteStore {
    /// Opens the store in a folder.
    ///
    /// A server checks the start and the end of the log before it opens. A tool that reads can open a damaged log too,
    /// to examine it.
    ///
    /// # Errors
    /// [`StoreError::InUse`] if another server uses the folder, [`StoreError::TooNew`], [`StoreError::NotAStore`],
    /// [`StoreError::Damaged`], [`StoreError::Full`], [`StoreError::Unavailable`].
    pub async fn open(dir: &Path, access: Access) -> Result<Arc<Self>, StoreError> {
        let data_dir = DataDir::new(dir);
        match access {
            Access::Server => Self::open_server(&data_dir).await,
            Access::ReadOnly => Self::open_reader(&data_dir).await,
        }
    }

    async fn open_server(data_dir: &DataDir) -> Result<Arc<Self>, StoreError> {
        data_dir.make_folder()?;
        // This comes first, because the files may belong to a running server.
        let lock = data_dir.lock()?;
        data_dir.make_database(&lock)?;
        #[cfg(target_os = "linux")]
        crate::file_system::warn_if_on_network(&data_dir.database());
        // The lock goes with the work, which continues if the caller stops waiting.
        let prepared = on_blocking_thread(data_dir, move |data_dir| Ok((prepare(data_dir)?, lock)));
        let (connection, lock) = prepared.await?;
        let writer = Writer::open(data_dir.database(), lock).await?;
        on_blocking_thread(data_dir, move |_| close(connection)).await?;
        let readers = Readers::new(&data_dir.database());
        let snapshots = SnapshotFiles::new(data_dir.snapshots());
        let tables = Tables::open_server(data_dir.clone(), readers.clone()).await;
        let store = Arc::new(Self { readers, writer: Some(writer), snapshots, tables });
        if let Err(error) = verify::check_ends(&*store, TAIL_EVENTS).await {
            store.close().await;
            return Err(error);
        }
        Ok(store)
    }

    async fn open_reader(data_dir: &DataDir) -> Result<Arc<Self>, StoreError> {
        if !data_dir.database().is_file() {
            return Err(data_dir.not_a_store("it contains no `charter.db`"));
        }
        on_blocking_thread(data_dir, check_readable).await?;
        let snapshots = SnapshotFiles::new(data_dir.snapshots());
        let readers = Readers::new(&data_dir.database());
        let tables = Tables::open_reader(data_dir.clone(), readers.clone()).await;
        Ok(Arc::new(Self { readers, writer: None, snapshots, tables }))
    }

    /// Closes all connections and unlocks the folder. An append in progress is rolled back.
    pub async fn close(&self) {
        self.tables.close().await;
        // Readers are closed first: the last connection moves the write-ahead log into the file, and readers could
        // prevent that.
        self.readers.close().await;
        if let Some(writer) = &self.writer {
            writer.close().await;
        }
    }
}

/// Returns the schema version of the store in a folder without changing anything; 0 if there is none yet.
///
/// # Errors
/// [`StoreError::TooNew`], [`StoreError::NotAStore`], [`StoreError::Unavailable`].
pub async fn schema_version(dir: &Path) -> Result<i64, StoreError> {
    on_blocking_thread(&DataDir::new(dir), |data_dir| {
        let Some((connection, found)) = inspect(data_dir)? else { return Ok(0) };
        close(connection)?;
        Ok(found)
    })
    .await
}

/// Returns whether the store in a folder has or had events, without changing anything. One without is empty, however
/// far its creation came.
///
/// # Errors
/// As [`schema_version`].
pub async fn has_events(dir: &Path) -> Result<bool, StoreError> {
    const SQL: &str =
        "SELECT EXISTS (SELECT 1 FROM events) OR EXISTS (SELECT 1 FROM log_head WHERE head <> 0)";
    on_blocking_thread(&DataDir::new(dir), |data_dir| {
        let Some((connection, found)) = inspect(data_dir)? else { return Ok(false) };
        let has_events = if found < schema::OLDEST_READABLE_VERSION {
            false
        } else {
            connection
                .query_row(SQL, (), |row| row.get(0))
                .map_err(|e| error::map("looking for events", e))?
        };
        close(connection)?;
        Ok(has_events)
    })
    .await
}

async fn on_blocking_thread<T: Send + 'static>(
    data_dir: &DataDir,
    work: impl FnOnce(&DataDir) -> Result<T, StoreError> + Send + 'static,
) -> Result<T, StoreError> {
    let data_dir = data_dir.clone();
    let working = tokio::task::spawn_blocking(move || work(&data_dir));
    working.await.map_err(|e| StoreError::unavailable(error::OPENING, e))?
}

/// Migrates a server's file and gives it its id and keys. Returns the connection that did so.
fn prepare(data_dir: &DataDir) -> Result<Connection, StoreError> {
    let (mut connection, found) = check_first(connection::open_log_writer(&data_dir.database()), data_dir)?;
    check_version(&connection)?;
    schema::migrate(&mut connection, found)?;
    make_installation(&mut connection)?;
    make_signing_key(&connection)?;
    Ok(connection)
}

/// Checks that a tool can read the file.
fn check_readable(data_dir: &DataDir) -> Result<(), StoreError> {
    let empty = || data_dir.not_a_store("it is still empty: start the server once");
    let (connection, found) = inspect(data_dir)?.ok_or_else(empty)?;
    check_version(&connection)?;
    if found < schema::OLDEST_READABLE_VERSION {
        return Err(empty());
    }
    close(connection)
}

/// Returns a connection that reads, and the schema version; `None` if the file is missing or has no bytes.
///
/// A process that was killed while it created the file leaves a journal, which only a connection that writes can roll
/// back.
fn inspect(data_dir: &DataDir) -> Result<Option<(Connection, i64)>, StoreError> {
    if !data_dir.has_database() {
        return Ok(None);
    }
    let database = data_dir.database();
    match check_first(connection::open_reader(&database), data_dir) {
        Err(StoreError::ReadOnly) => check_first(connection::open_writer(&database, &[]), data_dir).map(Some),
        inspected => inspected.map(Some),
    }
}

/// Returns the first connection, which shows whether the file is a database at all, and the schema version.
fn check_first(
    opened: rusqlite::Result<Connection>,
    data_dir: &DataDir,
) -> Result<(Connection, i64), StoreError> {
    let connection = opened.map_err(|e| match error::code(&e) {
        Some(error::NOT_A_DATABASE) => data_dir.not_a_store("`charter.db` is not an SQLite database"),
        _ => error::map(error::OPENING, e),
    })?;
    let found = schema::check(&connection, data_dir)?;
    Ok((connection, found))
}

fn close(connection: Connection) -> Result<(), StoreError> {
    connection.close().map_err(|(_, e)| error::map(error::OPENING, e))
}

fn check_version(connection: &Connection) -> Result<(), StoreError> {
    let found: String = connection
        .query_row("SELECT sqlite_version()", (), |row| row.get(0))
        .map_err(|e| error::map("reading SQLite's version", e))?;
    if is_new_enough(&found) {
        return Ok(());
    }
    let [major, minor, patch] = SQLITE_OLDEST;
    Err(StoreError::Refused(format!(
        "SQLite {found} is too old: version {major}.{minor}.{patch} or later is needed"
    )))
}

fn is_new_enough(version: &str) -> bool {
    let mut parts = version.split('.').map(|part| part.parse().unwrap_or(0));
    let found: [u32; 3] = std::array::from_fn(|_| parts.next().unwrap_or(0));
    found >= SQLITE_OLDEST
}

/// Creates the log's id and the installation's keys, if they don't exist yet.
fn make_installation(connection: &mut Connection) -> Result<(), StoreError> {
    const INSERT_HEAD: &str =
        "INSERT INTO log_head (one, log_id, head, head_hash, recorded_at) VALUES (1, ?, 0, ?, ?)";
    const INSERT_KEY: &str = "INSERT INTO installation_secrets (name, value) VALUES (?, ?)";
    let map = |e| error::map("creating the installation's keys", e);
    let transaction = connection.transaction_with_behavior(TransactionBehavior::Immediate).map_err(map)?;
    let count = |sql| transaction.query_row(sql, (), |row| row.get::<_, i64>(0)).map_err(map);
    if count("SELECT count(*) FROM log_head")? > 0 {
        return Ok(());
    }
    if count("SELECT count(*) FROM events")? > 0 {
        return Err(error::damaged(head::UNREADABLE));
    }
    let empty = charter_store::chain::empty(Uuid::now_v7().into());
    let values = (empty.log_id.as_uuid().into_bytes(), empty.hash.as_bytes(), empty.recorded_at.as_micros());
    transaction.execute(INSERT_HEAD, values).map_err(map)?;
    for name in ["tag_key", "cursor_key"] {
        transaction.execute(INSERT_KEY, (name, random_key()?.as_slice())).map_err(map)?;
    }
    transaction.commit().map_err(map)
}

/// Creates the key that signs checkpoints, if it doesn't exist yet.
fn make_signing_key(connection: &Connection) -> Result<(), StoreError> {
    const SQL: &str = "INSERT INTO signing_key (one, key) VALUES (1, ?) ON CONFLICT DO NOTHING";
    let inserted = connection.execute(SQL, [random_key()?.as_slice()]);
    inserted.map(drop).map_err(|e| error::map("creating the signing key for checkpoints", e))
}

fn random_key() -> Result<Zeroizing<[u8; 32]>, StoreError> {
    let mut key = Zeroizing::new([0; 32]);
    getrandom::fill(&mut *key).map_err(|e| StoreError::unavailable("generating a key", e))?;
    Ok(key)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn versions_with_a_faulty_wal_are_refused() {
        for (version, taken) in [
            ("3.51.3", true),
            ("3.52.0", true),
            ("4.0.0", true),
            ("3.51.2", false),
            ("3.9.99", false),
            ("", false),
        ] {
            assert_eq!(is_new_enough(version), taken, "{version}");
        }
    }

    #[test]
    fn bundled_sqlite_is_new_enough() {
        check_version(&Connection::open_in_memory().unwrap()).unwrap();
    }
}
