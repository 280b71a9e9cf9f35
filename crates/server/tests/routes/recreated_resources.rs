//! A resource that is deleted and created again under the same name is a new one: it inherits nothing.

use crate::support::{Api, PASSWORD};
use serde_json::{Value, json};

const KEY: &str = "minecraft.server.restart";

async fn is_allowed(api: &Api, user: &str, object: &str) -> bool {
    let question = json!({"user": user, "permission": KEY, "object": object});
    api.admin("POST", "/check", question).await.ok(200).body["allowed"].as_bool().unwrap()
}

/// Returns the ids of all grants.
async fn grants(api: &Api) -> Vec<String> {
    api.admin("GET", "/grants?limit=500", Value::Null).await.ok(200).ids("items")
}

#[tokio::test]
async fn recreated_group_has_no_members_or_grants() {
    let api = Api::populated().await;
    api.user_without_token("bob").await;
    let before = grants(&api).await;
    let original = api.admin("POST", "/groups", json!({"slug": "ops"})).await.ok(201);
    api.admin("PUT", "/groups/ops/members/bob", Value::Null).await.ok(204);
    api.grant("group:ops", &[KEY], "server:s1").await;
    assert!(is_allowed(&api, "bob", "server:s1").await);
    api.admin("DELETE", "/groups/ops", Value::Null).await.ok(204);

    let recreated = api.admin("POST", "/groups", json!({"slug": "ops"})).await.ok(201);

    assert_ne!(recreated.body["id"], original.body["id"]);
    let members = api.admin("GET", "/groups/ops/members", Value::Null).await.ok(200);
    assert_eq!(members.body["items"], json!([]));
    assert_eq!(grants(&api).await, before);
    api.admin("PUT", "/groups/ops/members/bob", Value::Null).await.ok(204);
    assert!(!is_allowed(&api, "bob", "server:s1").await);
}

#[tokio::test]
async fn recreated_role_has_no_grants() {
    let api = Api::populated().await;
    api.user_without_token("bob").await;
    let before = grants(&api).await;
    let role = json!({"slug": "starter", "scope": "object", "permissions": [KEY]});
    let original = api.admin("POST", "/roles", role.clone()).await.ok(201);
    let grant = json!({"subject": "user:bob", "role": "starter", "scope": "server:s1"});
    api.admin("POST", "/grants", grant).await.ok(201);
    assert!(is_allowed(&api, "bob", "server:s1").await);
    api.admin("DELETE", "/roles/starter", Value::Null).await.ok(204);
    assert!(!is_allowed(&api, "bob", "server:s1").await);

    let recreated = api.admin("POST", "/roles", role).await.ok(201);

    assert_ne!(recreated.body["id"], original.body["id"]);
    assert!(!is_allowed(&api, "bob", "server:s1").await);
    assert_eq!(grants(&api).await, before);
}

#[tokio::test]
async fn recreated_object_has_no_grants_and_a_new_owner() {
    let api = Api::populated().await;
    for name in ["bob", "olga"] {
        api.user_without_token(name).await;
    }
    let server = json!({"type": "server", "name": "Mine", "external_id": "mine"});
    let original = api.admin("POST", "/objects", server.clone()).await.ok(201);
    api.grant("user:bob", &[KEY], "server:mine").await;
    let inheritance = json!({"inherits": false});
    api.admin("POST", "/objects/server/mine/inheritance", inheritance).await.ok(200);
    api.admin("POST", "/objects/server/mine/transfer", json!({"owner": "olga"})).await.ok(200);
    assert!(is_allowed(&api, "bob", "server:mine").await && is_allowed(&api, "olga", "server:mine").await);
    api.admin("DELETE", "/objects/server/mine", Value::Null).await.ok(204);

    let recreated = api.admin("POST", "/objects", server).await.ok(201);

    assert_ne!(recreated.body["id"], original.body["id"]);
    assert!(!is_allowed(&api, "bob", "server:mine").await && !is_allowed(&api, "olga", "server:mine").await);
    let object = api.admin("GET", "/objects/server/mine", Value::Null).await.ok(200);
    assert_eq!((&object.body["inherits"], &object.body["owner"]["username"]), (&json!(true), &json!("ada")));
    // The old id names nothing.
    let old = format!("/objects/server/{}", original.body["id"].as_str().unwrap());
    api.admin("GET", &old, Value::Null).await.refused(404, "not_found");
}

#[tokio::test]
async fn recreated_account_refuses_old_link_and_has_no_permissions() {
    let api = Api::populated().await;
    let first = api.admin("POST", "/invitations", json!({"username": "bob"})).await.ok(201);
    api.admin("DELETE", "/invitations/bob", Value::Null).await.ok(204);
    let recreated = api.admin("POST", "/invitations", json!({"username": "bob"})).await.ok(201);
    assert_ne!(first.body["user"]["id"], recreated.body["user"]["id"]);
    let accept = |secret: &Value| {
        let body = json!({"secret": secret, "password": PASSWORD});
        api.call("POST", "/invitations/accept").json(&body).send()
    };
    accept(&first.body["secret"]).await.refused(401, "invalid_link");
    accept(&recreated.body["secret"]).await.ok(201);
    assert!(!is_allowed(&api, "bob", "server:s1").await);
    let id = first.body["user"]["id"].as_str().unwrap();
    let old = api.admin("GET", &format!("/users/{id}"), Value::Null).await;
    assert!(old.status == 404 || old.body["status"] == "erased", "{}", old.text);
}
