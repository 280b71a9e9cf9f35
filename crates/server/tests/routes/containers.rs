//! An application's own container types: their registration, their ids and keys, and their use as homes.

use crate::{
    comparisons::compare,
    integrations::{Docs, READ, create_empty},
    support::Reply,
};
use serde_json::{Value, json};

const MEMBERS: &str = "team:2/members";

/// Returns a catalog with the types `doc`, `project` and `team`.
fn catalog(namespace: &str, containers: &[&str]) -> Value {
    let mut permissions = Vec::new();
    let mut object_types = Vec::new();
    for name in ["doc", "project", "team"] {
        let [read, create, manage] =
            ["read", "create", "manage"].map(|it| format!("{namespace}.{name}.{it}"));
        permissions.extend([&read, &manage].map(|key| json!({"key": key, "object_types": [name]})));
        permissions.push(json!({"key": create, "object_types": ["folder"]}));
        let container = containers.contains(&name);
        object_types.push(
            json!({"name": name, "container": container, "read": read, "create": create, "manage": manage}),
        );
    }
    json!({"permissions": permissions, "object_types": object_types})
}

fn object(reference: &str, parent: &str) -> Value {
    let (object_type, key) = reference.split_once(':').unwrap();
    json!({"object": {"type": object_type, "external_id": key, "parent": parent}})
}

fn grant(subject: &str, permission: &str, scope: &str) -> Value {
    json!({"grant": {"subject": subject, "permissions": [permission], "scope": scope}})
}

/// `doc:2` lies in `project:2`, which lies in `team:2`.
async fn with_team() -> Docs {
    let docs = Docs::new().await;
    docs.send("PUT", "/catalog/docs", catalog("docs", &["project", "team"])).await.ok(200);
    docs.apply(json!([
        object("team:2", "folder:docs"),
        object("project:2", "team:2"),
        object("doc:2", "project:2")
    ]))
    .await;
    docs
}

/// `team:2` is a home in which only its members have access. Alice is a member.
async fn with_customer() -> Docs {
    let docs = with_team().await;
    docs.apply(json!([
        {"object": {"type": "team", "external_id": "2", "home": true}},
        {"group": {"slug": MEMBERS, "members": ["alice"]}},
        {"ceiling": {"slug": "only", "scope": "team:2", "excepts": [MEMBERS]}},
        grant("group:team:2/members", READ, "team:2"),
    ]))
    .await;
    docs
}

async fn reads(docs: &Docs, user: &str, object: &str) -> bool {
    let check = json!({"user": user, "permission": READ, "object": object});
    docs.send("POST", "/check", check).await.ok(200).body["allowed"] == true
}

async fn get(docs: &Docs, path: &str) -> Reply {
    docs.send("GET", path, Value::Null).await.ok(200)
}

#[tokio::test]
async fn installation_without_container_types_has_no_new_event_or_member() {
    let docs = Docs::new().await;
    docs.send("PUT", "/catalog/docs", catalog("docs", &[])).await.ok(200);
    let with_containers = with_team().await;

    for path in ["/events?limit=200", "/objects", "/permissions", "/user/me"] {
        let plain = docs.api.admin("GET", path, Value::Null).await.ok(200);
        assert!(!plain.text.contains("container"), "{path}: {}", plain.text);
        assert!(
            with_containers.api.admin("GET", path, Value::Null).await.text.contains("container"),
            "{path}"
        );
    }
}

#[tokio::test]
async fn container_type_stays_a_container_type() {
    let docs = with_team().await;
    let head = docs.api.head();
    docs.send("PUT", "/catalog/docs", catalog("docs", &["team"])).await.refused(409, "already_registered");
    let mut same = catalog("docs", &["project", "team"]);
    docs.send("PUT", "/catalog/docs", same.clone()).await.ok(200);
    docs.api.unchanged_since(head);

    same["object_types"][1]["aliases"] = json!({"view": "docs.project.read"});
    docs.send("PUT", "/catalog/docs", same).await.ok(200);
    docs.apply(json!([object("project:3", "team:2"), object("doc:3", "project:3")])).await;
    docs.try_apply(json!([object("doc:4", "doc:3")])).await.refused(422, "not_a_folder");
}

#[tokio::test]
async fn type_with_objects_becomes_a_container_type_and_its_grants_reach_new_children() {
    let docs = with_team().await;
    let reader = json!({"slug": "reader", "permissions": [READ, "docs.project.read"]});
    let share = json!({"subject": "user:bob", "role": "reader", "scope": "doc:2"});
    docs.apply(json!([{"role": reader}, {"grant": share}])).await;
    let periods = async || {
        let path = "/history/periods?from=0&user=docs:bob";
        docs.api.admin("GET", path, Value::Null).await.ok(200).body["items"].as_array().unwrap().len()
    };
    let earlier_periods = periods().await;

    let applied =
        docs.send("PUT", "/catalog/docs", catalog("docs", &["doc", "project", "team"])).await.ok(200);

    assert_eq!(applied.body["changes"], json!([{"kind": "object_type", "name": "doc", "change": "changed"}]));
    assert_eq!(periods().await, earlier_periods + 1);
    docs.apply(json!([object("doc:3", "doc:2")])).await;
    assert!(reads(&docs, "bob", "doc:3").await);
    let question =
        json!({"user": "bob", "permission": READ, "type": "doc", "parent_types": ["project", "doc"]});
    let filter = docs.send("POST", "/filter", question).await.ok(200).body;
    assert_eq!(filter["container_parents"]["doc"], json!(["2", "3"]), "{filter}");
}

