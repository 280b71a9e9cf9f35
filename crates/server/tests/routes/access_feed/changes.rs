//! Which changes arrive, and with which causes.

use super::site::{DOCUMENTS, READ, Site, lines, second};
use serde_json::{Value, json};
use std::collections::BTreeSet;

#[tokio::test]
async fn feed_begins_with_the_present_state_even_if_access_changes_between_its_pages() {
    let site = Site::new().await;
    let grant = site.share("user:kim", json!({})).await;
    let mut consumer = site.consumer(&site.api.admin, &format!("{DOCUMENTS}&limit=1"));
    let first = consumer.page().await;
    assert!(first.reset && !first.caught_up && first.changes[0].continues);
    assert_eq!(lines(&first.changes), ["+ada plan: State"]);
    site.send("DELETE", &format!("/grants/{grant}"), Value::Null).await.ok(204);
    assert_eq!(consumer.lines().await, ["+kim plan: State", "-kim plan: grant.revoked"]);
    assert!(!consumer.page().await.reset);
}

#[tokio::test]
async fn expiry_is_neither_lost_nor_blamed_on_the_next_command() {
    let site = Site::new().await;
    let grant = site.share("user:alice", json!({"expires_at": second(10)})).await;
    site.share("user:bob", json!({"expires_at": second(30)})).await;
    let mut consumer = site.follow().await;
    site.set_clock(20);
    site.apply(json!([{"group": {"slug": "lunch"}}])).await;
    site.set_clock(40);
    site.apply(json!([{"object": {"type": "doc", "external_id": "menu", "parent": "folder:eu"}}])).await;
    site.api.control.housekeeping(false).await;
    let changes = consumer.changes().await;
    assert_eq!(lines(&changes), ["-alice plan: Time", "-bob plan: Time", "+? menu: object.created"]);
    assert_eq!(json!(changes[0].cause), json!({"kind": "time", "ended": [grant]}));
    assert_eq!(changes[0].at, second(10));
}

#[tokio::test]
async fn deny_begins_without_a_command() {
    let site = Site::new().await;
    site.share("user:alice", json!({})).await;
    let mut consumer = site.follow().await;
    let deny = site.share("user:alice", json!({"effect": "deny", "not_before": second(10)})).await;
    site.set_clock(9);
    assert!(consumer.changes().await.is_empty());
    site.set_clock(10);
    let changes = consumer.changes().await;
    assert_eq!(lines(&changes), ["-alice plan: Time"]);
    assert_eq!(json!(changes[0].cause), json!({"kind": "time", "began": [deny]}));
}

#[tokio::test]
async fn person_who_becomes_a_service_loses_what_all_people_have() {
    let site = Site::new().await;
    site.api.grant("group:@people", &["minecraft.server.read"], "server:s1").await;
    let mut consumer = site.follow_as(&site.api.admin, "permission=minecraft.server.read").await;
    let edit = site.api.call("PATCH", "/users/kim").by(&site.api.admin).header("x-reason", "a robot");
    edit.json(&json!({"kind": "service"})).send().await.ok(200);
    let changes = consumer.changes().await;
    assert_eq!(lines(&changes), ["-kim s1: user.profile_changed"]);
    assert_eq!(changes[0].cause.actor.as_deref(), Some("ada"));
    assert_eq!(changes[0].cause.reason.as_deref(), Some("a robot"));
}

#[tokio::test]
async fn platform_wide_access_is_a_row_without_an_object() {
    let site = Site::new().await;
    let mut consumer = site.follow_as(&site.api.admin, "permission=minecraft.report.read").await;
    site.api.grant("user:kim", &["minecraft.report.read"], "global").await;
    assert_eq!(consumer.lines().await[0], "+kim global: grant.issued");
}

#[tokio::test]
async fn grant_to_101_users_on_100_documents_arrives_whole_in_short_rows() {
    let site = Site::new().await;
    let mut items = Vec::new();
    for number in 0..101 {
        items.push(json!({"user": {"external_id": format!("u{number}")}}));
        items.push(json!({"member": {"group": "team", "user": format!("u{number}")}}));
    }
    for number in 1..100 {
        items.push(
            json!({"object": {"type": "doc", "external_id": format!("d{number}"), "parent": "folder:eu"}}),
        );
    }
    site.apply(json!(items)).await;
    let mut consumer = site.follow().await;
    site.apply(json!([{"grant": {"subject": "group:team", "permissions": [READ], "scope": "folder:eu"}}]))
        .await;
    assert!(consumer.ask().await.text.len() < 1_000 * 150);
    let changes = consumer.changes().await;
    let (last, earlier) = changes.split_last().unwrap();
    assert!(!last.continues && earlier.iter().all(|part| part.continues && part.version == last.version));
    assert_eq!(lines(&changes).len(), 10_100);
    assert_eq!(BTreeSet::from_iter(lines(&changes)).len(), 10_100);
}

