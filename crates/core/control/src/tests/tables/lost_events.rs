//! Projections go on after the log has lost events, and report a damaged file.

use super::{
    rebuild::{create_group, with_groups},
    test_projections::{
        Quirk, active_generation, config_with, projection_state, server, slugs, test_projection, wait_until,
        wait_until_idle,
    },
};
use crate::{
    ControlPlane, NotReady, ProjectionStatus,
    tests::{faulty_store::FaultyStore, fleet::start_server},
};
use charter_events::{Offset, StoredEvent};
use charter_store::{GenerationRef, LogStore, MemoryStore, ServerStore, Store, TableFault, TableStore, Task};
use charter_store_conformance::batch_of;
use charter_store_sqlite::{Access, SqliteStore};
use std::{
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
    time::Duration,
};

#[tokio::test]
async fn projection_that_stopped_at_a_missing_event_continues_after_a_start() {
    for has_grown in [false, true] {
        let (store, admin) = with_groups(3).await;
        let groups = test_projection("groups", 1, Quirk::None);
        let control = server(&store, &[groups]).await;
        wait_until("the tables are built", || async { active_generation(&control, groups).await.is_some() })
            .await;
        wait_until_idle(&control).await;
        slugs(&control, groups).await;
        control.shutdown().await;
        let offset = store.head().await.unwrap().offset.plus(1).unwrap();
        let fault = TableFault { offset, why: "the event is missing".into() };
        store.set_fault(GenerationRef { spec: groups.spec(), number: 1 }, Some(fault)).await.unwrap();
        if has_grown {
            let without_tables = server(&store, &[]).await;
            create_group(&without_tables, &admin, "after").await;
            without_tables.shutdown().await;
        }

        let control = server(&store, &[groups]).await;

        let follows =
            || async { projection_state(&control, groups).await.status == ProjectionStatus::Following };
        wait_until("it follows the log", follows).await;
        assert_eq!(slugs(&control, groups).await.len(), 3 + usize::from(has_grown));
        assert_eq!(active_generation(&control, groups).await, Some(1), "nothing was rebuilt");
    }
}

/// Returns a store with the same log id and these events, as a standby has them.
async fn standby_with(primary: &MemoryStore, events: Vec<StoredEvent>) -> MemoryStore {
    let standby = MemoryStore::default();
    standby.adopt_log_id(primary.head().await.unwrap().log_id).await.unwrap();
    let mut append = standby.append().await.unwrap();
    append.write(&batch_of(events)).await.unwrap();
    append.commit().await.unwrap();
    standby
}

#[tokio::test]
async fn server_that_has_seen_lost_events_stops_no_projection_and_does_not_lead() {
    let (primary, admin) = with_groups(3).await;
    let standby = standby_with(&primary, primary.read(Offset::ZERO, 10_000).await.unwrap()).await;
    let groups = test_projection("groups", 1, Quirk::None);
    let store = FaultyStore::on(&primary);
    // Nothing but the tables reads the log by itself.
    let config = config_with(&[groups]).with(|config| {
        config.engine.follow_every = Some(Duration::from_secs(3_600));
        config.checkpoint_every = Duration::from_secs(3_600);
    });
    let held = primary.acquire_leadership(Task::Tables).await.unwrap();
    let control = start_server(store.clone(), config).await;
    wait_until("the tree is built", || async { control.transparency_log().checkpoint().is_ok() }).await;
    create_group(&control, &admin, "lost-1").await;
    create_group(&control, &admin, "lost-2").await;

    store.swap(&standby);
    drop(held);

    // A second read is the next attempt, so the first one has ended.
    let attempts = AtomicUsize::new(0);
    wait_until("the tables have run into the end of the log twice", || async {
        let end = standby.head().await.unwrap().offset;
        let reads = store.take_page_offsets().iter().filter(|after| **after == end).count();
        attempts.fetch_add(reads, Ordering::Relaxed) + reads >= 2
    })
    .await;
    let generations = standby.generations().await.unwrap();
    assert!(!generations.is_empty() && generations.iter().all(|one| one.fault.is_none()), "{generations:?}");
    control.catch_up().await;
    assert!(matches!(control.readiness().not_ready, Some(NotReady::Damaged { .. })));
    wait_until("another server can lead", || async {
        standby.acquire_leadership(Task::Tables).await.unwrap().is_some()
    })
    .await;
}

#[tokio::test]
async fn damaged_page_of_the_tables_is_reported_and_rebuilt_at_the_next_start() {
    const PAGE_BYTES: usize = 4_096;
    let folder = tempfile::tempdir().unwrap();
    let groups = test_projection("groups", 1, Quirk::None);
    let (memory, admin) = with_groups(0).await;
    let sqlite = SqliteStore::open(folder.path(), Access::Server).await.unwrap();
    sqlite.adopt_log_id(memory.head().await.unwrap().log_id).await.unwrap();
    let mut append = sqlite.append().await.unwrap();
    append.write(&batch_of(memory.read(Offset::ZERO, 10_000).await.unwrap())).await.unwrap();
    append.commit().await.unwrap();
    sqlite.close().await;
    let start = async || {
        let sqlite = SqliteStore::open(folder.path(), Access::Server).await.unwrap();
        let store: Arc<dyn Store> = sqlite.clone();
        (sqlite, ControlPlane::start(store, config_with(&[groups])).await.unwrap().control)
    };
    let (sqlite, control) = start().await;
    create_group(&control, &admin, "on-the-damaged-page").await;
    assert_eq!(slugs(&control, groups).await.len(), 1);
    wait_until_idle(&control).await;
    control.shutdown().await;
    sqlite.close().await;
    let file = folder.path().join("tables.db");
    let mut bytes = std::fs::read(&file).unwrap();
    let has_row = |page: &&mut [u8]| page.windows(12).any(|bytes| bytes == b"damaged-page");
    bytes.chunks_mut(PAGE_BYTES).filter(has_row).for_each(|page| page.fill(0xA5));
    std::fs::write(&file, bytes).unwrap();

    let (sqlite, control) = start().await;
    create_group(&control, &admin, "after").await;

    wait_until("it is reported", || async {
        control.projector().degraded().iter().any(|problem| problem.contains("the tables is damaged"))
    })
    .await;
    assert_eq!(projection_state(&control, groups).await.status, ProjectionStatus::Stopped);
    assert!(control.readiness().is_ready());
    control.shutdown().await;
    sqlite.close().await;
    let (_sqlite, control) = start().await;
    assert_eq!(slugs(&control, groups).await.len(), 2);
    assert_eq!(control.projector().degraded(), Vec::<String>::new());
}
