//! `/user/me`: what callers see and change of their own account.

use crate::support::{Api, PASSWORD};
use serde_json::{Value, json};

#[tokio::test]
async fn me_has_the_user_and_their_global_permissions() {
    let api = Api::populated().await;
    let me = api.admin("GET", "/user/me", Value::Null).await.ok(200);
    assert_eq!(me.body["user"]["username"], "ada");
    assert_eq!(me.body["administrator"], true);
    assert!(me.body["permissions"].as_array().unwrap().contains(&json!("minecraft.server.restart")));
    assert_eq!(me.body["policy_version"], api.head().get());

    let bob = api.user("bob").await;
    let me = api.by(&bob, "GET", "/user/me", Value::Null).await.ok(200);
    assert_eq!((&me.body["administrator"], &me.body["permissions"]), (&json!(false), &json!([])));
    assert_eq!(me.body.get("valid_until"), None);
    let end = "2999-01-01T00:00:00Z";
    let grant = json!({"subject": "user:bob", "permissions": ["core.user.read"], "scope": "global", "expires_at": end});
    api.admin("POST", "/grants", grant).await.ok(201);
    let me = api.by(&bob, "GET", "/user/me", Value::Null).await.ok(200);
    assert_eq!((&me.body["permissions"], &me.body["valid_until"]), (&json!(["core.user.read"]), &json!(end)));
}

#[tokio::test]
async fn session_ends_at_sign_out() {
    let api = Api::new().await;
    let sign_in =
        || api.call("POST", "/session").json(&json!({"username": "ada", "password": PASSWORD})).send();
    let second = sign_in().await.ok(201);
    let secret = second.body["secret"].as_str().unwrap();
    let listed = api.by(secret, "GET", "/user/me/sessions", Value::Null).await.ok(200);
    assert_eq!(listed.body["items"].as_array().unwrap().len(), 2);
    let current: Vec<&Value> =
        listed.body["items"].as_array().unwrap().iter().filter(|s| s["current"] == true).collect();
    assert_eq!(current[0]["id"], second.body["session"]);
    api.by(secret, "DELETE", "/session", Value::Null).await.ok(204);
    let reply = api.by(secret, "GET", "/user/me", Value::Null).await.refused(401, "invalid_token");
    assert!(reply.header("www-authenticate").contains("invalid_token"));
    api.admin("GET", "/user/me", Value::Null).await.ok(200);

    let third = sign_in().await.ok(201);
    let path = format!("/user/me/sessions/{}", third.body["session"].as_str().unwrap());
    api.admin("DELETE", &path, Value::Null).await.ok(204);
    api.by(third.body["secret"].as_str().unwrap(), "GET", "/user/me", Value::Null)
        .await
        .refused(401, "invalid_token");
    api.admin("DELETE", "/user/me/sessions", Value::Null).await.ok(204);
    api.admin("GET", "/user/me", Value::Null).await.refused(401, "invalid_token");
}

#[tokio::test]
async fn wrong_password_and_unknown_name_are_refused_alike() {
    let api = Api::new().await;
    let head = api.head();
    let attempt = |name: &str| {
        api.call("POST", "/session").json(&json!({"username": name, "password": "wrong wrong"})).send()
    };
    let known = attempt("ada").await.refused(401, "sign_in_refused");
    let unknown = attempt("ghost").await.refused(401, "sign_in_refused");
    assert_eq!(known.text, unknown.text);
    let mut last = known;
    for _ in 0..12 {
        last = attempt("ada").await;
    }
    assert!(!last.refused(429, "too_many_attempts").header("retry-after").is_empty());
    api.unchanged_since(head);
}

#[tokio::test]
async fn password_change_ends_other_sessions() {
    let api = Api::with_config(crate::safe_defaults::default_config()).await;
    let sign_in = |password: &str| {
        api.call("POST", "/session").json(&json!({"username": "ada", "password": password})).send()
    };
    let other = sign_in(PASSWORD).await.ok(201);
    let change = |current: &str, new: &str| json!({"current": current, "new": new});
    let head = api.head();
    let wrong = api.admin("PUT", "/user/me/password", change("wrong wrong", "another good one")).await;
    assert_eq!(wrong.refused(403, "wrong_secret").body["field"], "current");
    api.unchanged_since(head);
    let call = api.call("PUT", "/user/me/password").by(&api.admin).header("prefer", "return=representation");
    let changed = call.json(&change(PASSWORD, "another good one")).send().await.ok(200);
    let renewed = changed.body["secret"].as_str().unwrap();
    let listed = api.by(renewed, "GET", "/user/me/sessions", Value::Null).await.ok(200);
    assert_eq!(listed.ids("items"), [changed.body["session"].as_str().unwrap()]);
    // Neither the other session nor the old secret of this session is valid any more.
    for ended in [other.body["secret"].as_str().unwrap(), &api.admin] {
        api.by(ended, "GET", "/user/me", Value::Null).await.refused(401, "invalid_token");
    }
    sign_in(PASSWORD).await.refused(401, "sign_in_refused");
    sign_in("another good one").await.ok(201);
    // A client that does not request the new secret gets an empty response, and has to sign in again.
    let plain =
        api.by(renewed, "PUT", "/user/me/password", change("another good one", "a third good one")).await;
    assert_eq!(plain.ok(204).text, "");
    api.by(renewed, "GET", "/user/me", Value::Null).await.refused(401, "invalid_token");
}

