//! With a synchronous standby, nothing is acknowledged that the standby lacks. PostgreSQL shows a commit whose wait for
//! the standby was interrupted, so a server can find a change that is not durable.
#![expect(clippy::unwrap_used, reason = "a test")]

use charter_test_services::{Postgres, PostgresSettings, StopMode};
use charter_tests::{Caller, Installation, Server, eventually};
use reqwest::{Method, RequestBuilder};
use serde_json::json;
use std::time::Duration;

const TERMINATE: &str = "pg_terminate_backend";
/// PostgreSQL reports success for a commit that this interrupts.
const CANCEL: &str = "pg_cancel_backend";
const WAIT_SECONDS_MAX: u64 = 60;

/// Sends a request, and interrupts every commit that waits for the standby until it is answered. Returns the status.
async fn send_interrupted(primary: &Postgres, interrupt: &str, request: RequestBuilder) -> u16 {
    let statement = format!("SELECT {interrupt}(pid) FROM pg_stat_activity WHERE wait_event = 'SyncRep'");
    let response = tokio::spawn(request.send());
    while !response.is_finished() {
        primary.sql(&statement).unwrap();
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
    response.await.unwrap().unwrap().status().as_u16()
}

fn remove_member(admin: &Caller, group: &str) -> RequestBuilder {
    let request = admin.request(Method::DELETE, &format!("/api/v1/groups/{group}/members/ada"));
    request.header("idempotency-key", group)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn change_that_the_standby_lacks_is_not_acknowledged() {
    let primary = Postgres::start().unwrap();
    let database = primary.database("charter").unwrap();
    let installation = Installation::in_database(database.clone()).unwrap();
    let server = Server::start(&installation).await.unwrap();
    let admin = server.set_up().await.unwrap();
    for group in ["one", "two"] {
        admin.post("/api/v1/groups", &json!({"slug": group})).await.unwrap().expect(201).unwrap();
        let member = format!("/api/v1/groups/{group}/members/ada");
        admin.put(&member, &json!({})).await.unwrap().expect(204).unwrap();
    }
    let user = json!({"schemas": ["urn:ietf:params:scim:schemas:core:2.0:User"], "userName": "bob"});
    let bob = admin.post("/scim/v2/Users", &user).await.unwrap().expect(201).unwrap();
    let suspension = json!({"schemas": ["urn:ietf:params:scim:api:messages:2.0:PatchOp"],
                            "Operations": [{"op": "replace", "path": "active", "value": false}]});
    let bob = format!("/scim/v2/Users/{}", bob.text("id").unwrap());
    let suspend_by_scim = || admin.request(Method::PATCH, &bob).json(&suspension);
    let head = || database.sql("SELECT head FROM log.log_head").unwrap().parse::<u64>().unwrap();

    // Given a synchronous standby that is away
    let standby = primary.start_standby(&PostgresSettings::default(), primary.port()).unwrap();
    primary.sql("ALTER SYSTEM SET synchronous_standby_names = '*'").unwrap();
    primary.sql("SELECT pg_reload_conf()").unwrap();
    let is_synchronous =
        async || primary.sql("SELECT sync_state FROM pg_stat_replication").unwrap() == "sync";
    eventually("the standby is synchronous", WAIT_SECONDS_MAX, is_synchronous).await.unwrap();
    standby.stop(StopMode::Immediate).unwrap();

    // A change that is found after an error is not acknowledged
    for (interrupt, change) in [
        (TERMINATE, remove_member(&admin, "one")),
        (CANCEL, remove_member(&admin, "two")),
        (TERMINATE, suspend_by_scim()),
    ] {
        let before = head();
        assert_eq!(send_interrupted(&primary, interrupt, change).await, 503, "{interrupt}");
        assert!(head() > before, "the primary shows the change");
    }
    // Nor is one that is found by its key, or that leaves nothing to change
    let repetitions = || {
        [
            ("by its key", remove_member(&admin, "one")),
            ("by a command", admin.request(Method::POST, "/api/v1/users/bob/suspend")),
            ("by a use case", suspend_by_scim()),
        ]
    };
    let changed = head();
    for (found, request) in repetitions() {
        assert_eq!(send_interrupted(&primary, TERMINATE, request).await, 503, "{found}");
    }

    // Once the standby is back, they are, and a failover keeps them
    standby.restart().unwrap();
    for (found, request) in repetitions() {
        let response = admin.send(request).await.unwrap();
        assert!((200..300).contains(&response.status), "{found}: {}", response.body);
    }
    assert_eq!(head(), changed);
    primary.stop(StopMode::Immediate).unwrap();
    standby.promote().unwrap();
    let promoted = standby.database("charter").unwrap();
    assert_eq!(promoted.sql("SELECT head FROM log.log_head").unwrap(), changed.to_string());
}
