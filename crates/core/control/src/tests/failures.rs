//! Stores that fail, commits with an unknown outcome, servers that stop between two steps.

use super::fixture::{Fixture, code, group, request, request_with_key};
use crate::{
    NotReady,
    failpoints::{Hooks, Outcome, Point},
};
use async_trait::async_trait;
use charter_commands::UpsertCoreCatalog;
use charter_policy::Caller;
use charter_store::{MemoryStore, memory::PausePoint as StorePoint};
use std::sync::{Arc, Mutex};

#[tokio::test]
async fn lost_commit_leaves_nothing_and_fails_all_its_commands() {
    let fixture = Fixture::new().await;
    let admin = fixture.administrator("root").await;
    let before = fixture.control.head().offset.get();
    let commands = ["first", "same", "same"].map(|slug| request(admin.clone(), group(slug)));
    fixture.hooks.at_next(Point::Commit, Outcome::Fail);
    fixture.hooks.at_next(Point::Commit, Outcome::Continue);
    let codes = fixture.submit_in_two_batches(commands.into()).await;
    // The third command was refused because of the second, which is lost. So that refusal is no longer justified.
    assert_eq!(codes, ["accepted", "unavailable", "unavailable"]);
    assert_eq!(fixture.control.head().offset.get(), before + 1);
    assert!(fixture.has_group("first") && !fixture.has_group("same"));
    fixture.store.hooks().lose_next_commit();
    assert_eq!(code(fixture.submit(admin.clone(), group("same")).await), "unavailable");
    fixture.submit(admin, group("same")).await.unwrap();
    assert!(fixture.control.readiness().is_ready());
}

#[tokio::test]
async fn commit_with_effect_and_error_is_answered_as_done() {
    let fixture = Fixture::new().await;
    let admin = fixture.administrator("root").await;
    fixture.store.hooks().keep_next_commit_but_fail();
    let receipt = fixture.submit(admin.clone(), group("ops")).await.unwrap();
    assert!(fixture.has_group("ops") && fixture.control.head().offset == receipt.last);
    fixture.submit(admin, group("dev")).await.unwrap();
}

/// Disconnects the store during a commit.
struct CutOff(Mutex<Option<MemoryStore>>);

#[async_trait]
impl Hooks for CutOff {
    async fn before(&self, point: Point) -> Outcome {
        if point == Point::Commit
            && let Some(store) = self.0.lock().unwrap().take()
        {
            store.hooks().set_unavailable(true);
            return Outcome::FailAfter;
        }
        Outcome::Continue
    }
}

#[tokio::test]
async fn unknown_outcome_is_reported_then_found_in_the_log() {
    let store = MemoryStore::default();
    let first = Fixture::on_store(store.clone()).await;
    let admin = first.administrator("root").await;
    let hooks = Arc::new(CutOff(Mutex::new(None)));
    let config = super::fixture::quiet_config(first.clock.clone())
        .with(|config| config.engine.hooks = Some(hooks.clone()));
    let control = super::fixture::start(&store, config).await.unwrap().control;
    *hooks.0.lock().unwrap() = Some(store.clone());
    let command = request_with_key(&admin, "k", 1, group("ops"));
    assert_eq!(code(control.submit(command.clone()).await), "unavailable");
    assert_eq!(control.readiness().not_ready, Some(NotReady::StoreUnavailable));
    assert!(control.policy().group_by_slug("ops").is_none(), "not shown while it is not known to be durable");
    store.hooks().set_unavailable(false);
    assert_eq!(code(control.submit(request(admin.clone(), group("ops"))).await), "name_taken");
    assert!(control.policy().group_by_slug("ops").is_some() && control.readiness().is_ready());
    assert!(control.submit(command).await.unwrap().repeated);
}

#[tokio::test]
async fn server_that_stops_before_commit_leaves_nothing() {
    let fixture = Fixture::new().await;
    let admin = fixture.administrator("root").await;
    let head = fixture.control.head();
    for point in [Point::Lock, Point::Decide, Point::Append, Point::Commit] {
        fixture.hooks.at_next(point, Outcome::Fail);
        assert_eq!(code(fixture.submit(admin.clone(), group("ops")).await), "unavailable", "{point:?}");
        assert_eq!(crate::fold_log(&fixture.store, None).await.unwrap().head, head, "{point:?}");
        assert!(!fixture.has_group("ops"), "{point:?}");
    }
    fixture.submit(admin, group("ops")).await.unwrap();
}

