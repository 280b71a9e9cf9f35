//! A row that its application marks as private has nothing from above, whatever Charter knows of the row.

use crate::{
    integrations::{Docs, READ},
    parent_checks::projects,
};
use serde_json::{Value, json};

const PROJECT: &str = "project:1";

fn check(user: &str, id: &str, row: &Value) -> Value {
    let mut check = row.clone();
    check["user"] = user.into();
    check["permission"] = READ.into();
    check["object"] = format!("doc:{id}").into();
    check
}

fn batch(user: &str, id: &str, row: &Value) -> Value {
    let mut item = check(user, id, row);
    item.as_object_mut().unwrap().remove("user");
    json!({"user": user, "checks": [item], "deny_unknown_objects": true})
}

async fn evaluation(docs: &Docs, user: &str, id: &str, row: &Value) -> Value {
    let evaluation = json!({
        "subject": {"type": "user", "id": user}, "action": {"name": READ},
        "resource": {"type": "doc", "id": id, "properties": row}, "context": {"explain": true},
    });
    docs.send("POST", "/access/v1/evaluation", evaluation).await.ok(200).body
}

/// Asks through every route that takes a row, and asserts that they agree.
async fn is_allowed(docs: &Docs, user: &str, id: &str, row: &Value) -> bool {
    let single = docs.send("POST", "/check", check(user, id, row)).await.ok(200).body;
    let explained = docs.send("POST", "/explain?details=true", check(user, id, row)).await.ok(200);
    assert!(!explained.text.contains("ffffffff-"), "{}", explained.text);
    let long = docs.send("POST", "/check/batch", batch(user, id, row)).await.ok(200).body;
    for decision in [&explained.body["decision"], &long["results"][0]] {
        for member in ["allowed", "reason_code", "unregistered", "parent_differs"] {
            assert_eq!(decision[member], single[member], "{member} of {user} on {id}");
        }
    }
    let short = docs.send("POST", "/check/batch/short", batch(user, id, row)).await.ok(200).body;
    assert_eq!(short["allowed"][0], single["allowed"]);
    assert_eq!(evaluation(docs, user, id, row).await["decision"], single["allowed"]);
    single["allowed"] == true
}

#[tokio::test]
async fn private_row_has_only_its_own_grants() {
    let docs = projects().await;
    docs.apply(json!([
        {"user": {"external_id": "carol"}},
        {"grant": {"subject": "user:carol", "scope": "doc:known", "role": "viewer"}},
        {"grant": {"subject": "user:carol", "scope": "doc:private", "role": "viewer"}},
    ]))
    .await;
    let private = json!({"parent": PROJECT, "private": true});

    for id in ["new", "known"] {
        assert!(is_allowed(&docs, "alice", id, &json!({"parent": PROJECT, "private": false})).await, "{id}");
    }
    for id in ["new", "known", "private"] {
        assert!(!is_allowed(&docs, "alice", id, &private).await, "{id}");
        assert_eq!(is_allowed(&docs, "carol", id, &private).await, id != "new", "{id}");
    }
    for row in [json!({"private": true}), json!({"parent": "project:2", "private": true})] {
        assert!(!is_allowed(&docs, "alice", "known", &row).await, "{row}");
        assert!(is_allowed(&docs, "carol", "known", &row).await, "{row}");
    }
}

#[tokio::test]
async fn private_object_of_the_top_level_keeps_only_its_administrators() {
    let docs = projects().await;
    let key = "minecraft.server.read";
    docs.api.admin("POST", "/objects", json!({"type": "server", "external_id": "top"})).await.ok(201);
    for (user, content) in
        [("reader", json!({"permissions": [key]})), ("root", json!({"role": "administrator"}))]
    {
        docs.api.admin("POST", "/users", json!({"username": user})).await.ok(201);
        let mut grant = content;
        grant["subject"] = format!("user:{user}").into();
        grant["scope"] = "global".into();
        docs.api.admin("POST", "/grants", grant).await.ok(201);
    }
    for (user, private, allowed) in [("reader", false, true), ("reader", true, false), ("root", true, true)] {
        let check = json!({"user": user, "permission": key, "object": "server:top", "private": private});
        let explained = docs.api.admin("POST", "/explain", check).await.ok(200).body;
        assert_eq!(explained["decision"]["allowed"], allowed, "{user} {private}");
    }
}

