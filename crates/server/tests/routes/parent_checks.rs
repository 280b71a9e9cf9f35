//! Checks that name the parent of an unregistered object, and filters that name containers.

use crate::{
    catalog_file::application,
    integrations::{Docs, READ},
};
use serde_json::{Value, json};

/// Alice views `project:1`, in which `doc:private` does not inherit. She has nothing in `project:2`.
pub(crate) async fn projects() -> Docs {
    let docs = application().await;
    docs.apply(json!([
        {"user": {"external_id": "alice"}},
        {"object": {"type": "project", "external_id": "1", "parent": "folder:docs"}},
        {"object": {"type": "project", "external_id": "2", "parent": "folder:docs"}},
        {"object": {"type": "doc", "external_id": "known", "parent": "project:1"}},
        {"object": {"type": "doc", "external_id": "private", "parent": "project:1", "inherits": false}},
        {"grant": {"subject": "user:alice", "scope": "project:1", "role": "viewer"}},
    ]))
    .await;
    docs
}

fn item(object: &str, parent: &str) -> Value {
    json!({"permission": READ, "object": object, "parent": parent, "private": false})
}

fn about(user: &str, object: &str, parent: &str) -> Value {
    json!({"user": user, "permission": READ, "object": object, "parent": parent, "private": false})
}

#[tokio::test]
async fn parent_decides_for_an_unregistered_object_and_only_takes_away_from_a_known_object() {
    let docs = projects().await;
    docs.apply(json!([
        {"object": {"type": "doc", "external_id": "shared", "parent": "project:2"}},
        {"object": {"type": "doc", "external_id": "theirs", "parent": "project:2"}},
        {"grant": {"subject": "user:alice", "scope": "doc:shared", "role": "viewer"}},
    ]))
    .await;
    let head = docs.api.head();
    for (id, parent, allowed, unregistered) in [
        ("9", "project:1", true, true),
        ("9", "project:2", false, true),
        ("9", "folder:docs", false, true),
        ("private", "project:1", false, false),
        ("known", "project:1", true, false),
        ("known", "project:2", false, false),
        ("known", "nothing", false, false),
        ("shared", "project:1", true, false),
        ("shared", "nothing", true, false),
        ("theirs", "project:1", false, false),
    ] {
        let object = format!("doc:{id}");
        let stored_parent = if matches!(id, "shared" | "theirs") { "project:2" } else { "project:1" };
        let parent_differs = !unregistered && parent != stored_parent;
        let single = docs.send("POST", "/check", about("alice", &object, parent)).await.ok(200).body;
        let explained =
            docs.send("POST", "/explain?details=true", about("alice", &object, parent)).await.ok(200);
        let batch = json!({"user": "alice", "checks": [item(&object, parent)]});
        let batch = docs.send("POST", "/check/batch", batch).await.ok(200).body;
        for decision in [&single, &explained.body["decision"], &batch["results"][0]] {
            assert_eq!(decision["allowed"], allowed, "{object} in {parent}");
            assert_eq!(decision.get("unregistered").is_some(), unregistered, "{object} in {parent}");
            assert_eq!(decision.get("parent_differs").is_some(), parent_differs, "{object} in {parent}");
        }
        assert!(!explained.text.contains("ffffffff-"), "{}", explained.text);
        let evaluation = json!({
            "subject": {"type": "user", "id": "alice"}, "action": {"name": READ},
            "resource": {"type": "doc", "id": id, "properties": {"parent": parent, "private": false}},
        });
        let answer = docs.send("POST", "/access/v1/evaluation", evaluation).await.ok(200).body;
        assert_eq!(answer["decision"], allowed);
        assert_eq!(answer["context"]["unregistered"] == true, unregistered);
        assert_eq!(answer["context"]["parent_differs"] == true, parent_differs);
    }
    docs.api.unchanged_since(head);
}

#[tokio::test]
async fn batch_denies_a_missing_parent_and_refuses_a_mistaken_type() {
    let docs = projects().await;
    let send = async |second: Value| {
        let checks = [item("doc:9", "project:1"), second];
        let batch = json!({"user": "alice", "checks": checks, "deny_unknown_objects": true});
        docs.send("POST", "/check/batch/short", batch).await
    };
    let answer = send(item("doc:9", "project:404")).await.ok(200).body;
    assert_eq!(answer["allowed"], json!([true, false]));
    assert_eq!([&answer["unregistered_objects"], &answer["unknown_objects"]], [&json!([0]), &json!([1])]);

    assert_eq!(
        send(item("doc:9", "doc:known")).await.refused(422, "not_a_folder").body["field"],
        "checks[1].parent"
    );
    send(item("doc:9", "projekt:1")).await.refused(422, "unknown_object_type");
    send(item("dok:9", "project:1")).await.refused(422, "unknown_object_type");
    send(json!({"permission": READ, "parent": "project:1"})).await.refused(422, "invalid_value");
    for parent in ["project:1", "project:9"] {
        let refused = send(item("doc:café", parent)).await;
        assert!(refused.text.contains("printable ASCII"), "{}", refused.text);
        refused.refused(422, "invalid_value");
    }
}