#[tokio::test]
async fn server_that_stops_after_commit_loses_nothing() {
    for point in [Point::Publish, Point::Reply] {
        let fixture = Fixture::new().await;
        let admin = fixture.administrator("root").await;
        fixture.hooks.at_next(point, Outcome::Fail);
        let command = request_with_key(&admin, "k", 1, group("ops"));
        assert_eq!(code(fixture.control.submit(command.clone()).await), "unavailable", "{point:?}");
        let restarted = Fixture::on_store(fixture.store.clone()).await;
        assert!(restarted.has_group("ops"), "{point:?}");
        assert!(restarted.control.submit(command.clone()).await.unwrap().repeated, "{point:?}");
        // The same server continues as well, from what is in the log.
        assert!(fixture.control.submit(command).await.unwrap().repeated, "{point:?}");
        assert!(fixture.has_group("ops"), "{point:?}");
    }
}

#[tokio::test]
async fn unavailable_store_is_reported_and_recovers() {
    let fixture = Fixture::new().await;
    let admin = fixture.administrator("root").await;
    fixture.store.hooks().set_unavailable(true);
    assert_eq!(code(fixture.submit(admin.clone(), group("ops")).await), "unavailable");
    assert_eq!(fixture.control.readiness().not_ready, Some(NotReady::StoreUnavailable));
    // Questions are still answered, at the last known version.
    assert!(fixture.control.policy().is_administrator(admin.user().unwrap(), fixture.control.now()));
    fixture.store.hooks().set_unavailable(false);
    fixture.control.housekeeping(false).await;
    assert!(fixture.control.readiness().is_ready());
    fixture.submit(admin, group("ops")).await.unwrap();
}

#[tokio::test]
async fn shutdown_completes_queued_commands_and_refuses_later_ones() {
    let fixture = Fixture::new().await;
    let admin = fixture.administrator("root").await;
    let mut paused = fixture.store.hooks().pause_at(StorePoint::BeforeLock);
    let mut answers = Vec::new();
    for number in 0..300 {
        let control = fixture.control.clone();
        let command = request(admin.clone(), group(&format!("g{number}")));
        answers.push(tokio::spawn(async move { control.submit(command).await }));
        if number == 0 {
            paused.reached().await;
        }
    }
    fixture.wait_for_queued(299).await;
    let ending = tokio::spawn(fixture.control.clone().shutdown());
    while !fixture.control.readiness().not_ready.is_some_and(|why| why == NotReady::Stopping) {
        tokio::task::yield_now().await;
    }
    paused.resume();
    for answer in answers {
        answer.await.unwrap().unwrap();
    }
    ending.await.unwrap();
    assert_eq!(code(fixture.submit(admin, group("late")).await), "unavailable");
}

#[tokio::test]
async fn unknown_outcome_is_found_even_if_other_batches_fail() {
    let store = MemoryStore::default();
    let first = Fixture::on_store(store.clone()).await;
    let admin = first.administrator("root").await;
    let hooks = Arc::new(CutOff(Mutex::new(None)));
    let version_wait = std::time::Duration::from_secs(30);
    let config = super::fixture::quiet_config(first.clock.clone()).with(|config| {
        config.engine.hooks = Some(hooks.clone());
        config.engine.version_wait = version_wait;
    });
    let control = super::fixture::start(&store, config).await.unwrap().control;
    *hooks.0.lock().unwrap() = Some(store.clone());
    assert_eq!(code(control.submit(request(admin.clone(), group("ops"))).await), "unavailable");
    assert_eq!(code(control.submit(request(admin, group("dev"))).await), "unavailable");
    store.hooks().set_unavailable(false);
    let next = control.head().offset.plus(1).unwrap();
    let policy = control.wait_for_version(next).await.unwrap();
    assert!(policy.group_by_slug("ops").is_some() && control.readiness().is_ready());
}

