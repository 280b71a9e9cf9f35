//! A customer, its members and its roles as items of `POST /changes`. The fixture builds `acme` from its parts, as the
//! SDKs of release 0.4.0 do.

use crate::{
    customers::{acme_with_a_diary, can, change_for, on_acme},
    integrations::{Docs, READ},
};
use serde_json::{Value, json};

fn customer(key: &str, administrator: &str) -> Value {
    json!({"external_id": key, "parent": "folder:docs", "administrator": administrator, "role": "admin"})
}

fn removal(user: &str, heir: &str) -> Value {
    json!({"member": {"customer": "folder:acme", "user": user, "heir": heir}, "remove": true})
}

async fn owner_of(docs: &Docs, doc: &str) -> Value {
    docs.send("GET", &format!("/objects/doc/{doc}"), Value::Null).await.ok(200).body["owner"]["username"]
        .clone()
}

#[tokio::test]
async fn one_item_creates_a_customer_and_the_list_has_earlier_customers_too() {
    let docs = Docs::with_acme().await;
    assert_eq!(docs.apply(json!([{"customer": customer("zenith", "bob")}])).await, ["created"]);
    let again = json!([{"customer": customer("zenith", "bob")}, {"customer": customer("acme", "alice")}]);
    assert_eq!(docs.apply(again).await, ["unchanged"; 2]);

    assert!(
        can(&docs, "bob", READ, "folder:zenith").await && !can(&docs, "alice", READ, "folder:acme").await
    );
    let all = docs.send("GET", "/customers", Value::Null).await.ok(200);
    assert_eq!(all.texts("items", "external_id"), ["acme", "zenith"]);
    assert_eq!(all.body["complete"], true);
    let of_bob = docs.send_for("bob", "GET", "/customers", Value::Null).await.ok(200);
    assert_eq!(of_bob.texts("items", "external_id"), ["zenith"]);
}

#[tokio::test]
async fn new_customer_adopts_no_container_and_renames_no_other_customer() {
    let docs = Docs::with_acme().await;
    docs.apply(json!([{"object": {"type": "folder", "external_id": "2", "parent": "folder:acme"}}])).await;
    let mut renaming = customer("acme", "bob");
    renaming["name"] = json!("Bob's company");

    for item in [customer("2", "bob"), customer("eu", "bob"), renaming] {
        let reply = docs.try_apply(json!([{"customer": item}])).await.refused(409, "name_taken");
        assert_eq!(reply.body["field"], "changes[0].customer.external_id");
    }

    assert!(can(&docs, "acme0", READ, "folder:2").await && !can(&docs, "bob", READ, "folder:2").await);
    assert_eq!(docs.apply(json!([{"customer": {"external_id": "acme", "name": "Acme"}}])).await, ["changed"]);
}

#[tokio::test]
async fn user_creates_a_customer_only_where_they_may_create_its_container() {
    let docs = Docs::with_acme().await;
    let item = json!({"customer": customer("zenith", "bob")});
    change_for(&docs, "bob", item.clone()).await.refused(404, "not_found");
    let creates =
        json!({"subject": "user:bob", "permissions": ["core.folder.create"], "scope": "folder:docs"});
    docs.apply(json!([{"grant": creates}])).await;

    change_for(&docs, "bob", item).await.ok(200);

    let history = docs.send_for("bob", "GET", "/homes/zenith/history", Value::Null).await.ok(200);
    assert!(
        history.body["items"]
            .as_array()
            .unwrap()
            .iter()
            .all(|entry| entry["actor"]["user"]["username"] == "bob")
    );
    let deletion = json!({"customer": {"external_id": "zenith"}, "remove": true});
    change_for(&docs, "bob", deletion.clone()).await.refused(403, "integration_boundary");
    assert_eq!(docs.apply(json!([deletion, deletion])).await, ["removed", "unchanged"]);
}

