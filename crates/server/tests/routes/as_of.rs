//! Questions and reads as of an earlier version or time.

use crate::support::{Api, access_table, catalog};
use charter_control::{Clock, Config, SystemClock};
use charter_events::{Offset, Timestamp};
use serde_json::{Value, json};
use std::{
    sync::{
        Arc,
        atomic::{AtomicI64, Ordering},
    },
    time::Duration,
};

/// The system clock, ahead by a number of microseconds.
#[derive(Default)]
pub(crate) struct OffsetClock(AtomicI64);

impl OffsetClock {
    pub(crate) fn advance(&self, by: Duration) {
        self.0.fetch_add(by.as_micros() as i64, Ordering::SeqCst);
    }
}

impl Clock for OffsetClock {
    fn now(&self) -> Timestamp {
        SystemClock.now().saturating_add_micros(self.0.load(Ordering::SeqCst))
    }
}

/// Returns the populated installation with a revoked grant of `bob` on `s1`, and the versions before and after the
/// revocation.
async fn prepared() -> (Api, u64, u64) {
    let api = Api::populated().await;
    api.user("bob").await;
    api.admin("POST", "/groups", json!({"slug": "ops"})).await.ok(201);
    api.admin("PUT", "/groups/ops/members/bob", Value::Null).await.ok(204);
    let grant = api.grant("user:bob", &["minecraft.server.restart"], "server:s1").await;
    let granted = api.head().get();
    api.admin("DELETE", &format!("/grants/{grant}"), Value::Null).await.ok(204);
    (api, granted, granted + 1)
}

fn check_body(user: &str) -> Value {
    json!({"user": user, "permission": "minecraft.server.restart", "object": "server:s1"})
}

#[tokio::test]
async fn check_as_of_version_returns_decision_of_that_version() {
    let (api, granted, revoked) = prepared().await;
    let hash_at = |events: Vec<charter_events::StoredEvent>| events[0].hash.to_string();
    for (version, allowed) in [(granted - 1, false), (granted, true), (revoked, false)] {
        let answer = api.admin("POST", &format!("/check?as_of={version}"), check_body("bob")).await.ok(200);
        assert_eq!(answer.body["allowed"], allowed, "{version}");
        assert_eq!(answer.body["policy_version"], version);
        assert_eq!(answer.header("policy-version"), version.to_string());
        let before = Offset::new(version - 1).unwrap();
        let event = api.control.events(before, 1).await.unwrap();
        assert_eq!(answer.header("as-of-time"), event[0].recorded_at.to_string());
        assert_eq!(answer.body["at"], json!(event[0].recorded_at));
        assert_eq!(answer.header("as-of-hash"), hash_at(event));
        let time = answer.header("as-of-time").to_owned();
        let by_time = api.admin("POST", &format!("/check?as_of={time}"), check_body("bob")).await.ok(200);
        assert_eq!(by_time.header("as-of-time"), time);
        assert!(by_time.header("policy-version").parse::<u64>().unwrap() >= version);
    }
    let now = api.admin("POST", "/check", check_body("bob")).await.ok(200);
    assert_eq!((now.header("as-of-time"), now.header("as-of-hash")), ("", ""));
}

#[tokio::test]
async fn lists_as_of_a_version_show_an_auditor_that_version_without_profiles() {
    let (api, granted, _) = prepared().await;
    api.admin("DELETE", "/objects/server/s2", Value::Null).await.ok(204);
    api.admin("DELETE", "/groups/ops", Value::Null).await.ok(204);
    let auditor = api.user("audrey").await;
    api.grant("user:audrey", &["core.audit.read"], "global").await;
    let list = async |secret: &str, path: &str, member: &str| {
        let reply = api.by(secret, "GET", &format!("{path}as_of={granted}"), Value::Null).await;
        reply.ok(200).texts("items", member)
    };

    assert_eq!(list(&auditor, "/objects?", "external_id").await, ["eu", "s1", "s2"]);
    assert_eq!(list(&auditor, "/objects?parent=none&type=server&", "external_id").await, ["s2"]);
    assert_eq!(list(&auditor, "/groups?", "slug").await, ["ops"]);
    assert_eq!(list(&auditor, "/permissions?namespace=minecraft&", "key").await.len(), 5);
    assert_eq!(list(&auditor, "/users?", "username").await, ["", ""]);
    assert_eq!(list(&api.admin, "/users?", "username").await, ["ada", "bob"]);
    for path in ["/users", "/groups", "/objects"] {
        api.admin("GET", &format!("{path}?q=o&as_of={granted}"), Value::Null).await.ok(400);
    }
}

