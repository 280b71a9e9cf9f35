//! `/commands/preview`: a preview shows exactly what the change then does, and stores nothing.

use crate::route_fixture::{ADMIN, RouteFixture};
use crate::support::{Api, PASSWORD, Reply, access_table, catalog};
use charter_store::SecretExport;
use serde_json::{Value, json};
use std::collections::BTreeSet;

impl Api {
    pub(crate) async fn preview(&self, secret: &str, method: &str, path: &str, body: &Value) -> Reply {
        let mut request = json!({"method": method, "path": format!("/api/v1{path}")});
        if !body.is_null() {
            request["body"] = body.clone();
        }
        self.call("POST", "/commands/preview").by(secret).json(&request).send().await
    }

    /// Returns everything that a change could affect: the head, the state, and what is stored beside the log.
    async fn stored_state(&self) -> String {
        let store = &self.store;
        let head = self.control.head();
        let keys: Vec<_> =
            store.user_keys_after(None, 1_000).await.unwrap().into_iter().map(|row| row.0).collect();
        let passwords = store.passwords_after(None, 1_000).await.unwrap();
        let passwords: Vec<_> =
            passwords.iter().map(|(user, hash)| (*user, hash.expose().to_owned())).collect();
        let credentials = store.credentials_after(None, 1_000).await.unwrap();
        let credentials: Vec<_> = credentials
            .into_iter()
            .map(|(_, row)| (row.id, row.user, row.created_at_version, row.expires_at))
            .collect();
        let answers = store.idempotency_records_after(None, 1_000).await.unwrap().len();
        let digest = self.control.policy().digest();
        format!("{head:?} {digest:?} {keys:?} {passwords:?} {credentials:?} {answers}")
    }

    pub(crate) async fn session(&self, username: &str, password: &str) -> String {
        let body = json!({"username": username, "password": password});
        let begun = self.call("POST", "/session").json(&body).send().await.ok(201);
        begun.body["secret"].as_str().unwrap().to_owned()
    }

    /// Returns the type and payload of each event after an offset.
    pub(crate) async fn events_after(&self, offset: u64) -> Vec<(String, Value)> {
        let path = format!("/events?after={offset}&limit=500");
        let lines = self.admin("GET", &path, Value::Null).await.ok(200).text;
        let events = lines.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
        events.map(|event| (event["type"].as_str().unwrap().to_owned(), event["payload"].clone())).collect()
    }
}

/// Returns a payload without the values that differ each time or that a preview omits: new ids, times, and names of
/// users.
fn normalized(value: &Value, known: &str) -> Value {
    match value {
        Value::Object(members) => members
            .iter()
            .map(|(name, value)| {
                let is_random = name == "profile" || name == "hash";
                let value = if is_random { json!("[sealed]") } else { normalized(value, known) };
                (name.clone(), value)
            })
            .collect(),
        Value::Array(items) => items.iter().map(|item| normalized(item, known)).collect(),
        Value::String(text)
            if text.len() == 36 && text.matches('-').count() == 4 && !known.contains(text) =>
        {
            json!("NEW")
        }
        Value::String(text) if text.ends_with('Z') && text.starts_with("20") => json!("TIME"),
        other => other.clone(),
    }
}

/// Returns the gained and lost permissions with user and scope, without the decisions.
fn change_rows(changes: &Value) -> BTreeSet<String> {
    let rows = changes.as_array().unwrap_or_else(|| panic!("{changes}"));
    let found: BTreeSet<String> = rows
        .iter()
        .map(|row| {
            let scope = &row["scope"];
            let scope_name = scope["object"]["external_id"].as_str().unwrap_or_default();
            format!(
                "{} {} {} {scope_name} {}",
                row["user"]["id"], row["change"], scope["kind"], row["permission"]
            )
        })
        .collect();
    assert_eq!(found.len(), rows.len(), "a change is listed twice");
    found
}