#[tokio::test]
async fn guest_removes_no_administrator_and_inherits_nothing() {
    let docs = acme_with_a_diary().await;
    docs.apply(json!([{"grant": on_acme("acme2", &["core.group.manage", "core.group.read"])}])).await;

    for victim in ["acme0", "acme1"] {
        change_for(&docs, "acme2", removal(victim, "acme2")).await.refused(403, "not_held");
    }
    change_for(&docs, "alice", removal("acme0", "alice")).await.refused(403, "not_held");

    assert_eq!(owner_of(&docs, "diary").await, "acme1");
}

#[tokio::test]
async fn member_leaves_in_their_own_name_and_the_heir_gets_their_objects() {
    let docs = acme_with_a_diary().await;
    let share =
        json!({"subject": "group:acme/members", "permissions": ["core.object.move"], "scope": "doc:diary"});
    docs.send_for("acme1", "POST", "/grants", share).await.ok(201);

    let left = change_for(&docs, "acme1", removal("acme1", "acme2")).await.ok(200);
    assert_eq!(left.body["results"], json!([{"outcome": "removed"}]));
    change_for(&docs, "acme2", removal("acme2", "acme0")).await.ok(200);

    assert_eq!(owner_of(&docs, "diary").await, "acme0");
    let history = docs.send("GET", "/homes/acme/history?limit=1", Value::Null).await.ok(200);
    assert_eq!(history.body["items"][0]["actor"]["user"]["username"], "acme2");
}

#[tokio::test]
async fn wrong_heir_blocks_no_removal_and_the_repeated_item_names_the_fault() {
    let docs = acme_with_a_diary().await;

    let removed = change_for(&docs, "acme0", removal("acme1", "bob")).await.ok(200);

    assert_eq!(removed.body["results"], json!([{"outcome": "removed", "unfinished": true}]));
    assert!(!can(&docs, "acme1", READ, "doc:diary").await);
    let refused = docs.try_apply(json!([removal("acme1", "bob")])).await.refused(409, "invalid_state");
    assert_eq!(refused.body["field"], "changes[0].member.heir");
    assert_eq!(docs.apply(json!([removal("acme1", "alice")])).await, ["removed"]);
    assert_eq!(owner_of(&docs, "diary").await, "alice");
}

#[tokio::test]
async fn deleted_user_leaves_their_objects_with_each_customer() {
    for objects in ["delete", "user:zenith0"] {
        let docs = acme_with_a_diary().await;
        docs.add_customer("zenith").await;
        docs.apply(json!([
            {"member": {"customer": "folder:zenith", "user": "acme1"}},
            {"object": {"type": "doc", "external_id": "memo", "parent": "folder:zenith", "owner": "acme1"}},
        ]))
        .await;

        docs.apply(
            json!([{"user": {"external_id": "acme1", "objects": objects, "erase": true}, "remove": true}]),
        )
        .await;

        let question = json!({"user": "acme0", "permission": READ, "type": "doc"});
        assert_eq!(docs.send("POST", "/filter", question).await.ok(200).body["deny"], json!(["diary"]));
        assert_eq!(owner_of(&docs, "diary").await, "docs");
        assert_eq!(owner_of(&docs, "memo").await, if objects == "delete" { "docs" } else { "zenith0" });
        docs.apply(json!([{"object": {"type": "doc", "external_id": "diary", "owner": "acme0"}}])).await;
        assert!(can(&docs, "acme0", READ, "doc:diary").await);
    }
}

#[tokio::test]
async fn support_for_two_hours_leaves_no_access_behind() {
    let docs = Docs::with_acme().await;
    let end = json!(docs.api.control.now().plus_seconds(7_200));
    docs.apply(json!([
        {"group": {"slug": "acme/support", "members": ["bob"]}},
        {"ceiling": {"slug": "only", "scope": "folder:acme", "excepts": ["acme/members", "acme/support"]}},
        {"access": {"subject": "user:bob", "scope": "folder:acme", "role": "admin", "expires_at": end}},
        {"customer": customer("acme", "acme0")},
    ]))
    .await;
    let project =
        json!({"type": "folder", "external_id": "fix", "parent": "folder:acme", "creator_role": "admin"});

    docs.send_for("bob", "POST", "/objects", project).await.ok(201);

    let grants = docs.send("GET", "/grants?subject=user:bob", Value::Null).await.ok(200);
    let ends: Vec<&Value> =
        grants.body["items"].as_array().unwrap().iter().map(|grant| &grant["expires_at"]).collect();
    assert_eq!(ends, [&end, &end]);
}