#[tokio::test]
async fn hidden_objects_and_parents_are_refused_like_missing_ones() {
    let docs = projects().await;
    docs.apply(json!([{"user": {"external_id": "bob"}}])).await;
    let ask = async |user, object, parent| {
        docs.send_for("alice", "POST", "/check", about(user, object, parent)).await
    };
    for user in ["alice", "bob"] {
        let missing = ask(user, "doc:9", "project:404").await.refused(404, "not_found");
        for (object, parent) in
            [("doc:9", "project:2"), ("doc:private", "project:404"), ("doc:private", "project:1")]
        {
            let hidden = ask(user, object, parent).await.refused(404, "not_found");
            for member in ["detail", "field", "resource"] {
                assert_eq!(hidden.body[member], missing.body[member]);
            }
        }
        ask(user, "doc:private", "doc:known").await.refused(422, "not_a_folder");
    }
    ask("bob", "doc:9", "project:1").await.refused(403, "forbidden");
    assert_eq!(ask("alice", "doc:9", "project:1").await.ok(200).body["scope"], json!({"kind": "hidden"}));
}

#[tokio::test]
async fn object_outside_the_applications_folder_gets_nothing_from_a_stated_parent() {
    let docs = projects().await;
    docs.api.admin("POST", "/objects", json!({"type": "doc", "external_id": "outside"})).await.ok(201);

    docs.send("POST", "/check", about("alice", "doc:outside", "project:1")).await.refused(404, "not_found");
}

#[tokio::test]
async fn recorded_check_counts_in_previews_and_is_explained_after_the_row_became_private() {
    let docs = projects().await;
    let decision = docs.send("POST", "/check", about("alice", "doc:9", "project:1")).await.ok(200).body;
    docs.api.control.decision_log().flush().await.unwrap();
    let listed = docs.api.admin("GET", "/decisions?object=doc:9", Value::Null).await.ok(200);
    assert_eq!(listed.texts("items", "unregistered_object"), ["doc:9"]);
    let path = format!("/api/v1/grants/{}", decision["grants"][0].as_str().unwrap());
    let preview =
        docs.api.admin("POST", "/commands/preview", json!({"method": "DELETE", "path": path})).await;
    assert_eq!(preview.ok(200).body["summary"]["refused_requests"]["requests"], 1);

    let private = json!({"type": "doc", "external_id": "9", "parent": "project:1", "inherits": false});
    docs.apply(json!([{"object": private}])).await;
    let path = format!("/decisions/{}", listed.ids("items")[0]);
    let explained = docs.api.admin("GET", &path, Value::Null).await.ok(200).body["explanation"].take();
    assert_eq!(explained["decision"]["unregistered"], true);
    assert_eq!(explained["grants"][0]["id"], decision["grants"][0]);
    assert_eq!(explained["parent"]["external_id"], "1");
}

#[tokio::test]
async fn filter_names_containers_only_to_a_caller_who_understands_them() {
    let docs = projects().await;
    let filter = async |member: &str, value: Value| {
        let mut question = json!({"user": "alice", "permission": READ, "type": "doc"});
        question[member] = value;
        docs.send("POST", "/filter", question).await
    };
    filter("containers", json!(false)).await.refused(422, "containers_not_understood");
    assert!(filter("within", json!("project:2")).await.ok(200).body.get("container_parents").is_none());

    let named = filter("containers", json!(true)).await.ok(200).body;
    assert_eq!(named["container_parents"], json!({"project": ["1"]}));
    assert_eq!([&named["parents"], &named["deny"]], [&json!([]), &json!(["private"])]);
    assert_eq!(filter("parent_types", json!(["project"])).await.ok(200).body, named);
    assert_eq!(filter("parent_types", json!([])).await.ok(200).body["allow"], json!(["known"]));
    filter("parent_types", json!(["doc"])).await.refused(422, "not_a_folder");
}

#[tokio::test]
async fn user_who_is_named_as_in_another_place_is_refused_with_the_likely_name() {
    let docs = projects().await;

    docs.send("POST", "/check", about("user:alice", "doc:known", "project:1"))
        .await
        .refused(422, "invalid_value");
    docs.send("POST", "/check", about("user:new", "doc:known", "project:1")).await.ok(200);
    let refused = docs.api.admin("POST", "/check", about("alice", "doc:known", "project:1")).await.ok(404);
    assert!(refused.text.contains("docs:alice"), "{}", refused.text);
}

#[tokio::test]
async fn filter_of_another_program_does_not_depend_on_an_applications_containers() {
    let docs = projects().await;
    let key = "minecraft.server.read";
    docs.api.admin("POST", "/users", json!({"username": "operator"})).await.ok(201);
    for (effect, scope) in [("allow", "global"), ("deny", "server:s2")] {
        let grant =
            json!({"subject": "user:operator", "permissions": [key], "scope": scope, "effect": effect});
        docs.api.admin("POST", "/grants", grant).await.ok(201);
    }
    let question = json!({"user": "operator", "permission": key, "type": "server"});
    let filter = docs.api.admin("POST", "/filter", question).await.ok(200).body;
    assert_eq!([&filter["top"], &filter["deny"]], [&json!(true), &json!(["s2"])]);

    let check = async |parent: &str| {
        let check = json!({"user": "operator", "permission": key, "object": "server:s9", "parent": parent, "private": false});
        docs.api.admin("POST", "/check", check).await
    };
    assert_eq!(check("folder:eu").await.ok(200).body["allowed"], true);
    check("project:1").await.refused(404, "not_found");
}