#[tokio::test]
async fn parent_without_private_is_refused() {
    let docs = projects().await;
    for row in [json!({"parent": PROJECT}), json!({"parent": PROJECT, "private": null})] {
        for id in ["new", "known"] {
            for route in ["/check", "/explain"] {
                let refused = docs.send("POST", route, check("alice", id, &row)).await;
                assert_eq!(refused.refused(422, "missing_member").body["field"], "private");
            }
            for route in ["/check/batch", "/check/batch/short"] {
                let refused = docs.send("POST", route, batch("alice", id, &row)).await;
                assert_eq!(refused.refused(422, "missing_member").body["field"], "checks[0].private");
            }
            assert_eq!(evaluation(&docs, "alice", id, &row).await["decision"], false);
        }
    }
}

#[tokio::test]
async fn flag_that_is_no_boolean_allows_nothing() {
    let docs = projects().await;
    for flag in [json!("true"), json!("N"), json!(1), json!(0)] {
        for row in [json!({"parent": PROJECT, "private": flag}), json!({"private": flag})] {
            docs.send("POST", "/check", check("alice", "known", &row)).await.refused(422, "invalid_type");
            assert_eq!(evaluation(&docs, "alice", "known", &row).await["decision"], false);
        }
    }
}

#[tokio::test]
async fn hidden_private_row_is_refused_like_a_missing_row() {
    let docs = projects().await;
    let ask = async |id| {
        let question = check("alice", id, &json!({"private": true}));
        docs.send_for("alice", "POST", "/check", question).await.refused(404, "not_found").text
    };
    assert_eq!(ask("private").await.replace("doc:private", "doc:missing"), ask("missing").await);
}

#[tokio::test]
async fn recorded_denial_of_a_private_row_is_explained_as_it_was_decided() {
    let docs = projects().await;
    for id in ["new", "known"] {
        let question = check("alice", id, &json!({"parent": PROJECT, "private": true}));
        docs.send("POST", "/check", question.clone()).await.ok(200);
        docs.api.control.decision_log().flush().await.unwrap();
        let listed = docs.api.admin("GET", "/decisions?user=docs:alice", Value::Null).await.ok(200);
        let rows = listed.body["items"].as_array().unwrap();
        let row = rows.iter().find(|row| row["unregistered_object"] == question["object"]).unwrap();

        let path = format!("/decisions/{}", row["id"].as_str().unwrap());
        let explained = docs.api.admin("GET", &path, Value::Null).await.ok(200).body["explanation"].take();

        assert_eq!(explained["decision"]["allowed"], false);
        assert_eq!(explained["decision"]["unregistered"] == true, id == "new");
        assert!(explained["decision"].get("parent_differs").is_none(), "{explained}");
        assert!(explained["summary"].as_str().unwrap().contains("private row"), "{explained}");
    }
}

#[tokio::test]
async fn deleted_users_private_row_stays_private_and_shared() {
    for erase in [false, true] {
        let docs = projects().await;
        docs.apply(json!([
            {"user": {"external_id": "owner"}},
            {"user": {"external_id": "carol"}},
            {"object": {"type": "doc", "external_id": "private", "owner": "owner"}},
            {"grant": {"subject": "user:carol", "scope": "doc:private", "role": "viewer"}},
        ]))
        .await;

        docs.apply(json!([{"user": {"external_id": "owner", "erase": erase}, "remove": true}])).await;

        let unmarked = json!({"parent": PROJECT, "private": false});
        for (user, allowed) in [("owner", false), ("alice", false), ("carol", true)] {
            assert_eq!(is_allowed(&docs, user, "private", &unmarked).await, allowed, "{user}");
        }
    }
}
