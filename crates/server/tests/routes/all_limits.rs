//! Limits on every route: how many requests run at once, and that a credential must stay valid while a request runs.

use crate::support::{Api, PASSWORD, read, router};
use axum::{body::Body, http::Request};
use charter_http::HttpConfig;
use charter_store::PausePoint;
use futures_util::stream;
use serde_json::{Value, json};
use std::convert::Infallible;
use tokio::task::JoinSet;
use tower::ServiceExt;

fn post_request(path: &str, secret: Option<&str>, body: Body) -> Request<Body> {
    let mut request = Request::post(format!("/api/v1{path}")).header("content-type", "application/json");
    if let Some(secret) = secret {
        request = request.header("authorization", format!("Bearer {secret}"));
    }
    request.body(body).unwrap()
}

#[tokio::test]
async fn slow_request_body_does_not_block_other_requests() {
    let mut api = Api::new().await;
    let config = HttpConfig { requests_at_once_max: 1, ..HttpConfig::default() };
    api.router = router(api.control.clone(), config);
    let never = Body::from_stream(stream::pending::<Result<Vec<u8>, Infallible>>());
    let slow = tokio::spawn(api.router.clone().oneshot(post_request("/session", None, never)));
    for _ in 0..100 {
        tokio::task::yield_now().await;
    }
    let sign_in = api.call("POST", "/session").json(&json!({"username": "ada", "password": PASSWORD}));
    sign_in.send().await.ok(201);
    api.admin("GET", "/user/me", Value::Null).await.ok(200);
    api.call("GET", "/healthz").send().await.ok(200);
    api.call("GET", "/readyz").send().await.ok(200);
    slow.abort();
}

#[tokio::test]
async fn credential_revoked_during_body_upload_changes_nothing() {
    let api = Api::new().await;
    let bob = api.user("bob").await;
    api.grant("user:bob", &["core.group.create", "core.user.create"], "global").await;
    let head = std::sync::Arc::new(std::sync::Mutex::new(api.head()));
    for (path, body) in [("/groups", json!({"slug": "ops"})), ("/users", json!({"username": "eve"}))] {
        let control = api.router.clone();
        let admin = api.admin.clone();
        let last_head = head.clone();
        let shared = api.control.clone();
        let late = stream::once(async move {
            for verb in ["reactivate", "suspend"] {
                let end = post_request(&format!("/users/bob/{verb}"), Some(&admin), Body::empty());
                let _ = control.clone().oneshot(end).await;
            }
            *last_head.lock().unwrap() = shared.head().offset;
            Ok::<_, Infallible>(body.to_string().into_bytes())
        });
        api.admin("POST", "/users/bob/reactivate", Value::Null).await;
        let request = post_request(path, Some(&bob), Body::from_stream(late));
        let reply = read(api.router.clone().oneshot(request).await.unwrap()).await;
        reply.refused(401, "invalid_token");
        api.unchanged_since(*head.lock().unwrap());
    }
}

#[tokio::test]
async fn credential_revoked_during_version_wait_reads_nothing() {
    let api = Api::new().await;
    let bob = api.user("bob").await;
    api.by(&bob, "GET", "/user/me", Value::Null).await.ok(200);
    let next = (api.head().get() + 1).to_string();
    let waiting = api.call("GET", "/user/me").by(&bob).header("policy-version-min", &next).send();
    let revocation = async {
        for _ in 0..100 {
            tokio::task::yield_now().await;
        }
        api.admin("POST", "/users/bob/suspend", Value::Null).await.ok(200);
    };
    let (reply, ()) = tokio::join!(waiting, revocation);
    reply.refused(401, "invalid_token");
}

#[tokio::test]
async fn anonymous_request_does_not_wait_for_a_version() {
    let api = Api::new().await;
    for version in ["100000", "x"] {
        let call = api.call("GET", "/setup").header("policy-version-min", version);
        call.send().await.ok(200);
    }
}