#[tokio::test]
async fn revocation_that_is_dated_before_a_delivered_start_takes_the_access_back() {
    let site = Site::new().await;
    site.apply(json!(["alice", "bob"].map(|user| json!({"member": {"group": "team", "user": user}})))).await;
    let grant = site.share("group:team", json!({"not_before": second(10)})).await;
    let mut finished = site.follow().await;
    let mut halfway = site.follow_as(&site.token, &format!("{DOCUMENTS}&limit=1")).await;
    let mut absent = site.follow().await;
    site.set_clock(11);
    assert_eq!(finished.lines().await, ["+alice plan: Time", "+bob plan: Time"]);
    assert_eq!(lines(&halfway.page().await.changes), ["+alice plan: Time"]);

    // The revocation got its time before the grant began, and commits only now.
    site.set_clock(9);
    site.send("DELETE", &format!("/grants/{grant}"), Value::Null).await.ok(204);
    assert_eq!(site.api.control.head().recorded_at, second(9));
    site.set_clock(12);
    let losses = ["-alice plan: grant.revoked", "-bob plan: grant.revoked"];
    assert_eq!(finished.lines().await, losses);
    assert_eq!(halfway.lines().await, ["+bob plan: Time", losses[0], losses[1]]);
    assert!(absent.changes().await.is_empty());
}

#[tokio::test]
async fn correction_of_the_clock_takes_back_a_grant_that_began_too_early() {
    let site = Site::new().await;
    site.share("user:alice", json!({"not_before": second(500)})).await;
    site.share("user:bob", json!({"not_before": second(500)})).await;
    let mut consumer = site.follow_as(&site.token, &format!("{DOCUMENTS}&limit=1")).await;
    site.set_clock(600);
    site.apply(json!([{"group": {"slug": "early"}}])).await;
    assert_eq!(consumer.lines().await, ["+alice plan: Time", "+bob plan: Time"]);
    site.set_clock(5);
    site.api.admin("POST", "/clock/confirm", Value::Null).await.ok(200);
    assert_eq!(consumer.lines().await, ["-alice plan: Outside", "-bob plan: Outside"]);
    site.set_clock(500);
    assert_eq!(consumer.lines().await, ["+alice plan: Time", "+bob plan: Time"]);
}

#[tokio::test]
async fn renamed_object_or_user_loses_its_rows_before_it_gains_them_again() {
    let site = Site::new().await;
    site.share("user:kim", json!({})).await;
    let mut consumer = site.follow_as(&site.token, &format!("{DOCUMENTS}&limit=1")).await;
    site.send("PATCH", "/objects/doc/plan", json!({"name": "Only the display name"})).await.ok(200);
    site.send("PATCH", "/objects/doc/plan", json!({"external_id": "draft"})).await.ok(200);
    let rows = ["-? plan", "-kim plan", "+? draft", "+kim draft"];
    assert_eq!(consumer.lines().await, rows.map(|row| format!("{row}: object.renamed")));
    site.api.admin("PATCH", "/users/kim", json!({"external_id": "kimberly"})).await.ok(200);
    assert_eq!(consumer.lines().await, ["-kimberly draft: Outside", "+kimberly draft: Outside"]);
}

/// Writes each row of a named user like `-kim`, with `renamed` after it if the row has that mark.
async fn marks(consumer: &mut super::site::Consumer<'_>) -> Vec<String> {
    let mut marks = Vec::new();
    for change in consumer.changes().await {
        let lost = change.lost.iter().map(|row| ('-', row));
        for (sign, row) in lost.chain(change.gained.iter().map(|row| ('+', row))) {
            let mark = if row.renamed { " renamed" } else { "" };
            marks.extend(row.user.as_ref().map(|user| format!("{sign}{user}{mark}")));
        }
    }
    marks
}

#[tokio::test]
async fn rows_are_marked_as_renamed_only_if_the_access_continues() {
    let site = Site::new().await;
    site.share("user:kim", json!({})).await;
    site.share("user:alice", json!({})).await;
    let mut consumer = site.follow_as(&site.token, &format!("{DOCUMENTS}&limit=1")).await;

    site.send("PATCH", "/objects/doc/plan", json!({"external_id": "draft"})).await.ok(200);
    assert_eq!(
        marks(&mut consumer).await,
        ["-kim renamed", "-alice renamed", "+kim renamed", "+alice renamed"]
    );

    site.apply(json!([{"user": {"external_id": "alice", "username": "alicia"}}])).await;
    assert_eq!(marks(&mut consumer).await, ["-alice renamed", "+alice renamed"]);

    site.apply(json!([{"user": {"external_id": "alice", "username": "ally", "active": false}}])).await;
    assert_eq!(marks(&mut consumer).await, ["-alice"], "the same command has suspended the user");

    site.apply(json!([{"user": {"external_id": "alice", "username": "alice", "active": true}}])).await;
    assert_eq!(marks(&mut consumer).await, ["+alice"]);

    site.api.admin("DELETE", "/groups/staff/members/kim", json!(null)).await.ok(204);
    assert_eq!(marks(&mut consumer).await, ["-kim"], "a later loss would have no name");
}
