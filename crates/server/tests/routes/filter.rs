//! The list filter, and that no list of allowed objects is short without saying so.

use crate::support::Api;
use serde_json::{Value, json};

const READ: &str = "minecraft.server.read";

/// Bob may read `folder:eu` with `s1`, `s3` and `vault` in it, except `s3`, and may read `s2` at the top.
async fn prepared() -> (Api, String) {
    let api = Api::populated().await;
    let bob = api.user("bob").await;
    for name in ["s3", "vault"] {
        let server = json!({"type": "server", "name": name, "external_id": name, "parent": "folder:eu"});
        api.admin("POST", "/objects", server).await.ok(201);
    }
    api.grant("user:bob", &[READ], "folder:eu").await;
    api.grant("user:bob", &[READ], "server:s2").await;
    let deny = json!({"subject": "user:bob", "permissions": [READ], "scope": "server:s3", "effect": "deny"});
    api.admin("POST", "/grants", deny).await.ok(201);
    (api, bob)
}

fn about(user: &str) -> Value {
    json!({"user": user, "permission": READ, "type": "server"})
}

fn about_bob_with(member: &str, value: &str) -> Value {
    let mut question = about("bob");
    question[member] = json!(value);
    question
}

/// Returns `parents`, `allow` and `deny`.
fn lists(filter: &Value) -> Value {
    json!([filter["parents"], filter["allow"], filter["deny"]])
}

#[tokio::test]
async fn filter_has_folders_and_exceptions_at_one_version() {
    let (api, _) = prepared().await;

    let filter = api.admin("POST", "/filter", about("bob")).await.ok(200);
    let within = api.admin("POST", "/filter", about_bob_with("within", "folder:eu")).await.ok(200);
    let of_administrator = api.admin("POST", "/filter", about("ada")).await.ok(200);

    let expected = json!({
        "complete": true, "all": false, "top": false, "parents": ["eu"], "allow": ["s2"], "deny": ["s3"],
        "policy_version": api.head(),
    });
    assert_eq!(filter.body, expected);
    assert_eq!(filter.header("policy-version"), api.head().to_string());
    assert_eq!(lists(&within.body), json!([["eu"], [], ["s3"]]));
    assert_eq!(of_administrator.body["all"], true);
}

#[tokio::test]
async fn filter_is_valid_until_a_grant_ends() {
    let (api, _) = prepared().await;
    let grant = json!({"subject": "user:bob", "permissions": [READ], "scope": "global",
                       "expires_at": "2999-01-01T00:00:00Z"});
    let grant = api.admin("POST", "/grants", grant).await.ok(201);

    let filter = api.admin("POST", "/filter", about("bob")).await.ok(200);

    assert!(filter.body["valid_until"].is_string());
    assert_eq!(filter.body["valid_until"], grant.body["expires_at"]);
    assert_eq!(filter.body["top"], true);
}

#[tokio::test]
async fn suspended_user_has_an_empty_filter_and_the_past_keeps_theirs() {
    let (api, _) = prepared().await;
    let before = format!("/filter?as_of={}", api.head());
    api.admin("POST", "/users/bob/suspend", Value::Null).await.ok(200);

    let current = api.admin("POST", "/filter", about("bob")).await.ok(200);
    let historical = api.admin("POST", &before, about("bob")).await.ok(200);

    assert_eq!(lists(&current.body), json!([[], [], []]));
    assert_eq!(lists(&historical.body), json!([["eu"], ["s2"], ["s3"]]));
}

#[tokio::test]
async fn own_filter_names_no_hidden_folder_or_object() {
    let (api, bob) = prepared().await;
    let limited = api.token(api.id_of("bob"), Some(&["core.folder.read"])).await;

    let own = api.by(&bob, "POST", "/filter", about("bob")).await.ok(200);
    let with_token = api.by(&limited, "POST", "/filter", about("bob")).await.ok(200);

    assert_eq!(lists(&own.body), json!([[], ["s1", "s2", "vault"], []]));
    assert_eq!(own.body["complete"], true);
    assert_eq!(lists(&with_token.body), json!([[], [], []]));
    api.by(&bob, "POST", "/filter", about("ada")).await.refused(403, "forbidden");
    for folder in ["folder:eu", "folder:missing"] {
        api.by(&bob, "POST", "/filter", about_bob_with("within", folder)).await.refused(404, "not_found");
    }
}

#[tokio::test]
async fn permission_on_a_folder_is_enough_within_it() {
    let (api, _) = prepared().await;
    let carol = api.user("carol").await;
    api.grant("user:carol", &["core.decision.read"], "folder:eu").await;

    let within = api.by(&carol, "POST", "/filter", about_bob_with("within", "folder:eu")).await.ok(200);

    assert_eq!(lists(&within.body), json!([["eu"], [], ["s3"]]));
    api.by(&carol, "POST", "/filter", about("bob")).await.refused(403, "forbidden");
}

#[tokio::test]
async fn every_list_says_that_it_leaves_out_an_object_with_inheritance_off() {
    let (api, _) = prepared().await;
    let carol = api.user("carol").await;
    api.grant("user:carol", &["core.decision.read"], "global").await;
    api.grant("user:bob", &[READ], "server:vault").await;
    let search = json!({"subject": {"type": "user", "id": "bob"}, "action": {"name": READ},
                        "resource": {"type": "server"}});
    let ask_all = async || {
        let filter = api.by(&carol, "POST", "/filter", about("bob")).await.ok(200);
        let objects = api.by(&carol, "POST", "/allowed-objects", about("bob")).await.ok(200);
        let found = api.by(&carol, "POST", "/access/v1/search/resource", search.clone()).await.ok(200);
        [filter, objects, found]
    };

    let [filter, objects, found] = ask_all().await;
    assert_eq!([&filter.body["complete"], &objects.body["complete"]], [true, true]);
    assert_eq!(found.body.get("context"), None);

    api.admin("POST", "/objects/server/vault/inheritance", json!({"inherits": false})).await.ok(200);
    let [filter, objects, found] = ask_all().await;
    assert_eq!([&filter.body["complete"], &objects.body["complete"]], [false, false]);
    assert_eq!(found.body["context"], json!({"complete": false}));
    assert_eq!(lists(&filter.body), json!([[], ["s1", "s2"], []]));
    assert_eq!(objects.texts("objects", "external_id"), ["s1", "s2"]);
}

#[tokio::test]
async fn invalid_question_names_its_member() {
    let (api, _) = prepared().await;
    for (member, value, status, code) in [
        ("permission", "minecraft.server.fly", 422, "unknown_permission"),
        ("type", "boat", 422, "unknown_object_type"),
        ("type", "No Type", 422, "invalid_value"),
        ("within", "eu", 422, "invalid_reference"),
        ("within", "server:s1", 422, "not_a_folder"),
        ("within", "folder:missing", 404, "not_found"),
        ("user", "ghost", 404, "not_found"),
    ] {
        let reply = api.admin("POST", "/filter", about_bob_with(member, value)).await.refused(status, code);
        assert_eq!(reply.body["field"], member);
    }
    let platform_wide = about_bob_with("permission", "minecraft.report.read");
    api.admin("POST", "/filter", platform_wide).await.refused(422, "type_mismatch");
    let for_folders = about_bob_with("permission", "core.folder.read");
    assert_eq!(api.admin("POST", "/filter", for_folders).await.ok(200).body["does_not_apply"], true);
}