#[tokio::test]
async fn lost_batch_of_idempotency_records_is_not_answered_as_done() {
    let fixture = Fixture::new().await;
    fixture.store.hooks().lose_next_commit();
    let command = request_with_key(&Caller::System, "k", 1, UpsertCoreCatalog {});
    assert_eq!(code(fixture.control.submit(command.clone()).await), "unavailable");
    assert!(!fixture.control.submit(command).await.unwrap().repeated);
}

#[tokio::test]
async fn server_is_ready_after_failed_write_once_head_was_locked() {
    let fixture = Fixture::new().await;
    let admin = fixture.administrator("root").await;
    fixture.store.hooks().lose_next_commit();
    assert_eq!(code(fixture.submit(admin, group("ops")).await), "unavailable");
    let mut paused = fixture.store.hooks().pause_at(StorePoint::BeforeLock);
    let control = fixture.control.clone();
    let round = tokio::spawn(async move { control.housekeeping(false).await });
    paused.reached().await;
    assert_eq!(fixture.control.readiness().not_ready, Some(NotReady::StoreUnwritable));
    paused.resume();
    round.await.unwrap();
    assert!(fixture.control.readiness().is_ready());
}

/// Panics in the writer, where nothing catches it.
struct Panics(std::sync::atomic::AtomicBool);

#[async_trait]
impl Hooks for Panics {
    async fn before(&self, _: Point) -> Outcome {
        assert!(!self.0.load(std::sync::atomic::Ordering::SeqCst), "a test requested this");
        Outcome::Continue
    }
}

#[tokio::test]
async fn server_with_panicked_writer_is_not_ready() {
    let store = MemoryStore::default();
    let first = Fixture::on_store(store.clone()).await;
    let admin = first.administrator("root").await;
    let hooks = Arc::new(Panics(false.into()));
    let config = super::fixture::quiet_config(first.clock.clone())
        .with(|config| config.engine.hooks = Some(hooks.clone()));
    let control = super::fixture::start(&store, config).await.unwrap().control;
    hooks.0.store(true, std::sync::atomic::Ordering::SeqCst);
    assert_eq!(code(control.submit(request(admin, group("ops"))).await), "unavailable");
    assert_eq!(control.readiness().not_ready, Some(NotReady::WriterEnded));
}

#[tokio::test]
async fn catch_up_behind_queued_commands_is_answered_with_them() {
    let fixture = Fixture::new().await;
    let admin = fixture.administrator("root").await;
    let mut paused = fixture.store.hooks().pause_at(StorePoint::BeforeLock);
    let submit = |slug| {
        let control = fixture.control.clone();
        let command = request(admin.clone(), group(slug));
        tokio::spawn(async move { control.submit(command).await })
    };
    let one = submit("one");
    paused.reached().await;
    let two = submit("two");
    fixture.wait_for_queued(1).await;
    let control = fixture.control.clone();
    let catch_up = tokio::spawn(async move { control.catch_up().await });
    fixture.wait_for_queued(2).await;
    paused.resume();
    for answer in [one, two] {
        answer.await.unwrap().unwrap();
    }
    catch_up.await.unwrap();
}

#[tokio::test]
async fn command_that_contradicts_the_log_does_not_affect_its_batch() {
    // Given a server with a bug: it accepts a name that is taken
    let first = Fixture::new().await;
    let admin = first.administrator("root").await;
    let bug = charter_commands::Guards::only(charter_commands::Guard::NamesUnique);
    let config =
        super::fixture::quiet_config(first.clock.clone()).with(|config| config.engine.disabled_guards = bug);
    let control = super::fixture::start(&first.store, config).await.unwrap().control;
    let fixture = Fixture { control, ..first };

    // When such a command is between others in one batch
    let commands = ["alone", "before", "before", "after"].map(|slug| request(admin.clone(), group(slug)));
    let codes = fixture.submit_in_two_batches(commands.into()).await;

    // Then it alone fails, and the policy is the one that the log results in
    assert_eq!(
        codes.iter().map(|code| *code == "unavailable").collect::<Vec<_>>(),
        [false, false, true, false]
    );
    assert!(fixture.has_group("before") && fixture.has_group("after"));
    let restarted = Fixture::on_store(fixture.store.clone()).await;
    assert_eq!(fixture.control.policy().digest(), restarted.control.policy().digest());
}
