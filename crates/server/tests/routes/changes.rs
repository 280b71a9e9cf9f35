//! Writes that state the goal, and the batches of checks that go with them.

use crate::support::{Api, Reply};
use serde_json::{Value, json};

const KEY: &str = "3f2b8c1e-5d4a-4b6f-9e7d-0a1b2c3d4e5f";
const READ: &str = "minecraft.server.read";

async fn apply(api: &Api, changes: &[Value]) -> Reply {
    api.admin("POST", "/changes", json!({"changes": changes})).await
}

fn outcomes(reply: Reply) -> Vec<String> {
    reply.ok(200).texts("results", "outcome")
}

async fn is_allowed(api: &Api, user: &str, object: &str) -> bool {
    let check = json!({"user": user, "permission": READ, "object": object});
    api.admin("POST", "/check", check).await.ok(200).body["allowed"] == true
}

/// Each item but the first two names what an earlier one creates.
fn mirror() -> Vec<Value> {
    vec![
        json!({"user": {"external_id": "ann@example.org"}}),
        json!({"user": {"external_id": "u-2", "display_name": "Ben"}}),
        json!({"group": {"slug": "team"}}),
        json!({"member": {"group": "team", "user": "u-2"}}),
        json!({"object": {"type": "folder", "external_id": "acme"}}),
        json!({"object": {"type": "server", "external_id": KEY, "parent": "folder:acme", "owner": "ann@example.org"}}),
        json!({"grant": {"subject": "group:team", "permissions": [READ], "scope": "folder:acme"}}),
    ]
}

#[tokio::test]
async fn changes_are_applied_once_and_removed_once() {
    let api = Api::populated().await;
    assert_eq!(outcomes(apply(&api, &mirror()).await), ["created"; 7]);
    for user in ["ann@example.org", "u-2"] {
        assert!(is_allowed(&api, user, &format!("server:{KEY}")).await, "{user}");
    }
    let head = api.head();
    assert_eq!(outcomes(apply(&api, &mirror()).await), ["unchanged"; 7]);
    api.unchanged_since(head);

    let renamed =
        apply(&api, &[json!({"user": {"external_id": "u-2", "display_name": "Benno"}})]).await.ok(200);
    assert_eq!(renamed.body["results"][0]["changed"], json!(["display_name"]));
    assert_eq!(api.admin("GET", "/users/u-2", Value::Null).await.ok(200).body["display_name"], "Benno");

    let mut removals = mirror();
    removals.reverse();
    removals.iter_mut().for_each(|item| item["remove"] = true.into());
    assert_eq!(outcomes(apply(&api, &removals).await), ["removed"; 7]);
    let head = api.head();
    assert_eq!(outcomes(apply(&api, &removals).await), ["unchanged"; 7]);
    api.unchanged_since(head);
}

#[tokio::test]
async fn bad_item_is_named_with_its_member_and_nothing_is_applied() {
    let api = Api::populated().await;
    let head = api.head();
    let server =
        |member: &str, value: &str| json!({"object": {"type": "server", "external_id": "x", member: value}});
    let grant = json!({"subject": "user:u-2", "permissions": ["minecraft.server.fly"], "scope": "server:s1"});
    for (item, status, code, member) in [
        (server("parent", "folder:typo"), 404, "not_found", ".object.parent"),
        (server("parent", "acme"), 422, "invalid_reference", ".object.parent"),
        (server("parent", "server:s1"), 422, "not_a_folder", ".object.parent"),
        (server("owner", "ghost"), 404, "not_found", ".object.owner"),
        (server("name", "x\ny"), 422, "invalid_value", ".object.name"),
        (json!({"object": {"type": "boat", "external_id": "x"}}), 422, "unknown_object_type", ".object.type"),
        (json!({"grant": grant}), 422, "unknown_permission", ".grant.permissions"),
        (json!({"member": {"group": "typo", "user": "u-2"}}), 404, "not_found", ".member.group"),
        (json!({"user": {"external_id": "u-2"}}), 422, "duplicate", ".user.external_id"),
        (json!({"user": {"external_id": "u-3", "username": "ada"}}), 409, "name_taken", ".user.username"),
        (json!({"remove": true}), 422, "invalid_value", ""),
        (json!({"group": {"slug": "a"}, "user": {"external_id": "a"}}), 422, "invalid_value", ""),
    ] {
        let reply = apply(&api, &[mirror(), vec![item]].concat()).await.refused(status, code);
        assert_eq!(reply.body["field"], format!("changes[7]{member}"), "{}", reply.text);
    }
    apply(&api, &[]).await.refused(422, "empty");
    apply(&api, &vec![json!({"group": {"slug": "a"}}); 1_001]).await.refused(422, "limit_exceeded");
    api.unchanged_since(head);
}

