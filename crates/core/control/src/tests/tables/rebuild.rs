//! Following the log, rebuilds, switches, rollbacks, and continuing after a crash.

use super::test_projections::{
    Quirk, active_generation, as_store, config_with, digests, first_page, projection_state, server, slugs,
    test_projection, unprivileged_user, wait_until, wait_until_done, wait_until_ended, wait_until_idle,
};
use crate::{
    ControlPlane, OnBuilt, ProjectionError, ProjectionStatus,
    tests::{
        faulty_store::FaultyStore,
        fixture::{Fixture, group, group_id, request},
        fleet::start_server,
    },
};
use charter_commands::DeleteGroup;
use charter_events::{Event, Offset, ProjectionRebuilt};
use charter_policy::Caller;
use charter_store::{MemoryStore, OperationState, StoreError, TableStore};
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

/// A store with an administrator and this many groups.
pub(super) async fn with_groups(count: usize) -> (MemoryStore, Caller) {
    let fixture = Fixture::new().await;
    let admin = fixture.administrator("root").await;
    for number in 0..count {
        fixture.submit(admin.clone(), group(&format!("g{number:03}"))).await.unwrap();
    }
    let store = fixture.store.clone();
    fixture.control.shutdown().await;
    (store, admin)
}

pub(super) async fn create_group(control: &ControlPlane, admin: &Caller, slug: &str) -> Offset {
    control.submit(request(admin.clone(), group(slug))).await.unwrap().last
}

/// Returns the rebuilds that were recorded.
async fn recorded(store: &MemoryStore) -> Vec<ProjectionRebuilt> {
    let log = as_store(store).read(Offset::ZERO, 10_000).await.unwrap();
    let rebuilt = log.iter().filter_map(|event| match event.decode().unwrap() {
        Event::ProjectionRebuilt(rebuilt) => Some(rebuilt),
        _ => None,
    });
    rebuilt.collect()
}

#[tokio::test]
async fn first_build_follows_the_log_and_is_not_recorded() {
    let (store, admin) = with_groups(30).await;
    let groups = test_projection("groups", 1, Quirk::None);
    let control = server(&store, &[groups]).await;
    assert_eq!(slugs(&control, groups).await.len(), 30);
    create_group(&control, &admin, "later").await;
    let deleted = group_id(&control, "g007");
    control.submit(request(admin, DeleteGroup { group: deleted })).await.unwrap();
    let seen = slugs(&control, groups).await;
    assert!(seen.contains(&"later".to_owned()) && !seen.contains(&"g007".to_owned()));
    assert_eq!(seen.len(), 30);
    let state = projection_state(&control, groups).await;
    assert_eq!((state.status, state.behind), (ProjectionStatus::Following, 0));
    assert!(recorded(&store).await.is_empty());
    assert!(control.projector().degraded().is_empty());
}

#[tokio::test]
async fn rebuild_switches_is_recorded_and_keeps_old_generation() {
    let (store, admin) = with_groups(20).await;
    let groups = test_projection("groups", 1, Quirk::None);
    let control = server(&store, &[groups]).await;
    let before = slugs(&control, groups).await;
    wait_until_idle(&control).await;
    let operation = control.projector().rebuild("groups", OnBuilt::Switch, &admin).await.unwrap();
    assert_eq!((operation.kind.as_str(), operation.target.as_str()), ("projection.rebuild", "groups/2"));
    wait_until_done(&control, operation.id).await;
    assert_eq!((slugs(&control, groups).await, active_generation(&control, groups).await), (before, Some(2)));
    let found = recorded(&store).await;
    assert_eq!(found.iter().map(|one| (one.generation, one.differed)).collect::<Vec<_>>(), [(2, false)]);
    assert_eq!(projection_state(&control, groups).await.generations.len(), 2);
    // The next rebuild leaves two generations again.
    wait_until_done(
        &control,
        control.projector().rebuild("groups", OnBuilt::Switch, &admin).await.unwrap().id,
    )
    .await;
    wait_until("the first one is removed", || async {
        let remaining = projection_state(&control, groups).await.generations;
        remaining.iter().map(|one| one.number).collect::<Vec<_>>() == [2, 3]
    })
    .await;
}

