//! Each kind of finding with its fix, and what is not called unused.

use super::site::{DAY, MANAGE, READ, RESTART, Site, revocation};
use serde_json::{Value, json};

async fn found(site: &Site, kind: &str) -> Vec<Value> {
    site.all(&format!("/findings?limit=1&approvers=leads&kind={kind}")).await
}

async fn found_grants(site: &Site, kind: &str) -> Vec<String> {
    found(site, kind)
        .await
        .iter()
        .map(|finding| finding["grant"]["id"].as_str().unwrap().to_owned())
        .collect()
}

/// Adds bob, the group `leads` and the role `keeper`, and returns bob's token.
async fn prepare(site: &Site) -> String {
    site.create("/groups", json!({"slug": "leads"})).await;
    site.api.admin("PUT", "/groups/leads/members/ada", Value::Null).await.ok(204);
    site.create("/roles", json!({"slug": "keeper", "scope": "both", "permissions": [READ, RESTART, MANAGE]}))
        .await;
    site.api.user("bob").await
}

fn keeper_on(scope: &str) -> Value {
    json!({"subject": "user:bob", "role": "keeper", "scope": scope})
}

fn self_service_on(scope: &str) -> Value {
    let mut eligibility = keeper_on(scope);
    eligibility["rules"] = json!({"approvals": 0});
    eligibility
}

#[tokio::test]
async fn grant_is_unused_only_after_whole_days_and_lists_count_as_use() {
    let site = Site::new().await;
    prepare(&site).await;
    let idle = site.api.grant("user:bob", &[RESTART], "server:s2").await;
    site.api.grant("user:bob", &[READ], "server:s2").await;
    site.api.grant("user:bob", &[RESTART], "folder:eu").await;
    let replaced = site.api.grant("user:bob", &[RESTART], "server:s1").await;
    site.check("bob", RESTART, "server:s2").await;
    site.pass(29 * DAY).await;
    assert_eq!(site.get("/findings").await["counts"].as_array().unwrap().len(), 5);
    assert!(found(&site, "unused_grant").await.is_empty());
    site.check("bob", RESTART, "server:s1").await;
    site.apply(&revocation(replaced)).await;
    site.api
        .admin("POST", "/filter", json!({"user": "bob", "permission": READ, "type": "server"}))
        .await
        .ok(200);
    site.api.grant("user:bob", &[MANAGE], "server:s2").await;
    site.pass(2 * DAY).await;

    assert_eq!(found_grants(&site, "unused_grant").await, [idle]);
}

#[tokio::test]
async fn what_charter_or_followers_may_have_checked_is_not_known() {
    for named in [None, Some(vec![MANAGE.parse().unwrap()])] {
        let site = Site::with(|config| config.decision_log.follower_permissions.clone_from(&named)).await;
        let bob = prepare(&site).await;
        let restart = site.api.grant("user:bob", &[RESTART], "server:s1").await;
        site.api.grant("user:bob", &[READ], "server:s1").await;
        site.api.grant("user:bob", &[MANAGE], "server:s1").await;
        site.pass(31 * DAY).await;
        assert_eq!(found(&site, "unused_grant").await.len(), if named.is_some() { 2 } else { 3 });

        site.api.by(&bob, "GET", "/objects/server/s1", Value::Null).await.ok(200);
        assert_eq!(found_grants(&site, "unused_grant").await, [restart]);

        site.get("/log").await;
        assert_eq!(found(&site, "unused_grant").await.len(), usize::from(named.is_some()));
        assert_eq!(site.get("/findings").await["followers"]["log_readers"][0]["username"], "ada");
    }
}

#[tokio::test]
async fn role_loses_its_unused_part_and_a_rare_one_becomes_an_eligibility() {
    let site = Site::new().await;
    prepare(&site).await;
    let rare = site.create("/grants", keeper_on("server:s1")).await;
    site.create("/grants", keeper_on("server:s2")).await;
    for _ in 0..5 {
        site.pass(7 * DAY).await;
        site.check("bob", READ, "server:s2").await;
    }
    site.check("bob", RESTART, "server:s1").await;

    let [of_role] = found(&site, "unused_permissions").await.try_into().unwrap();
    assert_eq!(of_role["permissions"], json!([MANAGE]));
    site.fix(&of_role).await;
    assert_eq!(site.get("/roles/keeper").await["permissions"], json!([READ, RESTART]));

    let without_approvers = &site.get(&format!("/findings?id=rarely_used:{rare}")).await["items"][0];
    assert_eq!(json!([without_approvers["needs_approvers"], without_approvers["fix"]]), json!([true, []]));
    let [of_grant] = found(&site, "rarely_used").await.try_into().unwrap();
    assert_eq!(of_grant["days_used"], 1);
    site.fix(&of_grant).await;
    assert!(!site.check("bob", RESTART, "server:s1").await);
    assert_eq!(site.get("/eligibilities?user=bob").await["items"][0]["rules"]["approvals"], 1);
}

