//! An undo is decided at the head, so changes that are made while it waits count.

use super::fixture::{Fixture, group, group_id, request};
use crate::UndoError;
use charter_commands::{NotUndoableReason, RenameGroup};
use charter_engine::RequestMeta;
use charter_events::{Via, envelope::REASON_BYTES_MAX};
use charter_store::memory::PausePoint as StorePoint;

fn renamed(fixture: &Fixture, name: &str) -> RenameGroup {
    RenameGroup { group: group_id(&fixture.control, "g"), name: name.parse().unwrap() }
}

#[tokio::test]
async fn undo_fails_if_state_changed_back_while_it_waited() {
    let fixture = Fixture::new().await;
    let admin = fixture.administrator("root").await;
    fixture.submit(admin.clone(), group("g")).await.unwrap();
    let first = fixture.submit(admin.clone(), renamed(&fixture, "One")).await.unwrap();
    let mut paused = fixture.store.hooks().pause_at(StorePoint::BeforeLock);
    let send = |name: &str| {
        let control = fixture.control.clone();
        let request = request(admin.clone(), renamed(&fixture, name));
        tokio::spawn(async move { control.submit(request).await })
    };
    let change = send("Two");
    paused.reached().await;
    let change_back = send("One");
    fixture.wait_for_queued(1).await;
    let control = fixture.control.clone();
    let caller = admin.clone();
    let undo =
        tokio::spawn(async move { control.undo(caller, first.first, RequestMeta::new(Via::Api)).await });
    fixture.wait_for_queued(2).await;
    paused.resume();
    assert!(change.await.unwrap().is_ok() && change_back.await.unwrap().is_ok());
    match undo.await.unwrap() {
        Err(UndoError::NotUndoable(not)) => assert_eq!(not.reasons[0].reason, NotUndoableReason::Superseded),
        other => panic!("{other:?}"),
    }
    let policy = fixture.control.policy();
    let group = policy.group(group_id(&fixture.control, "g")).unwrap();
    assert_eq!(group.name.as_str(), "One");
}

#[tokio::test]
async fn undo_succeeds_after_unrelated_changes_while_it_waited() {
    let fixture = Fixture::new().await;
    let admin = fixture.administrator("root").await;
    fixture.submit(admin.clone(), group("g")).await.unwrap();
    let first = fixture.submit(admin.clone(), renamed(&fixture, "One")).await.unwrap();
    let mut paused = fixture.store.hooks().pause_at(StorePoint::BeforeLock);
    let control = fixture.control.clone();
    let other = request(admin.clone(), group("other"));
    let other = tokio::spawn(async move { control.submit(other).await });
    paused.reached().await;
    let control = fixture.control.clone();
    let caller = admin.clone();
    let undo =
        tokio::spawn(async move { control.undo(caller, first.first, RequestMeta::new(Via::Api)).await });
    fixture.wait_for_queued(1).await;
    paused.resume();
    other.await.unwrap().unwrap();
    undo.await.unwrap().unwrap();
    let policy = fixture.control.policy();
    assert_eq!(policy.group(group_id(&fixture.control, "g")).unwrap().name.as_str(), "g");
}

#[tokio::test]
async fn undo_records_the_longest_reason_as_it_was_typed() {
    let fixture = Fixture::new().await;
    let admin = fixture.administrator("root").await;
    let made = fixture.submit(admin.clone(), group("g")).await.unwrap();
    let reason = Some("x".repeat(REASON_BYTES_MAX));
    let meta = RequestMeta { reason: reason.clone(), ..RequestMeta::new(Via::Api) };

    let receipt = fixture.control.undo(admin, made.first, meta).await.unwrap().receipt;

    let event = fixture.control.events(made.last, 1).await.unwrap().remove(0);
    assert_eq!((event.offset, event.command.reason), (receipt.first, reason));
}