#[tokio::test]
async fn dry_run_and_repeated_request_write_nothing() {
    let api = Api::populated().await;
    let head = api.head();
    let dry = api.admin("POST", "/changes", json!({"changes": mirror(), "dry_run": true})).await;
    assert_eq!(outcomes(dry), ["created"; 7]);
    api.unchanged_since(head);

    let body = json!({"changes": mirror()});
    let send =
        || api.call("POST", "/changes").by(&api.admin).header("idempotency-key", "k").json(&body).send();
    assert_eq!(outcomes(send().await), ["created"; 7]);
    let head = api.head();
    assert_eq!(outcomes(send().await), ["repeated"; 7]);
    api.unchanged_since(head);
}

#[tokio::test]
async fn put_creates_an_object_and_then_changes_only_what_it_states() {
    let api = Api::populated().await;
    api.user("bob").await;
    let path = format!("/objects/server/{KEY}");
    let goal = json!({"parent": "folder:eu", "owner": "bob", "inherits": false});
    let created = api.admin("PUT", &path, goal.clone()).await.ok(201);
    assert_eq!(created.body["name"], KEY);
    assert_eq!(created.body["owner"]["username"], "bob");
    let head = api.head();
    assert_eq!(api.admin("PUT", &path, goal).await.ok(200).body["id"], created.body["id"]);
    api.unchanged_since(head);

    let moved = api.admin("PUT", &path, json!({"parent": null})).await.ok(200);
    assert!(moved.body["parent"].is_null() && moved.body["inherits"] == false, "{}", moved.text);
    let outdated = api.call("PUT", &path).by(&api.admin).header("if-match", created.header("etag"));
    outdated.json(&json!({"name": "Late"})).send().await.refused(412, "stale");
}

#[tokio::test]
async fn put_with_another_spelling_of_a_key_leaves_the_object_alone() {
    let api = Api::populated().await;
    for spelling in ["..%2Fs1", "s1%2F", "s1%20", "S1"] {
        api.admin("PUT", &format!("/objects/server/{spelling}"), json!({"name": "Other"})).await.ok(201);
    }
    assert_eq!(api.admin("GET", "/objects/server/s1", Value::Null).await.ok(200).body["name"], "One");
}

#[tokio::test]
async fn batch_denies_an_unknown_or_hidden_object_in_its_row_on_request() {
    let api = Api::populated().await;
    let bob = api.user("bob").await;
    api.grant("user:bob", &[READ], "server:s1").await;
    let checks = ["server:s1", "server:s2", "server:ghost"]
        .map(|object| json!({"permission": READ, "object": object}));
    let lenient = json!({"checks": checks, "deny_unknown_objects": true});
    let long = api.by(&bob, "POST", "/check/batch", lenient.clone()).await.ok(200);
    assert_eq!(long.texts("results", "reason_code"), ["grant", "unknown_object", "unknown_object"]);
    let short = api.by(&bob, "POST", "/check/batch/short", lenient).await.ok(200);
    assert_eq!(short.body["allowed"], json!([true, false, false]));
    assert_eq!(short.body["unknown_objects"], json!([1, 2]));
    for path in ["/check/batch", "/check/batch/short"] {
        let refused = api.by(&bob, "POST", path, json!({"checks": checks})).await.refused(404, "not_found");
        assert_eq!(refused.body["field"], "checks[1].object");
        let mistyped =
            json!({"checks": [{"permission": READ, "object": "sever:s1"}], "deny_unknown_objects": true});
        let refused = api.by(&bob, "POST", path, mistyped).await.refused(422, "unknown_object_type");
        assert_eq!(refused.body["field"], "checks[0].object");
    }
}

#[tokio::test]
async fn owner_with_many_timed_grants_can_share_but_not_occupy_the_server() {
    let api = Api::populated().await;
    api.user_without_token("mal").await;
    let mal = api.sign_in("mal").await;
    apply(&api, &[json!({"object": {"type": "folder", "external_id": "own", "owner": "mal"}})]).await.ok(200);
    for year in 2100..2190 {
        let grant = json!({
            "subject": "user:mal", "permissions": [READ], "scope": "folder:own",
            "not_before": format!("{year}-01-01T00:00:00Z"), "expires_at": format!("{year}-02-01T00:00:00Z"),
        });
        api.admin("POST", "/grants", grant).await.ok(201);
    }
    let share = json!({"grant": {"subject": "user:ada", "permissions": [READ], "scope": "folder:own"}});
    let send = |items| api.by(&mal, "POST", "/changes", json!({"changes": vec![share.clone(); items]}));

    let (largest, smaller) = tokio::join!(send(1_000), send(3));

    largest.refused(422, "limit_exceeded");
    assert_eq!(outcomes(smaller), ["created", "unchanged", "unchanged"]);
}