#[tokio::test]
async fn held_generation_waits_for_switch_and_can_be_rolled_back() {
    let (store, admin) = with_groups(5).await;
    let groups = test_projection("groups", 1, Quirk::None);
    let control = server(&store, &[groups]).await;
    slugs(&control, groups).await;
    for nothing in [
        control.projector().switch("groups", &admin).await,
        control.projector().roll_back("groups", &admin).await,
    ] {
        let code = nothing.unwrap_err().code();
        assert!(matches!(code, "nothing_to_switch_to" | "nothing_to_roll_back_to"), "{code}");
    }
    wait_until_idle(&control).await;
    wait_until_done(&control, control.projector().rebuild("groups", OnBuilt::Hold, &admin).await.unwrap().id)
        .await;
    create_group(&control, &admin, "meanwhile").await;
    assert_eq!(
        (slugs(&control, groups).await.len(), active_generation(&control, groups).await),
        (6, Some(1))
    );
    wait_until_done(&control, control.projector().switch("groups", &admin).await.unwrap().id).await;
    assert_eq!(
        (slugs(&control, groups).await.len(), active_generation(&control, groups).await),
        (6, Some(2))
    );
    create_group(&control, &admin, "after").await;
    wait_until_done(&control, control.projector().roll_back("groups", &admin).await.unwrap().id).await;
    assert_eq!(
        (slugs(&control, groups).await.len(), active_generation(&control, groups).await),
        (7, Some(1))
    );
    // And back again.
    wait_until_done(&control, control.projector().roll_back("groups", &admin).await.unwrap().id).await;
    assert_eq!(
        (slugs(&control, groups).await.len(), active_generation(&control, groups).await),
        (7, Some(2))
    );
    assert_eq!(recorded(&store).await.len(), 1);
}

#[tokio::test]
async fn only_newest_cancelled_rebuild_can_be_resumed() {
    let (store, admin) = with_groups(200).await;
    let groups = test_projection("groups", 1, Quirk::Slow);
    let config = config_with(&[groups]).with(|config| config.projector.tables_batch_events_max = 10);
    let control = start_server(store.clone(), config).await;
    slugs(&control, groups).await;
    wait_until_idle(&control).await;
    let first = control.projector().rebuild("groups", OnBuilt::Switch, &admin).await.unwrap();
    match control.projector().rebuild("groups", OnBuilt::Switch, &admin).await {
        Err(error @ ProjectionError::Running { id }) => {
            assert_eq!((id, error.code()), (first.id, "rebuild_running"));
        }
        other => panic!("{other:?}"),
    }
    let moved = || async {
        let all = projection_state(&control, groups).await.generations;
        all.iter().any(|one| one.number == 2 && one.offset > Offset::ZERO)
    };
    wait_until("it moves", moved).await;
    control.operations().cancel(first.id).await.unwrap();
    assert_eq!(control.operations().cancel(first.id).await.unwrap_err().code(), "not_running");
    create_group(&control, &admin, "meanwhile").await;
    assert_eq!(
        (slugs(&control, groups).await.len(), active_generation(&control, groups).await),
        (201, Some(1))
    );
    let stopped_at = projection_state(&control, groups)
        .await
        .generations
        .iter()
        .find(|one| one.number == 2)
        .unwrap()
        .offset;
    assert!(stopped_at < control.head().offset, "it advanced after the cancellation");
    let resumed = control.operations().resume(first.id).await.unwrap();
    assert_eq!(resumed.state, OperationState::Running);
    wait_until_done(&control, first.id).await;
    assert_eq!(
        (slugs(&control, groups).await.len(), active_generation(&control, groups).await),
        (201, Some(2))
    );
    assert_eq!(control.operations().resume(first.id).await.unwrap_err().code(), "not_resumable");
    // A cancelled operation can't be resumed once a newer one was started.
    let second = control.projector().rebuild("groups", OnBuilt::Switch, &admin).await.unwrap();
    control.operations().cancel(second.id).await.unwrap();
    let third = control.projector().rebuild("groups", OnBuilt::Switch, &admin).await.unwrap();
    let refused = control.operations().resume(second.id).await.unwrap_err();
    assert_eq!(refused.to_string(), "the operation can't be resumed: a newer operation has replaced it");
    wait_until_done(&control, third.id).await;
    assert_eq!(active_generation(&control, groups).await, Some(4));
}

