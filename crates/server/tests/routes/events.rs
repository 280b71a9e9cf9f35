//! `/events`: the log, page by page.

use crate::support::Api;
use serde_json::Value;

fn lines(text: &str) -> Vec<Value> {
    text.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
}

#[tokio::test]
async fn events_are_read_page_by_page_up_to_the_head() {
    let api = Api::populated().await;
    let mut after = 0;
    let mut offsets = Vec::new();
    loop {
        let page = api.admin("GET", &format!("/events?after={after}&limit=7"), Value::Null).await.ok(200);
        assert_eq!(page.header("content-type"), "application/x-ndjson");
        let events = lines(&page.text);
        assert!(events.len() <= 7);
        let Some(last) = events.last() else { break };
        after = last["offset"].as_u64().unwrap();
        offsets.extend(events.iter().map(|event| event["offset"].as_u64().unwrap()));
    }
    assert_eq!(offsets, (1..=api.head().get()).collect::<Vec<_>>());
    let first = lines(&api.admin("GET", "/events?limit=1", Value::Null).await.ok(200).text);
    assert_eq!(first[0]["type"], "installation.created");
    assert!(first[0]["hash"].as_str().is_some_and(|hash| hash.len() == 64));
}

#[tokio::test]
async fn log_status_has_head_and_state_digest() {
    let api = Api::new().await;
    let log = api.admin("GET", "/log", Value::Null).await.ok(200);
    assert_eq!(log.body["head"], api.head().get());
    assert_eq!(log.body["head_hash"], api.control.head().hash.to_string());
    assert_eq!(log.body["log_id"], api.control.log_id().to_string());
    assert!(log.body["state_digest"].is_null());
    let log = api.admin("GET", "/log?digest=true", Value::Null).await.ok(200);
    let policy = api.control.policy();
    assert_eq!(log.header("policy-version"), policy.version().to_string());
    assert_eq!(log.body["state_digest"], charter_events::Hash::new(policy.digest()).to_string());
    api.admin("GET", "/log?digest=yes", Value::Null).await.refused(400, "invalid_parameter");
}

#[tokio::test]
async fn names_in_events_are_encrypted() {
    let api = Api::new().await;
    let text = api.admin("GET", "/events?limit=500", Value::Null).await.ok(200).text;
    assert!(!text.contains("\"ada\"") && !text.contains("\"Ada\""));
}

#[tokio::test]
async fn invalid_offset_is_refused() {
    let api = Api::new().await;
    for query in ["after=-1", "after=x", "after=9223372036854775808", "limit=0", "limit=501", "after=1.5"] {
        let reply = api.admin("GET", &format!("/events?{query}"), Value::Null).await;
        reply.refused(400, "invalid_parameter");
    }
    let none = api.admin("GET", "/events?after=9223372036854775807", Value::Null).await.ok(200);
    assert_eq!(none.text, "");
}

#[tokio::test]
async fn last_event_id_is_validated_even_for_pages() {
    let api = Api::populated().await;
    for (seen, status) in [("3", 200), ("0", 200), ("x", 400), ("-1", 400), ("9223372036854775808", 400)] {
        let reply = api.call("GET", "/events").by(&api.admin).header("last-event-id", seen).send().await;
        assert_eq!(reply.status, status, "{seen}: {}", reply.text);
    }
}
