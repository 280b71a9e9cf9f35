//! `/servers`, and a server that can't reach its store.

use crate::support::{Api, Reply};
use charter_control::Config;
use charter_test_installation::eventually;
use serde_json::{Value, json};
use std::time::Duration;

const SHORT: Duration = Duration::from_millis(10);

#[tokio::test]
async fn active_servers_are_listed_to_callers_with_permission() {
    let api = Api::new().await;
    let servers = api.admin("GET", "/servers", Value::Null).await.ok(200).body;
    let servers = servers["items"].as_array().unwrap();
    assert_eq!(servers.len(), 1, "{servers:?}");
    for member in ["id", "build", "version", "started_at", "expires_at"] {
        assert!(!servers[0][member].is_null(), "{member}");
    }
    let bob = api.user("bob").await;
    api.by(&bob, "GET", "/servers", Value::Null).await.refused(403, "forbidden");
}

/// Returns an installation whose store is unreachable.
async fn without_store(stale_decisions: Duration) -> Api {
    let config = Config::default().with(|config| {
        config.engine.follow_every = Some(SHORT);
        config.engine.stale_decisions = stale_decisions;
    });
    let api = Api::with_config(config).await;
    api.store.hooks().set_unavailable(true);
    api
}

/// Repeats a request until the response is as expected.
async fn wait_until(api: &Api, path: &str, expected: impl Fn(&Reply) -> bool) -> Reply {
    eventually(path, || api.admin("GET", path, Value::Null), expected).await
}

#[tokio::test]
async fn server_without_store_responds_with_stale_header() {
    let api = without_store(Duration::from_secs(1_000)).await;
    let reply =
        wait_until(&api, "/user/me", |reply| reply.headers.contains_key("policy-stale")).await.ok(200);
    assert!(reply.header("policy-stale").parse::<u64>().unwrap() < 60);
    for path in ["/nothing", "/healthz", "/users"] {
        let reply = api.admin("GET", path, Value::Null).await;
        assert!(reply.headers.contains_key("policy-stale"), "{path}");
    }
    api.call("GET", "/readyz").send().await.refused(503, "store_unavailable");
    api.store.hooks().set_unavailable(false);
    wait_until(&api, "/user/me", |reply| !reply.headers.contains_key("policy-stale")).await.ok(200);
}

#[tokio::test]
async fn stale_policy_refuses_all_requests_except_health_checks() {
    let api = without_store(Duration::ZERO).await;
    let reply = wait_until(&api, "/user/me", |reply| reply.status == 503).await.refused(503, "unavailable");
    assert_eq!(reply.header("retry-after"), "1");
    assert!(reply.headers.contains_key("policy-stale"));
    api.call("POST", "/check").by("nonsense").json(&json!({})).send().await.refused(503, "unavailable");
    for path in ["/healthz", "/metrics", "/api/openapi.json"] {
        api.admin("GET", path, Value::Null).await.ok(200);
    }
    api.call("GET", "/readyz").send().await.refused(503, "store_unavailable");
    api.store.hooks().set_unavailable(false);
    wait_until(&api, "/user/me", |reply| reply.status == 200).await;
}

#[tokio::test]
async fn forked_stream_is_reported_only_by_readiness() {
    let api = Api::new().await;
    let fault = charter_control::StreamFault { offset: api.head() };
    api.control.report_stream_fault(Some(fault));
    let ready = api.call("GET", "/readyz").send().await.ok(200);
    assert!(ready.body["degraded"][0].as_str().unwrap().starts_with("stream_forked: "));
    api.admin("POST", "/groups", json!({"slug": "ops"})).await.ok(201);
    api.control.report_stream_fault(None);
    api.call("GET", "/readyz").send().await.ok(200);
}
