//! Operations on something else than tables.

use super::test_projections::server;
use crate::{
    OperationCancelled, OperationError,
    tests::{
        faulty_store::FaultyStore,
        fixture::{ManualClock, quiet_config},
        fleet::start_server,
    },
};
use charter_store::{MemoryStore, OperationState};
use charter_testkit::ids::user;
use std::time::Duration;
use uuid::Uuid;

#[tokio::test]
async fn operation_runs_once_and_reports_progress_and_result() {
    let control = server(&MemoryStore::default(), &[]).await;
    let requested_by = Some(user("root"));
    let mut work = control.operations().begin("backup", "log", requested_by).await.unwrap();
    let again = control.operations().begin("backup", "log", requested_by).await;
    assert!(matches!(again, Err(OperationError::Running { id }) if id == work.id()));
    assert!(control.operations().begin("backup", "elsewhere", None).await.is_ok());
    work.progress(3, 10, "reading").await.unwrap();
    let seen = control.operations().get(work.id()).await.unwrap();
    assert_eq!((seen.state, seen.done, seen.total), (OperationState::Running, 3, 10));
    assert_eq!((seen.detail.as_str(), seen.requested_by), ("reading", Some(user("root").as_uuid())));
    assert!(!work.is_cancelled().await);
    let ended = work.finish(Ok("written".to_owned())).await.unwrap();
    assert_eq!((ended.state, ended.detail.as_str()), (OperationState::Done, "written"));
    assert_eq!(control.operations().get(ended.id).await.unwrap(), ended);
    assert_eq!(control.operations().resume(ended.id).await.unwrap_err().code(), "not_resumable");
    assert!(control.operations().begin("backup", "log", None).await.is_ok());
}

#[tokio::test]
async fn progress_after_cancellation_does_not_undo_it() {
    let control = server(&MemoryStore::default(), &[]).await;
    let mut work = control.operations().begin("backup", "log", None).await.unwrap();
    control.operations().cancel(work.id()).await.unwrap();
    assert_eq!(work.progress(4, 10, "reading").await, Err(OperationCancelled));
    assert!(work.is_cancelled().await);
    let seen = control.operations().get(work.id()).await.unwrap();
    assert_eq!((seen.state, seen.done), (OperationState::Cancelled, 0));
    assert_eq!(control.operations().resume(work.id()).await.unwrap_err().code(), "not_resumable");
    let unknown = Uuid::from_u128(7);
    for refused in [control.operations().cancel(unknown).await, control.operations().resume(unknown).await] {
        assert_eq!(refused.unwrap_err().code(), "not_found");
    }
}

#[tokio::test]
async fn operation_of_vanished_server_fails_and_can_be_restarted() {
    let clock = ManualClock::new();
    let control = start_server(MemoryStore::default(), quiet_config(clock.clone())).await;
    let lost = control.operations().begin("backup", "log", None).await.unwrap().id();
    clock.advance(Duration::from_secs(120));
    assert_eq!(control.operations().get(lost).await.unwrap().state, OperationState::Running);
    clock.advance(Duration::from_micros(1));
    let seen = control.operations().get(lost).await.unwrap();
    assert_eq!((seen.state, seen.detail.as_str()), (OperationState::Failed, "its server stopped"));
    assert!(control.operations().begin("backup", "log", None).await.is_ok());
    // The newest is first, even if the clock went back.
    clock.set("2020-01-01T00:00:00Z");
    let last = control.operations().begin("backup", "elsewhere", None).await.unwrap().id();
    assert_eq!(control.operations().list().await.unwrap()[0].id, last);
}

#[tokio::test]
async fn start_fails_the_operations_of_stopped_servers_but_not_of_running_ones() {
    let store = MemoryStore::default();
    let first = server(&store, &[]).await;
    let backup = first.operations().begin("backup", "log", None).await.unwrap().id();
    let second = server(&store, &[]).await;
    assert_eq!(second.operations().get(backup).await.unwrap().state, OperationState::Running);
    first.shutdown().await;
    second.shutdown().await;

    let restarted = server(&store, &[]).await;

    let seen = restarted.operations().get(backup).await.unwrap();
    assert_eq!((seen.state, seen.detail.as_str()), (OperationState::Failed, "its server stopped"));
    restarted.operations().begin("backup", "log", None).await.unwrap();
}

#[tokio::test]
async fn long_detail_is_truncated_between_characters() {
    let control = server(&MemoryStore::default(), &[]).await;
    let work = control.operations().begin("backup", "log", None).await.unwrap();
    let ended = work.finish(Err("é".repeat(10_000))).await.unwrap();
    assert_eq!(ended.detail, "é".repeat(2_048));
    let control =
        start_server(FaultyStore::on(&MemoryStore::default()), quiet_config(ManualClock::new())).await;
    assert!(control.operations().list().await.unwrap().is_empty());
}
