//! Rules for the request body of every route that takes one.
use crate::{
    all_bad_input::{grant, prepared},
    protocol_bodies::documented_body,
    support::{access_table, catalog},
};
use charter_http::{BODY_BYTES_MAX, Gate};
use serde_json::{Value, json};

/// Returns each route that takes a body, with a well-formed one.
fn bodies() -> Vec<(&'static str, &'static str, Value)> {
    // The type of an object is looked up before the body is read, so those routes are listed with a real one.
    let documented = access_table()
        .iter()
        .filter(|row| !row.path.contains("{type}"))
        .filter_map(|row| Some((row.method, row.path.strip_prefix("/api/v1")?, documented_body(row)?)));
    undocumented_bodies().into_iter().chain(undocumented_bodies_about_users()).chain(documented).collect()
}

fn undocumented_bodies_about_users() -> Vec<(&'static str, &'static str, Value)> {
    vec![
        ("POST", "/users", json!({"username": "x"})),
        ("PATCH", "/users/bob", json!({})),
        ("PATCH", "/access-reviews/{id}", json!({})),
        ("POST", "/users/bob/schedule-deletion", json!({})),
        ("POST", "/application-draft", json!({"name": "x"})),
        ("POST", "/invitation-draft", json!({"text": "x"})),
        ("POST", "/session/terminal/confirm", json!({"challenge": "x", "port": 4000})),
        ("POST", "/session/terminal", json!({"code": "x", "verifier": "x"})),
        ("POST", "/demo/session", json!({"username": "x"})),
        ("POST", "/users/bob/offboard", json!({})),
        ("POST", "/users/bob/copy-access", json!({"from": "ada"})),
        ("POST", "/import-listings", json!({"source": "hr"})),
        ("POST", "/users/bob/accept-accounts", json!({"accounts": ["ada"]})),
        ("POST", "/users/bob/handover", json!({"password": "x"})),
        ("POST", "/users/bob/credential-reset", json!({"password": "x"})),
        ("PUT", "/users/bob/identity", json!({"issuer": "https://x", "subject": "x"})),
        ("POST", "/users/bob/tokens", json!({"name": "x"})),
    ]
}

