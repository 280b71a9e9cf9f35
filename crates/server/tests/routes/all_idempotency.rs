//! `Idempotency-Key` on `PUT`, `PATCH` and `DELETE`.

use crate::{
    route_fixture::{ADMIN, RouteFixture},
    scim::{PATCH, Provider},
    support::{Api, PASSWORD, Reply, access_table},
};
use charter_store::SecretExport;
use serde_json::{Value, json};

#[tokio::test]
async fn every_change_is_recorded_under_its_key_and_answered_again() {
    let mut fixture = RouteFixture::new().await;
    for row in access_table().iter().filter(|row| row.writes && row.method != "POST") {
        let prepared = fixture.prepare(row, ADMIN).await;
        let key = format!("{} {}", row.method, row.path);
        let send = || fixture.call(row, &prepared, ADMIN).header("idempotency-key", &key).send();

        let first = send().await;
        assert!((200..300).contains(&first.status), "{row:?}: {}", first.text);
        let records = fixture.api.store.idempotency_records_after(None, 1_000).await.unwrap();
        assert!(records.iter().any(|record| record.key.key == key), "{row:?}");
        let head = fixture.api.head();
        let again = send().await;

        assert_eq!(fixture.api.head(), head, "{row:?}");
        let expected = match row.path {
            // The first request has ended the session, or replaced the password, that the second one has.
            "/api/v1/session" => 401,
            "/api/v1/user/me/password" => 403,
            _ => first.status,
        };
        assert_eq!(again.status, expected, "{row:?}: {}", again.text);
    }
}

async fn with_key(api: &Api, secret: &str, method: &str, path: &str, key: &str) -> Reply {
    api.call(method, path).by(secret).header("idempotency-key", key).send().await
}

#[tokio::test]
async fn late_request_does_not_undo_a_later_change() {
    const MEMBER: &str = "/groups/ops/members/bob";
    let api = Api::new().await;
    let bob = api.user("bob").await;
    api.admin("POST", "/groups", json!({"slug": "ops"})).await.ok(201);
    with_key(&api, &api.admin, "PUT", MEMBER, "join").await.ok(204);
    with_key(&api, &bob, "DELETE", MEMBER, "leave").await.ok(204);
    let left = api.head();

    with_key(&api, &api.admin, "PUT", MEMBER, "join").await.ok(204);
    // Bob may only leave a group that they are in, and still learns what their own request did.
    let again = with_key(&api, &bob, "DELETE", MEMBER, "leave").await.ok(204);
    assert_eq!(again.header("policy-version"), left.to_string());
    api.unchanged_since(left);

    api.admin("PUT", MEMBER, Value::Null).await.ok(204);
    let joined = api.head();
    with_key(&api, &bob, "DELETE", MEMBER, "leave").await.ok(204);
    with_key(&api, &api.admin, "DELETE", MEMBER, "join").await.refused(422, "idempotency_key_reused");
    with_key(&api, &bob, "DELETE", "/grants/other", "leave").await.refused(422, "idempotency_key_reused");
    with_key(&api, &api.admin, "DELETE", MEMBER, "").await.refused(400, "invalid_header");
    // A key opens nothing for another caller.
    let eve = api.user("eve").await;
    assert!(api.head() > joined);
    with_key(&api, &eve, "DELETE", MEMBER, "leave").await.refused(403, "forbidden");
    let members = api.admin("GET", "/groups/ops/members", Value::Null).await.ok(200);
    assert_eq!(members.ids("items"), [api.id_of("bob").to_string()]);
}

#[tokio::test]
async fn scim_request_that_changes_nothing_uses_up_its_key() {
    let api = Api::new().await;
    let provider = Provider::admin(&api).await;
    let user = provider.user("alice").await;
    let group = provider.group("Ops", &[&user]).await;
    let activate = json!([{"op": "replace", "path": "active", "value": true}]);
    let suspend = json!([{"op": "replace", "path": "active", "value": false}]);
    let join = json!([{"op": "add", "path": "members", "value": [{"value": user}]}]);
    let leave = json!([{"op": "remove", "path": "members"}]);
    for (kind, id, unchanged, opposite) in
        [("Groups", group, join, leave), ("Users", user, activate, suspend)]
    {
        let path = format!("/{kind}/{id}");
        let send = |operations: &Value, key: &str, version: &str| {
            let body = json!({"schemas": [PATCH], "Operations": operations}).to_string();
            let call = provider.call("PATCH", &path).header("idempotency-key", &format!("{path} {key}"));
            call.header("if-match", version).raw("application/scim+json", body.as_bytes()).send()
        };
        let version = send(&unchanged, "first", "*").await.ok(200).header("etag").to_owned();
        send(&opposite, "second", &version).await.ok(200);
        let head = api.head();

        send(&unchanged, "first", "*").await.ok(200);
        send(&opposite, "second", &version).await.ok(200);
        send(&opposite, "third", &version).await.ok(412);

        api.unchanged_since(head);
    }
}

#[tokio::test]
async fn key_of_a_password_change_does_not_confirm_another_password() {
    const SECOND: &str = "another long enough password";
    let api = Api::new().await;
    api.user("bob").await;
    let mut session = api.sign_in("bob").await;
    let change = |session: &str, current: &str, new: &str| {
        let call = api.call("PUT", "/user/me/password").by(session).header("idempotency-key", "k");
        call.header("prefer", "return=representation").json(&json!({"current": current, "new": new})).send()
    };
    let changed = change(&session, PASSWORD, SECOND).await.ok(200);
    changed.body["secret"].as_str().unwrap().clone_into(&mut session);

    change(&session, SECOND, "a third long enough password").await.refused(409, "secret_shown_once");
}