#[tokio::test]
async fn token_is_shown_once_has_its_permissions_and_is_revocable() {
    let api = Api::new().await;
    let body = json!({"name": "backup job", "permissions": ["core.user.read"]});
    let issued = api.admin("POST", "/user/me/tokens", body).await.ok(201);
    let secret = issued.body["secret"].as_str().unwrap();
    assert!(secret.starts_with("cht_"));
    api.by(secret, "GET", "/users", Value::Null).await.ok(200);
    let reply =
        api.by(secret, "POST", "/groups", json!({"slug": "ops"})).await.refused(403, "token_too_narrow");
    assert_eq!(reply.body["missing"], json!(["core.group.create"]));
    let me = api.by(secret, "GET", "/user/me", Value::Null).await.ok(200);
    assert_eq!(
        (&me.body["permissions"], &me.body["token_permissions"], &me.body["administrator"]),
        (&json!(["core.user.read"]), &json!(["core.user.read"]), &json!(false))
    );
    let listed = api.admin("GET", "/user/me/tokens", Value::Null).await.ok(200);
    assert_eq!(listed.texts("items", "name"), ["backup job"]);
    assert!(!listed.text.contains(secret));
    let path = format!("/user/me/tokens/{}", issued.body["token"]["id"].as_str().unwrap());
    let bob = api.user("bob").await;
    api.by(&bob, "DELETE", &path, Value::Null).await.refused(404, "not_found");
    api.admin("DELETE", &path, Value::Null).await.ok(204);
    api.by(secret, "GET", "/users", Value::Null).await.refused(401, "invalid_token");
}

#[tokio::test]
async fn explanation_says_when_the_token_causes_a_denial() {
    let api = Api::new().await;
    let limited = api.token(api.id_of("ada"), Some(&["core.user.read"])).await;
    let why = |key: &str| json!({"permission": key});
    let explanation = api.by(&limited, "POST", "/explain", why("core.group.create")).await.ok(200);
    assert_eq!(
        (
            &explanation.body["decision"]["allowed"],
            &explanation.body["decision"]["reason_code"],
            &explanation.body["token_allows"]
        ),
        (&json!(false), &json!("token_too_narrow"), &json!(false))
    );
    let without = &explanation.body["decision_without_token"];
    assert_eq!((&without["allowed"], &without["reason_code"]), (&json!(true), &json!("administrator")));
    assert_eq!(
        explanation.ids("grants").len(),
        1,
        "the grants that decide without the token: {}",
        explanation.text
    );
    let summary = "not set: your token does not allow `core.group.create`; without the limits of the token: \
                   allowed: a wildcard in a platform-wide role matches `core.group.create` (1 grant)";
    assert_eq!(explanation.body["summary"], summary);
    let explanation = api.by(&limited, "POST", "/explain", why("core.user.read")).await.ok(200);
    assert_eq!(
        (&explanation.body["token_allows"], explanation.body.get("decision_without_token")),
        (&json!(true), None)
    );
    let explanation = api.admin("POST", "/explain", why("core.user.read")).await.ok(200);
    assert!(
        explanation.body.get("token_allows").is_none() && !explanation.text.contains("token"),
        "{}",
        explanation.text
    );
}