fn undocumented_bodies() -> Vec<(&'static str, &'static str, Value)> {
    vec![
        ("POST", "/setup", json!({"code": "x", "username": "x", "password": "x"})),
        ("POST", "/session", json!({"username": "x", "password": "x"})),
        ("POST", "/session/challenge", json!({"username": "x", "password": "x"})),
        ("POST", "/session/step-up", json!({})),
        ("PUT", "/user/me/password", json!({"current": "x", "new": "x"})),
        ("POST", "/user/me/tokens", json!({"name": "x"})),
        ("POST", "/access-requests/x/grant", json!({})),
        ("POST", "/access-requests/x/decline", json!({"reason": "x"})),
        ("POST", "/invitations", json!({"username": "x"})),
        ("POST", "/session/device/token", json!({"device_handle": "x"})),
        ("POST", "/invitations/oidc", json!({"secret": "x"})),
        ("POST", "/invitations/accept", json!({"secret": "x", "password": "x"})),
        ("POST", "/password/forgotten", json!({"username": "x"})),
        ("POST", "/password/reset", json!({"secret": "x", "password": "x"})),
        ("PUT", "/catalog/minecraft", catalog()),
        ("POST", "/catalog-document", json!({"file": "namespace: x"})),
        ("POST", "/catalog", json!({"file": "namespace: x"})),
        ("POST", "/agents", json!({"name": "x"})),
        ("POST", "/apps/check", json!({"permission": "a.b.c", "class": "x", "actor": "x"})),
        ("POST", "/apps/x/x/deploy", json!({})),
        ("POST", "/apps/x/x/rollback", json!({})),
        ("POST", "/apps/x/x/collect", json!({})),
        ("POST", "/ceilings", json!({"slug": "x", "scope": "global"})),
        (
            "POST",
            "/eligibilities",
            json!({"subject": "user:x", "role": "x", "scope": "global", "rules": {"approvals": 0}}),
        ),
        ("POST", "/escalations", json!({"seconds": 1})),
        ("POST", "/escalation-dry-run", json!({"seconds": 1})),
        ("POST", "/escalations/x/approve", json!({})),
        ("POST", "/escalations/x/deny", json!({})),
        ("POST", "/escalations/x/activate", json!({})),
        ("POST", "/escalations/x/revoke", json!({})),
        ("POST", "/escalations/x/review", json!({})),
        ("POST", "/integrations", json!({"name": "x", "folder": "x", "catalog": {}})),
        ("PATCH", "/integrations/x", json!({})),
        ("POST", "/integrations/x/remove", json!({"name": "x", "policy_version": 1})),
        ("POST", "/modules", json!({"path": "x"})),
        ("POST", "/modules/x/upgrade", json!({"path": "x"})),
        ("POST", "/modules/x/uninstall", json!({"name": "x", "policy_version": 1})),
        ("POST", "/roles", json!({"slug": "x", "scope": "both"})),
        ("PATCH", "/roles/starter", json!({})),
        ("POST", "/groups", json!({"slug": "x"})),
        ("PATCH", "/groups/ops", json!({})),
        ("POST", "/groups/ops/members", json!({})),
        ("POST", "/objects", json!({"type": "server", "name": "x"})),
        ("PUT", "/objects/server/s1", json!({})),
        ("PATCH", "/objects/server/s1", json!({})),
        ("POST", "/objects/server/s1/transfer", json!({"owner": "bob"})),
        ("POST", "/objects/server/s1/move", json!({"parent": null})),
        ("POST", "/objects/server/s1/inheritance", json!({"inherits": true})),
        ("POST", "/grants", grant(json!({}))),
        ("POST", "/grants/batch", json!({})),
        ("POST", "/check", json!({"permission": "a.b.c"})),
        ("POST", "/check/batch", json!({"checks": []})),
        ("POST", "/check/batch/short", json!({"checks": []})),
        ("POST", "/explain", json!({"permission": "a.b.c"})),
        ("POST", "/effective", json!({})),
        ("POST", "/allowed-objects", json!({"permission": "a.b.c", "type": "server"})),
        ("POST", "/allowed-objects/short", json!({"permission": "a.b.c", "type": "server"})),
        ("POST", "/filter", json!({"permission": "a.b.c", "type": "server"})),
        ("POST", "/who-can", json!({"permission": "a.b.c"})),
        ("POST", "/gateway/sign-in", json!({"request": "x"})),
        ("POST", "/commands/preview", json!({"method": "POST", "path": "/api/v1/groups"})),
        ("POST", "/history/undo", json!({"offset": 1})),
        ("POST", "/projections/directory/rebuild", json!({"switch": true})),
        ("POST", "/projections/directory/skip", json!({"offset": 1})),
    ]
}

