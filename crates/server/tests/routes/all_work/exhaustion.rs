//! What callers get when a request is costly, and when it is too costly.

use super::build;
use crate::support::Api;
use charter_control::Config;
use charter_testkit::maze::{self, Maze};
use serde_json::{Value, json};

async fn owner_of(api: &Api, maze: Maze) -> String {
    let token = api.user(maze.owner).await;
    build(api, maze).await;
    token
}

#[tokio::test]
async fn batch_that_starts_again_is_answered_and_recorded_once() {
    let api = Api::populated_with(Config::default().with(|config| config.decision_log.days = 7)).await;
    let maze = Maze { owner: "mal", levels: 10 };
    let mal = owner_of(&api, maze).await;
    let check = json!({"permission": maze::keys()[0], "object": maze.room(0)});

    let answer = api.by(&mal, "POST", "/check/batch/short", json!({"checks": vec![check; 1_000]})).await;

    assert_eq!(answer.ok(200).body["allowed"], json!(vec![true; 1_000]));
    let recorded =
        api.admin("GET", &format!("/decisions?object={}", maze.room(0)), Value::Null).await.ok(200);
    let counts = recorded.body["items"].as_array().unwrap().iter().map(|row| row["count"].as_u64().unwrap());
    assert_eq!(counts.sum::<u64>(), 1_000);
}

#[tokio::test]
#[ignore = "takes long: make test SUITE=slow"]
async fn list_continues_in_shorter_pages_and_a_single_revocation_is_accepted() {
    let api = Api::populated().await;
    let maze = Maze { owner: "mal", levels: 80 };
    let mal = owner_of(&api, maze).await;
    let path = format!("/objects?parent={}&limit=500", maze.bottom());
    let all = api.admin("GET", &path, Value::Null).await.ok(200).ids("items");

    let first = api.by(&mal, "GET", &path, Value::Null).await.ok(200);
    let next = format!("{path}&cursor={}", first.body["next"].as_str().unwrap());
    let second = api.by(&mal, "GET", &next, Value::Null).await.ok(200);
    assert_eq!([first.ids("items"), second.ids("items")].concat(), all[..50]);

    api.by(&mal, "POST", "/grants", maze.share(0, "guest-1")).await.refused(422, "limit_exceeded");
    let shared = api.admin("GET", "/grants?subject=user:guest-0", Value::Null).await.ok(200).ids("items");
    api.by(&mal, "DELETE", &format!("/grants/{}", shared[0]), Value::Null).await.ok(204);
}

#[tokio::test]
async fn leaver_who_owns_too_much_for_one_offboarding_is_locked_out_all_the_same() {
    let api = Api::populated().await;
    let mal = api.user("mal").await;
    let folder =
        |number| json!({"object": {"type": "folder", "external_id": format!("f{number}"), "owner": "mal"}});
    for part in (0..=10_000).map(folder).collect::<Vec<_>>().chunks(1_000) {
        api.admin("POST", "/changes", json!({"changes": part})).await.ok(200);
    }

    api.admin("POST", "/users/mal/offboard", json!({"successor": "ada"}))
        .await
        .refused(422, "limit_exceeded");

    assert_eq!(api.admin("GET", "/users/mal", Value::Null).await.ok(200).body["status"], "suspended");
    api.admin("POST", "/users/mal/reactivate", Value::Null).await.ok(200);
    api.by(&mal, "GET", "/user/me", Value::Null).await.refused(401, "invalid_token");
}
