//! A panic in a handler fails only its own request. The response is an ordinary error without details, nothing is
//! changed, nothing of the request is logged, and the next request gets a response.

use crate::support::access_table;
use crate::{
    all_logs::capture_logs,
    route_fixture::{ADMIN, RouteFixture},
};
use serde_json::{Value, json};

const CANARY: &str = "canary0123456789";

#[tokio::test]
#[ignore = "needs a process of its own to capture logs: make test"]
async fn panic_in_handler_is_500_and_server_keeps_running() {
    let mut fixture = RouteFixture::new().await;
    for row in access_table() {
        let prepared = fixture.prepare(row, ADMIN).await;
        let head = fixture.api.head();
        let (log, guard) = capture_logs();
        let call =
            fixture.call(row, &prepared, ADMIN).header("x-request-id", "req-5").header("cookie", CANARY);
        let reply = fixture.with_panicking_clock(call.send()).await;
        let log = log.text();
        drop(guard);
        let about = format!("{row:?}: {}", reply.text);
        assert_eq!(reply.status, 500, "{about}");
        let is_scim = row.path.starts_with("/scim/");
        let content_type = if is_scim { "application/scim+json" } else { "application/problem+json" };
        assert_eq!(reply.header("content-type"), content_type, "{about}");
        assert!(is_scim || reply.code() == "internal", "{about}");
        assert_eq!(reply.header("x-request-id"), "req-5");
        fixture.api.unchanged_since(head);
        assert!(log.contains("a handler panicked") && log.contains("status=500"), "{row:?}: {log}");
        let body = prepared.body().map(ToString::to_string).unwrap_or_default();
        let secrets = [CANARY, fixture.secrets[ADMIN].as_ref().unwrap(), crate::support::PASSWORD];
        for secret in secrets.into_iter().chain((!body.is_empty() && body != "{}").then_some(body.as_str())) {
            assert!(!log.contains(secret) && !reply.text.contains(secret), "{about}: {log}");
        }
        // The same request succeeds afterwards.
        let repeated = fixture.call(row, &prepared, ADMIN).send().await;
        assert!(
            repeated.status < 500 || crate::modules::code_without_prerequisite(row) == Some(repeated.code()),
            "{row:?}: {}",
            repeated.text
        );
    }
    let question = json!({"permission": "core.user.read"});
    fixture.api.admin("POST", "/check", question).await.ok(200);
    fixture.api.admin("POST", "/groups", json!({"slug": "after"})).await.ok(201);
    fixture.api.admin("GET", "/user/me", Value::Null).await.ok(200);
}
