//! Two applications can both have a type `doc`.

use crate::{integrations::Docs, support::Reply};
use serde_json::{Value, json};

const READ: &str = "wiki.doc.read";

fn catalog() -> Value {
    let keys = ["read", "create", "manage"]
        .map(|it| json!({"key": format!("wiki.doc.{it}"), "object_types": ["doc"]}));
    let doc = json!({"name": "doc", "read": READ, "create": "wiki.doc.create", "manage": "wiki.doc.manage",
        "aliases": {"view": READ}});
    json!({"permissions": keys, "object_types": [doc]})
}

/// The second integration with a type `doc`. Its `doc:plan` belongs to `walt`, and `vera` has no access.
struct Wiki {
    docs: Docs,
    token: String,
}

impl Wiki {
    async fn new() -> Self {
        let docs = Docs::new().await;
        let new = json!({"name": "wiki", "folder": "wiki", "catalog": catalog()});
        let created = docs.api.admin("POST", "/integrations", new).await.ok(201);
        let wiki = Self { token: created.body["secret"].as_str().unwrap().to_owned(), docs };
        let plan = json!({"type": "doc", "external_id": "plan", "parent": "folder:wiki", "owner": "walt"});
        let changes =
            json!([{"user": {"external_id": "walt"}}, {"user": {"external_id": "vera"}}, {"object": plan}]);
        wiki.send(None, "POST /api/v1/changes", json!({"changes": changes})).await.ok(200);
        wiki
    }

    /// Sends a request, and fails if the response has the long name anywhere.
    async fn send(&self, user: Option<&str>, route: &str, body: Value) -> Reply {
        let (method, path) = route.split_once(' ').unwrap();
        let mut call = self.docs.api.call(method, path.trim_start_matches("/api/v1")).by(&self.token);
        call = call.header("policy-version-min", &self.docs.api.head().to_string());
        if let Some(user) = user {
            call = call.header("charter-acting-for", user);
        }
        if method == "PATCH" || method == "DELETE" || path.ends_with("/move") {
            call = call.header("if-match", "*");
        }
        let reply = if body.is_null() { call.send().await } else { call.json(&body).send().await };
        assert!(!reply.text.contains("wiki--"), "{route}: {}", reply.text);
        reply
    }
}

#[tokio::test]
async fn short_name_is_the_second_integrations_own_in_all_its_requests() {
    let wiki = Wiki::new().await;
    let about_plan = json!({"user": "walt", "permission": READ, "object": "doc:plan"});
    let about_type = json!({"user": "walt", "permission": READ, "type": "doc"});
    let subject = json!({"type": "user", "id": "walt"});
    let resource = json!({"type": "doc", "id": "plan"});
    let view = json!({"name": "view"});
    let one_check = json!({"user": "walt", "checks": [{"permission": READ, "object": "doc:plan"}]});
    let is_doc = r#""type":"doc""#;
    let requests = [
        ("POST /api/v1/check", about_plan.clone(), r#""allowed":true"#),
        ("POST /api/v1/check/batch", one_check.clone(), is_doc),
        ("POST /api/v1/check/batch/short", one_check, "[true]"),
        ("POST /api/v1/explain?details=true", about_plan, "doc:plan"),
        ("POST /api/v1/effective?details=true", json!({"user": "walt", "object": "doc:plan"}), READ),
        ("POST /api/v1/who-can?details=true", json!({"permission": READ, "object": "doc:plan"}), "walt"),
        ("POST /api/v1/allowed-objects", about_type.clone(), is_doc),
        ("POST /api/v1/filter", about_type, r#""allow":["plan"]"#),
        ("GET /api/v1/objects?type=doc", Value::Null, is_doc),
        ("GET /api/v1/objects?type=doc&parent=folder:wiki", Value::Null, is_doc),
        ("GET /api/v1/objects?type=doc&q=plan", Value::Null, is_doc),
        ("GET /api/v1/objects?type=doc&words=plan", Value::Null, is_doc),
        ("GET /api/v1/objects/doc/plan", Value::Null, is_doc),
        ("GET /api/v1/objects/doc/plan/access", Value::Null, "walt"),
        ("GET /api/v1/grants?scope=doc:plan", Value::Null, is_doc),
        ("GET /api/v1/user/me", Value::Null, r#""name":"doc""#),
        ("POST /api/v1/objects", json!({"type": "doc", "external_id": "2", "parent": "folder:wiki"}), is_doc),
        ("PUT /api/v1/objects/doc/3", json!({"parent": "folder:wiki"}), is_doc),
        ("PATCH /api/v1/objects/doc/3", json!({"name": "Three"}), is_doc),
        ("POST /api/v1/objects/doc/3/move", json!({"parent": "folder:wiki"}), is_doc),
        (
            "POST /api/v1/grants",
            json!({"subject": "user:vera", "permissions": [READ], "scope": "doc:3"}),
            is_doc,
        ),
        ("DELETE /api/v1/objects/doc/3", Value::Null, ""),
        (
            "POST /access/v1/evaluation",
            json!({"subject": subject, "action": view, "resource": resource}),
            "true",
        ),
        (
            "POST /access/v1/search/resource",
            json!({"subject": subject, "action": view, "resource": resource}),
            "plan",
        ),
        (
            "POST /access/v1/search/subject",
            json!({"subject": subject, "action": view, "resource": resource}),
            "walt",
        ),
        ("POST /access/v1/search/action", json!({"subject": subject, "resource": resource}), "view"),
    ];
    for (route, body, expected) in requests {
        let reply = wiki.send(None, route, body).await;
        assert!(reply.status < 300 && reply.text.contains(expected), "{route}: {}", reply.text);
    }
}

#[tokio::test]
async fn user_of_the_second_integration_asks_for_access_by_the_short_name() {
    let wiki = Wiki::new().await;

    let options =
        wiki.send(Some("vera"), "GET /api/v1/objects/doc/plan/request-options", Value::Null).await.ok(200);
    let request = json!({"object": "doc:plan", "permissions": [READ]});
    let asked = wiki.send(Some("vera"), "POST /api/v1/access-requests", request).await.ok(201);

    assert_eq!(options.body["read_permission"], READ);
    assert_eq!(asked.body["reference"], "doc:plan");
    let answer = format!("POST /api/v1/access-requests/{}/grant", asked.body["id"].as_str().unwrap());
    wiki.send(Some("walt"), &answer, json!({})).await.ok(200);
    wiki.send(Some("vera"), "GET /api/v1/objects/doc/plan", Value::Null).await.ok(200);
}

#[tokio::test]
async fn short_name_stays_the_first_integrations_for_all_other_callers() {
    let wiki = Wiki::new().await;
    let api = &wiki.docs.api;
    let owner_of = async |path: &str| {
        api.admin("GET", path, Value::Null).await.ok(200).body["owner"]["username"].clone()
    };

    assert_eq!(owner_of("/objects/doc/plan").await, "docs:alice");
    assert_eq!(owner_of("/objects/wiki--doc/plan").await, "wiki:walt");
    assert!(wiki.docs.reads_plan("alice").await);
    wiki.docs.send("GET", "/objects/wiki--doc/plan", Value::Null).await.refused(404, "not_found");
}

#[tokio::test]
async fn same_catalog_can_be_applied_again_by_the_integration_and_by_an_administrator() {
    let wiki = Wiki::new().await;
    let api = &wiki.docs.api;
    let head = api.head();

    wiki.send(None, "PUT /api/v1/catalog/wiki", catalog()).await.ok(200);
    api.admin("PUT", "/catalog/wiki", catalog()).await.ok(200);

    api.unchanged_since(head);
}