#[tokio::test]
async fn creator_makes_a_document_private_and_the_heir_gets_the_creators_role() {
    let docs = Docs::with_acme().await;
    let new =
        json!({"type": "doc", "external_id": "notes", "parent": "folder:acme", "creator_role": "editor"});
    docs.send_for("acme1", "POST", "/objects", new).await.ok(201);
    let private = json!({"object": {"type": "doc", "external_id": "notes", "inherits": false}});
    change_for(&docs, "acme1", private.clone()).await.refused(403, "not_held");
    let check = json!({"permission": "core.grant.manage", "object": "doc:notes"});
    docs.send_for("acme1", "POST", "/changes", json!({"check": check, "changes": [private]})).await.ok(200);

    let history = docs.send("GET", "/homes/acme/history?limit=2", Value::Null).await.ok(200);
    assert_eq!(history.texts("items", "type"), ["object.inheritance_changed", "integration.checked"]);
    assert_eq!(history.body["items"][1]["actor"]["user"]["username"], "acme1");
    assert_eq!(history.body["items"][1]["new"]["permission"], "core.grant.manage");

    change_for(&docs, "acme0", removal("acme1", "acme2")).await.ok(200);
    assert!(can(&docs, "acme2", READ, "doc:notes").await && !can(&docs, "acme0", READ, "doc:notes").await);
}

#[tokio::test]
async fn role_is_an_item_that_later_items_can_name() {
    let docs = Docs::with_acme().await;
    let role = |permissions: &[&str]| json!({"role": {"slug": "acme/reviewer", "name": "Reviewer", "permissions": permissions}});
    let given = json!({"access": {"subject": "user:acme1", "scope": "folder:acme", "role": "acme/reviewer"}});
    let both = json!({"changes": [role(&[READ]), given]});
    docs.send_for("acme1", "POST", "/changes", both.clone()).await.refused(404, "not_found");

    let created = docs.send_for("acme0", "POST", "/changes", both).await.ok(200);

    assert_eq!(created.texts("results", "outcome"), ["created"; 2]);
    assert!(can(&docs, "acme1", READ, "folder:acme").await);
    assert_eq!(docs.apply(json!([role(&[READ]), role(&["docs.*"])])).await, ["unchanged", "changed"]);
    let of_revision =
        |revision, key| json!({"role": {"slug": "viewer", "permissions": [key], "revision": revision}});
    assert_eq!(
        docs.apply(json!([of_revision(2, READ), of_revision(1, "docs.*")])).await,
        ["created", "unchanged"]
    );
}

#[tokio::test]
async fn new_permission_of_the_members_stops_a_custom_role_from_inviting() {
    let docs = acme_with_a_diary().await;
    let invitation = json!({"member": {"customer": "folder:acme", "user": "bob"}});
    let preview = json!({"changes": [invitation], "dry_run": true});
    docs.send_for("alice", "POST", "/changes", preview).await.ok(200);

    docs.apply(
        json!([{"grant": {"subject": "group:acme/members", "permissions": [READ], "scope": "folder:acme"}}]),
    )
    .await;
    // A manager who is a member has whatever the members have. A manager who is admitted by another group does not.
    docs.apply(json!([
        {"group": {"slug": "acme/recruiters", "members": ["alice"]}},
        {"ceiling": {"slug": "only", "scope": "folder:acme", "excepts": ["acme/members", "acme/recruiters"]}},
        {"member": {"group": "acme/members", "user": "alice"}, "remove": true},
    ]))
    .await;

    let refused = change_for(&docs, "alice", invitation.clone()).await.refused(403, "not_held");
    assert_eq!(refused.body["missing"], json!([READ]));
    let check = json!({"permission": "core.group.manage", "object": "folder:acme"});
    docs.send_for("alice", "POST", "/changes", json!({"check": check, "changes": [invitation]}))
        .await
        .ok(200);
}

