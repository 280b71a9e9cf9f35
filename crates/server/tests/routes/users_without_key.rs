//! Users whom a restore has brought back without the key of their names.

use crate::{integrations::Docs, scim::Provider, support::Api};
use charter_events::UserId;
use charter_store::{Record, RecordKind, RecordValue, SecretStore, SecretWrite};
use serde_json::{Value, json};

async fn lose_key(api: &Api, user: UserId) {
    api.store.write_secrets(&[SecretWrite::DestroyUserKey { user }]).await.unwrap();
    api.control.accounts().forget(user);
}

/// Leaves the record by which a restore says that a left-out event has erased the user.
async fn lose_key_by_erasure(api: &Api, user: UserId) {
    lose_key(api, user).await;
    let record = Record {
        kind: RecordKind::KnownErasure,
        id: user.as_uuid(),
        user: None,
        created_at: api.control.now(),
        expires_at: None,
        value: RecordValue::new(Vec::new()),
    };
    api.store.write_secrets(&[SecretWrite::PutRecord(record)]).await.unwrap();
}

#[tokio::test]
async fn application_states_the_names_of_a_user_without_key_again() {
    let docs = Docs::new().await;
    let wanted =
        |active: bool| json!([{"user": {"external_id": "u-1", "display_name": "Uma", "active": active}}]);
    let created = docs.try_apply(wanted(false)).await.ok(200);
    let user: UserId = created.body["results"][0]["id"].as_str().unwrap().parse().unwrap();
    lose_key(&docs.api, user).await;

    docs.try_apply(wanted(true)).await.ok(200);

    let shown = docs.api.admin("GET", &format!("/users/{user}"), Value::Null).await.ok(200).body;
    assert_eq!([&shown["display_name"], &shown["external_id"], &shown["status"]], ["Uma", "u-1", "active"]);
}

#[tokio::test]
async fn administrator_names_a_user_without_key_again_unless_the_user_was_erased() {
    let api = Api::new().await;
    for username in ["ivy", "eve"] {
        api.admin("POST", "/users", json!({"username": username})).await.ok(201);
    }
    let [ivy, eve] = ["ivy", "eve"].map(|name| api.id_of(name));
    lose_key(&api, ivy).await;
    lose_key_by_erasure(&api, eve).await;

    api.admin("PATCH", &format!("/users/{ivy}"), json!({"display_name": "Ivy"}))
        .await
        .refused(409, "invalid_state");
    api.admin("PATCH", &format!("/users/{ivy}"), json!({"username": "ivy", "display_name": "Ivy"}))
        .await
        .ok(200);
    api.admin("PATCH", &format!("/users/{eve}"), json!({"username": "eve"}))
        .await
        .refused(409, "invalid_state");

    assert_eq!(api.admin("GET", "/users/ivy", Value::Null).await.ok(200).body["display_name"], "Ivy");
}

#[tokio::test]
async fn application_erases_but_does_not_bring_back_user_whom_a_left_out_event_has_erased() {
    let docs = Docs::new().await;
    let wanted = |active: bool| json!([{"user": {"external_id": "u-1", "active": active}}]);
    let removal = |erase: bool| json!([{"user": {"external_id": "u-1", "erase": erase}, "remove": true}]);
    let created = docs.try_apply(wanted(false)).await.ok(200);
    let user: UserId = created.body["results"][0]["id"].as_str().unwrap().parse().unwrap();
    lose_key_by_erasure(&docs.api, user).await;

    let reactivate = format!("/users/{user}/reactivate");
    docs.try_apply(wanted(true)).await.refused(409, "invalid_state");
    docs.send("POST", &reactivate, Value::Null).await.refused(409, "invalid_state");
    docs.api.admin("POST", &reactivate, Value::Null).await.ok(200);

    assert_eq!(docs.apply(removal(false)).await, ["removed"]);
    docs.try_apply(wanted(false)).await.refused(409, "invalid_state");
    docs.send("POST", &format!("/users/{user}/restore"), Value::Null).await.refused(409, "invalid_state");

    assert_eq!(docs.apply(removal(true)).await, ["removed"]);
    assert_eq!(docs.apply(wanted(true)).await, ["created"]);
}

#[tokio::test]
async fn user_without_key_gets_no_link() {
    let api = Api::new().await;
    api.admin("POST", "/invitations", json!({"username": "ivy"})).await.ok(201);
    api.admin("POST", "/users", json!({"username": "eve"})).await.ok(201);
    for (name, path) in [("ivy", "/invitations/ivy/resend"), ("eve", "/users/eve/reset-link")] {
        lose_key(&api, api.id_of(name)).await;
        api.admin("POST", path, Value::Null).await.refused(409, "invalid_state");
    }
}

#[tokio::test]
async fn directory_lists_suspends_and_deletes_but_does_not_reactivate_user_without_key() {
    let api = Api::new().await;
    let provider = Provider::admin(&api).await;
    let id = provider.user("eve").await;
    lose_key(&api, id.parse().unwrap()).await;
    let path = format!("Users/{id}");
    let wanted = |active: bool| json!([{"op": "replace", "path": "active", "value": active}]);

    assert!(provider.found_ids("/Users").await.contains(&id));
    assert_eq!(provider.get(&path).await.ok(200).body["userName"], id);
    assert_eq!(provider.patch(&path, wanted(false)).await.ok(200).body["active"], false);
    assert_eq!(provider.patch(&path, wanted(true)).await.status, 409);
    provider.call("DELETE", &path).send().await.ok(204);
}
