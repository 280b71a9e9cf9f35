//! Projections that are updated while a long random history is appended equal projections that are rebuilt from the log
//! afterwards, row by row, in every kind of store.
#![expect(clippy::unwrap_used, clippy::indexing_slicing, reason = "a test")]

use charter_control::{Clock, Config, ControlPlane};
use charter_events::{Actor, CommandId, CommandMeta, Timestamp, Via};
use charter_replay_tools::rebuild::{TableComparison, rebuild};
use charter_store::{Batch, Chain, MemoryStore, Store};
use charter_store_postgres::PostgresStore;
use charter_store_sqlite::SqliteStore;
use charter_tables::PROJECTIONS;
use charter_test_services::Database;
use charter_testkit::{
    Rng, at,
    clock::START,
    random::{History, Step},
    short_or_full,
};
use charter_tests::eventually;
use std::{sync::Arc, time::Duration};
use uuid::Uuid;

/// The number of commands before the server starts.
const BEFORE_THE_SERVER: usize = 10;
/// The most commands that are appended in one transaction.
const APPENDED_TOGETHER_MAX: usize = 200;

/// A clock that always shows the time at which random histories begin.
struct FixedClock;

impl Clock for FixedClock {
    fn now(&self) -> Timestamp {
        at(START)
    }
}

/// Appends commands in one transaction, as another server would.
async fn append(store: &dyn Store, steps: &[Step]) {
    let mut append = store.append().await.unwrap();
    let mut chain = Chain::new(append.head());
    for step in steps.iter().filter(|step| !step.events.is_empty()) {
        let command_id = CommandId::new(Uuid::now_v7());
        let actor = Actor::System;
        let via = Via::Import;
        let meta = CommandMeta { command_id, actor, via, request_id: None, reason: None };
        let events = chain.extend(&meta, &step.events, step.at, &mut Uuid::now_v7).unwrap();
        append.write(&Batch { events, ..Batch::default() }).await.unwrap();
    }
    append.commit().await.unwrap();
}

fn config(seed: u64) -> Config {
    Config::default().with(|config| {
        config.engine.clock = Arc::new(FixedClock);
        config.engine.follow_every = Some(Duration::from_millis(5));
        // The history contains the expiry of its grants already.
        config.housekeeping_every = Duration::from_secs(24 * 60 * 60);
        config.engine.verify_every = None;
        config.projector.tables_batch_events_max = 1 + usize::try_from(seed % 3).unwrap() * 700;
        config.projector.tables_poll_every = Duration::from_millis(50);
    })
}

/// Whether the active generation of every projection has reached the head of the log.
async fn all_at_head(store: &dyn Store) -> bool {
    let head = store.head().await.unwrap().offset;
    let all = store.generations().await.unwrap();
    PROJECTIONS.iter().all(|projection| {
        let name = projection.spec().name;
        all.iter().any(|one| one.active && one.projection == name && one.checkpoint.offset == head)
    })
}

/// Appends a history while a server updates the projections. Then rebuilds all of them and compares the rows.
async fn check_rebuilt_projections(seed: u64, store: Arc<dyn Store>) {
    let history = History::long(seed, short_or_full(1_500, 5_000));
    let mut rng = Rng::new(seed);
    let (first, rest) = history.steps.split_at(BEFORE_THE_SERVER);
    append(store.as_ref(), first).await;
    let control = ControlPlane::start(Arc::clone(&store), config(seed)).await.unwrap().control;
    let mut at = 0;
    while at < rest.len() {
        let end = (at + rng.between(1, APPENDED_TOGETHER_MAX)).min(rest.len());
        append(store.as_ref(), &rest[at..end]).await;
        at = end;
        if rng.percent(20) {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    }
    eventually("the projections reach the head of the log", 120, async || all_at_head(store.as_ref()).await)
        .await
        .unwrap();
    control.shutdown().await;
    let head = store.head().await.unwrap();
    for projection in PROJECTIONS {
        let empty = MemoryStore::new(head.log_id);
        let rebuilt = rebuild(store.as_ref(), &empty, *projection, head.recorded_at, |_| ()).await.unwrap();
        assert_eq!(rebuilt.compared, TableComparison::Equal, "seed {seed}: {}", rebuilt.projection);
        assert_eq!(rebuilt.up_to, head.offset);
        assert!(rebuilt.rows > 20, "seed {seed}: {} has {} rows", rebuilt.projection, rebuilt.rows);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn rebuilt_projections_equal_updated_ones_in_memory() {
    for seed in 0..3 {
        check_rebuilt_projections(seed, Arc::new(MemoryStore::default())).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn rebuilt_projections_equal_updated_ones_on_sqlite() {
    for seed in 10..12 {
        let folder = tempfile::tempdir().unwrap();
        let store = SqliteStore::open(folder.path(), charter_store_sqlite::Access::Server).await.unwrap();
        check_rebuilt_projections(seed, store.clone()).await;
        store.close().await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn rebuilt_projections_equal_updated_ones_on_postgres() {
    for seed in 20..22 {
        let database = Database::fresh("history").unwrap();
        let owner = database.owner_url.parse().unwrap();
        charter_store_postgres::migrate(&owner, Some(&database.server_role)).await.unwrap();
        let folder = tempfile::tempdir().unwrap();
        let url = database.server_url.parse().unwrap();
        let open = PostgresStore::open(&url, folder.path(), charter_store_postgres::Access::Server);
        let store = open.await.unwrap();
        check_rebuilt_projections(seed, store.clone()).await;
        store.close().await;
        database.remove().unwrap();
    }
}
