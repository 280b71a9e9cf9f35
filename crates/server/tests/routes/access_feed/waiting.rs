//! Requests that wait for a change.

use super::site::{Consumer, DOCUMENTS, Site, second};
use crate::support::Reply;
use charter_control::access_feed::CONSUMERS_MAX;
use futures_util::{StreamExt, stream::FuturesUnordered};
use serde_json::{Value, json};
use std::{pin::pin, time::Duration};

async fn waiting_consumer<'a>(site: &'a Site, secret: &str) -> Consumer<'a> {
    site.follow_as(secret, &format!("{DOCUMENTS}&wait=25")).await
}

/// Returns the response to a request that was already waiting when something happened.
async fn response_after(consumer: &Consumer<'_>, happening: impl Future) -> Reply {
    let mut asking = pin!(consumer.ask());
    assert!(tokio::time::timeout(Duration::from_millis(200), &mut asking).await.is_err());
    happening.await;
    asking.await
}

#[tokio::test]
async fn waiting_request_gets_a_grant_and_its_expiry() {
    let site = Site::new().await;
    let mut consumer = waiting_consumer(&site, &site.token).await;
    let reply = response_after(&consumer, site.share("user:alice", json!({"expires_at": second(10)}))).await;
    assert_eq!(reply.body["changes"][0]["gained"][0]["user"], "alice");
    consumer.page().await;
    let reply = response_after(&consumer, async { site.set_clock(10) }).await;
    assert_eq!(reply.body["changes"][0]["lost"][0]["user"], "alice");
}

#[tokio::test]
async fn consumer_who_loses_access_while_waiting_gets_no_later_change() {
    let site = Site::new().await;
    let eve = site.api.user("eve").await;
    let grant = site.api.grant("user:eve", &["core.audit.read"], "global").await;
    let consumer = waiting_consumer(&site, &eve).await;
    let revocation = async {
        site.api.admin("DELETE", &format!("/grants/{grant}"), Value::Null).await.ok(204);
        site.share("user:alice", json!({})).await;
    };
    response_after(&consumer, revocation).await.refused(403, "forbidden");

    site.api.grant("user:eve", &["core.audit.read"], "global").await;
    let consumer = waiting_consumer(&site, &eve).await;
    let suspension = async {
        site.api.admin("POST", "/users/eve/suspend", Value::Null).await.ok(200);
        site.share("user:bob", json!({})).await;
    };
    response_after(&consumer, suspension).await.ok(401);
}

#[tokio::test]
async fn caller_with_too_many_consumers_is_refused_and_leaves_room_for_others() {
    let site = Site::new().await;
    let consumer = waiting_consumer(&site, &site.token).await;
    let admitted = CONSUMERS_MAX / 2 + 1;
    let mut requests: FuturesUnordered<_> = (0..=admitted).map(|_| consumer.ask()).collect();
    let refusal = requests.next().await.unwrap().refused(503, "too_many_consumers");
    assert!(!refusal.header("retry-after").is_empty());
    site.follow_as(&site.api.admin, DOCUMENTS).await;
    site.share("user:alice", json!({})).await;
    while let Some(reply) = requests.next().await {
        assert_eq!(reply.ok(200).body["changes"][0]["gained"][0]["user"], "alice");
    }
    consumer.ask().await.ok(200);
}
