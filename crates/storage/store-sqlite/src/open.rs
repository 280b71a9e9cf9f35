//! Opening and closing a store: the settings of its connections, and the checks before it is used.

use crate::{
    Access, SqliteStore, data_dir::DataDir, error, file_system, log_readers::LogReaders, read, schema,
    tables::Tables, writer::Writer,
};
use charter_store::{StoreError, TAIL_EVENTS, snapshot_files::SnapshotFiles, verify};
use sqlx::{
    ConnectOptions, SqliteConnection,
    sqlite::{SqliteConnectOptions, SqlitePoolOptions},
};
use std::{path::Path, sync::Arc, time::Duration};
use uuid::Uuid;

/// The oldest supported version of SQLite. Earlier ones could damage a write-ahead log that is reset while it is read.
pub(crate) const SQLITE_OLDEST: [u32; 3] = [3, 51, 3];

/// How long to wait for another program that locks the file, such as a backup.
pub(crate) const BUSY_SECONDS_MAX: u64 = 5;
const READERS_MAX: u32 = 4;
const ROWS_BUFFERED_MAX: usize = 1024;
/// More than there are statements that write the log.
const PREPARED_STATEMENTS_MAX: usize = 32;

/// The settings of every connection.
pub(crate) const SETTINGS: [(&str, &str); 3] =
    [("foreign_keys", "ON"), ("trusted_schema", "OFF"), ("cell_size_check", "ON")];

/// The further settings of a connection that writes.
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
        file_system::warn_if_on_network(&data_dir.database());
        let mut connection = connect_first(&writing(data_dir), data_dir).await?;
        let found = schema::check(&mut connection, data_dir).await?;
        check_version(&mut connection).await?;
        schema::migrate(&mut connection, found).await?;
        make_installation(&mut connection).await?;
        make_signing_key(&mut connection).await?;
        let readers = pool(data_dir);
        let writer = Writer::open(data_dir.database(), lock).await?;
        close(connection).await?;
        let snapshots = SnapshotFiles::new(data_dir.snapshots());
        let tables = Tables::open_server(data_dir.clone(), readers.clone()).await;
        let log_readers = LogReaders::new(data_dir.database());
        let store = Arc::new(Self { readers, log_readers, writer: Some(writer), snapshots, tables });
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
        let empty = || data_dir.not_a_store("it is still empty: start the server once");
        let (mut connection, found) = inspect(data_dir).await?.ok_or_else(empty)?;
        check_version(&mut connection).await?;
        if found < schema::OLDEST_READABLE_VERSION {
            return Err(empty());
        }
        close(connection).await?;
        let snapshots = SnapshotFiles::new(data_dir.snapshots());
        let readers = pool(data_dir);
        let tables = Tables::open_reader(data_dir.clone(), readers.clone()).await;
        let log_readers = LogReaders::new(data_dir.database());
        Ok(Arc::new(Self { readers, log_readers, writer: None, snapshots, tables }))
    }

    /// Closes all connections and unlocks the folder. An append in progress is rolled back.
    pub async fn close(&self) {
        self.tables.close().await;
        // Readers are closed first: the last connection moves the write-ahead log into the file, and readers could
        // prevent that.
        self.readers.close().await;
        self.log_readers.close().await;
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
    let Some((connection, found)) = inspect(&DataDir::new(dir)).await? else { return Ok(0) };
    close(connection).await?;
    Ok(found)
}

/// Returns whether the store in a folder has or had events, without changing anything. One without is empty, however
/// far its creation came.
///
/// # Errors
/// As [`schema_version`].
pub async fn has_events(dir: &Path) -> Result<bool, StoreError> {
    const SQL: &str =
        "SELECT EXISTS (SELECT 1 FROM events) OR EXISTS (SELECT 1 FROM log_head WHERE head <> 0)";
    let Some((mut connection, found)) = inspect(&DataDir::new(dir)).await? else { return Ok(false) };
    let has_events = if found < schema::OLDEST_READABLE_VERSION {
        false
    } else {
        let answer = sqlx::query_scalar::<_, bool>(SQL).fetch_one(&mut connection).await;
        answer.map_err(|e| error::map("looking for events", e))?
    };
    close(connection).await?;
    Ok(has_events)
}

/// Returns a connection that reads, and the schema version; `None` if the file is missing or has no bytes.
///
/// A process that was killed while it created the file leaves a journal, which only a connection that writes can roll
/// back.
async fn inspect(data_dir: &DataDir) -> Result<Option<(SqliteConnection, i64)>, StoreError> {
    if !data_dir.has_database() {
        return Ok(None);
    }
    match connect_and_check(&reading(data_dir), data_dir).await {
        Err(StoreError::ReadOnly) => connect_and_check(&base(data_dir), data_dir).await.map(Some),
        inspected => inspected.map(Some),
    }
}

async fn connect_and_check(
    options: &SqliteConnectOptions,
    data_dir: &DataDir,
) -> Result<(SqliteConnection, i64), StoreError> {
    let mut connection = connect_first(options, data_dir).await?;
    let found = schema::check(&mut connection, data_dir).await?;
    Ok((connection, found))
}

async fn close(connection: SqliteConnection) -> Result<(), StoreError> {
    sqlx::Connection::close(connection).await.map_err(|e| error::map("opening the database", e))
}

fn base(data_dir: &DataDir) -> SqliteConnectOptions {
    with_settings(SqliteConnectOptions::new(), &SETTINGS)
        .filename(data_dir.database())
        .create_if_missing(false)
        .busy_timeout(Duration::from_secs(BUSY_SECONDS_MAX))
        .row_buffer_size(ROWS_BUFFERED_MAX)
        .disable_statement_logging()
}

