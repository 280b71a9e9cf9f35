//! The built-in group of all people in the API.

use crate::{scim::Provider, support::Api};
use serde_json::{Value, json};

const READ: &str = "minecraft.server.read";

#[tokio::test]
async fn grant_to_all_people_reaches_later_people_and_no_service() {
    let api = Api::populated().await;
    let offered = api.admin("GET", "/objects/server/s1/sharing?q=people", Value::Null).await.ok(200);
    assert_eq!(offered.texts("groups", "slug"), ["@people"]);
    api.grant("group:@people", &[READ], "server:s1").await;
    api.user("bob").await;
    api.admin("POST", "/users", json!({"username": "robot", "kind": "service"})).await.ok(201);

    let who = api.admin("POST", "/who-can", json!({"permission": READ, "object": "server:s1"})).await.ok(200);
    let users = who.body["users"].as_array().unwrap();
    assert_eq!(users.iter().map(|it| &it["user"]["username"]).collect::<Vec<_>>(), ["ada", "bob"]);
    assert_eq!(users[1]["through"][0]["slug"], "@people");
    let group = api.admin("GET", "/groups/@people", Value::Null).await.ok(200);
    assert!(group.body["built_in"] == true && group.body["members"] == 2, "{}", group.text);
    api.admin("PUT", "/groups/@people/members/robot", Value::Null).await.refused(409, "built_in_group");
}

#[tokio::test]
async fn order_of_a_users_groups_does_not_show_when_the_built_in_group_was_first_used() {
    let api = Api::populated().await;
    api.user("bob").await;
    api.admin("POST", "/groups", json!({"slug": "ops", "name": "Operators"})).await.ok(201);
    api.admin("PUT", "/groups/ops/members/bob", Value::Null).await.ok(204);
    api.grant("group:ops", &[READ], "server:s1").await;
    api.grant("group:@people", &[READ], "server:s1").await;

    let who = api.admin("POST", "/who-can", json!({"permission": READ, "object": "server:s1"})).await.ok(200);
    let groups = who.body["users"][1]["through"].as_array().unwrap();
    assert_eq!(groups.iter().map(|group| &group["slug"]).collect::<Vec<_>>(), ["@people", "ops"]);
}

#[tokio::test]
async fn directory_does_not_see_the_group_of_all_people() {
    let api = Api::populated().await;
    let provider = Provider::admin(&api).await;
    let user = provider.user("alice").await;
    api.grant("group:@people", &[READ], "server:s1").await;

    assert_eq!(provider.call("GET", "/Groups").send().await.ok(200).body["totalResults"], 0);
    provider.call("GET", &format!("/Groups/{}", charter_events::GroupId::ALL_PEOPLE)).send().await.ok(404);
    let alice = api.admin("GET", &format!("/scim/v2/Users/{user}"), Value::Null).await.ok(200);
    assert!(alice.body["groups"].is_null(), "{}", alice.text);
}
