//! Which cursors are accepted, and how a consumer learns that it has to start again.

use super::site::{DOCUMENTS, Site, lines, second};
use charter_control::access_feed::FeedCursor;
use serde_json::{Value, json};

#[test]
fn cursor_of_the_first_format_is_still_read() {
    let question = "docs.doc.read\ndoc\n\n";
    let text = format!("1.all.42.{}.1780000000000000.c.1.7.3.9.4d4dbb55dc674a08", "ab".repeat(32));
    assert_eq!(FeedCursor::from_text(&text, question).unwrap().to_text(question), text);
    for length in 0..text.len() {
        assert_eq!(FeedCursor::from_text(&text[..length], question), None);
    }
}

#[tokio::test]
async fn cursor_belongs_to_its_question_and_gives_no_access() {
    let site = Site::new().await;
    let mut consumer = site.follow_as(&site.api.admin, DOCUMENTS).await;
    assert!(FeedCursor::from_text(consumer.cursor.as_ref().unwrap(), "docs.doc.read\ndoc\n\n").is_some());
    consumer.secret = site.api.user("eve").await;
    consumer.ask().await.refused(403, "forbidden");
    site.api.grant("user:eve", &["core.audit.read"], "folder:docs").await;
    consumer.ask().await.refused(403, "forbidden");
    site.api.grant("user:eve", &["core.audit.read"], "global").await;
    consumer.ask().await.ok(200);
    consumer.query = format!("{DOCUMENTS}&folder=docs");
    consumer.ask().await.refused(400, "invalid_cursor");
}

#[tokio::test]
async fn feed_continues_after_each_change_of_a_page() {
    let site = Site::new().await;
    let mut consumer = site.follow().await;
    site.share("user:alice", json!({"expires_at": second(10)})).await;
    site.share("user:bob", json!({"expires_at": second(20)})).await;
    // So many commands push the first commands out of the server's memory.
    for number in 0..150 {
        site.apply(json!([{"group": {"slug": format!("g{number}")}}])).await;
    }
    site.set_clock(30);
    let changes = consumer.changes().await;
    assert_eq!(changes.len(), 4);
    for (index, change) in changes.iter().enumerate() {
        consumer.cursor = Some(change.cursor.clone());
        assert_eq!(consumer.changes().await, changes[index + 1..]);
    }
}

#[tokio::test]
async fn cursor_of_a_time_that_has_not_come_needs_a_new_start() {
    let site = Site::new().await;
    site.set_clock(600);
    let consumer = site.follow().await;
    site.set_clock(5);
    consumer.ask().await.refused(410, "history_replaced");
}

#[tokio::test]
async fn deleted_folder_delivers_its_losses_and_is_then_not_found() {
    let site = Site::new().await;
    let mut consumer = site.follow_as(&site.token, &format!("{DOCUMENTS}&folder=eu")).await;
    site.send("POST", "/objects/doc/plan/move", json!({"parent": "folder:docs"})).await.ok(200);
    site.send("DELETE", "/objects/folder/eu", Value::Null).await.ok(204);
    assert_eq!(lines(&consumer.page().await.changes), ["-? plan: object.moved"]);
    consumer.ask().await.refused(404, "not_found");
}
