//! The connections that read the log's file. Once a read has begun, it runs to its end even if the caller stops
//! waiting.

use crate::{
    connection, error,
    pool::{Checkout, Pool},
};
use charter_store::StoreError;
use rusqlite::Connection;
use std::{path::Path, sync::Arc, time::Duration};

const SCANS_MAX: u8 = 4;
const QUERIES_MAX: u8 = 4;
/// How long a query waits for a connection. All of them are busy for so long only if the disk hangs.
const QUERY_WAIT_MAX: Duration = Duration::from_secs(30);

/// Clones share the connections.
#[derive(Clone)]
pub(crate) struct Readers {
    /// For pages of the log, and the users' keys that decrypt their events.
    scans: Arc<Pool>,
    /// For everything else. They are separate, so that the head or a credential never waits behind pages.
    queries: Arc<Pool>,
}

impl Readers {
    pub(crate) fn new(database: &Path) -> Self {
        let pool = |connections_max| {
            let database = database.to_owned();
            Pool::new(connections_max, move || connection::open_reader(&database))
        };
        Self { scans: pool(SCANS_MAX), queries: pool(QUERIES_MAX) }
    }

    /// Reads a page of events or many users' keys, on a blocking thread.
    pub(crate) async fn scan<T: Send + 'static>(
        &self,
        read: impl FnOnce(&Connection) -> Result<T, StoreError> + Send + 'static,
    ) -> Result<T, StoreError> {
        run_blocking(self.scans.check_out().await?, read).await
    }

    /// As [`Self::scan`], for one user's key. Reading it takes less time than changing threads does, so it is done on
    /// the caller's thread if a connection is idle.
    pub(crate) async fn look_up<T: Send + 'static>(
        &self,
        read: impl FnOnce(&Connection) -> Result<T, StoreError> + Send + 'static,
    ) -> Result<T, StoreError> {
        if let Some(checkout) = self.scans.check_out_idle() {
            return run(checkout, read);
        }
        self.scan(read).await
    }

    /// Reads anything else, on a blocking thread.
    pub(crate) async fn query<T: Send + 'static>(
        &self,
        read: impl FnOnce(&Connection) -> Result<T, StoreError> + Send + 'static,
    ) -> Result<T, StoreError> {
        let waited = tokio::time::timeout(QUERY_WAIT_MAX, self.queries.check_out()).await;
        let checkout =
            waited.map_err(|e| StoreError::unavailable("waiting for a connection to the database", e))??;
        run_blocking(checkout, read).await
    }

    /// Waits for the reads in progress, closes the connections, and refuses all later calls.
    pub(crate) async fn close(&self) {
        self.queries.close().await;
        self.scans.close().await;
    }
}

async fn run_blocking<T: Send + 'static>(
    checkout: Checkout,
    read: impl FnOnce(&Connection) -> Result<T, StoreError> + Send + 'static,
) -> Result<T, StoreError> {
    let reading = tokio::task::spawn_blocking(move || run(checkout, read));
    reading.await.map_err(|e| StoreError::unavailable("reading the log", e))?
}

fn run<T>(
    mut checkout: Checkout,
    read: impl FnOnce(&Connection) -> Result<T, StoreError>,
) -> Result<T, StoreError> {
    read(checkout.connection().map_err(|e| error::map(error::OPENING, e))?)
}
