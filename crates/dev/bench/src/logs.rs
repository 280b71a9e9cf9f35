//! A world's log in each database: SQLite, and PostgreSQL if that is installed.

use crate::{
    report::Report,
    world::{DatabaseKind, World},
};
use anyhow::Context;
use charter_events::{Actor, CommandId, CommandMeta, Event, EventMeta, Via};
use charter_store::{Batch, Store, chain::Chain};
use charter_store_postgres::{PostgresStore, migrate};
use charter_store_sqlite::SqliteStore;
use charter_test_services::Postgres;
use std::{
    path::{Path, PathBuf},
    sync::Arc,
};
use uuid::Uuid;

/// How many events are written in one transaction.
const BATCH_EVENTS: usize = 10_000;

/// A database with a world's log, and without snapshots or tables.
pub(crate) struct Log {
    pub(crate) store: Arc<dyn Store>,
    pub(crate) events: u64,
    pub(crate) location: Location,
}

/// Where a log is, for a bare loop beside the store.
pub(crate) enum Location {
    /// A data folder.
    Sqlite(PathBuf),
    /// The URL with the role that owns the schema.
    Postgres(String),
}

impl Log {
    /// Returns the name of the database.
    pub(crate) const fn name(&self) -> &'static str {
        match self.location {
            Location::Sqlite(_) => "SQLite",
            Location::Postgres(_) => "PostgreSQL",
        }
    }
}

/// Measures a fresh copy of the log in each database.
pub(crate) fn in_each_database(
    report: &mut Report,
    world: &World<'_>,
    measure: impl AsyncFn(&mut Report, &Log) -> anyhow::Result<()>,
) -> anyhow::Result<()> {
    let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build()?;
    if world.options.databases.contains(&DatabaseKind::Sqlite) {
        let folder = world.copy_of(&data_folder(world)?)?;
        runtime.block_on(async {
            let store = SqliteStore::open(folder.path(), charter_store_sqlite::Access::Server).await?;
            let store: Arc<dyn Store> = store;
            let events = store.head().await?.offset.get();
            measure(report, &Log { store, events, location: Location::Sqlite(folder.path().into()) }).await
        })?;
    }
    if !world.options.databases.contains(&DatabaseKind::Postgres) {
        return Ok(());
    }
    let postgres = match Postgres::start_durable() {
        Ok(postgres) => postgres,
        Err(error) => {
            report.paragraph(&format!("PostgreSQL was not measured: {error:#}."));
            return Ok(());
        }
    };
    let database = postgres.database("bench")?;
    let snapshots = tempfile::tempdir_in(&world.folder)?;
    runtime.block_on(async {
        migrate(&database.owner_url.parse()?, Some(&database.server_role)).await?;
        let url = database.server_url.parse()?;
        let access = charter_store_postgres::Access::Server;
        let store: Arc<dyn Store> = PostgresStore::open(&url, snapshots.path(), access).await?;
        let events = write(store.as_ref(), world.workload().events()).await.context("write the log")?;
        // Otherwise the database writes the new log to disk during the first measurement.
        postgres.sql("CHECKPOINT")?;
        measure(report, &Log { store, events, location: Location::Postgres(database.owner_url.clone()) })
            .await
    })
}

/// Returns a data folder with a world's log alone. Measurements that change it work on a copy.
pub(crate) fn data_folder(world: &World<'_>) -> anyhow::Result<PathBuf> {
    world.once("log", |folder| generate(world, folder))
}

fn generate(world: &World<'_>, folder: &Path) -> anyhow::Result<()> {
    tokio::runtime::Runtime::new()?.block_on(async {
        let store = SqliteStore::open(folder, charter_store_sqlite::Access::Server).await?;
        write(store.as_ref(), world.workload().events()).await.context("write the log")?;
        store.close().await;
        Ok(())
    })
}

/// Runs a future, and returns its result and its nanoseconds.
pub(crate) async fn timed<T>(work: impl Future<Output = anyhow::Result<T>>) -> anyhow::Result<(T, f64)> {
    let start = std::time::Instant::now();
    let done = work.await?;
    Ok((done, start.elapsed().as_nanos() as f64))
}

/// Appends events, each as a command, and returns the last offset.
pub(crate) async fn write(
    store: &dyn Store,
    mut events: impl Iterator<Item = (EventMeta, Event)>,
) -> anyhow::Result<u64> {
    let mut head = store.head().await?;
    loop {
        let page: Vec<(EventMeta, Event)> = events.by_ref().take(BATCH_EVENTS).collect();
        if page.is_empty() {
            return Ok(head.offset.get());
        }
        let mut chain = Chain::new(head);
        let mut batch = Batch::default();
        for (meta, event) in page {
            let command = CommandMeta {
                command_id: CommandId::new(Uuid::now_v7()),
                actor: Actor::System,
                via: Via::Import,
                request_id: None,
                reason: None,
            };
            batch.events.extend(chain.extend(&command, &[event], meta.recorded_at, &mut Uuid::now_v7)?);
        }
        let mut append = store.append().await?;
        append.write(&batch).await?;
        head = append.commit().await?;
    }
}
