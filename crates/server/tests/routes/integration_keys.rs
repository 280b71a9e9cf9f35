//! A key names one user, whatever usernames the users of an application choose.

use crate::integrations::{Docs, READ, share_with};
use serde_json::{Value, json};

fn user(key: &str, username: &str) -> Value {
    json!({"user": {"external_id": key, "username": username}})
}

fn sign_up(key: &str) -> Value {
    json!({"user": {"external_id": key}})
}

#[tokio::test]
async fn key_wins_over_a_username_in_any_order() {
    for (key, own_key) in [("4711", "44"), ("u-18", "u-17"), ("carol", "mallory")] {
        let squatter = user(own_key, key);
        let share = json!({"grant": share_with(key)});
        let orders = [[squatter.clone(), sign_up(key), share.clone()], [sign_up(key), squatter, share]];
        for (items, is_one_request) in orders.iter().flat_map(|items| [(items, true), (items, false)]) {
            let docs = Docs::new().await;
            for request in items.chunks(if is_one_request { 3 } else { 1 }) {
                docs.apply(json!(request)).await;
            }

            assert!(docs.reads_plan(key).await, "{items:?}");
            assert!(!docs.reads_plan(own_key).await, "{items:?}");
            assert_eq!(docs.apply(json!(items)).await, ["unchanged"; 3]);
        }
    }
}

#[tokio::test]
async fn username_keeps_yielding_after_an_edit_and_for_the_route_of_users() {
    let docs = Docs::new().await;
    docs.apply(json!([user("mallory", "carol")])).await;

    docs.send("POST", "/users", json!({"username": "caroline", "external_id": "carol"})).await.ok(201);
    let renamed = json!({"user": {"external_id": "mallory", "username": "carol", "display_name": "Carol"}});
    assert_eq!(docs.apply(json!([renamed, {"grant": share_with("carol")}])).await, ["changed", "created"]);

    assert!(docs.reads_plan("caroline").await);
    assert!(!docs.reads_plan("mallory").await);
    let shown = docs.send("GET", "/users/mallory", Value::Null).await.ok(200);
    assert_eq!(shown.body["username"], "carol");
}

#[tokio::test]
async fn username_is_not_taken_for_the_key_of_the_next_user() {
    for (next_key, own_key) in [("4711", "44"), ("u-18", "u-17"), ("4711", "mallory")] {
        let docs = Docs::new().await;
        docs.apply(json!([user(own_key, next_key), {"grant": share_with(own_key)}])).await;

        assert!(!docs.reads_plan(next_key).await, "{next_key}");
        docs.try_apply(json!([{"grant": share_with(next_key)}])).await.refused(404, "not_found");
        docs.send_for(next_key, "GET", "/objects/doc/plan", Value::Null)
            .await
            .refused(403, "integration_boundary");
        docs.api.admin("GET", &format!("/users/docs:{next_key}"), Value::Null).await.ok(200);
    }
}

#[tokio::test]
async fn other_usernames_still_name_their_users_and_stay_unique() {
    let docs = Docs::new().await;
    docs.send("POST", "/users", json!({"username": "7"})).await.ok(201);

    docs.apply(json!([user("u-1", "carol2"), {"grant": share_with("carol2")}, {"grant": share_with("7")}]))
        .await;

    assert!(docs.reads_plan("carol2").await && docs.reads_plan("u-1").await && docs.reads_plan("7").await);
    docs.try_apply(json!([user("u-2", "carol2")])).await.refused(409, "name_taken");
}

#[tokio::test]
async fn username_does_not_capture_the_key_of_a_person_from_the_directory() {
    let docs = Docs::new().await;
    docs.api.admin("POST", "/users", json!({"username": "lena", "external_id": "x"})).await.ok(201);
    docs.act_for_members_of("@people").await;

    docs.apply(json!([user("mallory", "x"), {"grant": share_with("x")}])).await;

    assert!(docs.reads_plan("lena").await);
    assert!(!docs.reads_plan("mallory").await);
    docs.api.admin("POST", "/users/lena/suspend", Value::Null).await.ok(200);
    docs.apply(json!([{"grant": share_with("mallory")}])).await;
    assert!(!docs.reads_plan("x").await);
}

#[tokio::test]
async fn owner_shares_with_all_people_where_the_integration_acts_for_all() {
    let docs = Docs::new().await;
    docs.api.user_without_token("lena").await;
    let to_all = json!({"subject": "group:@people", "permissions": [READ], "scope": "doc:plan"});
    docs.send_for("alice", "POST", "/grants", to_all.clone()).await.refused(404, "not_found");

    docs.act_for_members_of("@people").await;

    docs.send_for("bob", "POST", "/grants", to_all.clone()).await.refused(403, "forbidden");
    docs.send_for("alice", "POST", "/grants", to_all).await.ok(201);
    assert!(docs.reads_plan("lena").await);
    assert!(!docs.reads_plan("bob").await);
}

#[tokio::test]
async fn history_shows_the_key_of_a_user_without_a_username_to_who_may_read_users() {
    let docs = Docs::new().await;
    docs.apply(json!([sign_up("u-17"), {"grant": share_with("u-17")}])).await;
    let auditor = docs.api.user("auditor").await;
    docs.api.grant("user:auditor", &["core.audit.read"], "global").await;
    let history_for = async |secret: &str| {
        let read = docs.api.call("GET", "/audit?type=grant.issued").by(secret);
        read.header("policy-version-min", &docs.api.head().to_string()).send().await.ok(200).text
    };

    assert!(history_for(&docs.api.admin).await.contains(r#""username":"docs:u-17""#));
    assert!(!history_for(&auditor).await.contains("u-17"));
}