#[tokio::test]
async fn every_read_as_of_a_version_uses_that_version() {
    let (api, granted, _) = prepared().await;
    let restart = "minecraft.server.restart";
    let on = |path: &str| format!("{path}?as_of={granted}");
    let batch = json!({"user": "bob", "checks": [{"permission": restart, "object": "server:s1"}]});
    let batch = api.admin("POST", &on("/check/batch"), batch).await.ok(200);
    assert_eq!(batch.body["results"][0]["allowed"], true);
    let why = api.admin("POST", &on("/explain"), check_body("bob")).await.ok(200);
    assert_eq!(why.body["grants"][0]["subject"]["user"]["username"], "bob");
    let who = json!({"permission": restart, "object": "server:s1"});
    assert_eq!(
        api.admin("POST", &on("/who-can"), who).await.ok(200).body["users"].as_array().unwrap().len(),
        2
    );
    let objects = json!({"user": "bob", "permission": restart, "type": "server"});
    let objects = api.admin("POST", &on("/allowed-objects"), objects).await.ok(200);
    assert_eq!(objects.texts("objects", "external_id"), ["s1"]);
    let effective = api.admin("POST", &on("/effective"), json!({"user": "bob", "object": "server:s1"})).await;
    let rows = effective.ok(200).body["permissions"].as_array().unwrap().clone();
    assert!(rows.iter().any(|row| row["permission"] == restart && row["state"] == "allowed"));
    let grants =
        api.admin("GET", &format!("/grants?subject=user:bob&as_of={granted}"), Value::Null).await.ok(200);
    let id = grants.ids("items").remove(0);
    api.admin("GET", &on(&format!("/grants/{id}")), Value::Null).await.ok(200);
    api.admin("GET", &format!("/grants/{id}"), Value::Null).await.refused(404, "not_found");
    let access = api.admin("GET", &on("/objects/server/s1/access"), Value::Null).await.ok(200);
    assert_eq!(access.body["own"].as_array().unwrap().len(), 2);
    let members = api.admin("GET", &on("/groups/ops/members"), Value::Null).await.ok(200);
    assert_eq!(members.texts("items", "username"), ["bob"]);
    for path in ["/users/bob", "/roles", "/roles/viewer", "/groups/ops", "/objects/server/s1"] {
        let reply = api.admin("GET", &on(path), Value::Null).await.ok(200);
        assert_eq!(reply.header("policy-version"), granted.to_string(), "{path}");
    }
    let early = api.admin("GET", "/groups/ops?as_of=10", Value::Null).await;
    early.refused(404, "not_found");
}

#[tokio::test]
async fn read_as_of_version_needs_current_permission_to_read_log() {
    let (api, granted, _) = prepared().await;
    let bob = api.user("bart").await;
    api.grant("user:bart", &["core.decision.read", "core.grant.read", "core.role.read"], "global").await;
    let limited = api.token(api.id_of("ada"), Some(&["core.decision.read"])).await;
    let rows = access_table().iter().filter(|row| row.accepts("as_of"));
    for row in rows.clone() {
        assert!(!row.writes, "{row:?} writes");
        let path = row.path.replace("{type}", "server");
        let path = match row.path {
            p if p.contains("/roles/") => path.replace("{id}", "viewer"),
            p if p.contains("/groups/") => path.replace("{id}", "ops"),
            p if p.contains("/users/") => path.replace("{id}", "bob"),
            _ => path.replace("{id}", "s1"),
        };
        let path = format!("{path}?as_of={granted}");
        let body = if row.method == "POST" { json!({}) } else { Value::Null };
        let reply = api.by(&bob, row.method, &path, body.clone()).await.refused(403, "forbidden");
        assert_eq!(reply.body["missing"], json!(["core.audit.read"]), "{row:?}");
        api.by(&limited, row.method, &path, body).await.refused(403, "token_too_narrow");
        api.call(row.method, &path).send().await.refused(401, "unauthenticated");
    }
    assert_eq!(rows.count(), 29);
    api.admin("GET", "/user/me?as_of=5", Value::Null).await.refused(400, "unsupported_parameter");
}

