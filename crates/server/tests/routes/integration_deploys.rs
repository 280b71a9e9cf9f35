//! During a rolling deploy, a process of the earlier release may start after one of the new release.

use crate::{
    integrations::{Docs, READ, create_empty},
    support::Reply,
};
use serde_json::{Value, json};

const PRINT: &str = "docs.doc.print";

async fn state_catalog(docs: &Docs, revision: u32, more_keys: &[&str]) -> Reply {
    let keys = [READ, "docs.doc.create", "docs.doc.manage"].iter().chain(more_keys);
    let permissions: Vec<Value> = keys.map(|key| json!({"key": key, "object_types": ["doc"]})).collect();
    docs.send("PUT", "/catalog/docs", json!({"revision": revision, "permissions": permissions})).await
}

async fn state_editor(docs: &Docs, revision: u32, permissions: &[&str]) -> Reply {
    let role = json!({"slug": "editor", "permissions": permissions, "revision": revision});
    docs.send("POST", "/changes", json!({"changes": [{"role": role}]})).await
}

async fn editor_permissions(docs: &Docs) -> Value {
    docs.send("GET", "/roles/editor", Value::Null).await.ok(200).body["permissions"].clone()
}

#[tokio::test]
async fn process_that_starts_late_changes_neither_the_catalog_nor_a_role() {
    let docs = Docs::new().await;
    state_catalog(&docs, 2, &[PRINT]).await.ok(200);
    state_editor(&docs, 2, &[READ, PRINT]).await.ok(200);
    let head = docs.api.head();

    let late = state_catalog(&docs, 1, &[]).await.ok(200);
    state_editor(&docs, 1, &[READ]).await.ok(200);

    assert_eq!(late.body["outdated"], true);
    docs.api.unchanged_since(head);
    state_editor(&docs, 3, &[READ]).await.ok(200);
    assert_eq!(editor_permissions(&docs).await, json!([READ]));
}

#[tokio::test]
async fn refused_request_records_no_revision() {
    let docs = Docs::new().await;

    state_editor(&docs, 9, &["docs.doc.mistyped"]).await.refused(422, "unknown_permission");
    state_editor(&docs, 1, &[READ]).await.ok(200);

    assert_eq!(editor_permissions(&docs).await, json!([READ]));
}

#[tokio::test]
async fn revision_of_one_integration_does_not_bind_another() {
    let docs = Docs::new().await;
    state_editor(&docs, 9, &[READ]).await.ok(200);
    let other = create_empty(&docs.api, "other").await;

    let applied =
        docs.api.by(&other, "PUT", "/catalog/other", json!({"revision": 1, "permissions": []})).await;

    assert_ne!(applied.ok(200).body["outdated"], true);
}

#[tokio::test]
async fn revision_in_the_query_is_refused_and_not_ignored() {
    let docs = Docs::new().await;
    let head = docs.api.head();

    let reply = docs.send("PATCH", "/roles/editor?revision=1", json!({"permissions": [READ]})).await;

    assert_eq!((reply.status, &reply.body["field"]), (400, &json!("revision")), "{}", reply.text);
    docs.api.unchanged_since(head);
}
