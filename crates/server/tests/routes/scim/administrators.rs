//! A directory stops an administrator who leaves, if the account is one of its own.

use super::{
    ScimReply,
    leavers::{directory, set, status},
};
use crate::support::Api;
use serde_json::{Value, json};

/// Makes a user an administrator, and returns their session.
async fn promote(api: &Api, name: &str) -> String {
    let handed_over = api
        .admin("POST", &format!("/users/{name}/handover"), json!({"password": "a temporary sentence"}))
        .await;
    assert!(handed_over.status < 300, "{}", handed_over.text);
    let grant = json!({"subject": format!("user:{name}"), "role": "administrator", "scope": "global"});
    api.admin("POST", "/grants", grant).await.ok(201);
    api.sign_in(name).await
}

#[tokio::test]
async fn directory_suspends_an_administrator_whom_it_created_or_gave_an_external_id() {
    let api = Api::new().await;
    let directory = directory(&api).await;
    let ben = format!("Users/{}", directory.user("ben").await);
    let ben_session = promote(&api, "ben").await;

    directory.patch(&ben, json!([set("active", false)])).await.ok(200);

    assert_eq!(api.by(&ben_session, "GET", "/user/me", Value::Null).await.status, 401);
    directory.patch(&ben, json!([set("active", true)])).await.scim_error(403, None);

    let cleo = format!("Users/{}", api.user_without_token("cleo").await);
    directory.patch(&cleo, json!([set("externalId", "c-1")])).await.ok(200);
    promote(&api, "cleo").await;

    directory.call("DELETE", &cleo).send().await.scim_error(403, None);

    assert_eq!(status(&api, "cleo").await, "suspended");
}

#[tokio::test]
async fn directory_suspends_neither_another_administrator_nor_the_last_one() {
    let api = Api::new().await;
    let directory = directory(&api).await;
    let ben = format!("Users/{}", directory.user("ben").await);
    let ben_session = promote(&api, "ben").await;
    let deactivation = json!([set("active", false)]);
    directory.patch(&format!("Users/{}", api.id_of("ada")), deactivation.clone()).await.scim_error(403, None);
    api.by(&ben_session, "POST", "/users/ada/suspend", Value::Null).await.ok(200);

    directory.patch(&ben, deactivation).await.scim_error(409, None);

    api.by(&ben_session, "GET", "/user/me", Value::Null).await.ok(200);
}
