//! Nothing is answered or published before it is durable. The same test must fail for a writer with a seeded bug.

use super::fixture::{Fixture, group, quiet_config, request, start};
use crate::failpoints::Bug;
use charter_store::memory::PausePoint;

/// How often other tasks run during a commit. An answer that was sent would have arrived long before.
const YIELDS: usize = 1_000;

async fn run_other_tasks() {
    for _ in 0..YIELDS {
        tokio::task::yield_now().await;
    }
}

/// Returns what a writer reveals of a commit in progress, and of one that is lost.
async fn revealed_too_early(seeded: Option<Bug>) -> Vec<&'static str> {
    let fixture = Fixture::new().await;
    let admin = fixture.administrator("root").await;
    let config = quiet_config(fixture.clock.clone()).with(|config| config.engine.seeded_bug = seeded);
    let control = start(&fixture.store, config).await.unwrap().control;
    let shows = |slug| control.policy().group_by_slug(slug).is_some();
    let mut revealed = Vec::new();
    let mut paused = fixture.store.hooks().pause_at(PausePoint::BeforeCommit);
    let before = control.head();
    let server = control.clone();
    let command = request(admin.clone(), group("ops"));
    let answer = tokio::spawn(async move { server.submit(command).await });
    paused.reached().await;
    run_other_tasks().await;
    if control.head() != before || shows("ops") {
        revealed.push("published early");
    }
    if answer.is_finished() {
        revealed.push("answered early");
    }
    paused.resume();
    answer.await.unwrap().unwrap();
    // An early answer says nothing about the commit.
    run_other_tasks().await;
    fixture.store.hooks().lose_next_commit();
    let lost = control.submit(request(admin, group("lost"))).await;
    run_other_tasks().await;
    if shows("lost") {
        revealed.push("published and lost");
    }
    if lost.is_ok() {
        revealed.push("acknowledged and lost");
    }
    revealed
}

#[tokio::test]
async fn nothing_is_visible_before_it_is_durable() {
    assert_eq!(revealed_too_early(None).await, [""; 0]);
}

#[tokio::test]
async fn early_answer_of_seeded_bug_is_detected() {
    let revealed = revealed_too_early(Some(Bug::AnswerEarly)).await;
    assert_eq!(revealed, ["answered early", "acknowledged and lost"]);
}

#[tokio::test]
async fn early_publish_of_seeded_bug_is_detected() {
    let revealed = revealed_too_early(Some(Bug::PublishEarly)).await;
    assert_eq!(revealed, ["published early", "published and lost"]);
}
