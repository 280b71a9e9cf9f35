//! What the API says about keepers, and the handover.

use crate::support::Api;
use serde_json::{Value, json};

const READ: &str = "minecraft.server.read";

/// Returns the session of helen, who creates and edits users.
async fn help_desk(api: &Api) -> String {
    api.user_without_token("helen").await;
    api.grant("user:helen", &["core.user.create", "core.user.edit", "core.user.read"], "global").await;
    api.sign_in("helen").await
}

async fn keepers_of(api: &Api, user: &str) -> Value {
    let account = api.admin("GET", &format!("/users/{user}"), Value::Null).await.ok(200).body;
    account["keepers"]
        .as_array()
        .unwrap()
        .iter()
        .map(|it| json!([it["user"]["username"], it["trusted"]]))
        .collect()
}

async fn warnings_of_preview(api: &Api, path: &str, body: Value) -> Value {
    let change = json!({"method": "POST", "path": format!("/api/v1{path}"), "body": body});
    api.admin("POST", "/commands/preview", change).await.ok(200).body["warnings"].clone()
}

#[tokio::test]
async fn handover_leaves_only_the_ways_in_that_it_states() {
    let api = Api::populated().await;
    let helen = help_desk(&api).await;
    api.by(&helen, "POST", "/users", json!({"username": "carol", "email": "helen@example.org"}))
        .await
        .ok(201);
    assert_eq!(keepers_of(&api, "carol").await, json!([["helen", false]]));
    let ordinary = json!({"subject": "user:carol", "permissions": [READ], "scope": "global"});
    let warnings = warnings_of_preview(&api, "/grants", ordinary).await;
    assert_eq!(
        warnings,
        json!(["helen opened the account of carol, and may be able to use this access too"])
    );
    let promotion = json!({"subject": "user:carol", "role": "administrator", "scope": "global"});
    api.admin("POST", "/grants", promotion.clone()).await.refused(409, "identity_not_confirmed");

    let ways = json!({"identity": {"issuer": "https://id.example.org", "subject": "carol"}});
    api.by(&helen, "POST", "/users/carol/handover", ways.clone()).await.refused(403, "not_trusted");
    api.admin("POST", "/users/carol/handover", json!({})).await.refused(422, "invalid_credential");
    let carol = api.admin("POST", "/users/carol/handover", ways.clone()).await.ok(200).body;

    assert_eq!([&carol["email"], &carol["identity"]], [&Value::Null, &ways["identity"]]);
    assert_eq!(keepers_of(&api, "carol").await, json!([["ada", true]]));
    api.admin("POST", "/grants", promotion).await.ok(201);
}

#[tokio::test]
async fn grant_to_a_service_warns_of_an_untrusted_holder_and_ends_no_token() {
    let api = Api::populated().await;
    let helen = help_desk(&api).await;
    api.admin("POST", "/users", json!({"username": "robot", "kind": "service"})).await.ok(201);
    let issued = api.by(&helen, "POST", "/users/robot/tokens", json!({"name": "ci"})).await.ok(201).body;
    let token = issued["secret"].as_str().unwrap();

    let grant = json!({"subject": "user:robot", "permissions": [READ], "scope": "global"});
    let granted = api.admin("POST", "/grants", grant).await.ok(201);

    assert!(granted.body["warnings"][0].as_str().unwrap().starts_with("helen opened"), "{}", granted.text);
    api.by(token, "GET", "/user/me", Value::Null).await.ok(200);
    let handed_over = api.admin("POST", "/users/robot/handover", json!({})).await.ok(200);
    assert_eq!(handed_over.header("credentials-ended"), "1");
    api.by(token, "GET", "/user/me", Value::Null).await.refused(401, "invalid_token");
}

#[tokio::test]
async fn suspension_of_a_trusted_user_names_the_privileged_accounts_that_they_keep() {
    let api = Api::populated().await;
    let helen = help_desk(&api).await;
    api.grant("user:helen", &["core.user.vouch"], "global").await;
    for name in ["bea", "carol"] {
        api.by(&helen, "POST", "/users", json!({"username": name})).await.ok(201);
    }
    api.grant("user:carol", &["core.role.edit"], "global").await;

    let warnings = warnings_of_preview(&api, "/users/helen/suspend", Value::Null).await;

    assert_eq!(
        warnings,
        json!([
            "helen may be able to use these privileged accounts until they are accepted or handed over: carol"
        ])
    );
    let kept =
        api.admin("GET", "/users/helen/belongings", Value::Null).await.ok(200).body["kept_accounts"].clone();
    assert_eq!(
        json!([kept["count"], kept["privileged_count"], kept["items"][0]["user"]["username"]]),
        json!([2, 1, "carol"])
    );
}
