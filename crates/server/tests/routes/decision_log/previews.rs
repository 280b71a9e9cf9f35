//! What a preview says of recorded requests, and to whom.

use super::site::{DAY, READ, RESTART, Site, revocation};
use serde_json::{Value, json};

fn numbers(refused: &Value) -> [&Value; 3] {
    ["requests", "users", "questions"].map(|member| &refused[member])
}

#[tokio::test]
async fn owner_gets_the_numbers_of_last_week_and_an_auditor_the_list() {
    let site = Site::new().await;
    let owner = site.api.user("olga").await;
    site.api.grant("user:olga", &[READ, RESTART, "core.grant.manage", "core.grant.read"], "server:s1").await;
    site.api.user("bob").await;
    site.create("/groups", json!({"slug": "ops"})).await;
    site.api.admin("PUT", "/groups/ops/members/bob", Value::Null).await.ok(204);
    let grant = site.api.grant("group:ops", &[RESTART], "server:s1").await;
    for _ in 0..3 {
        site.check("bob", RESTART, "server:s1").await;
        site.pass(3 * DAY).await;
    }

    let for_auditor = site.refused(&site.api.admin, &revocation(&grant)).await;
    assert_eq!(numbers(&for_auditor), [2, 1, 1]);
    assert_eq!(for_auditor["items"][0]["user"]["username"], "bob");
    let for_owner = site.refused(&owner, &revocation(&grant)).await;
    assert_eq!(numbers(&for_owner), [2, 1, 1]);
    assert!(for_owner.get("items").is_none());

    // The numbers of a deny to any group would tell whether bob is in it.
    let deny =
        json!({"subject": "group:ops", "permissions": [RESTART], "scope": "server:s1", "effect": "deny"});
    let of_deny =
        site.refused(&owner, &json!({"method": "POST", "path": "/api/v1/grants", "body": deny})).await;
    assert_eq!(numbers(&of_deny), [0, 0, 0]);
    assert_eq!(of_deny["only_own"], true);
}

#[tokio::test]
async fn application_that_may_no_longer_ask_has_its_requests_refused() {
    let site = Site::new().await;
    let application = site.api.user("shop").await;
    let grant = site.api.grant("user:shop", &["core.decision.read"], "global").await;
    site.pass(2 * DAY).await;
    site.api.by(&application, "POST", "/check", json!({"user": "ada", "permission": READ})).await.ok(200);

    assert_eq!(numbers(&site.refused(&site.api.admin, &revocation(&grant)).await), [1, 1, 1]);
    assert!(site.all("/findings?days=1&kind=unused_grant").await.is_empty());
}
