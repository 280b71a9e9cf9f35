//! What `who-can`, `explain` and `effective` answer with `details=true`.

use crate::{as_of::OffsetClock, escalations::make_eligible, support::Api};
use charter_control::Config;
use serde_json::{Value, json};
use std::{sync::Arc, time::Duration};

const READ: &str = "minecraft.server.read";
const RESTART: &str = "minecraft.server.restart";
const LATER: &str = "2100-01-01T00:00:00Z";

/// Returns an installation in which `bob` and `carol` are the group `crew`.
async fn with_crew(config: Config) -> Api {
    let api = Api::populated_with(config).await;
    api.admin("POST", "/groups", json!({"slug": "crew"})).await.ok(201);
    for name in ["bob", "carol"] {
        api.user_without_token(name).await;
        api.admin("PUT", &format!("/groups/crew/members/{name}"), Value::Null).await.ok(204);
    }
    api
}

/// Issues a grant of the restart.
async fn issue(api: &Api, subject: &str, scope: &str, mut terms: Value) {
    terms["subject"] = subject.into();
    terms["scope"] = scope.into();
    terms["permissions"] = json!([RESTART]);
    api.admin("POST", "/grants", terms).await.ok(201);
}

async fn who_can(api: &Api, secret: &str, object: &str) -> Value {
    let question = json!({"permission": RESTART, "object": object, "limit": 2});
    api.by(secret, "POST", "/who-can?details=true", question).await.ok(200).body
}

async fn explain(api: &Api, secret: &str, user: &str, object: &str) -> Value {
    let question = json!({"user": user, "permission": RESTART, "object": object});
    api.by(secret, "POST", "/explain?details=true", question).await.ok(200).body["details"].clone()
}

fn usernames(rows: &Value) -> Vec<&str> {
    rows.as_array().unwrap().iter().map(|row| row["user"]["username"].as_str().unwrap()).collect()
}

#[tokio::test]
async fn who_can_has_the_total_and_the_ends() {
    let api = with_crew(Config::default()).await;
    issue(&api, "group:crew", "server:s1", json!({"expires_at": "2099-01-01T00:00:00Z"})).await;
    issue(&api, "user:bob", "folder:eu", json!({"expires_at": LATER})).await;

    let found = who_can(&api, &api.admin, "server:s1").await;
    assert_eq!(usernames(&found["users"]), ["ada", "bob"]);
    assert_eq!(found["details"]["total"], 3);
    assert_eq!(found["users"][0]["until"], Value::Null);
    assert!(found["users"][1]["until"].as_str().unwrap().starts_with("2100-"), "{found}");

    issue(&api, "user:bob", "global", json!({})).await;
    assert_eq!(who_can(&api, &api.admin, "server:s1").await["users"][1]["until"], Value::Null);
}

#[tokio::test]
async fn who_can_names_the_denied_only_to_callers_who_could_find_them() {
    let api = with_crew(Config::default()).await;
    issue(&api, "group:crew", "folder:eu", json!({"effect": "deny"})).await;
    issue(&api, "user:bob", "server:s1", json!({})).await;
    assert_eq!(usernames(&who_can(&api, &api.admin, "server:s1").await["details"]["denied"]), ["carol"]);

    let reader = api.user("reader").await;
    for (key, scope) in [("core.decision.read", "server:s1"), ("core.grant.read", "folder:eu")] {
        api.grant("user:reader", &[key], scope).await;
        let found = who_can(&api, &reader, "server:s1").await;
        assert_eq!(found["details"]["denied_hidden"], 1);
        assert!(!found.to_string().contains("carol"), "{found}");
    }
    api.grant("user:reader", &["core.group.read"], "global").await;
    assert_eq!(usernames(&who_can(&api, &reader, "server:s1").await["details"]["denied"]), ["carol"]);
}

