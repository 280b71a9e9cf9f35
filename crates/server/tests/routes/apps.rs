//! The routes of apps, on a folder. The end-to-end tests have crashes, concurrent deploys and S3.

use crate::support::{Api, Reply, router};
use base64::{Engine, prelude::BASE64_STANDARD};
use charter_http::HttpConfig;
use serde_json::{Value, json};

const CHAT: &str = "/apps/acme/chat";

/// Returns the example actor, in Base64.
fn component() -> String {
    BASE64_STANDARD.encode(include_bytes!("../../../extensions/actors/examples/counter.wasm"))
}

/// Returns a body that a route accepts.
pub(crate) fn body(path: &str) -> Value {
    match path.rsplit('/').next().unwrap() {
        "check" => json!({"permission": "minecraft.server.read", "class": "server", "actor": "s1"}),
        "deploy" => json!({"actors": {"room": component()}, "config": {"room": {"GREETING": "hi"}}}),
        "rollback" => json!({"allow_reopen": true}),
        _ => json!({"keep": 0}),
    }
}

pub(crate) fn first_deploy() -> Value {
    json!({"actors": {"room": component()}, "access": {"room": "existing"}})
}

/// Deploys an app twice, so that it can be rolled back, and returns its version.
pub(crate) async fn deploy_twice(api: &Api, name: &str) -> String {
    let path = format!("/apps/{name}/deploy");
    api.admin("POST", &path, first_deploy()).await.ok(200);
    let second = api.admin("POST", &path, greeting("hello")).await.ok(200);
    second.body["version"].as_str().unwrap().to_owned()
}

fn greeting(text: &str) -> Value {
    json!({"config": {"room": {"GREETING": text}}})
}

async fn post(api: &Api, action: &str, body: Value) -> Reply {
    api.admin("POST", &format!("{CHAT}/{action}"), body).await
}

async fn sequence(api: &Api) -> Value {
    api.admin("GET", CHAT, Value::Null).await.ok(200).body["sequence"].take()
}

fn directories(api: &Api) -> usize {
    let entries = std::fs::read_dir(api.bucket.path().join("apps/acme/chat")).unwrap();
    entries.filter(|entry| entry.as_ref().unwrap().path().is_dir()).count()
}

#[tokio::test]
async fn server_without_bucket_says_how_to_get_one_and_still_checks() {
    let mut api = Api::new().await;
    api.router = router(api.control.clone(), HttpConfig::default());
    for reply in [api.admin("GET", "/apps", Value::Null).await, post(&api, "deploy", first_deploy()).await] {
        assert!(reply.refused(409, "deploys_disabled").text.contains("--bucket"));
    }
    let question = json!({"permission": "core.user.read", "class": "room", "actor": "lobby"});
    assert_eq!(api.admin("POST", "/apps/check", question).await.ok(200).body["allowed"], true);
}

#[tokio::test]
async fn preview_and_dry_run_write_nothing() {
    let api = Api::new().await;
    let preview = |action: &str, body: Value| {
        let path = format!("/api/v1{CHAT}/{action}");
        api.admin("POST", "/commands/preview", json!({"method": "POST", "path": path, "body": body}))
    };
    let head = api.head();
    let events = preview("deploy", first_deploy()).await.ok(200).texts("events", "type");
    assert_eq!(
        events,
        ["catalog.object_types_registered", "object.created", "grant.issued", "app.deploy_started"]
    );
    let planned =
        post(&api, "deploy", json!({"actors": {"room": component()}, "dry_run": true})).await.ok(200);
    assert_eq!(planned.texts("differences", "text"), ["class room: added, open"]);
    assert_eq!(std::fs::read_dir(api.bucket.path()).unwrap().count(), 0);
    api.unchanged_since(head);

    deploy_twice(&api, "acme/chat").await;
    let head = api.head();
    assert_eq!(preview("rollback", json!({})).await.ok(200).texts("events", "type"), ["app.deploy_started"]);
    preview("deploy", greeting("other")).await.ok(200);
    post(&api, "rollback", json!({"dry_run": true})).await.ok(200);
    assert_eq!((sequence(&api).await, directories(&api)), (json!(2), 2));
    api.unchanged_since(head);
}

#[tokio::test]
async fn repeated_request_does_not_switch_again() {
    let api = Api::new().await;
    deploy_twice(&api, "acme/chat").await;
    let send = |action: &str, key: &str, body: Value| {
        let call = api.call("POST", &format!("{CHAT}/{action}")).by(&api.admin);
        call.header("idempotency-key", key).json(&body).send()
    };
    assert_eq!(send("deploy", "same", greeting("hello")).await.ok(200).body["changed"], false);
    let deployed = send("deploy", "third", greeting("third")).await.ok(200).body;
    let rolled_back = send("rollback", "back", json!({})).await.ok(200).body;
    assert_eq!(send("rollback", "back", json!({})).await.ok(200).body, rolled_back);
    post(&api, "rollback", json!({})).await.ok(200);

    let head = api.head();
    assert_eq!(send("rollback", "back", json!({})).await.ok(200).body, rolled_back);
    assert_eq!(send("deploy", "third", greeting("third")).await.ok(200).body, deployed);
    assert_eq!(send("deploy", "same", greeting("hello")).await.ok(200).body["changed"], false);
    send("deploy", "third", greeting("other")).await.refused(422, "idempotency_key_reused");
    assert_eq!(sequence(&api).await, 5);
    api.unchanged_since(head);
}