/// Previews a change, makes it, and asserts that both agree.
async fn assert_preview_agrees(api: &Api, secret: &str, method: &str, path: &str, body: Value) -> Value {
    let before = api.head().get();
    let stored_state = api.stored_state().await;
    let log = format!("{:?}", api.events_after(0).await);
    let previewed = api.preview(secret, method, path, &body).await.ok(200);
    assert_eq!(api.stored_state().await, stored_state, "the preview of {method} {path} stored something");
    assert_eq!(previewed.body["complete"], true);
    let made = api.by(secret, method, path, body).await;
    assert!((200..300).contains(&made.status), "{method} {path}: {}", made.text);
    let actual = api.events_after(before).await;
    let expected: Vec<(String, Value)> = previewed.body["events"]
        .as_array()
        .unwrap()
        .iter()
        .map(|event| (event["type"].as_str().unwrap().to_owned(), event["payload"].clone()))
        .collect();
    let normalize = |events: &[(String, Value)]| -> Vec<(String, Value)> {
        events.iter().map(|(name, payload)| (name.clone(), normalized(payload, &log))).collect()
    };
    assert_eq!(normalize(&expected), normalize(&actual), "{method} {path}");
    let diff = format!("/history/diff?from={before}&to={}&rows=10000", api.head());
    let diff = api.admin("GET", &diff, Value::Null).await.ok(200);
    let expected = change_rows(&previewed.body["changes"]);
    let actual = change_rows(&diff.body["changes"]);
    assert_eq!(expected.len(), actual.len(), "{method} {path}: {expected:?} {actual:?}");
    // A new user has another id each time, but only existing users gain or lose something by these changes.
    assert_eq!(expected, actual, "{method} {path}");
    made.body
}