#[tokio::test]
async fn customer_that_has_lost_its_ceiling_still_loses_members_and_gets_the_ceiling_back() {
    let docs = acme_with_a_diary().await;
    docs.apply(json!([{"ceiling": {"slug": "only", "scope": "folder:acme"}, "remove": true}])).await;

    assert_eq!(docs.apply(json!([removal("acme1", "acme0")])).await, ["removed"]);
    assert_eq!(owner_of(&docs, "diary").await, "acme0");
    let of_plain_folder = json!({"member": {"customer": "folder:eu", "user": "alice"}, "remove": true});
    docs.try_apply(json!([of_plain_folder])).await.refused(404, "not_found");

    assert_eq!(docs.apply(json!([{"customer": customer("acme", "acme0")}])).await, ["changed"]);
    assert_eq!(
        docs.send("GET", "/customers", Value::Null).await.ok(200).texts("items", "external_id"),
        ["acme"]
    );
}

#[tokio::test]
async fn role_of_the_last_manager_of_a_private_document_passes_from_heir_to_heir() {
    let docs = Docs::with_acme().await;
    let access = |user: &str, role: &str| json!({"access": {"subject": format!("user:{user}"), "scope": "doc:notes", "role": role}});
    docs.apply(json!([
        {"member": {"customer": "folder:acme", "user": "alice"}},
        {"object": {"type": "doc", "external_id": "notes", "parent": "folder:acme", "inherits": false}},
        access("acme1", "admin"),
        access("alice", "admin"),
    ]))
    .await;

    change_for(&docs, "acme0", removal("alice", "acme0")).await.ok(200);
    assert!(!can(&docs, "acme0", READ, "doc:notes").await, "another manager remains");
    // A deleted user keeps their grants until they are erased.
    docs.apply(json!([{"user": {"external_id": "acme1", "objects": "user:acme2"}, "remove": true}])).await;
    change_for(&docs, "acme0", removal("acme2", "acme0")).await.ok(200);

    assert!(can(&docs, "acme0", READ, "doc:notes").await);
}

#[tokio::test]
async fn heir_of_a_private_folder_reaches_no_further_than_the_leaver() {
    let docs = Docs::with_acme().await;
    docs.apply(json!([
        {"object": {"type": "folder", "external_id": "drawer", "parent": "folder:acme", "inherits": false}},
        {"object": {"type": "folder", "external_id": "box", "parent": "folder:drawer"}},
        {"object": {"type": "doc", "external_id": "near", "parent": "folder:drawer"}},
        {"object": {"type": "doc", "external_id": "deep", "parent": "folder:box"}},
        {"grant": {
            "subject": "user:acme1", "role": "admin", "scope": "folder:drawer", "affects": "self_and_direct_children",
        }},
    ]))
    .await;

    docs.apply(json!([removal("acme1", "acme2")])).await;

    assert!(can(&docs, "acme2", READ, "doc:near").await);
    assert!(!can(&docs, "acme2", READ, "doc:deep").await);
}

#[tokio::test]
async fn heir_does_not_get_a_private_document_that_was_only_shared_with_the_leaver() {
    let docs = Docs::with_acme().await;
    docs.apply(json!([
        {"role": {"slug": "recipient", "permissions": [READ]}},
        {"object": {"type": "doc", "external_id": "payslip", "parent": "folder:acme", "inherits": false}},
        {"access": {"subject": "user:acme1", "scope": "doc:payslip", "role": "recipient"}},
    ]))
    .await;
    assert!(can(&docs, "acme1", READ, "doc:payslip").await);

    docs.apply(json!([removal("acme1", "acme2")])).await;

    assert!(!can(&docs, "acme2", READ, "doc:payslip").await);
}
