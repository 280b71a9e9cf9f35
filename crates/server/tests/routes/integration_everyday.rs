//! What an application does every day takes one request.

use crate::integrations::{Docs, READ, share_with};
use charter_commands::goals::FOLLOWING_CHANGES_MAX;
use serde_json::{Value, json};

/// `Docs` with the role `viewer`, and the users `u-1` and `u-2`.
async fn docs() -> Docs {
    let docs = Docs::new().await;
    docs.send("POST", "/roles", json!({"slug": "viewer", "scope": "object", "permissions": [READ]}))
        .await
        .ok(201);
    docs.apply(json!([{"user": {"external_id": "u-1"}}, {"user": {"external_id": "u-2"}}])).await;
    docs
}

fn access(user: &str, role: &str) -> Value {
    json!({"access": {"subject": format!("user:{user}"), "scope": "doc:plan", "role": role}})
}

fn no_access(user: &str) -> Value {
    json!({"access": {"subject": format!("user:{user}"), "scope": "doc:plan"}, "remove": true})
}

fn object(reference: &str, parent: &str, owner: &str) -> Value {
    let (object_type, key) = reference.split_once(':').unwrap();
    json!({"object": {"type": object_type, "external_id": key, "parent": parent, "owner": owner}})
}

fn erasure(key: &str, objects: &str) -> Value {
    json!([{"user": {"external_id": key, "objects": objects, "erase": true}, "remove": true}])
}

async fn shares_plan(docs: &Docs, user: &str) -> bool {
    let check = json!({"user": user, "permission": "core.grant.manage", "object": "doc:plan"});
    docs.send("POST", "/check", check).await.ok(200).body["allowed"] == true
}

#[tokio::test]
async fn role_replaces_all_other_shares_of_its_user_on_the_object() {
    let docs = docs().await;
    let shares = json!({"subject": "user:u-1", "permissions": ["core.grant.manage"], "scope": "doc:plan"});
    docs.apply(json!([access("u-1", "editor"), {"grant": shares}, access("u-2", "editor")])).await;

    assert_eq!(docs.apply(json!([access("u-1", "viewer")])).await, ["changed"]);

    assert!(docs.reads_plan("u-1").await && !shares_plan(&docs, "u-1").await);
    assert!(shares_plan(&docs, "u-2").await);
    assert_eq!(docs.apply(json!([access("u-1", "viewer")])).await, ["unchanged"]);
    assert_eq!(docs.apply(json!([no_access("u-1"), no_access("u-1")])).await, ["removed", "unchanged"]);
    assert!(!docs.reads_plan("u-1").await);
}

#[tokio::test]
async fn role_leaves_ownership_and_denies_and_is_judged_for_the_user() {
    let docs = docs().await;
    let mut deny = share_with("u-2");
    deny["effect"] = "deny".into();
    docs.apply(json!([{"grant": deny}, access("u-1", "viewer"), access("bob", "editor")])).await;
    let send_for = |user, item| docs.send_for(user, "POST", "/changes", json!({"changes": [item]}));

    docs.apply(json!([no_access("alice"), access("u-2", "viewer")])).await;
    assert!(docs.reads_plan("alice").await && !docs.reads_plan("u-2").await);

    send_for("u-1", access("u-1", "editor")).await.refused(403, "forbidden");
    send_for("u-1", no_access("bob")).await.refused(403, "forbidden");
    send_for("bob", access("bob", "viewer")).await.ok(200);
    assert!(!shares_plan(&docs, "bob").await);
    send_for("u-1", no_access("u-1")).await.ok(200);
    assert!(!docs.reads_plan("u-1").await);

    docs.try_apply(json!([access("bob", "veiwer")])).await.refused(404, "not_found");
    let without_role = json!({"access": {"subject": "user:bob", "scope": "doc:plan"}});
    docs.try_apply(json!([without_role])).await.refused(422, "missing_member");
    assert!(docs.reads_plan("bob").await);
}

