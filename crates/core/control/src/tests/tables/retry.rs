//! Operations that can't continue: they wait or fail, report that, and delay nothing else.

use super::{
    rebuild::{create_group, with_groups},
    test_projections::{
        Quirk, active_generation, config_with, server, slugs, test_projection, wait_until, wait_until_done,
        wait_until_ended, wait_until_idle,
    },
};
use crate::{
    OnBuilt, OperationError,
    tests::{faulty_store::FaultyStore, fleet::start_server},
};
use charter_store::{MemoryStore, Operation, OperationState, StoreError, TableStore};
use charter_testkit::ids::user;
use std::time::Duration;

fn dependent_view() -> StoreError {
    StoreError::Refused("switching to other tables: view mine depends on view groups".into())
}

fn locked() -> StoreError {
    StoreError::Unavailable { what: "switching to other tables", source: None }
}

#[tokio::test]
async fn refused_operation_fails_with_reason_and_others_continue() {
    for call in ["activate_generation", "index_generation"] {
        let (store, admin) = with_groups(5).await;
        let groups = test_projection("groups", 1, Quirk::None);
        let others = test_projection("others", 1, Quirk::None);
        let faulty = FaultyStore::on(&store);
        let control = start_server(faulty.clone(), config_with(&[groups, others])).await;
        slugs(&control, groups).await;
        slugs(&control, others).await;
        faulty.fail_tables(call, Some(dependent_view));
        wait_until_idle(&control).await;
        let failed = wait_until_ended(
            &control,
            control.projector().rebuild("groups", OnBuilt::Switch, &admin).await.unwrap().id,
        )
        .await;
        assert_eq!(failed.state, OperationState::Failed, "{call}");
        assert!(failed.detail.contains("view mine depends on view groups"), "{}", failed.detail);
        faulty.fail_tables(call, None);
        wait_until_done(
            &control,
            control.projector().rebuild("others", OnBuilt::Switch, &admin).await.unwrap().id,
        )
        .await;
        assert_eq!(
            (active_generation(&control, groups).await, active_generation(&control, others).await),
            (Some(1), Some(2))
        );
    }
}

#[tokio::test]
async fn delayed_operation_is_reported_and_others_continue() {
    let (store, admin) = with_groups(5).await;
    let groups = test_projection("groups", 1, Quirk::None);
    let others = test_projection("others", 1, Quirk::None);
    let faulty = FaultyStore::on(&store);
    let control = start_server(faulty.clone(), config_with(&[groups, others])).await;
    slugs(&control, groups).await;
    slugs(&control, others).await;
    // Operations are handled newest first, so the other one comes after it.
    wait_until_idle(&control).await;
    let other = control.projector().rebuild("others", OnBuilt::Hold, &admin).await.unwrap();
    faulty.fail_tables("activate_generation", Some(locked));
    let waits = control.projector().rebuild("groups", OnBuilt::Switch, &admin).await.unwrap();
    wait_until_done(&control, other.id).await;
    wait_until("it is reported", || async {
        let wrong = control.projector().degraded();
        wrong.iter().any(|one| one.contains("operation on `groups/2` can't continue"))
    })
    .await;
    let reported = control.operations().get(waits.id).await.unwrap();
    assert!(reported.detail.contains("trying again"), "{}", reported.detail);
    create_group(&control, &admin, "meanwhile").await;
    assert_eq!((slugs(&control, groups).await.len(), slugs(&control, others).await.len()), (6, 6));
    faulty.fail_tables("activate_generation", None);
    wait_until_done(&control, waits.id).await;
    wait_until("there are no problems any longer", || async { control.projector().degraded().is_empty() })
        .await;
}

#[tokio::test]
async fn refused_store_call_does_not_stop_the_runner() {
    let (store, admin) = with_groups(5).await;
    let groups = test_projection("groups", 1, Quirk::Refuses("bad"));
    let faulty = FaultyStore::on(&store);
    let control = start_server(faulty.clone(), config_with(&[groups])).await;
    slugs(&control, groups).await;
    let at = create_group(&control, &admin, "bad").await;
    wait_until("it stops", || async { !control.projector().degraded().is_empty() }).await;
    // Clearing the fault is refused, while the runner reads the store.
    faulty.fail_tables("set_fault", Some(dependent_view));
    control
        .projector()
        .skip_event("groups", at.get(), &admin, super::test_projections::with_reason("broken"))
        .await
        .unwrap();
    tokio::time::sleep(Duration::from_millis(100)).await;
    faulty.fail_tables("set_fault", None);
    assert_eq!(slugs(&control, groups).await.len(), 5);
}

#[tokio::test]
async fn newer_build_fills_its_tables_beside_an_older_leader_and_switches_after_it() {
    let (store, _) = with_groups(5).await;
    let old = test_projection("groups", 1, Quirk::None);
    let new = test_projection("groups", 2, Quirk::None);
    let added = test_projection("added", 1, Quirk::None);
    let older = server(&store, &[old]).await;
    slugs(&older, old).await;
    wait_until_idle(&older).await;

    let newer = server(&store, &[new, added]).await;
    assert_eq!(slugs(&newer, added).await.len(), 5);
    assert_eq!(slugs(&newer, new).await.len(), 5);
    let is_only_waiting = |all: Vec<Operation>| matches!(&all[..], [one] if one.target == "groups/2" && one.detail.starts_with("ready for traffic"));
    wait_until("only the switch is left", || async { is_only_waiting(running(&store).await) }).await;
    assert_eq!(active_generation(&older, old).await, Some(1));
    assert_eq!(slugs(&older, old).await.len(), 5);

    older.shutdown().await;
    wait_until_idle(&newer).await;
    assert_eq!(active_generation(&newer, new).await, Some(2));
}

async fn running(store: &MemoryStore) -> Vec<Operation> {
    let all = store.operations().await.unwrap().into_iter();
    all.filter(|one| one.state == OperationState::Running).collect()
}

#[tokio::test]
async fn same_operation_started_on_two_servers_runs_once() {
    let store = MemoryStore::default();
    let control = server(&store, &[]).await;
    let faulty = FaultyStore::on(&store);
    let other = start_server(faulty.clone(), config_with(&[])).await;
    let first = control.operations().begin("backup", "log", Some(user("root"))).await.unwrap();
    // The other server read the operations before that.
    faulty.return_operations_once(Vec::new());
    let second = other.operations().begin("backup", "log", None).await;
    assert!(matches!(second, Err(OperationError::Running { id }) if id == first.id()), "{second:?}");
    faulty.return_operations_once(Vec::new());
    assert!(other.operations().begin("backup", "elsewhere", None).await.is_ok());
    assert_eq!(running(&store).await.len(), 2);
}

#[tokio::test]
async fn outdated_read_does_not_undo_end_of_operation() {
    let store = MemoryStore::default();
    let faulty = FaultyStore::on(&store);
    let control = start_server(faulty.clone(), config_with(&[])).await;
    let work = control.operations().begin("backup", "log", None).await.unwrap();
    let read = store.operations().await.unwrap();
    let long_ago = read[0].updated_at.saturating_add_micros(-1_000_000_000);
    let ended = work.finish(Ok("written".to_owned())).await.unwrap();
    faulty.return_operations_once(vec![Operation { updated_at: long_ago, ..read[0].clone() }]);
    control.operations().list().await.unwrap();
    assert_eq!(store.operations().await.unwrap(), [ended]);
}