#[tokio::test]
async fn malformed_body_is_refused_on_every_route() {
    let api = prepared().await;
    let head = api.head();
    let deep = format!("{}{}", "[".repeat(100_000), "]".repeat(100_000));
    let deep_object = format!("{}{}", "{\"a\":".repeat(10_000), "1".to_owned() + &"}".repeat(10_000));
    for (method, path, valid_body) in bodies() {
        let valid_body = valid_body.to_string();
        let doubled =
            format!("{{\"zzz\":1,\"zzz\":2,{}", valid_body.trim_start_matches('{')).replace(",}", "}");
        let unknown = format!("{{\"zzz\":1,{}", valid_body.trim_start_matches('{')).replace(",}", "}");
        let invalid_utf8: &[u8] = b"{\"a\":\"\xff\"}";
        for (body, status, code) in [
            (b"" as &[u8], 400, "malformed"),
            (b"{", 400, "malformed"),
            (b"\xef\xbb\xbf{}", 400, "malformed"),
            (invalid_utf8, 400, "malformed"),
            (b"{\"a\":\"\\ud800\"}", 400, "malformed"),
            (deep.as_bytes(), 400, "malformed"),
            (deep_object.as_bytes(), 400, "malformed"),
            (doubled.as_bytes(), 400, "duplicate_member"),
            (b"[]", 422, "invalid_type"),
            (b"null", 422, "invalid_type"),
            (b"\"x\"", 422, "invalid_type"),
            (unknown.as_bytes(), 422, "unknown_member"),
        ] {
            let call =
                api.call(method, path).by(&api.admin).header("if-match", "*").raw("application/json", body);
            let reply = call.send().await;
            let label = String::from_utf8_lossy(&body[..body.len().min(60)]).into_owned();
            assert_eq!(
                (reply.status, reply.code()),
                (status, code),
                "{method} {path} {label}: {}",
                reply.text
            );
        }
        for content_type in [
            "text/plain",
            "application/x-www-form-urlencoded",
            "application/foo+json",
            "application/json; charset=latin1",
        ] {
            let call = api.call(method, path).by(&api.admin).header("if-match", "*");
            call.raw(content_type, valid_body.as_bytes()).send().await.refused(415, "unsupported_media_type");
        }
        let call =
            api.call(method, path).by(&api.admin).header("if-match", "*").header("content-encoding", "gzip");
        call.raw("application/json", valid_body.as_bytes()).send().await.refused(415, "unsupported_encoding");
    }
    api.unchanged_since(head);
}

#[tokio::test]
async fn body_over_size_limit_is_413_with_or_without_length() {
    let api = prepared().await;
    let head = api.head();
    let padded = |bytes: usize| {
        let mut body = b"{\"permission\":\"core.user.read\"".to_vec();
        body.resize(bytes - 1, b' ');
        body.push(b'}');
        body
    };
    let send = |body: Vec<u8>, length: Option<&'static str>| {
        let mut call = api.call("POST", "/check").by(&api.admin);
        if let Some(length) = length {
            call = call.header("content-length", length);
        }
        call.raw("application/json", &body).send()
    };
    send(padded(BODY_BYTES_MAX), None).await.ok(200);
    send(padded(BODY_BYTES_MAX + 1), None).await.refused(413, "body_too_large");
    send(b"{}".to_vec(), Some("1048577")).await.refused(413, "body_too_large");
    api.unchanged_since(head);
    api.call("GET", "/healthz").send().await.ok(200);
}

#[tokio::test]
async fn every_route_with_a_body_is_tested() {
    let document: Value =
        serde_json::from_str(&charter_http::openapi(charter_server::FEATURES).to_json().unwrap()).unwrap();
    let tried = bodies();
    for row in access_table() {
        // AuthZEN and SCIM define their own errors: see `authzen_bad_input` and `scim`.
        let standard = row.path.starts_with("/access/") || row.path.starts_with("/scim/");
        let content = &document["paths"][row.path][row.method.to_lowercase()]["requestBody"]["content"];
        // The one form needs a provider, so it is tested with one.
        if standard || content.is_null() || content.get("application/x-www-form-urlencoded").is_some() {
            continue;
        }
        let shape = |path: &str| path.split('/').count();
        let matches = tried.iter().any(|(method, path, _)| {
            let full = format!("/api/v1{path}");
            *method == row.method
                && shape(&full) == shape(row.path)
                && full.split('/').zip(row.path.split('/')).all(|(a, b)| b.starts_with('{') || a == b)
        });
        assert!(matches, "{row:?}");
        let public = [
            "setup",
            "session",
            "/session/challenge",
            "/session/device/token",
            "/invitations/accept",
            "/invitations/oidc",
            "/password/forgotten",
            "/password/reset",
            "/session/terminal",
        ];
        assert!(row.gate != Gate::Public || public.iter().any(|end| row.path.ends_with(end)), "{row:?}");
    }
}