#[tokio::test]
async fn viewer_lists_their_own_grants_and_is_told_that_others_are_left_out() {
    let docs = docs().await;
    docs.apply(json!([access("u-1", "viewer"), access("u-2", "editor")])).await;
    let list = async |user: &str, query: &str| {
        let listed = docs.send_for(user, "GET", &format!("/grants?{query}"), Value::Null).await.ok(200);
        (listed.ids("items"), listed.body["complete"].as_bool().unwrap())
    };

    let (own, is_complete) = list("u-1", "scope=doc:plan").await;
    assert_eq!((own.len(), is_complete), (1, false));
    docs.send_for("u-1", "GET", &format!("/grants/{}", own[0]), Value::Null).await.ok(200);
    assert_eq!(list("u-1", "subject=user:u-1").await, (own.clone(), true));
    assert_eq!(list("u-1", "subject=user:u-2").await, list("u-1", "subject=user:absent").await);

    docs.apply(json!([object("doc:other", "folder:eu", "u-1")])).await;
    assert_eq!(list("u-1", "scope=doc:plan").await, (own, false));
    let (all, is_complete) = list("u-2", "scope=doc:plan").await;
    assert_eq!((all.len(), is_complete), (3, true));
}

#[tokio::test]
async fn group_item_states_all_members() {
    let docs = docs().await;
    let team = |members: Value| json!([{"group": {"slug": "team", "members": members}}]);
    assert_eq!(docs.apply(team(json!(["u-1", "bob", "u-1"]))).await, ["created"]);
    docs.apply(json!([{"grant": {"subject": "group:team", "role": "viewer", "scope": "doc:plan"}}])).await;

    let replaced = docs.try_apply(team(json!(["bob", "u-2"]))).await.ok(200);

    assert_eq!(replaced.body["results"][0]["changed"], json!(["members"]));
    assert!(!docs.reads_plan("u-1").await && docs.reads_plan("u-2").await);
    assert_eq!(docs.apply(team(json!(["u-2", "bob"]))).await, ["unchanged"]);
    assert_eq!(docs.apply(json!([{"group": {"slug": "team"}}])).await, ["unchanged"]);
    let unknown = docs.try_apply(team(json!(["bob", "u-9"]))).await.refused(404, "not_found");
    assert_eq!(unknown.body["field"], "changes[0].group.members[1]");
    assert!(unknown.text.contains("u-9"), "{}", unknown.text);
    docs.try_apply(team(Value::Null)).await.refused(422, "invalid_type");
    assert_eq!(docs.apply(team(json!([]))).await, ["changed"]);
    assert!(!docs.reads_plan("bob").await);
}

#[tokio::test]
async fn request_that_changes_too_many_members_is_refused() {
    let docs = docs().await;
    let keys: Vec<String> = (0..=FOLLOWING_CHANGES_MAX / 100).map(|number| format!("k{number}")).collect();
    docs.apply(keys.iter().map(|key| json!({"user": {"external_id": key}})).collect()).await;
    let groups = (0..100).map(|number| json!({"group": {"slug": format!("g{number}"), "members": keys}}));

    let refused = docs.try_apply(groups.collect()).await.refused(422, "limit_exceeded");

    assert_eq!(refused.body["field"], "changes[99].group.members");
}

#[tokio::test]
async fn user_item_suspends_and_restores() {
    let docs = docs().await;
    let active = |active: bool| json!([{"user": {"external_id": "u-1", "active": active}}]);
    docs.apply(json!([access("u-1", "viewer")])).await;

    assert_eq!(docs.apply(active(false)).await, ["changed"]);
    assert_eq!(docs.apply(active(false)).await, ["unchanged"]);
    assert_eq!(docs.apply(json!([{"user": {"external_id": "u-1"}}])).await, ["unchanged"]);
    assert!(!docs.reads_plan("u-1").await);

    docs.apply(json!([{"user": {"external_id": "u-1"}, "remove": true}])).await;
    assert_eq!(docs.apply(active(true)).await, ["changed"]);
    assert!(docs.reads_plan("u-1").await);
}

#[tokio::test]
async fn user_item_does_not_lift_the_suspension_of_a_person_from_the_directory() {
    let docs = docs().await;
    docs.api.admin("POST", "/users", json!({"username": "lena", "external_id": "X"})).await.ok(201);
    docs.act_for_members_of("@people").await;
    let active = |active: bool| json!([{"user": {"external_id": "X", "active": active}}]);

    assert_eq!(docs.apply(active(true)).await, ["unchanged"]);
    docs.try_apply(active(false)).await.refused(403, "integration_boundary");
    docs.api.admin("POST", "/users/lena/suspend", Value::Null).await.ok(200);
    docs.try_apply(active(true)).await.refused(403, "integration_boundary");
}

