//! Tables that were made from another history, as after a restore: they are not read, and are rebuilt.

use super::{
    rebuild::{create_group, with_groups},
    test_projections::{
        Quirk, active_generation, as_store, config_with, first_page, server, slugs, test_projection,
        wait_until, wait_until_done, wait_until_idle,
    },
};
use crate::{
    OnBuilt, TablesError,
    tests::{faulty_store::FaultyStore, fleet::start_server},
};
use charter_events::{Hash, Offset, Timestamp};
use charter_store::{
    Checkpoint, GenerationRef, LogStore, MemoryStore, OperationState, Query, ServerStore, Store, TableFault,
    TableStore,
};
use charter_tables::{Changes, Projection, Value};
use uuid::Uuid;

/// Creates active tables whose last event is of another history.
async fn create_foreign_tables(
    store: &MemoryStore,
    of: &'static dyn Projection,
    beyond: u64,
) -> GenerationRef {
    let head = store.head().await.unwrap();
    let target = GenerationRef {
        spec: of.spec(),
        number: store.create_generation(of.spec(), Timestamp::MIN).await.unwrap(),
    };
    let from = Checkpoint { log_id: head.log_id, offset: Offset::ZERO, hash: Hash::ZERO };
    let offset = Offset::new(head.offset.get() + beyond).unwrap();
    let to = Checkpoint { offset, hash: Hash::new([7; 32]), ..from };
    let mut changes = Changes::default();
    changes.put(
        0,
        1,
        vec![Value::Uuid(Uuid::from_u128(7)), Value::text("lost"), Value::Int(1), Value::Int(0)],
    );
    store.change_rows(target, from, to, &changes).await.unwrap();
    store.index_generation(target).await.unwrap();
    store.activate_generation(target, None).await.unwrap();
    target
}

fn query(of: &'static dyn Projection) -> Query {
    let spec = of.spec();
    Query { spec, table: 0, filters: vec![], descending: false, after: None, limit: 100 }
}

#[tokio::test]
async fn tables_of_another_history_are_rebuilt() {
    for (beyond, stopped) in [(0, false), (40, false), (40, true)] {
        let (store, admin) = with_groups(5).await;
        let groups = test_projection("groups", 1, Quirk::None);
        let target = create_foreign_tables(&store, groups, beyond).await;
        if stopped {
            let fault = TableFault { offset: Offset::new(99).unwrap(), why: "no such event".into() };
            store.set_fault(target, Some(fault)).await.unwrap();
        }
        let config = config_with(&[groups])
            .with(|config| config.engine.follow_every = Some(std::time::Duration::from_millis(2)));
        let control = start_server(store.clone(), config).await;
        create_group(&control, &admin, "after").await;
        wait_until("they are rebuilt", || async { active_generation(&control, groups).await == Some(2) })
            .await;
        let seen = slugs(&control, groups).await;
        assert!(seen.len() == 6 && !seen.contains(&"lost".to_owned()), "{seen:?}");
        assert!(control.projector().degraded().is_empty());
    }
}

#[tokio::test]
async fn rows_of_another_history_are_never_listed() {
    let (store, _) = with_groups(5).await;
    let groups = test_projection("groups", 1, Quirk::None);
    create_foreign_tables(&store, groups, 40).await;
    // Another server leads, and has not handled them yet.
    let held = store.acquire_leadership(charter_store::Task::Tables).await.unwrap();
    let config = config_with(&[groups])
        .with(|config| config.engine.version_wait = std::time::Duration::from_millis(50));
    let control = start_server(store.clone(), config).await;
    let result = control.projector().list_rows(&query(groups), Offset::ZERO).await;
    assert!(matches!(result, Err(TablesError::NotBuilt)), "{result:?}");
    drop(held);
    wait_until("they are rebuilt", || async { active_generation(&control, groups).await == Some(2) }).await;
    assert_eq!(
        control.projector().list_rows(&query(groups), control.head().offset).await.unwrap().rows.len(),
        5
    );
}

#[tokio::test]
async fn cancelled_rebuild_does_not_block_rebuild_after_restore() {
    let (store, admin) = with_groups(5).await;
    let groups = test_projection("groups", 1, Quirk::None);
    let control = server(&store, &[groups]).await;
    slugs(&control, groups).await;
    wait_until_idle(&control).await;
    let stopped = control.projector().rebuild("groups", OnBuilt::Switch, &admin).await.unwrap();
    control.operations().cancel(stopped.id).await.unwrap();
    control.shutdown().await;
    store.retire_generation("groups", 1).await.unwrap();
    let lost = create_foreign_tables(&store, groups, 40).await;
    let control = server(&store, &[groups]).await;
    wait_until("they are rebuilt", || async {
        active_generation(&control, groups).await > Some(lost.number)
    })
    .await;
    assert_eq!(slugs(&control, groups).await.len(), 5);
}

#[tokio::test]
async fn resumed_rebuild_replays_without_delaying_active_tables() {
    let (store, admin) = with_groups(60).await;
    let groups = test_projection("groups", 1, Quirk::Slow);
    let config = || config_with(&[groups]).with(|config| config.projector.tables_batch_events_max = 5);
    let control = start_server(store.clone(), config()).await;
    slugs(&control, groups).await;
    wait_until_idle(&control).await;
    let operation = control.projector().rebuild("groups", OnBuilt::Switch, &admin).await.unwrap();
    let moves = || async {
        let all = store.generations().await.unwrap();
        all.iter().any(|one| one.number == 2 && one.checkpoint.offset.get() > 10)
    };
    wait_until("it moves", moves).await;
    control.operations().cancel(operation.id).await.unwrap();
    control.shutdown().await;
    let faulty = FaultyStore::without_snapshots(&store);
    let control = start_server(faulty.clone(), config()).await;
    assert_eq!(control.operations().get(operation.id).await.unwrap().state, OperationState::Cancelled);
    // Before their first round, the active tables would need a replay too.
    wait_until_active_reaches(&store, groups, create_group(&control, &admin, "before").await).await;
    faulty.take_page_offsets();
    faulty.hold_pages(true);
    control.operations().resume(operation.id).await.unwrap();
    wait_until("it is being replayed", || async { faulty.take_page_offsets().contains(&Offset::ZERO) }).await;
    wait_until_active_reaches(&store, groups, create_group(&control, &admin, "meanwhile").await).await;
    faulty.hold_pages(false);
    wait_until_done(&control, operation.id).await;
    assert_eq!(
        (slugs(&control, groups).await.len(), active_generation(&control, groups).await),
        (62, Some(2))
    );
}

/// Waits until the active tables have reached an event.
async fn wait_until_active_reaches(store: &MemoryStore, groups: &'static dyn Projection, at: Offset) {
    let store: std::sync::Arc<dyn Store> = as_store(store);
    wait_until("the tables that are read follow", || async {
        first_page(store.as_ref(), groups).await.is_some_and(|page| page.checkpoint.offset >= at)
    })
    .await;
}