#[tokio::test]
async fn grant_with_child_types_keeps_a_type_from_becoming_a_container_type() {
    let docs = with_team().await;
    docs.apply(json!([object("folder:empty", "folder:docs")])).await;
    let limited = |permission: &str, scope: &str| {
        let mut item = grant("user:bob", permission, scope);
        item["grant"]["child_types"] = json!("objects");
        item
    };
    let grown = catalog("docs", &["doc", "project", "team"]);
    // The first grant reaches a registered document, and the second may reach a row that is not registered.
    for mut item in [limited("core.grant.read", "team:2"), limited(READ, "folder:empty")] {
        docs.apply(json!([item])).await;
        docs.send("PUT", "/catalog/docs", grown.clone()).await.refused(409, "in_use");
        item["remove"] = json!(true);
        docs.apply(json!([item])).await;
    }

    docs.apply(json!([limited("core.grant.read", "folder:empty")])).await;
    docs.send("PUT", "/catalog/docs", grown).await.ok(200);
}

#[tokio::test]
async fn container_with_an_object_is_named_by_its_type_and_emptied_by_a_comparison() {
    let docs = with_team().await;
    let removal = json!([{"object": {"type": "project", "external_id": "2"}, "remove": true}]);
    let refused = docs.try_apply(removal.clone()).await;
    assert!(refused.text.contains("the project is not empty"), "{}", refused.text);

    compare(&docs, json!({"container": "project:2", "types": ["doc"], "allow_empty": true}), &[]).await;

    assert_eq!(docs.apply(removal).await, ["removed"]);
}

#[tokio::test]
async fn container_has_its_own_ids_and_is_a_branch_of_the_tree_and_the_map() {
    let docs = with_team().await;
    docs.apply(json!([object("folder:2", "folder:docs"), grant("user:bob", READ, "project:2")])).await;

    for (object, expected) in [("doc:2", true), ("project:2", true), ("team:2", false), ("folder:2", false)] {
        assert_eq!(reads(&docs, "bob", object).await, expected, "{object}");
    }
    assert_eq!(get(&docs, "/objects?parent=team:2").await.texts("items", "type"), ["project"]);
    assert_eq!(get(&docs, "/objects/doc/2").await.body["parent"]["container"], true);
    docs.try_apply(json!([{"object": {"type": "project", "external_id": "2"}, "remove": true}]))
        .await
        .refused(409, "not_empty");
    let map = docs.api.admin("POST", "/map", json!({"root": "team:2", "permission": READ})).await.ok(200);
    let rows = map.body["rows"].as_array().unwrap().iter();
    let types: Vec<_> = rows.filter_map(|row| row["scope"]["object"]["type"].as_str()).collect();
    assert_eq!(types, ["team", "project"]);

    let rename = docs.api.call("PATCH", "/objects/project/2").by(&docs.token).header("if-match", "*");
    let renamed = rename.json(&json!({"external_id": "docs:9"})).send().await.ok(200);
    assert_eq!(renamed.body["external_id"], "docs:9");
    docs.api.admin("GET", "/objects/project/docs:9", Value::Null).await.ok(200);
}

#[tokio::test]
async fn container_is_read_created_and_deleted_with_the_keys_of_its_type() {
    let docs = with_team().await;
    docs.apply(json!([object("project:3", "team:2"), grant("user:bob", "docs.team.read", "team:2")])).await;
    let new = json!({"type": "project", "external_id": "4", "parent": "team:2"});
    let removal = json!({"changes": [{"object": {"type": "project", "external_id": "3"}, "remove": true}]});

    for (action, method, path, body, statuses) in [
        ("read", "GET", "/objects/project/3", Value::Null, [404, 200]),
        ("create", "POST", "/objects", new, [403, 201]),
        ("manage", "POST", "/changes", removal, [403, 200]),
    ] {
        for (resource, status) in ["core.folder", "docs.project"].into_iter().zip(statuses) {
            docs.apply(json!([grant("user:bob", &format!("{resource}.{action}"), "team:2")])).await;
            let reply = docs.send_for("bob", method, path, body.clone()).await;
            assert_eq!(reply.status, status, "{resource}.{action}: {}", reply.text);
        }
    }
}