#[tokio::test]
async fn backfill_creates_the_objects_of_a_suspended_user() {
    let docs = docs().await;
    docs.apply(json!([{"user": {"external_id": "u-3", "active": false}}])).await;
    let head = docs.api.head().get();

    docs.apply(json!([object("doc:old", "folder:eu", "u-3")])).await;

    assert_eq!(docs.api.head().get() - head, 2, "the object and the grant of its owner");
    let created = docs.send("GET", "/objects/doc/old", Value::Null).await.ok(200);
    assert_eq!(created.body["owner"]["external_id"], "u-3");
    assert_eq!(docs.send("GET", "/users/u-3", Value::Null).await.ok(200).body["status"], "suspended");
}

#[tokio::test]
async fn erased_user_takes_their_objects_along_and_their_key_begins_with_nothing() {
    let docs = docs().await;
    let owned = [object("folder:home", "folder:eu", "u-1"), object("doc:diary", "folder:home", "u-1")];
    docs.apply(json!([owned[0], owned[1], access("u-1", "viewer")])).await;
    let id =
        docs.send("GET", "/users/u-1", Value::Null).await.ok(200).body["id"].as_str().unwrap().to_owned();

    assert_eq!(docs.apply(erasure("u-1", "delete")).await, ["removed"]);

    assert_eq!(docs.apply(erasure("u-1", "delete")).await, ["unchanged"]);
    docs.send("GET", "/objects/folder/home", Value::Null).await.refused(404, "not_found");
    assert_eq!(docs.apply(json!([{"user": {"external_id": "u-1"}}])).await, ["created"]);
    assert!(!docs.reads_plan("u-1").await);
    docs.api.admin("POST", &format!("/users/{id}/restore"), Value::Null).await.refused(409, "invalid_state");
}

#[tokio::test]
async fn folder_with_an_object_of_another_user_is_handed_over_and_never_deleted() {
    let docs = docs().await;
    docs.apply(json!([object("folder:home", "folder:eu", "u-1"), object("doc:gift", "folder:home", "bob")]))
        .await;
    let head = docs.api.head();

    docs.try_apply(erasure("u-1", "delete")).await.refused(409, "not_empty");
    docs.try_apply(erasure("u-1", "user:u-9")).await.refused(404, "not_found");
    docs.try_apply(erasure("u-1", "u-2")).await.refused(422, "invalid_value");
    docs.try_apply(json!([{"user": {"external_id": "u-1", "erase": true}}]))
        .await
        .refused(422, "invalid_value");
    docs.api.unchanged_since(head);

    docs.apply(erasure("u-1", "user:u-2")).await;
    let folder = docs.send("GET", "/objects/folder/home", Value::Null).await.ok(200);
    assert_eq!(folder.body["owner"]["external_id"], "u-2");
}

#[tokio::test]
async fn only_an_integration_erases_a_user_by_an_item() {
    let docs = docs().await;
    docs.api.admin("POST", "/users", json!({"username": "lena", "external_id": "X"})).await.ok(201);
    docs.act_for_members_of("@people").await;

    assert_eq!(docs.apply(erasure("X", "delete")).await, ["unchanged"]);
    let by_administrator =
        docs.api.admin("POST", "/changes", json!({"changes": erasure("X", "delete")})).await;

    by_administrator.refused(403, "integration_boundary");
}

#[tokio::test]
async fn names_are_taken_as_people_type_them() {
    let docs = docs().await;
    let named = |name: &str| {
        json!([
            {"user": {"external_id": "u-1", "display_name": name}},
            {"group": {"slug": "team", "name": name}},
            {"object": {"type": "doc", "external_id": "plan", "name": name}},
        ])
    };

    docs.apply(named(" Zoë \n")).await;
    assert_eq!(docs.apply(named("Zoë")).await, ["unchanged"; 3]);
    assert_eq!(docs.apply(named("")).await, ["changed", "unchanged", "unchanged"]);

    let without_owner = json!([{"object": {"type": "doc", "external_id": "plan", "owner": null}}]);
    let of_user = docs.send_for("alice", "POST", "/changes", json!({"changes": without_owner})).await;
    of_user.refused(422, "invalid_value");
    assert_eq!(docs.apply(without_owner.clone()).await, ["changed"]);
    assert_eq!(docs.apply(without_owner).await, ["unchanged"]);
    assert!(!docs.reads_plan("alice").await);
}
