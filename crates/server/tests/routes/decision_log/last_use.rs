//! What a review shows as the last use of some access, and what is no use.

use super::site::{DAY, RESTART, Site};
use serde_json::{Value, json};

/// Returns the state of use of each item of a new review, two days later.
async fn uses(site: &Site) -> Vec<Value> {
    site.pass(2 * DAY).await;
    let due_at = site.api.control.now().plus_seconds(9 * DAY);
    let review = site
        .create("/access-reviews", json!({"name": "Autumn", "scope": "folder:eu", "due_at": due_at}))
        .await;
    let items = site.all(&format!("/access-reviews/{review}/items?limit=9")).await;
    items.iter().map(|item| item["last_use"]["state"].clone()).collect()
}

async fn list(site: &Site, within: Option<&str>) {
    let question = json!({"user": "bob", "permission": RESTART, "type": "server", "within": within});
    site.api.admin("POST", "/filter", question).await.ok(200);
}

#[tokio::test]
async fn check_or_list_before_a_grant_began_is_no_use_of_it() {
    let site = Site::new().await;
    site.api.user("bob").await;
    assert!(!site.check("bob", RESTART, "server:s1").await);
    site.api.grant("user:bob", &[RESTART], "global").await;
    assert!(site.check("bob", RESTART, "server:s1").await);
    list(&site, None).await;
    site.pass(120).await;
    site.api.grant("user:bob", &[RESTART], "server:s1").await;

    assert_eq!(uses(&site).await, ["unused"]);
    list(&site, None).await;
    assert_eq!(uses(&site).await, ["used"]);
}

#[tokio::test]
async fn refusal_by_a_deny_of_a_group_is_no_use_of_the_membership() {
    let site = Site::new().await;
    site.api.user("bob").await;
    site.create("/groups", json!({"slug": "interns"})).await;
    site.api.admin("PUT", "/groups/interns/members/bob", Value::Null).await.ok(204);
    let deny =
        json!({"subject": "group:interns", "permissions": [RESTART], "scope": "folder:eu", "effect": "deny"});
    site.create("/grants", deny).await;
    assert!(!site.check("bob", RESTART, "server:s1").await);

    assert_eq!(uses(&site).await, ["used", "unused"]);
}

#[tokio::test]
async fn list_of_one_folder_uses_only_the_grants_that_reach_it() {
    let site = Site::new().await;
    site.api.user("bob").await;
    site.api.grant("user:bob", &[RESTART], "server:s1").await;
    let folder = json!({"object": {"type": "folder", "external_id": "empty"}});
    site.api.admin("POST", "/changes", json!({"changes": [folder]})).await.ok(200);

    list(&site, Some("folder:empty")).await;
    assert_eq!(uses(&site).await, ["unused"]);
    list(&site, Some("folder:eu")).await;
    assert_eq!(uses(&site).await, ["used"]);
}

#[tokio::test]
async fn question_about_oneself_in_the_dashboard_is_no_use() {
    let site = Site::new().await;
    site.api.user_without_token("bob").await;
    site.api.grant("user:bob", &[RESTART], "server:s1").await;
    let session = site.api.sign_in("bob").await;
    let from_page = site.api.call("POST", "/check").by(&session).header("x-charter-request", "dashboard");
    from_page.json(&json!({"permission": RESTART, "object": "server:s1"})).send().await.ok(200);

    assert_eq!(uses(&site).await, ["unused"]);
}
