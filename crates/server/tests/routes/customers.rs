//! The requests that the SDKs of release 0.4.0 send for customers. No customer takes from another, no guest removes an
//! administrator, and no member blocks the administrator's everyday work.

use crate::{
    integrations::{Docs, READ},
    support::Reply,
};
use serde_json::{Value, json};

const MOVE: &str = "core.object.move";
const TEAMS: [&str; 2] = ["core.group.manage", "core.group.read"];

fn membership(user: &str) -> Value {
    json!({"group": "acme/members", "user": user})
}

pub(crate) fn on_acme(user: &str, permissions: &[&str]) -> Value {
    json!({"subject": format!("user:{user}"), "permissions": permissions, "scope": "folder:acme"})
}

fn diary_for_members(effect: &str) -> Value {
    json!({"subject": "group:acme/members", "permissions": [MOVE], "scope": "doc:diary", "effect": effect})
}

fn structure(key: &str) -> Value {
    let members = format!("{key}/members");
    json!([
        {"object": {"type": "folder", "external_id": key, "parent": "folder:docs", "home": true}},
        {"group": {"slug": members}},
        {"ceiling": {"slug": "only", "scope": format!("folder:{key}"), "excepts": [members]}},
    ])
}

pub(crate) async fn change_for(docs: &Docs, actor: &str, item: Value) -> Reply {
    docs.send_for(actor, "POST", "/changes", json!({"changes": [item]})).await
}

/// Sends the first request of `remove_member`. If it succeeds, an SDK sends the second request as the application.
async fn remove(docs: &Docs, actor: &str, user: &str) -> Reply {
    change_for(docs, actor, json!({"member": membership(user), "remove": true})).await
}

async fn clean_up_after(docs: &Docs, user: &str) -> Vec<String> {
    docs.apply(json!([{"leaver": {"home": "folder:acme", "user": user, "heir": "acme0"}}])).await
}

pub(crate) async fn can(docs: &Docs, user: &str, permission: &str, object: &str) -> bool {
    let check = json!({"user": user, "permission": permission, "object": object});
    docs.send("POST", "/check", check).await.ok(200).body["allowed"] == true
}

/// `acme1` owns the private `doc:diary`. Alice manages the members, but can't move objects.
pub(crate) async fn acme_with_a_diary() -> Docs {
    let docs = Docs::with_acme().await;
    let manager = [&TEAMS[..], &["core.grant.manage", "docs.doc.create"]].concat();
    let diary = json!({
        "type": "doc", "external_id": "diary", "parent": "folder:acme", "owner": "acme1", "inherits": false,
    });
    docs.apply(json!([
        {"member": membership("alice")},
        {"grant": on_acme("alice", &manager)},
        {"grant": on_acme("acme1", &["core.group.read"])},
        {"object": diary},
    ]))
    .await;
    docs
}

#[tokio::test]
async fn new_customer_takes_no_project_of_another_customer() {
    let docs = Docs::with_acme().await;
    docs.apply(json!([{"object": {"type": "folder", "external_id": "17", "parent": "folder:acme"}}])).await;

    for dry_run in [true, false] {
        let reply =
            docs.send("POST", "/changes", json!({"changes": structure("17"), "dry_run": dry_run})).await;
        assert_eq!(reply.body["field"], "changes[0].object.external_id");
        reply.refused(409, "name_taken");
    }

    assert!(can(&docs, "acme0", READ, "folder:17").await);
    assert_eq!(docs.apply(structure("18")).await, ["created"; 3]);
    assert_eq!(docs.apply(structure("acme")).await, ["unchanged"; 3]);
}

#[tokio::test]
async fn guest_removes_no_member_and_recruiter_removes_no_administrator() {
    let docs = acme_with_a_diary().await;
    docs.apply(json!([{"grant": on_acme("acme2", &TEAMS)}])).await;
    remove(&docs, "acme2", "acme0").await.refused(403, "not_held");
    remove(&docs, "acme2", "acme1").await.refused(403, "not_held");
    let mut temporary = on_acme("acme2", &["core.grant.manage"]);
    temporary["expires_at"] = json!("2100-01-01T00:00:00Z");
    docs.apply(json!([{"grant": temporary}])).await;
    remove(&docs, "acme2", "acme1").await.refused(403, "outlives_holder");

    remove(&docs, "alice", "acme0").await.refused(403, "not_held");
    let path = "/groups/acme%2Fmembers/members/acme0";
    docs.send_for("alice", "DELETE", path, Value::Null).await.refused(403, "not_held");
    let alone = json!({"group": {"slug": "acme/members", "members": ["alice"]}});
    docs.apply(json!([{"grant": on_acme("alice", &["core.group.create"])}])).await;
    change_for(&docs, "alice", alone).await.refused(403, "not_held");
    remove(&docs, "alice", "acme1").await.ok(200);
}

