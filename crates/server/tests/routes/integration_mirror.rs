//! An integration mirrors its data with its own keys, and filters its lists by them.

use crate::{
    integrations::{Docs, READ, create_empty},
    support::Reply,
};
use serde_json::{Value, json};

const ANN: &str = "ann@example.org";
const BEN: &str = "7c9e6679-7425-40de-944b-e07fc1f90ae7";
const DOC: &str = "3f2b8c1e-5d4a-4b6f-9e7d-0a1b2c3d4e5f";

/// Ben's team reads the folder `acme`, but not `doc:secret` in it. Ann owns both documents.
fn mirror() -> Vec<Value> {
    let doc = |key: &str, inherits: bool| json!({"type": "doc", "external_id": key, "parent": "folder:acme", "owner": ANN, "inherits": inherits});
    vec![
        json!({"user": {"external_id": ANN}}),
        json!({"user": {"external_id": BEN, "display_name": "Ben"}}),
        json!({"group": {"slug": "team"}}),
        json!({"member": {"group": "team", "user": BEN}}),
        json!({"object": {"type": "folder", "external_id": "acme", "parent": "folder:docs", "inherits": false}}),
        json!({"object": doc(DOC, true)}),
        json!({"object": doc("secret", false)}),
        json!({"grant": {"subject": "group:team", "role": "editor", "scope": "folder:acme"}}),
    ]
}

async fn apply(docs: &Docs, changes: &[Value]) -> Reply {
    docs.send("POST", "/changes", json!({"changes": changes})).await
}

fn outcomes(reply: Reply) -> Vec<String> {
    reply.ok(200).texts("results", "outcome")
}

async fn mirrored() -> Docs {
    let docs = Docs::new().await;
    assert_eq!(outcomes(apply(&docs, &mirror()).await), ["created"; 8]);
    docs
}

/// Returns `parents`, `allow` and `deny` of a filter that is complete and selects nothing else.
fn lists(reply: Reply) -> Value {
    let filter = reply.ok(200).body;
    assert!(filter["complete"] == true && filter["all"] == false && filter["top"] == false, "{filter}");
    json!([filter["parents"], filter["allow"], filter["deny"]])
}

#[tokio::test]
async fn changes_of_an_integration_are_applied_once_in_its_own_space() {
    let docs = mirrored().await;
    let api = &docs.api;
    let head = api.head();
    assert_eq!(outcomes(apply(&docs, &mirror()).await), ["unchanged"; 8]);
    api.unchanged_since(head);

    let other = create_empty(api, "other").await;
    let same_user = json!({"changes": [{"user": {"external_id": ANN}}]});
    assert_eq!(outcomes(api.by(&other, "POST", "/changes", same_user.clone()).await), ["created"]);
    assert_eq!(outcomes(api.admin("POST", "/changes", same_user).await), ["created"]);

    let mut removals = mirror();
    removals.reverse();
    removals.iter_mut().for_each(|item| item["remove"] = true.into());
    assert_eq!(outcomes(apply(&docs, &removals).await), ["removed"; 8]);
    assert_eq!(outcomes(apply(&docs, &removals).await), ["unchanged"; 8]);
    assert_eq!(
        api.admin("GET", &format!("/users/{ANN}"), Value::Null).await.ok(200).body["status"],
        "active"
    );
}

#[tokio::test]
async fn bad_item_of_an_integration_is_named_and_nothing_is_applied() {
    let docs = Docs::new().await;
    docs.api.user_without_token("carol").await;
    let head = docs.api.head();
    let doc =
        |member: &str, value: Value| json!({"object": {"type": "doc", "external_id": DOC, member: value}});
    let grant = |subject: &str, permission: &str, scope: &str| json!({"grant": {"subject": subject, "permissions": [permission], "scope": scope}});
    for (item, status, code, member) in [
        (
            json!({"object": {"type": "doc", "external_id": "x"}}),
            403,
            "integration_boundary",
            "object.parent",
        ),
        (doc("parent", Value::Null), 403, "integration_boundary", "object.parent"),
        (doc("parent", json!("folder:typo")), 404, "not_found", "object.parent"),
        (doc("owner", json!("carol")), 404, "not_found", "object.owner"),
        (grant("user:carol", READ, "doc:plan"), 404, "not_found", "grant.subject"),
        (grant("group:@people", READ, "doc:plan"), 404, "not_found", "grant.subject"),
        (grant("user:bob", READ, "server:s1"), 404, "not_found", "grant.scope"),
        (grant("user:bob", READ, "global"), 403, "integration_boundary", "grant.scope"),
        (grant("user:bob", "core.audit.read", "doc:plan"), 403, "integration_boundary", "grant.permissions"),
        (json!({"member": {"group": "staff", "user": "bob"}}), 404, "not_found", "member.group"),
        (json!({"member": {"group": "@users", "user": "ada"}}), 409, "built_in_group", "member.group"),
        (json!({"user": {"external_id": "u-3", "username": "bob"}}), 409, "name_taken", "user.username"),
    ] {
        let reply = apply(&docs, &[mirror(), vec![item]].concat()).await.refused(status, code);
        assert_eq!(reply.body["field"], format!("changes[8].{member}"), "{}", reply.text);
    }
    let for_user = docs.send_for("alice", "POST", "/changes", json!({"changes": mirror()})).await;
    assert_eq!(for_user.refused(403, "integration_boundary").body["field"], "changes[0].user");
    docs.api.unchanged_since(head);
}