#[tokio::test]
async fn rebuild_with_different_rows_needs_a_forced_switch() {
    static TURNED: AtomicBool = AtomicBool::new(false);
    let (store, admin) = with_groups(5).await;
    let groups = test_projection("groups", 1, Quirk::ChangesRows(&TURNED));
    let control = server(&store, &[groups]).await;
    slugs(&control, groups).await;
    TURNED.store(true, Ordering::SeqCst);
    wait_until_idle(&control).await;
    let operation = wait_until_ended(
        &control,
        control.projector().rebuild("groups", OnBuilt::Switch, &admin).await.unwrap().id,
    )
    .await;
    assert_eq!(operation.state, OperationState::Failed);
    assert!(operation.detail.contains("nothing was switched"), "{}", operation.detail);
    assert_eq!(control.operations().resume(operation.id).await.unwrap_err().code(), "not_resumable");
    assert_eq!(active_generation(&control, groups).await, Some(1));
    assert!(recorded(&store).await.is_empty());
    // An administrator who knows that the active tables are wrong can force the switch, and that is recorded.
    let accepted = control.projector().rebuild("groups", OnBuilt::ForceSwitch, &admin).await.unwrap();
    wait_until_done(&control, accepted.id).await;
    assert_eq!(active_generation(&control, groups).await, Some(3));
    assert_eq!(recorded(&store).await.iter().map(|one| one.differed).collect::<Vec<_>>(), [true]);
    let numbers: Vec<u32> =
        projection_state(&control, groups).await.generations.iter().map(|one| one.number).collect();
    assert_eq!(numbers, [1, 3]);
}

#[tokio::test]
async fn old_version_is_read_until_new_version_is_built() {
    let (store, admin) = with_groups(50).await;
    let old = test_projection("groups", 1, Quirk::None);
    let control = server(&store, &[old]).await;
    slugs(&control, old).await;
    control.shutdown().await;
    let new = test_projection("groups", 2, Quirk::Slow);
    let config = config_with(&[new]).with(|config| config.projector.tables_batch_events_max = 5);
    let control = start_server(store.clone(), config).await;
    assert_eq!(projection_state(&control, new).await.status, ProjectionStatus::OtherVersion);
    let page = first_page(as_store(&store).as_ref(), old).await.unwrap();
    assert_eq!((page.generation, page.rows.len()), (1, 50));
    wait_until("the switch is recorded", || async { recorded(&store).await.len() == 1 }).await;
    assert_eq!((slugs(&control, new).await.len(), active_generation(&control, new).await), (50, Some(2)));
    create_group(&control, &admin, "later").await;
    assert_eq!(slugs(&control, new).await.len(), 51);
    control.shutdown().await;
    // An older build leaves them alone.
    let control = server(&store, &[old]).await;
    create_group(&control, &admin, "last").await;
    tokio::time::sleep(std::time::Duration::from_millis(50)).await;
    assert_eq!(
        (active_generation(&control, old).await, projection_state(&control, old).await.operation),
        (Some(2), None)
    );
}

#[tokio::test]
async fn rebuild_of_vanished_server_continues_on_another() {
    let (store, admin) = with_groups(200).await;
    let slow = test_projection("groups", 1, Quirk::Slow);
    let config = || config_with(&[slow]).with(|config| config.projector.tables_batch_events_max = 5);
    let control = start_server(store.clone(), config()).await;
    slugs(&control, slow).await;
    wait_until_idle(&control).await;
    let operation = control.projector().rebuild("groups", OnBuilt::Switch, &admin).await.unwrap();
    let built = || async {
        let all = projection_state(&control, slow).await.generations;
        all.iter().find(|one| one.number == 2).map_or(0, |one| one.offset.get())
    };
    wait_until("it moves", || async { built().await > 20 }).await;
    // The runner ends in the middle, and reports nothing.
    control.clone().shutdown().await;
    let stopped_at = built().await;
    assert!(stopped_at < control.head().offset.get());
    let other = start_server(store.clone(), config()).await;
    wait_until_done(&other, operation.id).await;
    assert_eq!((slugs(&other, slow).await.len(), active_generation(&other, slow).await), (200, Some(2)));
    assert_eq!(recorded(&store).await.len(), 1);
    let both = digests(&other, slow).await;
    assert_eq!(both.len(), 2);
}