#[tokio::test]
async fn recruiter_does_not_inherit_from_an_administrator_whose_removal_is_unfinished() {
    let docs = acme_with_a_diary().await;
    docs.apply(json!([{"member": membership("acme0"), "remove": true}])).await;
    remove(&docs, "alice", "acme0").await.refused(403, "not_held");
    for outcome in ["removed", "unchanged"] {
        assert_eq!(remove(&docs, "alice", "acme1").await.ok(200).texts("results", "outcome"), [outcome]);
    }
}

#[tokio::test]
async fn member_leaves_despite_a_deny_and_without_reading_groups() {
    let docs = acme_with_a_diary().await;
    change_for(&docs, "acme1", json!({"grant": diary_for_members("deny")})).await.ok(200);

    assert_eq!(remove(&docs, "acme2", "acme2").await.ok(200).texts("results", "outcome"), ["removed"]);

    assert!(!can(&docs, "acme2", "docs.doc.create", "folder:acme").await);
    remove(&docs, "bob", "bob").await.refused(404, "not_found");
}

#[tokio::test]
async fn private_share_blocks_no_removal_and_no_addition_and_the_manager_can_revoke_it() {
    let docs = acme_with_a_diary().await;
    let share = diary_for_members("allow");
    let shared = docs.send_for("acme1", "POST", "/grants", share.clone()).await.ok(201);
    remove(&docs, "alice", "acme2").await.ok(200);

    change_for(&docs, "alice", json!({"member": membership("bob")})).await.ok(200);
    assert!(can(&docs, "bob", MOVE, "doc:diary").await);
    let path = format!("/grants/{}", shared.body["id"].as_str().unwrap());
    docs.send_for("alice", "DELETE", &path, Value::Null).await.ok(204);

    docs.send_for("acme1", "POST", "/grants", share.clone()).await.ok(201);
    let unshare = json!({"grant": share, "remove": true});
    change_for(&docs, "bob", unshare.clone()).await.refused(404, "not_found");
    change_for(&docs, "alice", unshare).await.ok(200);
    assert!(!can(&docs, "bob", MOVE, "doc:diary").await);
}

#[tokio::test]
async fn capped_member_is_still_capped_after_leaving_and_returning() {
    let docs = Docs::with_acme().await;
    let create = "docs.doc.create";
    docs.apply(json!([
        {"group": {"slug": "acme/interns", "members": ["acme1"]}},
        {"grant": {"subject": "group:acme/interns", "permissions": [READ], "scope": "folder:acme"}},
        {"ceiling": {"slug": "never", "scope": "folder:acme", "binds": ["acme/interns"], "permissions": [create]}},
    ])).await;
    remove(&docs, "acme0", "acme1").await.ok(200);
    clean_up_after(&docs, "acme1").await;
    assert!(!can(&docs, "acme1", READ, "folder:acme").await);
    change_for(&docs, "acme0", json!({"member": membership("acme1")})).await.ok(200);
    assert!(!can(&docs, "acme1", create, "folder:acme").await);

    // Without the ceiling that shuts leavers out, the bound membership would keep their access.
    docs.apply(json!([{"ceiling": {"slug": "only", "scope": "folder:acme"}, "remove": true}])).await;
    assert_eq!(clean_up_after(&docs, "acme1").await, ["removed"]);
    assert!(!can(&docs, "acme1", READ, "folder:acme").await);
}

#[tokio::test]
async fn limit_of_a_plan_stops_no_everyday_work() {
    let docs = Docs::with_acme().await;
    docs.apply(json!([{"ceiling": {"slug": "plan", "scope": "folder:acme", "permissions": [MOVE]}}])).await;

    let new = json!({"type": "doc", "external_id": "a", "parent": "folder:acme", "creator_role": "admin"});
    docs.send_for("acme1", "POST", "/objects", new).await.ok(201);
    for item in [
        json!({"group": {"slug": "acme/leads"}}),
        json!({"grant": {"subject": "group:acme/leads", "role": "admin", "scope": "folder:acme"}}),
        json!({"group": {"slug": "acme/leads", "members": ["acme1"]}}),
        json!({"group": {"slug": "acme/leads", "members": ["acme2"]}}),
        json!({"grant": {"subject": "user:acme1", "role": "admin", "scope": "folder:acme"}}),
        json!({"member": membership("acme2"), "remove": true}),
        json!({"object": {"type": "doc", "external_id": "a"}, "remove": true}),
    ] {
        change_for(&docs, "acme0", item).await.ok(200);
    }
    assert!(!can(&docs, "acme1", MOVE, "folder:acme").await);
}

#[tokio::test]
async fn group_of_all_users_is_shown_as_capped_before_any_customer_has_shared_with_it() {
    let docs = Docs::with_acme().await;
    let path = "/objects/folder/acme/access?subject=group:@users";

    let shown = docs.send_for("acme0", "GET", path, Value::Null).await.ok(200);

    assert_eq!(shown.body["subjects"][0]["permissions"][0]["source"]["reason_code"], "ceiling");
}