#[tokio::test]
async fn put_gives_an_object_to_its_owner_or_to_the_user_it_is_sent_for() {
    let docs = mirrored().await;
    let goal = json!({"parent": "folder:acme", "owner": BEN});
    let created = docs.send("PUT", "/objects/folder/inner", goal.clone()).await.ok(201).body;
    assert!(created["external_id"] == "inner" && created["owner"]["external_id"] == BEN, "{created}");
    docs.send("PUT", "/objects/folder/inner", goal).await.ok(200);
    let seen_by_others = docs.api.admin("GET", "/objects/folder/docs:inner", Value::Null).await.ok(200);
    assert!(seen_by_others.body["owner"]["external_id"].is_null(), "{}", seen_by_others.text);

    let inside = json!({"parent": "folder:inner"});
    docs.send_for(ANN, "PUT", "/objects/doc/7", inside.clone()).await.refused(404, "not_found");
    let own = docs.send_for(BEN, "PUT", "/objects/doc/7", inside.clone()).await.ok(201);
    assert_eq!(own.body["owner"]["id"], created["owner"]["id"]);
    docs.send_for(BEN, "PUT", "/objects/doc/7", inside).await.ok(200);
}

#[tokio::test]
async fn filter_and_batches_of_an_integration_use_its_keys() {
    let docs = mirrored().await;
    let own = json!({"permission": READ, "type": "doc"});
    let about = |user: &str| json!({"user": user, "permission": READ, "type": "doc"});
    let of_ben = json!([["acme"], [], ["secret"]]);
    assert_eq!(lists(docs.send("POST", "/filter", about(BEN)).await), of_ben);
    assert_eq!(lists(docs.send("POST", "/filter", about(ANN)).await), json!([[], [DOC, "secret"], []]));
    assert_eq!(lists(docs.send("POST", "/filter", about("ghost")).await), json!([[], [], []]));
    // Ben may see neither the folder nor the exception in it.
    assert_eq!(lists(docs.send_for(BEN, "POST", "/filter", own).await), json!([[], [DOC], []]));
    docs.send_for(BEN, "POST", "/filter", about(ANN)).await.refused(403, "forbidden");

    let checks =
        [DOC, "secret", "later"].map(|key| json!({"permission": READ, "object": format!("doc:{key}")}));
    let batch = json!({"user": BEN, "checks": checks, "deny_unknown_objects": true});
    let short = docs.send("POST", "/check/batch/short", batch.clone()).await.ok(200).body;
    assert!(
        short["allowed"] == json!([true, false, false]) && short["unknown_objects"] == json!([2]),
        "{short}"
    );
    let for_ben = docs.send_for(BEN, "POST", "/check/batch/short", batch).await.ok(200);
    assert_eq!(for_ben.body["allowed"], short["allowed"]);
}

#[tokio::test]
async fn lists_of_an_integration_end_at_its_folder() {
    let docs = mirrored().await;
    docs.api.admin("PUT", "/objects/doc/outside", json!({})).await.ok(201);
    let docs_of_ada = json!({"user": "ada", "permission": READ, "type": "doc"});
    let all_folders = json!([["docs", "eu", "acme"], ["secret"], []]);
    assert_eq!(lists(docs.send("POST", "/filter", docs_of_ada.clone()).await), all_folders);
    assert_eq!(
        lists(docs.send_for("ada", "POST", "/filter", docs_of_ada.clone()).await),
        json!([[], [], []])
    );
    let listed = docs.send("POST", "/allowed-objects", docs_of_ada).await.ok(200);
    assert_eq!(listed.texts("objects", "external_id"), ["plan", DOC, "secret"]);
    assert!(listed.body["all"] == false && listed.body["complete"] == true, "{}", listed.text);

    let mut folders = json!({"user": "ada", "permission": "core.folder.read", "type": "folder"});
    assert_eq!(lists(docs.send("POST", "/filter", folders.clone()).await)[1], json!(["docs", "acme"]));
    let outside = docs.api.admin("GET", "/objects/folder/eu", Value::Null).await.ok(200);
    folders["within"] = format!("folder:{}", outside.body["id"].as_str().unwrap()).into();
    docs.send("POST", "/filter", folders).await.refused(404, "not_found");
}

#[tokio::test]
async fn owner_shares_with_all_users_of_the_integration() {
    let docs = Docs::new().await;
    for (object, expected) in [("doc/plan", vec!["@docs.users", "@people"]), ("server/s1", vec!["@people"])] {
        let offered = docs.api.admin("GET", &format!("/objects/{object}/sharing?q=@"), Value::Null).await;
        assert_eq!(offered.ok(200).texts("groups", "slug"), expected);
    }
    let share = json!({"subject": "group:@users", "permissions": [READ], "scope": "doc:plan"});
    docs.send_for("alice", "POST", "/grants", share).await.ok(201);
    apply(&docs, &[json!({"user": {"external_id": ANN}})]).await.ok(200);
    let question = json!({"user": ANN, "permission": READ, "type": "doc"});
    assert_eq!(lists(docs.send("POST", "/filter", question).await), json!([[], ["plan"], []]));
    let group = docs.api.admin("GET", "/groups/@docs.users", Value::Null).await.ok(200);
    assert!(group.body["built_in"] == true && group.body["members"] == 3, "{}", group.text);
}

#[tokio::test]
async fn integration_takes_back_what_it_gave_to_a_user_for_whom_it_no_longer_acts() {
    let docs = mirrored().await;
    let mut items = [
        json!({"grant": {"subject": "user:ada", "role": "editor", "scope": "doc:plan"}}),
        json!({"member": {"group": "team", "user": "ada"}}),
    ];
    assert_eq!(outcomes(apply(&docs, &items).await), ["created"; 2]);
    docs.api.admin("DELETE", "/groups/staff/members/ada", Value::Null).await.ok(204);
    items.iter_mut().for_each(|item| item["remove"] = true.into());
    assert_eq!(outcomes(apply(&docs, &items).await), ["removed"; 2]);
}
