//! Members and schemas with an old and a new name.

use crate::support::Api;
use serde_json::{Value, json};

#[tokio::test]
async fn response_has_renamed_members_under_both_names() {
    let api = Api::populated().await;
    let limited = api.token(api.id_of("ada"), Some(&["core.user.read", "core.decision.read"])).await;
    let check = json!({"permission": "core.group.create"});
    let from = format!("/history/diff?from={}", api.head());
    api.user_without_token("bob").await;
    api.grant("user:bob", &["core.group.create"], "global").await;
    for (method, path, body, within, old, new) in [
        ("GET", "/grants", Value::Null, "/items/0", "live", "active"),
        ("GET", "/user/me", Value::Null, "", "mask", "token_permissions"),
        ("POST", "/check", check.clone(), "", "because", "reason_code"),
        ("POST", "/check/batch", json!({"checks": [check]}), "/results/0", "because", "reason_code"),
        ("POST", "/explain", check.clone(), "", "token_reaches", "token_allows"),
        ("POST", "/explain", check.clone(), "", "without_token", "decision_without_token"),
        ("POST", "/explain", check.clone(), "/decision_without_token", "because", "reason_code"),
        ("POST", "/who-can", check, "/users/0", "token_reaches", "token_allows"),
        ("POST", "/effective", json!({}), "/permissions/0", "because", "reason_code"),
    ] {
        let reply = api.by(&limited, method, path, body).await;
        // The token can't read grants.
        let reply =
            if reply.status == 403 { api.admin(method, path, Value::Null).await } else { reply }.ok(200);
        let found = reply.body.pointer(within).unwrap();
        assert!(!found[old].is_null(), "{path} {old}: {}", reply.text);
        assert_eq!(found[old], found[new], "{path} {old}: {}", reply.text);
    }
    let diff = api.admin("GET", &from, Value::Null).await.ok(200);
    let change = &diff.body["changes"][0];
    assert_eq!(
        (&change["place"], &change["scope"]),
        (&json!({"kind": "global"}), &json!({"kind": "global"}))
    );
}

#[tokio::test]
async fn request_accepts_either_name_but_not_two_values() {
    let api = Api::new().await;
    let keys = json!(["core.user.read"]);
    for body in [
        json!({"name": "x", "mask": keys}),
        json!({"name": "x", "permissions": keys}),
        json!({"name": "x", "mask": keys, "permissions": keys}),
    ] {
        let issued = api.admin("POST", "/user/me/tokens", body).await.ok(201);
        let token = &issued.body["token"];
        assert_eq!((&token["mask"], &token["permissions"]), (&keys, &keys), "{}", issued.text);
    }
    let head = api.head();
    let body = json!({"name": "x", "mask": keys, "permissions": ["core.*"]});
    let refused = api.admin("POST", "/user/me/tokens", body).await.refused(422, "invalid_value");
    assert_eq!(refused.body["field"], "permissions");
    let wrong = api.admin("POST", "/user/me/tokens", json!({"name": "x", "permissions": 7})).await;
    assert_eq!(wrong.refused(422, "invalid_type").body["field"], "permissions");
    api.unchanged_since(head);
}

#[test]
fn document_marks_old_names_as_deprecated() {
    let document: Value =
        serde_json::from_str(&charter_http::openapi(charter_server::FEATURES).to_json().unwrap()).unwrap();
    let schemas = &document["components"]["schemas"];
    for (old, new) in [("Me", "CurrentUser"), ("List_Grant", "GrantList"), ("ObjectRow", "Object")] {
        assert_eq!(schemas[old]["$ref"], format!("#/components/schemas/{new}"));
        assert_eq!(schemas[new]["type"], "object", "{new}");
    }
    for (schema, old, new) in [
        ("Grant", "live", "active"),
        ("Token", "mask", "permissions"),
        ("TokenRequest", "mask", "permissions"),
        ("Decision", "because", "reason_code"),
        ("ProjectionGeneration", "fault", "error"),
        ("DeviceTokenRequest", "handle", "device_handle"),
    ] {
        let properties = &schemas[schema]["properties"];
        assert_eq!(properties[old]["deprecated"], true, "{schema}.{old}");
        assert!(properties[new].is_object() && properties[new].get("deprecated").is_none(), "{schema}.{new}");
    }
}
