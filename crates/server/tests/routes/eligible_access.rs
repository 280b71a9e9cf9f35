//! Eligibilities and later gains in the views of who has access.

use crate::{escalations::make_eligible, support::Api};
use serde_json::{Value, json};

const RESTART: &str = "minecraft.server.restart";
const LATER: &str = "2100-01-01T00:00:00Z";

async fn with_eligibility() -> Api {
    let api = Api::populated().await;
    for name in ["nina", "lea"] {
        api.user_without_token(name).await;
    }
    make_eligible(&api, "fixer", ["nina", "lea"], json!({})).await;
    api
}

async fn preview(api: &Api, method: &str, path: &str, body: Value) -> Value {
    let change = json!({"method": method, "path": format!("/api/v1{path}"), "body": body});
    api.admin("POST", "/commands/preview", change).await.ok(200).body
}

async fn eligible_for_restart(api: &Api, object: &str) -> Vec<String> {
    let found = api.admin("POST", "/who-can", json!({"permission": RESTART, "object": object})).await.ok(200);
    let items = found.body["eligibilities"]["items"].as_array().cloned().unwrap_or_default();
    items.iter().map(|item| item["role"].as_str().unwrap().to_owned()).collect()
}

#[tokio::test]
async fn eligibility_is_listed_where_its_grant_would_reach() {
    let api = with_eligibility().await;
    for role in ["administrator", "fixer"] {
        api.admin(
            "POST",
            "/eligibilities",
            json!({"subject": "user:lea", "role": role, "scope": "global", "rules": {"approvals": 0}}),
        )
        .await
        .ok(200);
    }
    assert_eq!(eligible_for_restart(&api, "server:s1").await, ["fixer", "administrator", "fixer"]);
    assert_eq!(eligible_for_restart(&api, "server:s2").await, ["administrator", "fixer"]);
    api.admin("POST", "/objects/server/s1/inheritance", json!({"inherits": false})).await.ok(200);
    assert_eq!(eligible_for_restart(&api, "server:s1").await, ["administrator"]);
}

#[tokio::test]
async fn eligibility_that_the_caller_may_not_see_is_counted() {
    let api = with_eligibility().await;
    let reader = api.user("reader").await;
    api.grant("user:reader", &["core.grant.read", "minecraft.server.read"], "server:s1").await;
    let access = api.by(&reader, "GET", "/objects/server/s1/access", Value::Null).await.ok(200);
    assert_eq!(access.body["eligibilities"], json!({"hidden": 1, "more": 0, "items": []}));
    let of_nina = async |secret: &str| {
        api.by(secret, "GET", "/eligibilities?user=nina", Value::Null).await.ok(200).texts("items", "role")
    };
    assert!(of_nina(&reader).await.is_empty());
    assert_eq!(of_nina(&api.admin).await, ["fixer"]);
    assert_eq!(of_nina(&api.token(api.id_of("nina"), None).await).await, ["fixer"]);
}

#[tokio::test]
async fn preview_names_who_comes_to_be_eligible() {
    let api = with_eligibility().await;
    api.admin(
        "POST",
        "/eligibilities",
        json!({"subject": "group:fixer", "role": "viewer", "scope": "global", "rules": {"approvals": 0}}),
    )
    .await
    .ok(200);
    let summary = |previewed: Value| {
        let item = &previewed["eligibilities"]["items"][0];
        json!([item["change"], item["member"]["username"], item["eligibility"]["role"]])
    };
    let joined = preview(&api, "PUT", "/groups/fixer/members/nina", Value::Null).await;
    assert_eq!(summary(joined), json!(["gained", "nina", "viewer"]));
    let left = preview(&api, "DELETE", "/groups/fixer/members/lea", Value::Null).await;
    assert_eq!(summary(left), json!(["lost", "lea", "viewer"]));
    let moved = preview(&api, "POST", "/objects/server/s2/move", json!({"parent": "folder:eu"})).await;
    assert_eq!(summary(moved), json!(["gained", null, "fixer"]));
}

#[tokio::test]
async fn preview_lists_gains_that_begin_later() {
    let api = with_eligibility().await;
    let grant = |subject: &str, more: Value| {
        let mut grant = json!({"subject": subject, "permissions": [RESTART], "scope": "server:s2"});
        grant.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
        grant
    };
    let assert_only_later = |previewed: Value, user: &str| {
        assert_eq!(previewed["changes"], json!([]));
        let later = &previewed["later"]["items"][0];
        assert!(later["from"].as_str().unwrap().starts_with("2100-01-01T00:00:00"), "{previewed}");
        let changes = later["changes"].as_array().unwrap();
        let gains: Vec<_> =
            changes.iter().map(|it| json!([it["user"]["username"], it["permission"]])).collect();
        assert_eq!(gains, [json!([user, RESTART])]);
    };
    let begins_later = grant("group:fixer", json!({"not_before": LATER}));
    assert_only_later(preview(&api, "POST", "/grants", begins_later.clone()).await, "lea");
    api.admin("POST", "/grants", begins_later).await.ok(201);
    assert_only_later(preview(&api, "PUT", "/groups/fixer/members/nina", Value::Null).await, "nina");
    api.admin("POST", "/grants", grant("user:nina", json!({"effect": "deny", "expires_at": LATER})))
        .await
        .ok(201);
    assert_only_later(preview(&api, "POST", "/grants", grant("user:nina", json!({}))).await, "nina");
    assert_eq!(preview(&api, "POST", "/grants", grant("user:lea", json!({}))).await["later"], Value::Null);

    // No event of this command names a grant or a group.
    api.admin("POST", "/users/lea/suspend", Value::Null).await.ok(200);
    let reactivated = preview(&api, "POST", "/users/lea/reactivate", Value::Null).await;
    assert_eq!(reactivated["later"]["items"][0]["changes"][0]["permission"], RESTART, "{reactivated}");
}

#[tokio::test]
async fn owner_changes_eligibilities_only_so_often() {
    let api = with_eligibility().await;
    let owner = api.user("owner").await;
    api.grant("user:owner", &["core.escalation.configure", RESTART, "minecraft.server.read"], "server:s2")
        .await;
    let give = |seconds: u32| {
        let rules = json!({"max_seconds": seconds, "approvals": 0});
        json!({"subject": "user:nina", "role": "fixer", "scope": "server:s2", "rules": rules})
    };
    let mut accepted = 0;
    let refusal = loop {
        let reply = api.by(&owner, "POST", "/eligibilities", give(accepted + 1)).await;
        if reply.status != 200 || accepted == 400 {
            break reply;
        }
        accepted += 1;
    };
    refusal.refused(429, "too_many_own_changes");
    assert!(accepted >= 20, "{accepted}");
    api.admin("POST", "/eligibilities", give(999)).await.ok(200);
}