#[tokio::test]
async fn log_reader_may_see_everything_as_of_a_version() {
    let (api, granted, _) = prepared().await;
    let auditor = api.user("carl").await;
    api.grant("user:carl", &["core.audit.read"], "global").await;
    api.by(&auditor, "POST", "/check", check_body("bob")).await.refused(404, "not_found");
    let check = format!("/check?as_of={granted}");
    let answer = api.by(&auditor, "POST", &check, check_body("bob")).await.ok(200);
    assert_eq!((&answer.body["allowed"], &answer.body["scope"]["kind"]), (&json!(true), &json!("object")));
    let all =
        api.by(&auditor, "GET", &format!("/grants?as_of={granted}&limit=500"), Value::Null).await.ok(200);
    let own = api.admin("GET", &format!("/grants?as_of={granted}&limit=500"), Value::Null).await.ok(200);
    assert_eq!(all.ids("items"), own.ids("items"));
    let own_check = json!({"permission": "core.audit.read"});
    let own_check = api.by(&auditor, "POST", &check, own_check).await.ok(200);
    assert_eq!(own_check.body["reason_code"], "inactive_subject", "the user did not exist then");
    api.admin("POST", "/users/carl/suspend", Value::Null).await.ok(200);
    api.by(&auditor, "POST", &check, check_body("bob")).await.refused(401, "invalid_token");
}

#[tokio::test]
async fn historical_profile_needs_current_permission_to_read_users() {
    let (api, _, _) = prepared().await;
    let eve = json!({"username": "eve", "email": "eve@private.example", "login_name": "Eve.Secret"});
    api.admin("POST", "/users", eve).await.ok(201);
    let path = format!("/users/eve?as_of={}", api.head());
    let auditor = api.user("carl").await;
    api.grant("user:carl", &["core.audit.read"], "global").await;
    let brief = api.by(&auditor, "GET", &path, Value::Null).await.ok(200);
    assert_eq!((&brief.body["id"], &brief.body["status"]), (&json!(api.id_of("eve")), &json!("active")));
    for secret in ["private.example", "Eve.Secret", "username"] {
        assert!(!brief.text.contains(secret), "{}", brief.text);
    }
    api.grant("user:carl", &["core.user.read"], "global").await;
    let full = api.by(&auditor, "GET", &path, Value::Null).await.ok(200);
    assert_eq!((&full.body["username"], &full.body["email"]), (&json!("eve"), &json!("eve@private.example")));
    // The current permissions of the token apply.
    let limited = api.token(api.id_of("carl"), Some(&["core.audit.read"])).await;
    let brief = api.by(&limited, "GET", &path, Value::Null).await.ok(200);
    assert!(!brief.text.contains("private.example"), "{}", brief.text);
}

#[tokio::test]
async fn expiry_is_evaluated_as_of_the_requested_time() {
    let (api, clock, _) = with_offset_clock().await;
    let end = api.control.now().saturating_add_micros(3_600_000_000);
    let grant = json!({"subject": "user:bob", "permissions": ["minecraft.server.restart"],
                       "scope": "server:s1", "expires_at": end});
    let given = api.admin("POST", "/grants", grant).await.ok(201);
    let version = given.header("policy-version").to_owned();
    clock.advance(Duration::from_secs(7_200));
    let now = api.admin("POST", "/check", check_body("bob")).await.ok(200);
    assert_eq!((&now.body["allowed"], now.header("policy-version")), (&json!(false), version.as_str()));
    let before_expiry = end.saturating_add_micros(-1).to_string();
    for (as_of, allowed) in [(&version, true), (&before_expiry, true), (&end.to_string(), false)] {
        let historical = api.admin("POST", &format!("/check?as_of={as_of}"), check_body("bob")).await.ok(200);
        assert_eq!(historical.body["allowed"], allowed, "{as_of}");
        assert_eq!(historical.header("policy-version"), version);
        let grants = format!("/grants?subject=user:bob&as_of={as_of}");
        let grants = api.admin("GET", &grants, Value::Null).await.ok(200);
        assert_eq!(grants.body["items"][0]["active"], allowed, "{as_of}");
    }
    api.control.housekeeping(false).await;
    assert!(api.head().to_string() > version, "the expiry is recorded");
    let historical =
        api.admin("POST", &format!("/check?as_of={before_expiry}"), check_body("bob")).await.ok(200);
    assert_eq!(historical.body["allowed"], true, "the recorded expiry changes no earlier decision");
}

#[tokio::test]
async fn invalid_as_of_value_is_refused() {
    let (api, _, _) = prepared().await;
    let head = api.head();
    for (as_of, status, code) in [
        ("", 400, "invalid_parameter"),
        ("-1", 400, "invalid_parameter"),
        ("yesterday", 400, "invalid_parameter"),
        ("2026-03-01", 400, "invalid_parameter"),
        ("5&as_of=6", 400, "invalid_parameter"),
        ("0", 422, "before_first_event"),
        ("1000000", 422, "beyond_head"),
        ("99999999999999999999", 422, "beyond_head"),
        ("1999-01-01T00:00:00Z", 422, "before_first_event"),
        ("2999-01-01T00:00:00Z", 422, "beyond_head"),
    ] {
        let reply = api.admin("POST", &format!("/check?as_of={as_of}"), check_body("bob")).await;
        assert_eq!(reply.refused(status, code).body["field"], "as_of", "{as_of}");
    }
    api.unchanged_since(head);
}