#[tokio::test]
async fn wildcards_self_service_and_suspended_users_are_found_without_recording() {
    let site = Site::with(|config| config.decision_log.days = 0).await;
    prepare(&site).await;
    site.create("/roles", json!({"slug": "games", "scope": "both", "permissions": ["minecraft.*"]})).await;
    site.create("/grants", json!({"subject": "user:bob", "role": "games", "scope": "folder:eu"})).await;
    site.create("/grants", json!({"subject": "user:bob", "role": "games", "scope": "global"})).await;
    site.apply(
        &json!({"method": "POST", "path": "/api/v1/eligibilities", "body": self_service_on("server:s1")}),
    )
    .await;
    site.api.user("carol").await;
    site.api.grant("user:carol", &[READ], "server:s1").await;
    site.api.admin("POST", "/users/carol/suspend", Value::Null).await.ok(200);

    let all = site.all("/findings?limit=1&approvers=leads").await;
    let kinds: Vec<_> = all.iter().map(|finding| &finding["kind"]).collect();
    assert_eq!(kinds, ["platform_wildcard", "platform_wildcard", "self_service", "suspended_user"]);
    for finding in &all[1..] {
        site.fix(finding).await;
    }
    let [of_administrator] = site.all("/findings?limit=9").await.try_into().unwrap();
    assert_eq!(of_administrator["fix"], json!([]));
}

#[tokio::test]
async fn deny_is_without_effect_only_if_it_stops_nothing() {
    let site = Site::new().await;
    prepare(&site).await;
    let deny =
        |key, scope| json!({"subject": "user:bob", "permissions": [key], "scope": scope, "effect": "deny"});
    site.api.grant("user:bob", &[RESTART], "global").await;
    let doubled = site.create("/grants", deny(RESTART, "server:s1")).await;
    site.create("/grants", deny(RESTART, "folder:eu")).await;
    let idle = site.create("/grants", deny(MANAGE, "server:s2")).await;
    assert_eq!(found_grants(&site, "deny_without_effect").await, [doubled.clone(), idle]);

    site.apply(
        &json!({"method": "POST", "path": "/api/v1/eligibilities", "body": self_service_on("server:s2")}),
    )
    .await;
    assert_eq!(found_grants(&site, "deny_without_effect").await, [doubled]);
    site.api.admin("POST", "/users/bob/suspend", Value::Null).await.ok(200);
    assert!(found(&site, "deny_without_effect").await.is_empty());
}

#[tokio::test]
async fn review_shows_the_last_use_of_grants_and_memberships() {
    let site = Site::new().await;
    prepare(&site).await;
    site.api.user("carol").await;
    site.create("/groups", json!({"slug": "ops"})).await;
    for user in ["bob", "carol"] {
        site.api.admin("PUT", &format!("/groups/ops/members/{user}"), Value::Null).await.ok(204);
    }
    site.api.grant("group:ops", &[RESTART], "server:s1").await;
    let now = site.api.control.now();
    site.check("bob", RESTART, "server:s1").await;
    let review = json!({"name": "Autumn", "scope": "folder:eu", "due_at": now.plus_seconds(9 * DAY)});
    let items = format!("/access-reviews/{}/items?limit=9", site.create("/access-reviews", review).await);
    let uses =
        async || json!(site.all(&items).await.iter().map(|item| &item["last_use"]).collect::<Vec<_>>());

    let used = json!({"state": "used", "at": now});
    assert_eq!(uses().await, json!([used, used, {"state": "not_known", "cause": "not_recorded"}]));
    site.pass(2 * DAY).await;
    assert_eq!(uses().await, json!([used, used, {"state": "unused", "since": now}]));
}

#[tokio::test]
async fn of_two_equal_denies_only_the_shorter_is_without_effect() {
    let site = Site::new().await;
    prepare(&site).await;
    site.api.grant("user:bob", &[RESTART], "global").await;
    let mut deny =
        json!({"subject": "user:bob", "permissions": [RESTART], "scope": "server:s1", "effect": "deny"});
    site.create("/grants", deny.clone()).await;
    deny["expires_at"] = json!(site.api.control.now().plus_seconds(DAY));
    let shorter = site.create("/grants", deny).await;

    assert_eq!(found_grants(&site, "deny_without_effect").await, [shorter]);
}