/// A method, a path, the route if it differs from the path, and a body.
type Change = (&'static str, &'static str, &'static str, Value);

/// Changes that an administrator makes in this order.
fn changes() -> Vec<Change> {
    [changes_of_accounts(), changes_of_access()].concat()
}

fn changes_of_accounts() -> Vec<Change> {
    vec![
        ("POST", "/users", "", json!({"username": "alice", "password": PASSWORD})),
        ("POST", "/users", "", json!({"username": "robot", "kind": "service"})),
        ("PATCH", "/users/alice", "/users/{id}", json!({"display_name": "Alice"})),
        ("POST", "/users/alice/suspend", "/users/{id}/suspend", Value::Null),
        ("POST", "/users/alice/reactivate", "/users/{id}/reactivate", Value::Null),
        ("POST", "/users/alice/schedule-deletion", "/users/{id}/schedule-deletion", json!({})),
        ("POST", "/users/alice/restore", "/users/{id}/restore", Value::Null),
        (
            "POST",
            "/users/alice/credential-reset",
            "/users/{id}/credential-reset",
            json!({"password": PASSWORD}),
        ),
        (
            "PUT",
            "/users/alice/identity",
            "/users/{id}/identity",
            json!({"issuer": "https://id.example.org", "subject": "a"}),
        ),
        ("POST", "/users/alice/identity/confirm", "/users/{id}/identity/confirm", Value::Null),
        ("DELETE", "/users/alice/identity", "/users/{id}/identity", Value::Null),
        ("POST", "/users/alice/handover", "/users/{id}/handover", json!({"password": PASSWORD})),
        ("POST", "/users/alice/reset-link", "/users/{id}/reset-link", Value::Null),
        ("POST", "/invitations", "", json!({"username": "guest"})),
        ("POST", "/invitations/guest/resend", "/invitations/{id}/resend", Value::Null),
        ("DELETE", "/invitations/guest", "/invitations/{id}", Value::Null),
    ]
}

fn changes_of_access() -> Vec<Change> {
    let mut more = catalog();
    more["permissions"]
        .as_array_mut()
        .unwrap()
        .push(json!({"key": "minecraft.server.stop", "description": "Stop", "object_types": ["server"]}));
    let server =
        |name: &str| json!({"type": "server", "name": name, "external_id": name, "parent": "folder:eu"});
    vec![
        ("PUT", "/catalog/minecraft", "/catalog/{namespace}", more),
        ("POST", "/catalog", "", json!({"file": "namespace: shop\npermissions: [{key: shop.report.read}]"})),
        (
            "POST",
            "/roles",
            "",
            json!({"slug": "ops", "scope": "both", "permissions": ["minecraft.server.read"]}),
        ),
        ("POST", "/groups", "", json!({"slug": "crew"})),
        ("PATCH", "/groups/crew", "/groups/{id}", json!({"name": "Crew"})),
        ("PUT", "/groups/crew/members/alice", "/groups/{id}/members/{user}", Value::Null),
        ("POST", "/grants", "", json!({"subject": "group:crew", "role": "ops", "scope": "folder:eu"})),
        ("POST", "/grants", "", json!({"subject": "user:alice", "role": "administrator", "scope": "global"})),
        (
            "POST",
            "/grants",
            "",
            json!({"subject": "user:robot", "permissions": ["minecraft.report.read"], "scope": "global"}),
        ),
        ("PATCH", "/roles/ops", "/roles/{id}", json!({"permissions": ["minecraft.server.*"]})),
        ("POST", "/objects", "", server("s3")),
        ("PATCH", "/objects/server/s3", "/objects/{type}/{id}", json!({"name": "3"})),
        ("POST", "/objects/server/s3/move", "/objects/{type}/{id}/move", json!({"parent": null})),
        (
            "POST",
            "/objects/server/s3/inheritance",
            "/objects/{type}/{id}/inheritance",
            json!({"inherits": false}),
        ),
        ("POST", "/objects/server/s3/transfer", "/objects/{type}/{id}/transfer", json!({"owner": "robot"})),
        ("DELETE", "/objects/server/s3", "/objects/{type}/{id}", Value::Null),
        (
            "POST",
            "/changes",
            "",
            json!({"changes": [{"user": {"external_id": "u-1"}},
                               {"grant": {"subject": "user:robot", "role": "ops", "scope": "server:s2"}}]}),
        ),
        ("DELETE", "/groups/crew/members/alice", "/groups/{id}/members/{user}", Value::Null),
        ("POST", "/groups/crew/members", "/groups/{id}/members", json!({"add": ["alice"]})),
        ("DELETE", "/groups/crew", "/groups/{id}", Value::Null),
        ("DELETE", "/roles/ops", "/roles/{id}", Value::Null),
    ]
}

#[tokio::test]
#[ignore = "takes long: make test SUITE=slow"]
async fn preview_of_every_change_agrees_with_its_effect() {
    let api = Api::populated().await;
    let admin = api.admin.clone();
    let new_password = "another horse battery";
    let mut seen = BTreeSet::new();
    let mut note = |method: &str, path: &str| seen.insert((method.to_owned(), path.to_owned()));
    for (method, path, row, body) in changes() {
        assert_preview_agrees(&api, &admin, method, path, body).await;
        note(method, if row.is_empty() { path } else { row });
    }
    let grant = api.grant("user:robot", &["minecraft.server.restart"], "server:s1").await;
    assert_preview_agrees(&api, &admin, "DELETE", &format!("/grants/{grant}"), Value::Null).await;
    note("DELETE", "/grants/{id}");
    let grant = api.grant("user:robot", &["minecraft.server.restart"], "server:s1").await;
    let issue =
        json!({"subject": "user:robot", "permissions": ["minecraft.server.read"], "scope": "server:s1"});
    let batch = json!({"issue": [issue], "revoke": [grant]});
    assert_preview_agrees(&api, &admin, "POST", "/grants/batch", batch).await;
    note("POST", "/grants/batch");
    api.grant("user:robot", &["minecraft.server.restart"], "server:s1").await;
    assert_preview_agrees(&api, &admin, "POST", "/history/undo", json!({"offset": api.head()})).await;
    note("POST", "/history/undo");
    let issued =
        assert_preview_agrees(&api, &admin, "POST", "/users/robot/tokens", json!({"name": "ci"})).await;
    note("POST", "/users/{id}/tokens");
    let path = format!("/users/robot/tokens/{}", issued["token"]["id"].as_str().unwrap());
    assert_preview_agrees(&api, &admin, "DELETE", &path, Value::Null).await;
    note("DELETE", "/users/{id}/tokens/{token}");
    let alice = api.session("alice", PASSWORD).await;
    let issued = assert_preview_agrees(&api, &alice, "POST", "/user/me/tokens", json!({"name": "ci"})).await;
    note("POST", "/user/me/tokens");
    let token = issued["token"]["id"].as_str().unwrap();
    assert_preview_agrees(&api, &alice, "DELETE", &format!("/user/me/tokens/{token}"), Value::Null).await;
    note("DELETE", "/user/me/tokens/{id}");
    let own = api.token(api.id_of("alice"), None).await;
    assert_preview_agrees(&api, &own, "POST", "/user/me/tokens/renew", Value::Null).await;
    note("POST", "/user/me/tokens/renew");
    let change = json!({"current": PASSWORD, "new": new_password});
    assert_preview_agrees(&api, &alice, "PUT", "/user/me/password", change).await;
    note("PUT", "/user/me/password");
    let alice = api.session("alice", new_password).await;
    let other = api.session("alice", new_password).await;
    let sessions = api.by(&alice, "GET", "/user/me/sessions", Value::Null).await.ok(200);
    let rows = sessions.body["items"].as_array().unwrap();
    let another = rows.iter().find(|row| row["current"] == false).unwrap()["id"].as_str().unwrap().to_owned();
    assert_preview_agrees(&api, &alice, "DELETE", &format!("/user/me/sessions/{another}"), Value::Null).await;
    note("DELETE", "/user/me/sessions/{id}");
    api.by(&other, "GET", "/user/me", Value::Null).await.refused(401, "invalid_token");
    assert_preview_agrees(&api, &alice, "DELETE", "/session", Value::Null).await;
    note("DELETE", "/session");
    let alice = api.session("alice", new_password).await;
    assert_preview_agrees(&api, &alice, "DELETE", "/user/me/sessions", Value::Null).await;
    note("DELETE", "/user/me/sessions");
    // Refused since there is an administrator: see the test of refusals.
    note("POST", "/setup");
    let others = access_table().iter().filter(|row| row.writes && !is_tested_elsewhere(row));
    // Identity providers request no previews, and a preview accepts only paths below `/api/`.
    for row in others.filter(|row| row.path.starts_with("/api/")) {
        if !seen.contains(&(row.method.to_owned(), row.path.trim_start_matches("/api/v1").to_owned())) {
            assert_preview_of_fixture_agrees(row).await;
        }
    }
}

/// Previews the request that the tests of all routes send.
async fn assert_preview_of_fixture_agrees(row: &charter_http::RouteRule) {
    let mut fixture = RouteFixture::new().await;
    let prepared = fixture.prepare(row, ADMIN).await;
    let path = prepared.path(row);
    let body = prepared.body().cloned().unwrap_or_default();
    let secret = prepared.secret.as_ref().or(fixture.secrets[ADMIN].as_ref()).unwrap();
    assert_preview_agrees(&fixture.api, secret, row.method, path.trim_start_matches("/api/v1"), body).await;
}

const TESTED_ELSEWHERE: [&str; 3] = [
    // The tests of projections preview it, because it needs a projection that has stopped.
    "/api/v1/projections/{name}/skip",
    // Only an integration compares, and an integration previews nothing. A comparison has a dry run instead.
    "/api/v1/comparisons",
    // Only an integration confirms. `/sync/returned` lists what it would confirm.
    "/api/v1/sync/confirmations",
];

#[tokio::test]
async fn preview_of_refused_change_has_the_same_refusal() {
    let api = Api::populated().await;
    let carol = api.user("carol").await;
    let setup = json!({"code": "X", "username": "eve", "password": PASSWORD});
    for (secret, method, path, body) in [
        (&api.admin, "POST", "/groups", json!({"slug": "Not A Slug"})),
        (&api.admin, "POST", "/groups", json!({"slug": "ops", "colour": "red"})),
        (&api.admin, "POST", "/users/ada/suspend", Value::Null),
        (&api.admin, "DELETE", "/roles/administrator", Value::Null),
        (&api.admin, "DELETE", "/objects/folder/eu", Value::Null),
        (&api.admin, "DELETE", "/objects/folder/nowhere", Value::Null),
        (&api.admin, "POST", "/users", json!({"username": "bob", "password": "short"})),
        (&api.admin, "POST", "/setup", setup),
        (&carol, "POST", "/groups", json!({"slug": "ops"})),
        (&carol, "DELETE", "/objects/folder/eu", Value::Null),
        (
            &carol,
            "POST",
            "/grants",
            json!({"subject": "user:carol", "role": "administrator", "scope": "global"}),
        ),
    ] {
        let stored_state = api.stored_state().await;
        let previewed = api.preview(secret, method, path, &body).await;
        let made = api.by(secret, method, path, body).await;
        assert!(made.status >= 400, "{method} {path}: {}", made.text);
        assert_eq!((previewed.status, &previewed.body), (made.status, &made.body), "{method} {path}");
        assert_eq!(previewed.header("content-type"), "application/problem+json");
        assert_eq!(api.stored_state().await, stored_state, "{method} {path}");
    }
}

#[tokio::test]
async fn request_that_changes_nothing_is_not_previewed() {
    let api = Api::populated().await;
    let check = json!({"permission": "minecraft.server.read"});
    let session = json!({"username": "ada", "password": PASSWORD});
    let stored_state = api.stored_state().await;
    for (method, path, body) in [
        ("GET", "/users", Value::Null),
        ("HEAD", "/users", Value::Null),
        ("OPTIONS", "/users", Value::Null),
        ("nonsense", "/users", Value::Null),
        ("POST", "/check", check),
        ("POST", "/session", session),
        ("POST", "/commands/preview", json!({"method": "DELETE", "path": "/api/v1/session"})),
    ] {
        api.preview(&api.admin, method, path, &body).await.refused(422, "not_a_command");
    }
    api.preview(&api.admin, "POST", "/nowhere", &Value::Null).await.refused(404, "no_route");
    api.preview(&api.admin, "DELETE", "/users", &Value::Null).await.refused(405, "method_not_allowed");
    for path in ["", "api/v1/groups", "http://elsewhere/api/v1/groups", "//elsewhere", "/api/v1/ groups"] {
        let request = json!({"method": "POST", "path": path, "body": {"slug": "ops"}});
        let reply = api.admin("POST", "/commands/preview", request).await.refused(422, "invalid_value");
        assert_eq!(reply.body["field"], "path");
    }
    let request = json!({"method": "POST", "path": "/api/v1/groups?x=1", "body": {"slug": "ops"}});
    api.admin("POST", "/commands/preview", request).await.refused(400, "unsupported_parameter");
    api.call("POST", "/commands/preview").json(&json!({})).send().await.refused(401, "unauthenticated");
    assert_eq!(api.stored_state().await, stored_state);
}

#[tokio::test]
async fn preview_with_stale_version_is_refused_like_the_change() {
    let api = Api::new().await;
    api.admin("POST", "/groups", json!({"slug": "ops"})).await.ok(201);
    let etag = api.admin("GET", "/groups/ops", Value::Null).await.ok(200).header("etag").to_owned();
    let request = |if_match: &str| {
        let body = json!({"name": "Ops"});
        json!({"method": "PATCH", "path": "/api/v1/groups/ops", "body": body, "if_match": if_match})
    };
    api.admin("POST", "/commands/preview", request(&etag)).await.ok(200);
    api.admin("POST", "/commands/preview", request("\"1\"")).await.refused(412, "stale");
    api.admin("POST", "/commands/preview", request("nonsense")).await.refused(400, "invalid_header");
    api.admin("POST", "/commands/preview", request("a\nb")).await.refused(422, "invalid_value");
}

#[tokio::test]
async fn password_attempt_in_preview_counts_toward_the_limit() {
    let api = Api::new().await;
    let guess = json!({"current": "wrong horse battery", "new": "another horse battery"});
    let mut codes = BTreeSet::new();
    for _ in 0..30 {
        codes.insert(api.preview(&api.admin, "PUT", "/user/me/password", &guess).await.code().to_owned());
    }
    assert_eq!(codes, ["too_many_attempts", "wrong_secret"].map(str::to_owned).into());
}

#[tokio::test]
async fn preview_of_large_change_is_truncated_and_has_the_count() {
    let api = Api::populated().await;
    let carol = api.user("carol").await;
    api.grant("user:carol", &["core.group.delete", "minecraft.server.restart"], "global").await;
    api.admin("POST", "/groups", json!({"slug": "crew"})).await.ok(201);
    for number in 0..1_001 {
        let name = format!("robot-{number}");
        api.user_without_token(&name).await;
        api.admin("PUT", &format!("/groups/crew/members/{name}"), Value::Null).await.ok(204);
    }
    for number in 0..20 {
        let name = format!("server-{number}");
        let server = json!({"type": "server", "name": name, "external_id": name});
        api.admin("POST", "/objects", server).await.ok(201);
        api.grant("group:crew", &["minecraft.server.restart"], &format!("server:{name}")).await;
    }
    let all = api.preview(&api.admin, "DELETE", "/groups/crew", &Value::Null).await.ok(200).body;
    assert_eq!(all["events"].as_array().unwrap().len(), 1_000);
    assert_eq!(all["event_count"], 1_001 + 20 + 1);
    assert_eq!(all["changes"].as_array().unwrap().len(), 1_000);
    assert_eq!(all["complete"], false);
    // A caller who may not read the effects does not even learn how many there are.
    let visible = api.preview(&carol, "DELETE", "/groups/crew", &Value::Null).await.ok(200).body;
    assert_eq!(visible["events"].as_array().unwrap().len(), 1);
    assert_eq!((&visible["event_count"], &visible["changes"]), (&json!(1), &json!([])));
    assert_eq!(visible["complete"], true);
}

/// The end-to-end tests preview what needs a module's process or a wrong clock, the next test removals and agents, and
/// `apps` deploys.
fn is_tested_elsewhere(row: &charter_http::RouteRule) -> bool {
    TESTED_ELSEWHERE.contains(&row.path)
        || row.path.starts_with("/api/v1/agents")
        || row.path.starts_with("/api/v1/integrations")
        || row.path.starts_with("/api/v1/jobs")
        || row.path.starts_with("/api/v1/clock")
        || row.path.starts_with("/api/v1/apps")
        || is_about_escalations(row)
        || crate::modules::code_without_prerequisite(row).is_some()
        || row.path == "/api/v1/modules/{name}/uninstall"
        || (row.method == "DELETE" && row.path.starts_with("/api/v1/catalog/"))
}

#[tokio::test]
async fn preview_of_a_removal_agrees_with_its_effect() {
    let api = Api::populated().await;
    let job = crate::agents::queue_job(&api, "eu-1", "server:s1").await;
    for (method, path, body) in [
        ("POST", format!("/jobs/{job}/cancel").as_str(), Value::Null),
        ("POST", "/agents/eu-1/rotate", Value::Null),
        ("POST", "/agents/eu-1/revoke", Value::Null),
        ("POST", "/agents", json!({"name": "eu-1"})),
        ("DELETE", "/agents/eu-1", Value::Null),
        ("POST", "/modules/idle/uninstall", json!({"name": "idle", "policy_version": api.head()})),
        ("DELETE", "/modules/idle/uninstall", Value::Null),
        ("PUT", "/catalog/typo", json!({"permissions": [{"key": "typo.thing.read"}]})),
        ("DELETE", "/catalog/typo", Value::Null),
        ("POST", "/integrations", json!({"name": "docs", "folder": "docs", "catalog": {}})),
        ("PATCH", "/integrations/docs", json!({"quota": {"users": 7}})),
    ] {
        assert_preview_agrees(&api, &api.admin, method, path, body).await;
    }
    let confirmation = json!({"name": "docs", "policy_version": api.head()});
    assert_preview_agrees(&api, &api.admin, "POST", "/integrations/docs/remove", confirmation).await;
}

fn is_about_escalations(row: &charter_http::RouteRule) -> bool {
    ["escalations", "/eligibilities", "/cluster-links"].iter().any(|part| row.path.contains(part))
}

#[tokio::test]
async fn preview_of_an_escalation_agrees_with_its_effect() {
    let api = Api::populated().await;
    let boss = api.user("boss").await;
    api.admin("POST", "/grants", json!({"subject": "user:boss", "role": "administrator", "scope": "global"}))
        .await
        .ok(201);
    for (number, row) in
        access_table().iter().filter(|row| row.writes && is_about_escalations(row)).enumerate()
    {
        let (id, body) = crate::escalations::prepare(&api, &boss, row.path, number).await;
        let path = row.path.trim_start_matches("/api/v1").replace("{id}", &id);
        assert_preview_agrees(
            &api,
            &boss,
            row.method,
            &path,
            if row.method == "POST" { body } else { Value::Null },
        )
        .await;
    }
}