#[tokio::test]
async fn container_is_a_home_with_a_ceiling_until_its_removal() {
    let docs = with_customer().await;
    docs.apply(json!([grant("user:bob", READ, "folder:docs")])).await;

    assert!(reads(&docs, "alice", "doc:2").await);
    assert!(!reads(&docs, "bob", "doc:2").await);
    assert_eq!(get(&docs, "/groups?home=team:2").await.texts("items", "slug"), [MEMBERS]);
    assert!(get(&docs, "/homes/team:2/history").await.text.contains("ceiling.set"));
    docs.send("GET", "/homes/2/removal", Value::Null).await.refused(404, "not_found");

    docs.apply(json!([{"leaver": {"home": "team:2", "user": "alice", "heir": "bob"}}])).await;
    assert!(!reads(&docs, "alice", "doc:2").await);
    docs.apply(get(&docs, "/homes/team:2/removal").await.body["changes"].take()).await;
    docs.send("GET", "/objects/team/2", Value::Null).await.refused(404, "not_found");
}

#[tokio::test]
async fn name_that_fits_a_folder_and_a_container_keeps_its_meaning_for_each_caller() {
    let docs = with_customer().await;
    let path = "/groups/team:2%2Fmembers";
    let of_team = get(&docs, path).await.body["id"].take();

    docs.apply(json!([object("folder:team:2", "folder:docs")])).await;
    let changes = json!([
        {"object": {"type": "folder", "external_id": "team:2", "home": true}},
        {"group": {"slug": MEMBERS}},
    ]);
    docs.api.admin("POST", "/changes", json!({"changes": changes})).await.ok(200);

    assert_eq!(get(&docs, path).await.body["id"], of_team);
    assert_ne!(docs.api.admin("GET", path, Value::Null).await.ok(200).body["id"], of_team);
    let shown = docs.api.admin("GET", "/groups?home=team:2", Value::Null).await.texts("items", "slug");
    let by_shown_name = format!("/groups/{}", shown[0].replace('/', "%2F"));
    assert_eq!(docs.api.admin("GET", &by_shown_name, Value::Null).await.ok(200).body["id"], of_team);
}

#[tokio::test]
async fn second_application_has_its_own_containers_under_the_same_names() {
    let docs = with_customer().await;
    let team = get(&docs, "/objects/team/2").await.body["id"].as_str().unwrap().to_owned();
    let wiki = Docs { token: create_empty(&docs.api, "wiki").await, api: docs.api };

    for name in ["team:2", &team] {
        wiki.send("GET", &format!("/homes/{name}/removal"), Value::Null).await.refused(404, "not_found");
    }
    wiki.try_apply(json!([object("folder:mine", "team:2")])).await.refused(404, "not_found");
    assert_eq!(wiki.try_apply(json!([object("team:3", "folder:wiki")])).await.status, 403);

    wiki.send("PUT", "/catalog/wiki", catalog("wiki", &["doc", "team"])).await.ok(200);
    let own = json!([
        {"object": {"type": "team", "external_id": "2", "parent": "folder:wiki", "home": true}},
        {"group": {"slug": MEMBERS}},
        object("doc:2", "team:2"),
        object("project:2", "doc:2"),
    ]);
    assert_eq!(wiki.apply(own).await, ["created"; 4]);
    assert_eq!(get(&wiki, "/groups?home=team:2").await.texts("items", "slug"), [MEMBERS]);
    wiki.api.admin("GET", "/groups/wiki--team:2%2Fmembers", Value::Null).await.ok(200);
    wiki.try_apply(json!([object("doc:3", "project:2")])).await.refused(422, "not_a_folder");
}

#[tokio::test]
async fn removed_application_frees_the_names_of_its_container_types() {
    let docs = with_customer().await;
    let removal = json!({"name": "docs", "policy_version": docs.api.head()});
    while docs.api.control.policy().integration("docs").is_some() {
        let reply = docs.api.admin("POST", "/integrations/docs/remove", removal.clone()).await;
        assert!(reply.status < 300, "{}", reply.text);
    }

    docs.api.admin("PUT", "/catalog/shop", catalog("shop", &[])).await.ok(200);

    let changes = json!({"changes": [object("team:2", "folder:eu"), object("doc:2", "team:2")]});
    docs.api.admin("POST", "/changes", changes).await.refused(422, "not_a_folder");
}

#[tokio::test]
async fn feed_follows_what_lies_in_a_container() {
    let docs = with_team().await;
    let path = format!("/access-changes?permission={READ}&type=doc&folder=team:2");
    let start = get(&docs, &format!("{path}&start=now")).await;

    docs.apply(json!([grant("user:bob", READ, "folder:docs")])).await;

    let page = get(&docs, &format!("{path}&cursor={}", start.body["cursor"].as_str().unwrap())).await;
    let changes = page.body["changes"].as_array().unwrap();
    let rows = changes.iter().flat_map(|change| change["gained"].as_array().unwrap());
    let objects: Vec<_> = rows.map(|row| &row["object"]).collect();
    assert_eq!(objects, ["2"], "{}", page.text);
}