#[tokio::test]
async fn version_within_a_command_selects_the_one_before_it() {
    let (api, _, _) = prepared().await;
    let events = api.control.events(Offset::ZERO, 500).await.unwrap();
    let inside = events.iter().rfind(|event| event.command_size > 1 && event.command_index == 0).unwrap();
    let reply = api.admin("GET", &format!("/roles?as_of={}", inside.offset), Value::Null).await.ok(200);
    assert_eq!(reply.header("policy-version"), (inside.offset.get() - 1).to_string());
}

#[tokio::test]
async fn cursor_is_bound_to_its_version() {
    let (api, granted, revoked) = prepared().await;
    let first = api.admin("GET", &format!("/grants?limit=1&as_of={granted}"), Value::Null).await.ok(200);
    let next = first.body["next"].as_str().unwrap();
    let page = |as_of: u64| format!("/grants?limit=1&as_of={as_of}&cursor={next}");
    api.admin("GET", &page(granted), Value::Null).await.ok(200);
    api.admin("GET", &page(revoked), Value::Null).await.refused(400, "invalid_cursor");
    let who = |cursor: Value| {
        let permission = "minecraft.server.restart";
        json!({"permission": permission, "object": "server:s1", "limit": 1, "cursor": cursor})
    };
    let path = |as_of: u64| format!("/who-can?as_of={as_of}");
    let first = api.admin("POST", &path(granted), who(Value::Null)).await.ok(200);
    let next = who(first.body["next"].clone());
    api.admin("POST", &path(granted), next.clone()).await.ok(200);
    api.admin("POST", &path(revoked), next.clone()).await.refused(400, "invalid_cursor");
    api.admin("POST", "/who-can", next).await.refused(400, "invalid_cursor");
}

/// Returns an installation with the server `s1` and the user `bob`, on a clock that tests advance.
async fn with_offset_clock() -> (Api, Arc<OffsetClock>, String) {
    let clock = Arc::new(OffsetClock::default());
    let mut api =
        Api::with_config(Config::default().with(|config| config.engine.clock = clock.clone())).await;
    api.admin("PUT", "/catalog/minecraft", catalog()).await.ok(200);
    let s1 = json!({"type": "server", "name": "One", "external_id": "s1"});
    api.admin("POST", "/objects", s1).await.ok(201);
    let bob = api.user("bob").await;
    // Sessions expire when the clock advances; this token does not.
    api.admin = api.token(api.id_of("ada"), None).await;
    (api, clock, bob)
}

#[tokio::test]
async fn erased_user_has_no_name_in_historical_reads() {
    let (api, clock, _) = with_offset_clock().await;
    api.grant("user:bob", &["minecraft.server.restart"], "server:s1").await;
    let bob = api.id_of("bob");
    let granted = api.head().get();
    let views = [
        ("GET", format!("/users/{bob}"), Value::Null),
        ("GET", format!("/grants?subject=user:{bob}"), Value::Null),
        ("GET", "/objects/server/s1/access".to_owned(), Value::Null),
        ("POST", "/explain".to_owned(), check_body(&bob.to_string())),
        (
            "POST",
            "/who-can".to_owned(),
            json!({"permission": "minecraft.server.restart", "object": "server:s1"}),
        ),
    ];
    let at = |path: &str| format!("{path}{}as_of={granted}", if path.contains('?') { '&' } else { '?' });
    for (method, path, body) in &views {
        let before = api.admin(method, &at(path), body.clone()).await.ok(200);
        assert!(before.text.contains("\"bob\"") && before.text.contains(&bob.to_string()), "{}", before.text);
    }
    api.admin("POST", "/users/bob/schedule-deletion", json!({})).await.ok(200);
    clock.advance(Duration::from_secs(31 * 24 * 3_600));
    api.control.housekeeping(true).await;
    api.admin("GET", "/users/bob", Value::Null).await.refused(404, "not_found");
    for (method, path, body) in &views {
        let after = api.admin(method, &at(path), body.clone()).await.ok(200);
        assert!(!after.text.contains("bob") && after.text.contains(&bob.to_string()), "{}", after.text);
    }
    api.admin("GET", &at("/users/bob"), Value::Null).await.refused(404, "not_found");
    api.admin("POST", &at("/check"), check_body("bob")).await.refused(404, "not_found");
}