#[tokio::test]
async fn who_can_finds_who_has_it_only_inside_as_far_as_the_caller_may_see() {
    let api = with_crew(Config::default()).await;
    api.user_without_token("dora").await;
    let reader = api.user("reader").await;
    api.grant("user:reader", &["core.decision.read"], "folder:eu").await;
    issue(&api, "user:dora", "folder:eu", json!({"affects": "children_only"})).await;
    issue(&api, "group:crew", "server:s1", json!({})).await;
    issue(&api, "user:carol", "server:s1", json!({"effect": "deny"})).await;
    assert_eq!(usernames(&who_can(&api, &reader, "folder:eu").await["details"]["inside"]), ["dora", "bob"]);
    assert_eq!(who_can(&api, &reader, "server:s1").await["details"]["inside"], json!([]));

    api.admin("POST", "/objects/server/s1/inheritance", json!({"inherits": false})).await.ok(200);
    assert_eq!(usernames(&who_can(&api, &api.admin, "folder:eu").await["details"]["inside"]), ["bob"]);
    assert_eq!(who_can(&api, &reader, "folder:eu").await["details"]["inside"], json!([]));
}

#[tokio::test]
async fn explanation_lists_grants_that_have_not_begun_or_have_expired() {
    let clock = Arc::new(OffsetClock::default());
    let api = with_crew(Config::default().with(|config| config.engine.clock = clock.clone())).await;
    api.grant("user:bob", &[READ], "server:s1").await;
    issue(&api, "group:crew", "folder:eu", json!({"not_before": LATER})).await;
    for server in ["server:s1", "server:s2"] {
        issue(&api, "user:bob", server, json!({"expires_at": api.control.now().plus_seconds(300)})).await;
    }
    clock.advance(Duration::from_secs(301));
    api.control.housekeeping(false).await;
    assert_eq!(api.control.policy().next_grant_end(), None, "only the history knows the expired grants");

    let details = explain(&api, &api.admin, "bob", "server:s1").await;
    let [later, expired] = details["inactive_grants"].as_array().unwrap().as_slice() else {
        panic!("{details}")
    };
    assert_eq!(json!([later["expired"], later["subject"]["group"]["slug"]]), json!([false, "crew"]));
    assert_eq!(json!([expired["expired"], expired["scope"]["object"]["name"]]), json!([true, "One"]));
    assert_eq!(details["allowed_from"], later["at"]);
    assert_eq!(details["incomplete"], false);

    let own = explain(&api, &api.token(api.id_of("bob"), None).await, "bob", "server:s1").await;
    assert_eq!(own["inactive_grants"].as_array().unwrap().len(), 2);
    assert!(!own.to_string().contains("crew") && !own.to_string().contains("Europe"), "{own}");
    let reader = api.user("reader").await;
    api.grant("user:reader", &["core.decision.read"], "server:s1").await;
    assert_eq!(
        explain(&api, &reader, "bob", "server:s1").await,
        json!({"inactive_grants": [], "incomplete": false})
    );
}

#[tokio::test]
async fn user_gets_the_descriptions_of_types_that_they_see_and_what_to_ask_for() {
    let api = with_crew(Config::default()).await;
    let eligibility = make_eligible(&api, "fixer", ["bob", "carol"], json!({})).await;
    let bob = api.token(api.id_of("bob"), None).await;
    let entry = async |question: Value, key: &str| {
        let answer = api.by(&bob, "POST", "/effective?details=true", question).await.ok(200).body;
        answer["permissions"].as_array().unwrap().iter().find(|it| it["permission"] == key).unwrap().clone()
    };
    assert_eq!(entry(json!({}), RESTART).await["description"], Value::Null);

    api.grant("user:bob", &[READ], "server:s1").await;
    assert_eq!(entry(json!({}), RESTART).await["description"], RESTART);
    assert_eq!(entry(json!({}), "minecraft.report.read").await["description"], Value::Null);
    assert_eq!(entry(json!({"object": "server:s1"}), RESTART).await["eligibility"], eligibility["id"]);
    assert_eq!(explain(&api, &bob, "bob", "server:s1").await["eligibility"], eligibility["id"]);
    assert_eq!(explain(&api, &api.admin, "bob", "server:s1").await["eligibility"], Value::Null);

    // The role would not help against a nearer deny.
    issue(&api, "user:bob", "server:s1", json!({"effect": "deny"})).await;
    assert_eq!(explain(&api, &bob, "bob", "server:s1").await["eligibility"], Value::Null);
}