#[tokio::test]
async fn refused_deploy_changes_nothing() {
    let api = Api::new().await;
    deploy_twice(&api, "acme/chat").await;
    let head = api.head();
    for (action, body, status, code) in [
        ("deploy", json!({"access": {"room": "permission:chat.room.join"}}), 422, "unknown_permission"),
        ("deploy", json!({"access": {"room": "closed"}}), 422, "invalid_value"),
        ("deploy", json!({"actors": {"../room": component()}}), 422, "invalid_value"),
        ("deploy", json!({"actors": {"room": "?"}}), 422, "invalid_value"),
        ("deploy", json!({"actors": {"room": "AAAA"}}), 422, "invalid_deploy"),
        ("deploy", greeting("canary\n"), 422, "invalid_value"),
        ("deploy", json!({"config": {"room": "canary"}}), 422, "invalid_type"),
        ("deploy", json!({"access": {"room": "open"}, "bucket": "/elsewhere"}), 409, "other_bucket"),
        ("deploy", json!({"access": {"room": "open"}, "expected_sequence": 1}), 409, "conflict"),
        ("rollback", json!({"expected_sequence": 3}), 409, "conflict"),
    ] {
        let reply = post(&api, action, body).await.refused(status, code);
        assert!(!reply.text.contains("canary"), "{}", reply.text);
    }
    let call =
        api.call("POST", &format!("{CHAT}/deploy")).by(&api.admin).header("content-length", "201326593");
    call.json(&json!({})).send().await.refused(413, "body_too_large");
    let undo = api.admin("POST", "/history/undo", json!({"offset": head})).await;
    assert!(undo.refused(409, "not_undoable").text.contains("--rollback"));
    assert_eq!((sequence(&api).await, directories(&api)), (json!(2), 2));
    api.unchanged_since(head);
    post(&api, "rollback", json!({"expected_sequence": 2})).await.ok(200);
    post(&api, "rollback", json!({})).await.refused(409, "no_previous_version");
}

#[tokio::test]
async fn app_lists_its_nodes_without_their_peers_and_its_history_in_pages() {
    let api = Api::new().await;
    let version = deploy_twice(&api, "acme/chat").await;
    let folder = api.bucket.path().join("nodes/acme/chat");
    std::fs::create_dir_all(&folder).unwrap();
    for (name, sequence, problem) in [("a", 2, None), ("b", 1, None), ("c", 2, Some("it can't be built"))] {
        let peer = json!({"address": "canary:1", "certificate": "canary", "secret_digest": "0".repeat(64)});
        let heartbeat = json!({"name": name, "beat": 1, "lease_milliseconds": 3_600_000, "version": version,
                               "sequence": sequence, "problem": problem, "peer": peer});
        std::fs::write(folder.join(name.repeat(32)), heartbeat.to_string()).unwrap();
    }
    let app = api.admin("GET", CHAT, Value::Null).await.ok(200);
    let nodes = app.body["nodes"].as_array().unwrap().iter();
    let states: Value = nodes.map(|node| json!([node["name"], node["behind"], node["silent"]])).collect();
    assert_eq!(states, json!([["a", false, false], ["b", true, false], ["c", true, false]]));
    assert_eq!(app.body["current"]["classes"][0]["config"], json!(["GREETING"]));
    assert!(!app.text.contains("canary") && !app.text.contains("hello"), "{}", app.text);

    let first = api.admin("GET", &format!("{CHAT}/history?limit=1"), Value::Null).await.ok(200).body;
    let path = format!("{CHAT}/history?limit=1&cursor={}", first["next"].as_str().unwrap());
    let second = api.admin("GET", &path, Value::Null).await.ok(200).body;
    assert_eq!(first["items"][0]["differences"], json!(["config room: GREETING added"]));
    assert_eq!(json!([second["items"][0]["sequence"], second["next"]]), json!([1, null]));
}

#[tokio::test]
async fn actor_check_uses_the_object_of_the_class_and_the_token() {
    const RESTART: &str = "minecraft.server.restart";
    let api = Api::populated().await;
    let bob = api.user("bob").await;
    let carol = api.user("carol").await;
    api.grant("user:bob", &[RESTART], "server:s1").await;
    api.grant("user:carol", &[RESTART, "core.user.read"], "global").await;
    let limited = api.token(api.id_of("carol"), Some(&["core.user.read"])).await;
    for (secret, permission, class, actor, allowed) in [
        (&bob, RESTART, "server", "s1", true),
        (&bob, RESTART, "server", "s2", false),
        (&bob, RESTART, "room", "s1", false),
        (&carol, RESTART, "room", "any room", true),
        (&carol, RESTART, "server", "missing", false),
        (&carol, "core.user.read", "server", "missing", true),
        (&limited, RESTART, "server", "s1", false),
        (&limited, "core.user.read", "room", "lobby", true),
        (&api.admin, "chat.room.join", "room", "lobby", false),
        (&api.admin, "*", "room", "lobby", false),
    ] {
        let question = json!({"permission": permission, "class": class, "actor": actor});
        let reply = api.by(secret, "POST", "/apps/check", question.clone()).await.ok(200);
        assert_eq!(reply.body["allowed"], allowed, "{question}");
        if *secret == bob {
            assert_eq!(reply.body["user"], json!({"id": api.id_of("bob"), "username": "bob"}));
        }
    }
}
