//! `/groups` and their members.

use crate::support::Api;
use serde_json::{Value, json};

#[tokio::test]
async fn group_is_created_renamed_filled_emptied_and_deleted() {
    let api = Api::new().await;
    api.user_without_token("bob").await;
    let made = api.admin("POST", "/groups", json!({"slug": "ops"})).await.ok(201);
    assert_eq!((&made.body["slug"], &made.body["name"]), (&json!("ops"), &json!("ops")));
    let renamed = api.admin("PATCH", "/groups/ops", json!({"name": "Operations"})).await.ok(200);
    assert_eq!(renamed.body["name"], "Operations");
    api.admin("PUT", "/groups/ops/members/bob", Value::Null).await.ok(204);
    let head = api.head();
    api.admin("PUT", "/groups/ops/members/bob", Value::Null).await.ok(204);
    api.unchanged_since(head);
    let members = api.admin("GET", "/groups/ops/members", Value::Null).await.ok(200);
    assert_eq!(members.texts("items", "username"), ["bob"]);
    let bob = api.admin("GET", "/users/bob", Value::Null).await.ok(200);
    assert_eq!(bob.texts("groups", "slug"), ["ops"]);
    assert_eq!(api.admin("GET", "/groups/ops", Value::Null).await.ok(200).body["members"], 1);
    api.admin("DELETE", "/groups/ops/members/bob", Value::Null).await.ok(204);
    api.admin("DELETE", "/groups/ops", Value::Null).await.ok(204);
    api.admin("GET", "/groups/ops", Value::Null).await.refused(404, "not_found");
}

#[tokio::test]
async fn external_id_of_a_group_is_set_kept_and_removed() {
    let api = Api::new().await;
    let made = api.admin("POST", "/groups", json!({"slug": "ops"})).await.ok(201);
    let both = json!({"name": "Operations", "external_id": "g-1"});
    let linked = api.admin("PATCH", "/groups/ops", both.clone()).await.ok(200);
    assert_eq!((&linked.body["name"], &linked.body["external_id"]), (&both["name"], &both["external_id"]));
    let renamed = api.admin("PATCH", "/groups/ops", json!({"name": "Ops"})).await.ok(200);
    assert_eq!(renamed.body["external_id"], "g-1");
    let outdated = format!("\"{}\"", made.body["changed_at"]);
    let call = api.call("PATCH", "/groups/ops").by(&api.admin).header("if-match", &outdated);
    call.json(&json!({"external_id": "g-2"})).send().await.refused(412, "stale");
    let unlinked = api.admin("PATCH", "/groups/ops", json!({"external_id": null})).await.ok(200);
    assert_eq!((&unlinked.body["name"], &unlinked.body["external_id"]), (&json!("Ops"), &Value::Null));
}

#[tokio::test]
async fn member_may_leave_group_without_deny_grants() {
    let api = Api::populated().await;
    let bob = api.user("bob").await;
    for slug in ["ops", "barred"] {
        api.admin("POST", "/groups", json!({"slug": slug})).await.ok(201);
        api.admin("PUT", &format!("/groups/{slug}/members/bob"), Value::Null).await.ok(204);
    }
    let deny = json!({"subject": "group:barred", "permissions": ["minecraft.server.restart"],
                      "scope": "server:s1", "effect": "deny"});
    api.admin("POST", "/grants", deny).await.ok(201);
    api.by(&bob, "DELETE", "/groups/ops/members/bob", Value::Null).await.ok(204);
    let head = api.head();
    let reply = api.by(&bob, "DELETE", "/groups/barred/members/bob", Value::Null).await;
    assert_eq!(reply.status, 403, "{}", reply.text);
    api.by(&bob, "DELETE", "/groups/ops/members/ada", Value::Null).await.refused(403, "forbidden");
    api.unchanged_since(head);
}

#[tokio::test]
async fn stale_group_version_is_reported_before_unknown_user() {
    let api = Api::new().await;
    api.user_without_token("dave").await;
    api.admin("POST", "/groups", json!({"slug": "ops"})).await.ok(201);
    let add = |user: &str| {
        let call = api.call("PUT", &format!("/groups/ops/members/{user}")).by(&api.admin);
        call.header("if-match", "\"1\"").send()
    };
    let there = add("dave").await.refused(412, "stale");
    let ghost = add("ghost").await.refused(412, "stale");
    assert_eq!(there.text, ghost.text);
}

#[tokio::test]
async fn tag_that_a_proxy_made_weak_still_names_the_version() {
    let api = Api::new().await;
    let made = api.admin("POST", "/groups", json!({"slug": "ops"})).await.ok(201);
    let weak = format!("W/{}", made.header("etag"));
    for (name, status) in [("First", 200), ("Second", 412)] {
        let call = api.call("PATCH", "/groups/ops").by(&api.admin).header("if-match", &weak);
        call.raw("application/json", json!({"name": name}).to_string().as_bytes()).send().await.ok(status);
    }
}

#[tokio::test]
async fn several_members_change_together_or_not_at_all() {
    let api = Api::new().await;
    for name in ["bob", "carol", "dave"] {
        api.user_without_token(name).await;
    }
    api.admin("POST", "/groups", json!({"slug": "ops"})).await.ok(201);
    let change = |body| api.admin("POST", "/groups/ops/members", body);
    let listed = async |query: &str| {
        let reply = api.admin("GET", &format!("/users?sort=name&{query}"), Value::Null).await.ok(200);
        assert_eq!(reply.body["total"], reply.ids("items").len());
        reply.texts("items", "username")
    };
    let head = api.head();
    let unknown = change(json!({"add": ["bob", "ghost"]})).await.refused(404, "not_found");
    assert!(unknown.text.contains("`ghost`"), "{}", unknown.text);
    assert_eq!(change(json!({"add": vec!["bob"; 1001]})).await.code(), "limit_exceeded");
    assert_eq!(change(json!({})).await.code(), "empty");
    api.unchanged_since(head);

    change(json!({"add": ["ada", "bob", "carol"]})).await.ok(204);
    change(json!({"add": ["dave"], "remove": ["bob", "carol"]})).await.ok(204);
    assert_eq!(listed("group=ops").await, ["ada", "dave"]);
    assert_eq!(listed("group=ops&administrator=false").await, ["dave"]);
    assert_eq!(listed("administrator=true").await, ["ada"]);
    api.admin("POST", "/history/undo", json!({"offset": api.head()})).await.ok(200);
    assert_eq!(listed("group=ops").await, ["ada", "bob", "carol"]);
}

#[tokio::test]
async fn members_reveal_no_more_than_the_caller_may_read() {
    let api = Api::new().await;
    let reader = api.user("reader").await;
    let manager = api.user("manager").await;
    api.grant("user:reader", &["core.user.read"], "global").await;
    api.grant("user:manager", &["core.group.manage"], "global").await;
    api.admin("POST", "/groups", json!({"slug": "ops"})).await.ok(201);
    api.by(&reader, "GET", "/users?group=ops", Value::Null).await.refused(403, "forbidden");
    for name in ["reader", "ghost"] {
        api.by(&manager, "POST", "/groups/ops/members", json!({"add": [name]}))
            .await
            .refused(403, "forbidden");
    }
    api.by(&manager, "POST", "/groups/ops/members", json!({"add": [api.id_of("reader")]})).await.ok(204);
}
