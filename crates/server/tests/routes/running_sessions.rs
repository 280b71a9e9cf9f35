//! The sessions of other users: who sees them, and what ends with them.

use crate::support::{Api, PASSWORD};
use serde_json::{Value, json};

async fn works(api: &Api, secret: &str) -> bool {
    api.by(secret, "GET", "/user/me", Value::Null).await.status == 200
}

async fn help_desk(api: &Api) -> String {
    let token = api.user("helper").await;
    api.grant("user:helper", &["core.user.edit"], "global").await;
    token
}

#[tokio::test]
async fn help_desk_ends_one_session_and_then_all_and_no_token() {
    let api = Api::new().await;
    let helper = help_desk(&api).await;
    let token = api.user("bob").await;
    let older = api.sign_in("bob").await;
    let newer = api.session("bob", PASSWORD).await;
    let listed = api.by(&helper, "GET", "/users/bob/sessions", Value::Null).await.ok(200);
    assert_eq!(listed.texts("items", "began_by"), ["password", "password"]);

    let newest = format!("/users/bob/sessions/{}", listed.ids("items")[0]);
    api.by(&helper, "DELETE", &newest, Value::Null).await.ok(204);
    assert_eq!([works(&api, &older).await, works(&api, &newer).await], [true, false]);
    api.by(&helper, "DELETE", "/users/bob/sessions", Value::Null).await.ok(204);
    assert_eq!([works(&api, &older).await, works(&api, &token).await], [false, true]);

    let head = api.head();
    api.by(&helper, "DELETE", "/users/bob/sessions", Value::Null).await.ok(204);
    api.unchanged_since(head);
    assert!(works(&api, &api.session("bob", PASSWORD).await).await);
}

#[tokio::test]
async fn help_desk_neither_sees_nor_ends_the_session_of_an_administrator() {
    let api = Api::new().await;
    let helper = help_desk(&api).await;
    api.user("bob").await;
    let session = api.admin("GET", "/users/ada/sessions", Value::Null).await.ok(200).ids("items").remove(0);
    for (method, path) in [
        ("GET", "/users/ada/sessions"),
        ("DELETE", "/users/ada/sessions"),
        ("DELETE", &format!("/users/ada/sessions/{session}")),
        ("DELETE", "/sessions"),
    ] {
        api.by(&helper, method, path, Value::Null).await.refused(403, "not_held");
    }
    let as_bobs = format!("/users/bob/sessions/{session}");
    api.by(&helper, "DELETE", &as_bobs, Value::Null).await.refused(404, "not_found");
    assert!(works(&api, &api.admin).await);
}

#[tokio::test]
async fn everyone_is_signed_out_but_the_caller_and_invitations_stay() {
    let api = Api::new().await;
    let token = api.user("bob").await;
    let sessions = [api.sign_in("bob").await, api.session("ada", PASSWORD).await];
    let invited = api.admin("POST", "/invitations", json!({"username": "carl"})).await.ok(201);

    api.admin("DELETE", "/sessions", Value::Null).await.ok(204);
    for session in &sessions {
        assert!(!works(&api, session).await);
    }
    assert!(works(&api, &token).await);
    assert!(api.admin("GET", "/users/bob/sessions", Value::Null).await.ok(200).ids("items").is_empty());
    let head = api.head();
    api.admin("DELETE", "/sessions", Value::Null).await.ok(204);
    api.unchanged_since(head);
    let accept = json!({"secret": invited.body["secret"], "password": PASSWORD});
    assert!(api.call("POST", "/invitations/accept").json(&accept).send().await.status < 300);
}

#[tokio::test]
async fn late_notice_of_the_provider_leaves_a_later_session() {
    let api = Api::new().await;
    api.user("bob").await;
    let link = json!({"issuer": "https://id.example.org", "subject": "b"});
    api.admin("PUT", "/users/bob/identity", link).await.ok(200);
    let identity = charter_events::Identity {
        issuer: "https://id.example.org".parse().unwrap(),
        subject: "b".parse().unwrap(),
    };
    let accounts = api.control.accounts();
    let earlier = accounts.sign_in_with_identity(&identity).await.unwrap();
    let signed_out_at = api.control.now();
    assert!(works(&api, earlier.secret.expose()).await);
    let later = accounts.sign_in_with_identity(&identity).await.unwrap();

    accounts.sign_identity_out(&identity, signed_out_at).await.unwrap();
    assert!(!works(&api, earlier.secret.expose()).await);
    assert!(works(&api, later.secret.expose()).await);
}
