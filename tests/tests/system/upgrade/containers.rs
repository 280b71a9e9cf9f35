//! The containers, customers, guarded changes, segments, timeline and cursors of 50fa33d3 go on working.
//! `tests/fixtures/containers.sh` shows what was done.

use super::{
    Fixture, POSTGRES_0_5, SQLITE_0_5,
    answers::{ANSWERS, check_answers},
    copy_data_folder,
    upgraded_server::{Files, TIMEOUT_SECONDS, UpgradedServer},
};
use crate::second_factor::requests::{Expectations, post};
use charter_tests::{Caller, DatabaseKind, Installation, eventually};
use reqwest::Method;
use serde_json::{Value, json};
use std::fs;

const FEED: &str = "/api/v1/access-changes?permission=tracker.task.read&type=task";

async fn may_read(application: &Caller, user: &str, task: &str) -> bool {
    let check = json!({
        "user": user, "permission": "tracker.task.read", "object": task, "parent": "project:2", "private": false,
    });
    post(application, "/check", check).await.accepted()["allowed"].as_bool().unwrap()
}

/// Gus is a guest of one task. Lea has left the customer, and Zoe belongs to another customer.
async fn check_customers(upgraded: &UpgradedServer, fixture: &Fixture) {
    let application = Caller::new(&upgraded.server.url, fixture.secret("integration-token"));
    for (user, expected) in [("bob", true), ("gus", true), ("lea", false), ("zoe", false)] {
        assert_eq!(may_read(&application, user, "task:2").await, expected, "{user}");
    }
    assert!(may_read(&application, "bob", "task:unregistered").await);
    assert!(!may_read(&application, "gus", "task:unregistered").await);

    let send = async |user: &str, body: Value| {
        let request = application.request(Method::POST, "/api/v1/changes").header("Charter-Acting-For", user);
        application.send(request.json(&body)).await.unwrap()
    };
    let leaving = json!({"member": {"customer": "organisation:1", "user": "ann"}, "remove": true});
    send("ann", json!({"changes": [leaving]})).await.refused(409, "last_administrator");
    let check = json!({"permission": "tracker.project.manage", "object": "project:2"});
    let joining = json!({"member": {"customer": "organisation:1", "user": "zoe"}});
    send("bob", json!({"changes": [joining], "check": check})).await.accepted();
}

/// The answers include what the feed returns for a cursor of the present timeline.
async fn check_features(upgraded: &UpgradedServer, fixture: &Fixture) {
    check_answers(upgraded, ANSWERS).await;
    upgraded.ada.get("/api/v1/groups/abandoned").await.unwrap().expect(404).unwrap();
    let abandoned = format!("{FEED}&cursor={}", fixture.secret("abandoned-cursor").unwrap());
    upgraded.ada.get(&abandoned).await.unwrap().refused(410, "history_replaced");
    check_customers(upgraded, fixture).await;
}

/// Restores the place of the backups into a new installation.
async fn restore(files: Files) -> UpgradedServer {
    let installation = Installation::new(DatabaseKind::Sqlite).unwrap();
    let place = files.path("backup");
    installation
        .run_ok(&["system", "restore", "--backups", place.to_str().unwrap(), "--keep-credentials"])
        .unwrap();
    UpgradedServer::start(installation, files).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn containers_customers_and_cursors_act_on_sqlite() {
    check_features(&UpgradedServer::on_sqlite(&SQLITE_0_5).await, &SQLITE_0_5).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn containers_customers_and_cursors_act_on_postgres() {
    check_features(&UpgradedServer::on_postgres(&POSTGRES_0_5).await, &POSTGRES_0_5).await;
}

/// The whole backup is from before the customers, so only the segments of the right timeline give these answers.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn segments_of_either_store_are_restored_along_their_timeline() {
    for fixture in [&SQLITE_0_5, &POSTGRES_0_5] {
        check_features(&restore(Files::of(fixture)).await, fixture).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn segments_continue_on_the_timeline() {
    let files = Files::of(&SQLITE_0_5);
    let place = files.path("backup");
    let installation = copy_data_folder(&SQLITE_0_5)
        .with_env("CHARTER_BACKUPS", place.to_str().unwrap())
        .with_env("CHARTER_BACKUP_CHANGES_EVERY", "1s");
    let upgraded = UpgradedServer::start(installation, files).await;

    upgraded.run("group create later");

    let head = format!("-{:020}-", upgraded.json("audit log show")["head"].as_u64().unwrap());
    let has_segment = async || {
        let mut names =
            fs::read_dir(&place).unwrap().map(|it| it.unwrap().file_name().into_string().unwrap());
        names.any(|name| name.contains("-t0002-") && name.contains(&head) && name.ends_with(".segment"))
    };
    eventually("the change is in a segment", TIMEOUT_SECONDS, has_segment).await.unwrap();
    upgraded.server.stop().unwrap();
    let restored = restore(upgraded.files).await;
    restored.ada.get("/api/v1/groups/later").await.unwrap().expect(200).unwrap();
    check_answers(&restored, ANSWERS).await;
}
