//! `/audit/commands`: the history with one item for each command.

use crate::support::Api;
use serde_json::{Value, json};

const READ: &str = "minecraft.server.read";

/// Returns all commands, read two at a time.
async fn commands(api: &Api, caller: &str, query: &str) -> Vec<Value> {
    let mut seen = Vec::new();
    let mut cursor = String::new();
    loop {
        let path = format!("/audit/commands?{query}&limit=2{cursor}");
        let body = api.by(caller, "GET", &path, Value::Null).await.ok(200).body;
        seen.extend_from_slice(body["items"].as_array().unwrap());
        let Some(next) = body["next"].as_str() else { return seen };
        cursor = format!("&cursor={next}");
    }
}

fn sentence(command: &Value) -> String {
    format!("{} {}", command["action"].as_str().unwrap(), command["main"]["type"].as_str().unwrap())
}

/// Offboards the owner of `server:s1`, and returns the offset of that command's first event.
async fn offboard_owner(api: &Api) -> u64 {
    api.user("mia").await;
    api.admin("POST", "/groups", json!({"slug": "crew"})).await.ok(201);
    api.admin("PUT", "/groups/crew/members/mia", Value::Null).await.ok(204);
    api.grant("user:mia", &[READ], "server:s2").await;
    api.admin("POST", "/objects/server/s1/transfer", json!({"owner": "mia"})).await.ok(200);
    let first = api.head().get() + 1;
    api.admin("POST", "/users/mia/offboard", json!({"successor": "ada"})).await.ok(200);
    first
}

#[tokio::test]
async fn offboarding_is_one_command_whichever_event_matches() {
    let api = Api::populated().await;
    let first = offboard_owner(&api).await;
    let last = api.head().get();
    let query = format!("from={first}&to={last}");

    for (filter, matched) in [("", last - first + 1), ("&subject=group:crew", 1)] {
        let found = commands(&api, &api.admin, &format!("{query}{filter}")).await;
        assert_eq!(found.iter().map(sentence).collect::<Vec<_>>(), ["offboarding user.suspended"]);
        assert_eq!([&found[0]["first"], &found[0]["last"]], [first, last]);
        assert_eq!(found[0]["matched"].as_array().unwrap().len() as u64, matched);
        assert_eq!(found[0]["undoable"], true);
    }

    api.admin("POST", "/history/undo", json!({"offset": last})).await.ok(200);
    assert_eq!(commands(&api, &api.admin, &query).await[0]["undone_by"]["offset"], last + 1);
    assert_eq!(commands(&api, &api.admin, &format!("from={first}")).await[0]["action"], "undo");
}

#[tokio::test]
async fn reader_of_one_object_learns_nothing_about_the_rest_of_a_command() {
    let api = Api::populated().await;
    let bob = api.user("bob").await;
    api.grant("user:bob", &["core.audit.read"], "server:s2").await;
    offboard_owner(&api).await;

    let seen = commands(&api, &bob, "object=server:s2").await.remove(0);

    assert_eq!(sentence(&seen), "single grant.revoked");
    assert_eq!([&seen["complete"], &seen["undoable"]], [false, false]);
    assert_eq!(seen["event_count"], 1);
    assert_eq!([&seen["first"], &seen["last"]], [&seen["main"]["offset"]; 2]);
}

#[tokio::test]
async fn sentence_covers_consequences_but_no_unrelated_change() {
    let api = Api::populated().await;
    api.user_without_token("bob").await;
    api.admin("POST", "/groups", json!({"slug": "crew"})).await.ok(201);
    let batch = json!({
        "transfers": [{"object": "server:s2", "owner": "bob"}],
        "issue": [{"subject": "user:bob", "role": "viewer", "scope": "global"}],
    });
    for (method, path, body, expected) in [
        ("POST", "/groups/crew/members", json!({"add": ["ada", "bob"]}), "for_users group.member_added"),
        ("DELETE", "/groups/crew", Value::Null, "single group.deleted"),
        ("POST", "/objects", json!({"type": "folder", "name": "Asia"}), "single object.created"),
        ("POST", "/objects/server/s1/transfer", json!({"owner": "bob"}), "single object.transferred"),
        ("POST", "/grants/batch", batch, "several "),
        ("DELETE", "/objects/server/s1", Value::Null, "single object.deleted"),
        ("POST", "/users/bob/suspend", Value::Null, "single user.suspended"),
    ] {
        assert!(api.admin(method, path, body).await.status < 300, "{path}");
        let found = commands(&api, &api.admin, &format!("from={}", api.head())).await;
        assert!(sentence(&found[0]).starts_with(expected), "{path}: {}", found[0]);
    }
}

#[tokio::test]
async fn pages_list_each_command_once_and_whole() {
    let api = Api::populated().await;
    for number in 0..10 {
        api.user_without_token(&format!("u{number}")).await;
    }
    let mut years = 2_100..;
    for size in [3, 300, 1, 60, 60, 108, 101, 100, 2] {
        let grant = |year: u32| {
            let subject = format!("user:u{}", year % 10);
            let end = format!("{year}-01-01T00:00:00Z");
            json!({"subject": subject, "permissions": [READ], "scope": "folder:eu", "expires_at": end})
        };
        let issue: Vec<Value> = years.by_ref().take(size).map(grant).collect();
        api.admin("POST", "/grants/batch", json!({"issue": issue})).await.ok(200);
    }

    let all = commands(&api, &api.admin, "from=1").await;

    let mut unlisted = api.head().get();
    for command in &all {
        let size = command["event_count"].as_u64().unwrap();
        assert_eq!(command["last"], unlisted);
        assert_eq!(command["matched"].as_array().unwrap().len() as u64, size.min(100));
        assert_eq!(command["more_matched"], size > 100);
        unlisted -= size;
    }
    assert_eq!(unlisted, 0);
    assert_eq!(commands(&api, &api.admin, "object=server:s1&inherited=true").await[..9], all[..9]);
}

#[tokio::test]
async fn one_filter_finds_both_kinds_of_request() {
    let api = Api::populated().await;
    let bob = api.user("bob").await;
    let eligibility =
        json!({"subject": "user:bob", "role": "viewer", "scope": "folder:eu", "rules": {"approvals": 0}});
    api.admin("POST", "/eligibilities", eligibility).await.ok(200);
    api.by(&bob, "POST", "/access-requests", json!({"object": "server:s1", "permissions": [READ]}))
        .await
        .ok(201);

    let found = commands(&api, &api.admin, "type=escalation,access_request").await;

    let sentences: Vec<_> = found.iter().map(sentence).collect();
    assert_eq!(sentences, ["single access_request.opened", "single escalation.eligibility_given"]);
    assert_eq!(found[0]["main"]["new"]["content"], READ);
    for types in ["grant,".to_owned(), ["grant"; 9].join(",")] {
        api.admin("GET", &format!("/audit?type={types}"), Value::Null)
            .await
            .refused(400, "invalid_parameter");
    }
}

#[tokio::test]
async fn offboarding_that_takes_nothing_is_still_an_offboarding() {
    for is_suspended in [false, true] {
        let api = Api::populated().await;
        api.user_without_token("lou").await;
        if is_suspended {
            assert!(api.admin("POST", "/users/lou/suspend", json!({})).await.status < 300);
        }
        let first = api.head().get() + 1;
        api.admin("POST", "/users/lou/offboard", json!({})).await.ok(200);

        let found = commands(&api, &api.admin, &format!("from={first}")).await.remove(0);

        assert_eq!([&found["action"], &found["main"]["user"]["username"]], ["offboarding", "lou"]);
    }
}
