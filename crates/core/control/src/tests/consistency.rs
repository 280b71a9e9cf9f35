//! What an accepted command guarantees its caller, and how commands of one batch are isolated from each other.

use super::fixture::{Fixture, group, request};
use crate::failpoints::Point;
use charter_events::Offset;
use charter_store::memory::PausePoint as StorePoint;
use std::sync::Arc;
use tokio::task::JoinSet;

#[tokio::test]
async fn accepted_command_is_visible_to_its_caller() {
    let fixture = Arc::new(Fixture::new().await);
    let admin = fixture.administrator("root").await;
    let mut callers = JoinSet::new();
    for number in 0..64 {
        let fixture = Arc::clone(&fixture);
        let admin = admin.clone();
        callers.spawn(async move {
            for round in 0..5 {
                let slug = format!("g{number}-{round}");
                let receipt = fixture.submit(admin.clone(), group(&slug)).await.unwrap();
                let policy = fixture.control.wait_for_version(receipt.last).await.unwrap();
                assert!(policy.version() >= receipt.last && policy.group_by_slug(&slug).is_some());
                assert_eq!(receipt.created, policy.group_by_slug(&slug).map(|id| id.as_uuid()));
            }
        });
    }
    callers.join_all().await;
}

#[tokio::test]
async fn waiting_commands_share_one_commit() {
    let fixture = Fixture::new().await;
    let admin = fixture.administrator("root").await;
    let mut paused = fixture.store.hooks().pause_at(StorePoint::BeforeLock);
    let mut callers = JoinSet::new();
    for number in 0..100 {
        let request = request(admin.clone(), group(&format!("g{number}")));
        let control = fixture.control.clone();
        callers.spawn(async move { control.submit(request).await });
    }
    paused.reached().await;
    let commits = fixture.hooks.reached(Point::Commit);
    paused.resume();
    let receipts = callers.join_all().await;
    assert!(receipts.iter().all(Result::is_ok));
    // One batch for the first command, one for all that arrived while the head was locked.
    assert!(fixture.hooks.reached(Point::Commit) - commits <= 2);
    let mut offsets: Vec<_> = receipts.into_iter().map(|receipt| receipt.unwrap().first.get()).collect();
    offsets.sort_unstable();
    assert!(offsets.windows(2).all(|pair| pair[1] == pair[0] + 1), "dense and without holes: {offsets:?}");
}

#[tokio::test]
async fn refused_command_does_not_affect_others_of_its_batch() {
    let fixture = Fixture::new().await;
    let admin = fixture.administrator("root").await;
    let requests = ["first", "same", "same", "last"].map(|slug| request(admin.clone(), group(slug)));
    let codes = fixture.submit_in_two_batches(requests.into()).await;
    assert_eq!(codes, ["accepted", "accepted", "name_taken", "accepted"]);
    assert!(fixture.has_group("first") && fixture.has_group("same") && fixture.has_group("last"));
}

#[tokio::test]
async fn unreached_version_is_an_error() {
    let fixture = Fixture::new().await;
    let next = fixture.control.head().offset.plus(1).unwrap();
    let error = fixture.control.wait_for_version(next).await.unwrap_err();
    assert_eq!((error.requested, error.current), (next, fixture.control.head().offset));
    let control = fixture.control.clone();
    let waiting =
        tokio::spawn(async move { control.wait_for_version(next).await.map(|policy| policy.version()) });
    tokio::task::yield_now().await;
    fixture.administrator("root").await;
    assert!(waiting.await.unwrap().unwrap() >= next);
}

#[tokio::test]
async fn time_never_goes_back() {
    let fixture = Fixture::new().await;
    let admin = fixture.administrator("root").await;
    let recorded = fixture.control.head().recorded_at;
    fixture.clock.set("1970-01-01T00:00:00Z");
    assert_eq!(fixture.control.now(), recorded);
    fixture.submit(admin, group("ops")).await.unwrap();
    let events = fixture.control.events(Offset::ZERO, 1_000).await.unwrap();
    assert!(events.windows(2).all(|pair| pair[0].recorded_at <= pair[1].recorded_at));
    assert_eq!(fixture.control.head().recorded_at, recorded);
}

#[tokio::test]
async fn disconnected_callers_leave_no_partial_command() {
    let fixture = Fixture::new().await;
    let admin = fixture.administrator("root").await;
    for number in 0..2_000_u32 {
        let control = fixture.control.clone();
        let request = request(admin.clone(), group(&format!("g{number}")));
        let task = tokio::spawn(async move { control.submit(request).await });
        for _ in 0..number % 7 {
            tokio::task::yield_now().await;
        }
        task.abort();
    }
    fixture.submit(admin, group("last")).await.unwrap();
    let folded = crate::fold_log(&fixture.store, None).await.unwrap();
    assert_eq!(folded.head, fixture.control.head());
    assert_eq!(folded.policy.digest(), fixture.control.policy().digest());
    assert!(fixture.has_group("last"));
}

#[tokio::test]
async fn full_queue_refuses_commands_and_loses_none() {
    let fixture = Fixture::new().await;
    let admin = fixture.administrator("root").await;
    let mut paused = fixture.store.hooks().pause_at(StorePoint::BeforeLock);
    let mut callers = JoinSet::new();
    for number in 0..5_000 {
        let control = fixture.control.clone();
        let request = request(admin.clone(), group(&format!("g{number}")));
        callers.spawn(async move { control.submit(request).await });
    }
    paused.reached().await;
    // One caller leaves half of the queue to others.
    fixture.wait_for_queued(2_049 - 128).await;
    paused.resume();
    let results = callers.join_all().await;
    let accepted = results.iter().filter(|result| result.is_ok()).count();
    let refused = results.into_iter().filter(|a| matches!(a, Err(crate::CommandError::QueueFull))).count();
    assert_eq!(accepted + refused, 5_000);
    assert!(refused > 0 && accepted >= 2_049);
    assert_eq!(fixture.control.policy().groups().count(), accepted);
}