fn writing(data_dir: &DataDir) -> SqliteConnectOptions {
    with_settings(base(data_dir), &WRITE_SETTINGS)
}

fn with_settings(
    options: SqliteConnectOptions,
    settings: &[(&'static str, &'static str)],
) -> SqliteConnectOptions {
    settings.iter().fold(options, |options, (name, value)| options.pragma(*name, *value))
}

fn reading(data_dir: &DataDir) -> SqliteConnectOptions {
    base(data_dir).read_only(true).immutable(file_system::is_read_only_copy(&data_dir.database()))
}

fn pool(data_dir: &DataDir) -> sqlx::SqlitePool {
    SqlitePoolOptions::new()
        .max_connections(READERS_MAX)
        .test_before_acquire(false)
        .idle_timeout(None)
        .max_lifetime(None)
        .connect_lazy_with(reading(data_dir))
}

/// Opens the first connection, which shows whether the file is a database at all.
async fn connect_first(
    options: &SqliteConnectOptions,
    data_dir: &DataDir,
) -> Result<SqliteConnection, StoreError> {
    options.connect().await.map_err(|e| match error::code(&e) {
        Some(error::NOT_A_DATABASE) => data_dir.not_a_store("`charter.db` is not an SQLite database"),
        _ => error::map("opening the database", e),
    })
}

/// Opens the connection of the [`Writer`]. This blocks.
pub(crate) fn connect_writer(database: &Path) -> Result<rusqlite::Connection, StoreError> {
    let map = |e| error::map_direct("opening the database", e);
    let flags = rusqlite::OpenFlags::SQLITE_OPEN_READ_WRITE | rusqlite::OpenFlags::SQLITE_OPEN_NO_MUTEX;
    let connection = rusqlite::Connection::open_with_flags(database, flags).map_err(map)?;
    connection.busy_timeout(Duration::from_secs(BUSY_SECONDS_MAX)).map_err(map)?;
    connection.set_prepared_statement_cache_capacity(PREPARED_STATEMENTS_MAX);
    for (name, value) in SETTINGS.iter().chain(&WRITE_SETTINGS) {
        connection.execute_batch(&format!("PRAGMA {name} = {value}")).map_err(map)?;
    }
    Ok(connection)
}

async fn check_version(connection: &mut SqliteConnection) -> Result<(), StoreError> {
    let found: String = sqlx::query_scalar("SELECT sqlite_version()")
        .fetch_one(connection)
        .await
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
async fn make_installation(connection: &mut SqliteConnection) -> Result<(), StoreError> {
    let map = |e| error::map("creating the installation's keys", e);
    let mut transaction = sqlx::Connection::begin_with(connection, "BEGIN IMMEDIATE").await.map_err(map)?;
    let heads: i64 = sqlx::query_scalar("SELECT count(*) FROM log_head")
        .fetch_one(&mut *transaction)
        .await
        .map_err(map)?;
    if heads > 0 {
        return Ok(());
    }
    let events: i64 =
        sqlx::query_scalar("SELECT count(*) FROM events").fetch_one(&mut *transaction).await.map_err(map)?;
    if events > 0 {
        return Err(error::damaged(read::HEAD_UNREADABLE));
    }
    let empty = charter_store::chain::empty(Uuid::now_v7().into());
    sqlx::query("INSERT INTO log_head (one, log_id, head, head_hash, recorded_at) VALUES (1, ?, 0, ?, ?)")
        .bind(empty.log_id.as_uuid().as_bytes().to_vec())
        .bind(empty.hash.as_bytes().to_vec())
        .bind(empty.recorded_at.as_micros())
        .execute(&mut *transaction)
        .await
        .map_err(map)?;
    for name in ["tag_key", "cursor_key"] {
        let mut key = zeroize::Zeroizing::new([0; 32]);
        getrandom::fill(&mut *key).map_err(|e| StoreError::unavailable("generating a key", e))?;
        sqlx::query("INSERT INTO installation_secrets (name, value) VALUES (?, ?)")
            .bind(name)
            .bind(key.to_vec())
            .execute(&mut *transaction)
            .await
            .map_err(map)?;
    }
    transaction.commit().await.map_err(map)
}

/// Creates the key that signs checkpoints, if it doesn't exist yet.
async fn make_signing_key(connection: &mut SqliteConnection) -> Result<(), StoreError> {
    let mut key = zeroize::Zeroizing::new([0; 32]);
    getrandom::fill(&mut *key).map_err(|e| StoreError::unavailable("generating a key", e))?;
    sqlx::query("INSERT INTO signing_key (one, key) VALUES (1, ?) ON CONFLICT DO NOTHING")
        .bind(key.to_vec())
        .execute(connection)
        .await
        .map(drop)
        .map_err(|e| error::map("creating the signing key for checkpoints", e))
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

    #[tokio::test]
    async fn bundled_sqlite_is_new_enough() {
        let mut connection = SqliteConnectOptions::new().in_memory(true).connect().await.unwrap();
        check_version(&mut connection).await.unwrap();
    }

    #[test]
    fn commits_reach_the_disk_also_on_macos() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let connection = connect_writer(file.path()).unwrap();
        let setting = |name| connection.pragma_query_value(None, name, |row| row.get::<_, i64>(0)).unwrap();
        assert_eq!((setting("synchronous"), setting("fullfsync")), (2, 1));
    }
}
