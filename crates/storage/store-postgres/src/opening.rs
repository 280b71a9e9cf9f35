//! Opening and closing a store.

use crate::{
    Access, PostgresStore, SCHEMA_VERSION, SecretUrl,
    connect::{self, ConnectionPurpose, Route},
    connection_limits::{
        CREDENTIALS_MAX, METADATA_CONNECTIONS_MAX, QUICK_READS_MAX, READERS_MAX, SEARCHES_MAX, TABLES_MAX,
    },
    first_connection,
    notify::Notifier,
    pool::ConnectionPool,
    privileges, schema,
    tables::Tables,
    writer::Writer,
};
use charter_store::{StoreError, TAIL_EVENTS, causes, snapshot_files::SnapshotFiles, verify};
use std::{path::Path, sync::Arc};

impl PostgresStore {
    /// Opens the store in a database; `snapshots` is the folder of this server's snapshots.
    ///
    /// A server checks its privileges, and the start and the end of the log, before it opens. A tool that reads can
    /// open a damaged log too, to examine it. A pooler that shares sessions between transactions is refused.
    ///
    /// # Errors
    /// [`StoreError::NotAStore`] says in one line what is wrong with the address, the database or the role's
    /// privileges; [`StoreError::NeedsMigration`], [`StoreError::TooNew`], [`StoreError::Damaged`],
    /// [`StoreError::Unavailable`].
    pub async fn open(url: &SecretUrl, snapshots: &Path, access: Access) -> Result<Arc<Self>, StoreError> {
        first_connection::with_timeout(check(url, access)).await?;
        let writes = access == Access::Server;
        let route = |purpose| Route::new(url, purpose, access);
        let store = Arc::new(Self {
            readers: Arc::new(ConnectionPool::new(route(ConnectionPurpose::Read), READERS_MAX)),
            quick_reads: ConnectionPool::new(route(ConnectionPurpose::QuickRead), QUICK_READS_MAX),
            credentials: ConnectionPool::new(route(ConnectionPurpose::QuickRead), CREDENTIALS_MAX),
            writer: writes.then(|| Writer::start(route(ConnectionPurpose::Append))),
            notifier: writes.then(|| Notifier::spawn(route(ConnectionPurpose::Coordination))),
            coordination: route(ConnectionPurpose::Coordination),
            snapshots: SnapshotFiles::new(snapshots),
            tables: Tables::new(
                ConnectionPool::new(route(ConnectionPurpose::Search), SEARCHES_MAX),
                ConnectionPool::new(route(ConnectionPurpose::Read), METADATA_CONNECTIONS_MAX),
                ConnectionPool::new(route(ConnectionPurpose::Tables), TABLES_MAX),
                writes,
            ),
        });
        if writes && let Err(error) = store.snapshots.check_writable() {
            tracing::warn!(error = %causes(&error), "snapshots are off: every start reads the whole log");
        }
        if writes && let Err(error) = verify::check_ends(&*store, TAIL_EVENTS).await {
            store.close().await;
            return Err(error);
        }
        Ok(store)
    }

    /// Rolls back an append in progress and closes the connections. Leaderships are released when their holders drop
    /// them.
    pub async fn close(&self) {
        if let Some(writer) = &self.writer {
            writer.close().await;
        }
        for readers in [&*self.readers, &self.quick_reads, &self.credentials] {
            readers.close().await;
        }
        self.tables.close().await;
    }
}

/// Checks the database before a store is opened.
async fn check(url: &SecretUrl, access: Access) -> Result<(), StoreError> {
    let mut connection = first_connection::open(url, ConnectionPurpose::Read, access).await?;
    first_connection::check_server(&mut connection, url).await?;
    let found = schema::supported_version(&mut connection, url).await?;
    if found < SCHEMA_VERSION {
        return Err(StoreError::NeedsMigration { found, known: SCHEMA_VERSION });
    }
    match access {
        Access::Server => privileges::check_server(&mut connection, url).await?,
        Access::ReadOnly => privileges::check_reader(&mut connection, url).await?,
    }
    if access == Access::Server && url.may_be_unencrypted() {
        tracing::warn!(
            server = url.server(),
            "the connection to the database may be unencrypted, and it carries keys and password hashes: \
             add `sslmode=verify-full` to its address"
        );
    }
    if url.disables_named_authority() {
        tracing::warn!(
            "`sslrootcert` has no effect, because `sslmode=disable` turns TLS to the database off"
        );
    }
    connect::close(connection).await;
    Ok(())
}