#[tokio::test]
async fn metrics_without_global_permission_are_refused() {
    let api = Api::populated().await;
    let carol = api.user("carol").await;
    let role = json!({"slug": "odd", "scope": "object", "permissions": ["core.*"]});
    api.admin("POST", "/roles", role).await.ok(201);
    let grant = json!({"subject": "user:carol", "role": "odd", "scope": "server:s2"});
    api.admin("POST", "/grants", grant).await.ok(201);
    let reply = api.by(&carol, "GET", "/metrics", Value::Null).await.refused(403, "forbidden");
    assert_eq!(reply.body["missing"], json!(["core.projection.read"]));
    api.admin("GET", "/metrics", Value::Null).await.ok(200);
}

#[tokio::test]
async fn password_is_ignored_when_idempotent_requests_are_compared() {
    let api = Api::new().await;
    let send = |body: Value| {
        api.call("POST", "/users").by(&api.admin).header("idempotency-key", "k1").json(&body).send()
    };
    let first = send(json!({"username": "bob", "password": PASSWORD})).await.ok(201);
    let again = send(json!({"username": "bob", "password": "quite another one"})).await.ok(201);
    assert_eq!(first.body["id"], again.body["id"]);
    send(json!({"username": "eve", "password": PASSWORD})).await.refused(422, "idempotency_key_reused");
}

#[tokio::test]
async fn repeated_request_after_lost_permission_is_not_found() {
    let api = Api::populated().await;
    let bob = api.user("bob").await;
    api.user_without_token("dave").await;
    let creates = api.grant("user:bob", &["minecraft.server.create"], "global").await;
    let keys = ["core.grant.manage", "core.grant.read", "minecraft.server.restart"];
    let grants = api.grant("user:bob", &keys, "server:s2").await;
    let send = |path: &'static str, body: Value| {
        api.call("POST", path).by(&bob).header("idempotency-key", path).json(&body).send()
    };
    let object = json!({"type": "server", "name": "Mine", "external_id": "own"});
    let grant =
        json!({"subject": "user:dave", "permissions": ["minecraft.server.restart"], "scope": "server:s2"});
    let made = send("/objects", object.clone()).await.ok(201);
    send("/grants", grant.clone()).await.ok(201);
    assert_eq!(send("/objects", object.clone()).await.ok(201).body["id"], made.body["id"]);
    send("/grants", grant.clone()).await.ok(201);
    api.admin("POST", "/objects/server/own/transfer", json!({"owner": "ada"})).await.ok(200);
    for id in [creates, grants] {
        api.admin("DELETE", &format!("/grants/{id}"), Value::Null).await.ok(204);
    }
    // The gates still pass: the user holds the permissions on another scope.
    api.grant("user:bob", &["minecraft.server.create", "core.grant.manage"], "folder:eu").await;
    send("/objects", object).await.refused(404, "not_found");
    send("/grants", grant).await.refused(404, "not_found");
}

#[tokio::test]
async fn writes_that_wait_for_the_log_do_not_block_reads() {
    let mut api = Api::new().await;
    let config = HttpConfig { requests_at_once_max: 8, ..HttpConfig::default() };
    api.router = router(api.control.clone(), config);
    let mut paused = api.store.hooks().pause_at(PausePoint::BeforeCommit);
    let mut changes = JoinSet::new();
    for number in 0..40 {
        let body = Body::from(json!({"slug": format!("g{number}")}).to_string());
        changes.spawn(api.router.clone().oneshot(post_request("/groups", Some(&api.admin), body)));
    }
    paused.reached().await;
    // Two requests wait; the others are refused at once.
    for _ in 0..38 {
        let response = changes.join_next().await.unwrap().unwrap().unwrap();
        read(response).await.refused(503, "overloaded");
    }
    for _ in 0..20 {
        let question = json!({"permission": "core.user.read"});
        api.admin("POST", "/check", question).await.ok(200);
        api.admin("GET", "/users", Value::Null).await.ok(200);
    }
    paused.resume();
    while let Some(response) = changes.join_next().await {
        read(response.unwrap().unwrap()).await.ok(201);
    }
}