#[tokio::test]
async fn service_token_needs_permissions_of_the_service() {
    let api = Api::new().await;
    api.admin("POST", "/users", json!({"username": "robot", "kind": "service"})).await.ok(201);
    api.grant("user:robot", &["core.group.read"], "global").await;
    api.user("desk").await;
    api.grant("user:desk", &["core.user.edit"], "global").await;
    let desk = api.sign_in("desk").await;
    let new =
        json!({"name": "nightly", "permissions": ["core.group.*"], "expires_at": "2999-01-01T00:00:00Z"});
    let head = api.head();
    let refused = api.by(&desk, "POST", "/users/robot/tokens", new.clone()).await.refused(403, "not_held");
    assert_eq!(refused.body["missing"], json!(["core.group.read"]));
    api.unchanged_since(head);
    let issued = api.admin("POST", "/users/robot/tokens", new).await.ok(201);
    let secret = issued.body["secret"].as_str().unwrap();
    assert_eq!(
        api.by(secret, "GET", "/user/me", Value::Null).await.ok(200).body["user"]["username"],
        "robot"
    );
    api.by(secret, "GET", "/groups", Value::Null).await.ok(200);
    let listed = api.by(&desk, "GET", "/users/robot/tokens", Value::Null).await.ok(200);
    assert_eq!(listed.texts("items", "name"), ["nightly"]);
    assert!(!listed.text.contains(secret));
    let path = format!("/users/robot/tokens/{}", issued.body["token"]["id"].as_str().unwrap());
    assert_eq!(issued.header("location").rsplit('/').next(), path.rsplit('/').next());
    api.by(&desk, "DELETE", &path.replace("robot", "ada"), Value::Null).await.refused(404, "not_found");
    api.by(&desk, "DELETE", &path, Value::Null).await.ok(204);
    api.by(secret, "GET", "/groups", Value::Null).await.refused(401, "invalid_token");
    // A service has no password and can't sign in.
    let reset = api.admin("POST", "/users/robot/credential-reset", json!({"password": PASSWORD})).await;
    reset.refused(422, "invalid_credential");
    let sign_in = json!({"username": "robot", "password": PASSWORD});
    api.call("POST", "/session").json(&sign_in).send().await.refused(401, "sign_in_refused");
}

#[tokio::test]
async fn token_with_limited_permissions_can_not_change_credentials() {
    let api = Api::new().await;
    let limited = api.token(api.id_of("ada"), Some(&["core.user.*", "core.group.*"])).await;
    let other = api.admin("POST", "/user/me/tokens", json!({"name": "other"})).await.ok(201);
    let token = format!("/user/me/tokens/{}", other.body["token"]["id"].as_str().unwrap());
    let sessions = api.admin("GET", "/user/me/sessions", Value::Null).await.ok(200);
    let session = format!("/user/me/sessions/{}", sessions.ids("items")[0]);
    let head = api.head();
    for (method, path, body) in [
        ("PUT", "/user/me/password", json!({"current": PASSWORD, "new": "another good one"})),
        ("DELETE", "/user/me/sessions", Value::Null),
        ("DELETE", session.as_str(), Value::Null),
        ("DELETE", token.as_str(), Value::Null),
        ("POST", "/users/ada/credential-reset", json!({"password": "another good one"})),
    ] {
        let reply = api.by(&limited, method, path, body).await.refused(403, "token_too_narrow");
        assert!(!reply.body["missing"].as_array().unwrap().is_empty(), "{method} {path}");
    }
    api.unchanged_since(head);
    api.admin("GET", "/user/me", Value::Null).await.ok(200);
}

#[tokio::test]
async fn credentials_of_suspended_user_are_refused_at_once() {
    let api = Api::with_config(crate::safe_defaults::default_config()).await;
    let bob = api.user("bob").await;
    api.by(&bob, "GET", "/user/me", Value::Null).await.ok(200);
    api.admin("POST", "/users/bob/suspend", Value::Null).await.ok(200);
    api.by(&bob, "GET", "/user/me", Value::Null).await.refused(401, "invalid_token");
    api.admin("POST", "/users/bob/reactivate", Value::Null).await.ok(200);
    api.by(&bob, "GET", "/user/me", Value::Null).await.ok(200);
}

#[tokio::test]
async fn token_can_renew_itself_but_not_issue_tokens() {
    let api = Api::with_config(crate::safe_defaults::default_config()).await;
    api.admin("POST", "/users", json!({"username": "robot", "kind": "service"})).await.ok(201);
    let unlimited = api.token(api.id_of("ada"), None).await;
    let permissions = json!(["core.user.*"]);
    let new = json!({"name": "ci", "permissions": permissions, "expires_at": "2999-01-01T00:00:00Z"});
    let issued = api.admin("POST", "/user/me/tokens", new).await.ok(201).body;
    let limited = issued["secret"].as_str().unwrap();
    let head = api.head();
    for secret in [unlimited.as_str(), limited] {
        for path in ["/user/me/tokens", "/users/robot/tokens", "/users/ada/tokens"] {
            let body = json!({"name": "ever", "permissions": ["core.user.read"]});
            api.by(secret, "POST", path, body).await.refused(403, "session_required");
        }
    }
    api.unchanged_since(head);
    api.admin("POST", "/user/me/tokens/renew", Value::Null).await.refused(409, "invalid_state");

    let renewed = api.by(limited, "POST", "/user/me/tokens/renew", Value::Null).await.ok(200).body;
    assert_eq!(renewed["token"], issued["token"], "the same permissions and expiry");
    api.by(limited, "GET", "/users", Value::Null).await.refused(401, "invalid_token");
    let new = renewed["secret"].as_str().unwrap();
    api.by(new, "GET", "/users", Value::Null).await.ok(200);
    api.by(new, "GET", "/groups", Value::Null).await.refused(403, "token_too_narrow");
}
