//! Users whom a restore has brought back without the key of their names.

use crate::{integrations::Docs, scim::Provider, support::Api};
use charter_events::UserId;
use charter_store::{SecretStore, SecretWrite};
use serde_json::{Value, json};

async fn lose_key(api: &Api, user: UserId) {
    api.store.write_secrets(&[SecretWrite::DestroyUserKey { user }]).await.unwrap();
    api.control.accounts().forget(user);
}

#[tokio::test]
async fn application_erases_but_does_not_bring_back_user_without_key() {
    let docs = Docs::new().await;
    let wanted = |active: bool| json!([{"user": {"external_id": "u-1", "active": active}}]);
    let removal = |erase: bool| json!([{"user": {"external_id": "u-1", "erase": erase}, "remove": true}]);
    let created = docs.try_apply(wanted(false)).await.ok(200);
    let user: UserId = created.body["results"][0]["id"].as_str().unwrap().parse().unwrap();
    lose_key(&docs.api, user).await;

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