#[tokio::test]
async fn rebuild_in_many_batches_catches_up_with_a_log_that_keeps_growing() {
    let (store, admin) = with_groups(100).await;
    let groups = test_projection("groups", 1, Quirk::None);
    let config = config_with(&[groups]).with(|config| config.projector.tables_batch_events_max = 20);
    let control = start_server(store.clone(), config).await;
    slugs(&control, groups).await;
    wait_until_idle(&control).await;

    let operation = control.projector().rebuild("groups", OnBuilt::Switch, &admin).await.unwrap();
    let created = AtomicUsize::new(100);
    wait_until("the new generation is active", || async {
        create_group(&control, &admin, &format!("more-{}", created.fetch_add(1, Ordering::SeqCst))).await;
        active_generation(&control, groups).await == Some(2)
    })
    .await;

    wait_until_done(&control, operation.id).await;
    assert_eq!(slugs(&control, groups).await.len(), created.into_inner());
}

#[tokio::test]
async fn command_larger_than_a_batch_is_never_split() {
    let (store, admin) = with_groups(10).await;
    let groups = test_projection("groups", 1, Quirk::None);
    let config = config_with(&[groups]).with(|config| config.projector.tables_batch_events_max = 1);
    let control = start_server(store.clone(), config).await;
    create_group(&control, &admin, "more").await;
    assert_eq!(slugs(&control, groups).await.len(), 11);
    let log = as_store(&store).read(Offset::ZERO, 10_000).await.unwrap();
    assert!(log.iter().any(|event| event.command_size > 1), "nothing was tested");
}

#[tokio::test]
async fn rebuild_needs_permission_and_an_existing_projection() {
    let (store, admin) = with_groups(1).await;
    let groups = test_projection("groups", 1, Quirk::None);
    let control = server(&store, &[groups]).await;
    slugs(&control, groups).await;
    assert_eq!(
        control
            .projector()
            .rebuild("groups", OnBuilt::Switch, &unprivileged_user())
            .await
            .unwrap_err()
            .code(),
        "forbidden"
    );
    assert_eq!(
        control.projector().switch("groups", &unprivileged_user()).await.unwrap_err().code(),
        "forbidden"
    );
    assert_eq!(
        control.projector().roll_back("groups", &unprivileged_user()).await.unwrap_err().code(),
        "forbidden"
    );
    assert_eq!(
        control.projector().rebuild("nothing", OnBuilt::Switch, &admin).await.unwrap_err().code(),
        "not_found"
    );
    assert_eq!(control.projector().projection("nothing").await.unwrap_err().code(), "not_found");
    assert_eq!(projection_state(&control, groups).await.generations.len(), 1);
}

#[tokio::test]
async fn tables_recover_after_store_outages() {
    let (store, admin) = with_groups(3).await;
    let groups = test_projection("groups", 1, Quirk::None);
    let control = server(&store, &[groups]).await;
    slugs(&control, groups).await;
    for round in 0..5 {
        create_group(&control, &admin, &format!("round-{round}")).await;
        store.hooks().set_unavailable(true);
        assert!(matches!(store.generations().await, Err(StoreError::Unavailable { .. })));
        tokio::time::sleep(std::time::Duration::from_millis(20)).await;
        store.hooks().set_unavailable(false);
        control.housekeeping(false).await;
    }
    assert_eq!(slugs(&control, groups).await.len(), 8);
}

#[tokio::test]
async fn two_leading_runners_write_correct_rows() {
    let (store, admin) = with_groups(100).await;
    let groups = test_projection("groups", 1, Quirk::Slow);
    let config = || {
        config_with(&[groups]).with(|config| {
            config.projector.tables_batch_events_max = 7;
            config.engine.follow_every = Some(std::time::Duration::from_millis(2));
        })
    };
    let one = start_server(FaultyStore::with_leadership_for_all(&store), config()).await;
    let other = start_server(FaultyStore::with_leadership_for_all(&store), config()).await;
    for number in 0..30 {
        let control = if number % 2 == 0 { &one } else { &other };
        create_group(control, &admin, &format!("more-{number}")).await;
        if number % 10 == 0 {
            let _ = control.projector().rebuild("groups", OnBuilt::Switch, &admin).await;
        }
    }
    let idle =
        || async { projection_state(&one, groups).await.operation.is_none() && one.head() == other.head() };
    wait_until("they are done", idle).await;
    assert_eq!(slugs(&one, groups).await.len(), 130);
    let states = digests(&one, groups).await;
    let furthest = states.iter().map(|(at, _)| *at).max().unwrap();
    let of_head: Vec<_> = states.iter().filter(|(at, _)| *at == furthest).collect();
    assert!(of_head.windows(2).all(|pair| pair[0].1 == pair[1].1));
}
