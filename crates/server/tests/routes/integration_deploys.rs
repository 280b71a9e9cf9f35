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
    docs.send("PUT", &format!("/catalog/docs?revision={revision}"), json!({"permissions": permissions})).await
}

async fn state_editor(docs: &Docs, revision: u32, permissions: &[&str]) -> Reply {
    docs.send("PATCH", &format!("/roles/editor?revision={revision}"), json!({"permissions": permissions}))
        .await
}

#[tokio::test]
async fn process_that_starts_late_changes_neither_the_catalog_nor_a_role() {
    let docs = Docs::new().await;
    state_catalog(&docs, 2, &[PRINT]).await.ok(200);
    state_editor(&docs, 2, &[READ, PRINT]).await.ok(200);
    let head = docs.api.head();

    let late = state_catalog(&docs, 1, &[]).await.refused(412, "stale");
    state_editor(&docs, 1, &[READ]).await.refused(412, "stale");
    let role = json!({"slug": "dropped", "scope": "object", "permissions": [READ]});
    docs.send("POST", "/roles?revision=1", role.clone()).await.refused(412, "stale");
    state_editor(&docs, 2, &[READ, PRINT]).await.ok(200);

    assert_eq!(late.body["field"], "revision");
    docs.api.unchanged_since(head);
    assert_eq!(state_editor(&docs, 3, &[READ]).await.ok(200).body["permissions"], json!([READ]));
    docs.send("POST", "/roles?revision=3", role).await.ok(201);
}

#[tokio::test]
async fn refused_request_records_no_revision_and_only_an_integration_has_one() {
    let docs = Docs::new().await;

    state_editor(&docs, 9, &["docs.doc.mistyped"]).await.refused(422, "unknown_permission");
    let by_administrator =
        docs.api.admin("PATCH", "/roles/docs.editor?revision=9", json!({"name": "E"})).await;

    by_administrator.refused(403, "integration_boundary");
    state_editor(&docs, 1, &[READ]).await.ok(200);
}

#[tokio::test]
async fn revision_of_one_integration_does_not_bind_another() {
    let docs = Docs::new().await;
    state_editor(&docs, 9, &[READ]).await.ok(200);
    let other = create_empty(&docs.api, "other").await;

    docs.api.by(&other, "PUT", "/catalog/other?revision=1", json!({"permissions": []})).await.ok(200);
}
