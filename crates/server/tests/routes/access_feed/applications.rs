//! An application follows its own folder, and learns nothing about the rest.

use super::site::{DOCUMENTS, READ, Site, lines, second};
use charter_control::access_feed::FeedCursor;
use serde_json::{Value, json};

#[tokio::test]
async fn application_follows_its_own_folder_by_its_own_keys() {
    let site = Site::new().await;
    let mut consumer = site.consumer(&site.token, "permission=docs.doc.read");
    assert_eq!(consumer.lines().await, ["+? docs: State", "+? eu: State", "+? plan: State"]);
    let sharing =
        json!({"subject": "user:alice", "permissions": [READ, "core.grant.manage"], "scope": "doc:plan"});
    site.send("POST", "/grants", sharing).await.ok(201);
    let reading = json!({"subject": "user:bob", "permissions": [READ], "scope": "doc:plan"});
    let for_alice = site.api.call("POST", "/grants").by(&site.token).header("charter-acting-for", "alice");
    for_alice.header("x-reason", "please review").json(&reading).send().await.ok(201);
    let changes = consumer.changes().await;
    assert_eq!(lines(&changes), ["+alice plan: grant.issued", "+bob plan: grant.issued"]);
    assert_eq!(changes[1].cause.actor.as_deref(), Some("alice"));
    assert_eq!(changes[1].cause.reason.as_deref(), Some("please review"));
}

#[tokio::test]
async fn change_from_outside_has_no_foreign_name_grant_or_reason() {
    let site = Site::new().await;
    site.share("user:kim", json!({})).await;
    let mut consumer = site.follow().await;
    let suspension = site.api.call("POST", "/users/kim/suspend").by(&site.api.admin);
    suspension.header("x-reason", "under investigation").send().await.ok(200);
    site.api.user_without_token("eve").await;
    let grant =
        json!({"subject": "user:eve", "permissions": [READ], "scope": "global", "expires_at": second(10)});
    site.api.admin("POST", "/grants", grant).await.ok(201);
    site.set_clock(10);
    let changes = consumer.changes().await;
    assert_eq!(lines(&changes), ["-kim plan: Outside", "+? plan: Outside", "-? plan: Time"]);
    assert_eq!(json!(changes[0].cause), json!({"kind": "outside"}));
    assert_eq!(json!(changes[2].cause), json!({"kind": "time"}));
}

#[tokio::test]
async fn user_has_a_name_only_while_the_application_acts_for_them() {
    let site = Site::new().await;
    site.share("user:kim", json!({})).await;
    let mut consumer = site.follow().await;
    site.api.admin("DELETE", "/groups/staff/members/kim", Value::Null).await.ok(204);
    assert_eq!(consumer.lines().await, ["-kim plan: Outside", "+? plan: Outside"]);
    site.api.admin("PATCH", "/integrations/docs", json!({"acts_for": ["@people"]})).await.ok(200);
    // Ada has no external id, and so no name.
    let rows = ["-? plan", "-? plan", "+? plan", "+kim plan"];
    assert_eq!(consumer.lines().await, rows.map(|row| format!("{row}: Outside")));
}

#[tokio::test]
async fn person_is_named_by_their_external_id_and_never_like_another_user() {
    let site = Site::new().await;
    site.api.admin("PATCH", "/users/kim", json!({"external_id": "e-7"})).await.ok(200);
    site.api.admin("PUT", "/groups/staff/members/ada", Value::Null).await.ok(204);
    site.apply(json!([{"user": {"external_id": "ada"}}])).await;
    site.share("user:e-7", json!({})).await;
    assert_eq!(site.consumer(&site.token, DOCUMENTS).lines().await, ["+? plan: State", "+e-7 plan: State"]);

    site.apply(json!([{"user": {"external_id": "8"}}])).await;
    site.api.admin("PATCH", "/users/kim", json!({"external_id": "8"})).await.ok(200);
    assert_eq!(site.consumer(&site.token, DOCUMENTS).lines().await, ["+? plan: State", "+? plan: State"]);
}

#[tokio::test]
async fn folder_that_leaves_the_application_shows_nothing_more() {
    let site = Site::new().await;
    site.apply(json!([{"object": {"type": "folder", "external_id": "us", "parent": "folder:docs"}}])).await;
    let id = site.api.control.policy().object_by_external_id("folder", "docs:us").unwrap();
    let mut consumer = site.follow_as(&site.token, "permission=docs.doc.read&folder=us").await;
    site.api.admin("POST", &format!("/objects/folder/{id}/move"), json!({"parent": null})).await.ok(200);
    site.api.grant("user:kim", &[READ], &format!("folder:{id}")).await;
    assert_eq!(consumer.lines().await, ["-? us: Outside"]);
    consumer.ask().await.refused(404, "not_found");
}

#[tokio::test]
async fn application_reaches_no_other_folder_by_name_or_by_an_edited_cursor() {
    let site = Site::new().await;
    let policy = site.api.control.policy();
    let foreign = policy.object_by_external_id("folder", "eu").unwrap();
    site.consumer(&site.token, &format!("{DOCUMENTS}&folder={foreign}"))
        .ask()
        .await
        .refused(404, "not_found");
    let for_alice = site.api.call("GET", &format!("/access-changes?{DOCUMENTS}")).by(&site.token);
    for_alice.header("charter-acting-for", "alice").send().await.refused(403, "integration_boundary");

    let mut consumer = site.follow_as(&site.token, "permission=core.folder.read").await;
    site.api.grant("user:kim", &["core.folder.read"], "folder:eu").await;
    let question = format!("core.folder.read\n\n\n{}", site.api.id_of("docs"));
    let mut cursor = FeedCursor::from_text(consumer.cursor.as_ref().unwrap(), &question).unwrap();
    for folder in [None, Some(foreign)] {
        cursor.folder = folder;
        consumer.cursor = Some(cursor.to_text(&question));
        consumer.ask().await.refused(404, "not_found");
    }
}
