//! Calls every row of the access table with and without the required credential.

use crate::support::{Api, Reply, access_table, parameter_names};
use charter_events::CorePermission;
use charter_http::{Gate, RouteRule, TypeKey};
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// Returns the content type of error responses on a route.
fn error_content_type(row: &RouteRule) -> &'static str {
    if is_scim(row) { "application/scim+json" } else { "application/problem+json" }
}

/// SCIM errors have no `code` member.
fn is_scim(row: &RouteRule) -> bool {
    row.path.starts_with("/scim/")
}

fn filled_path(row: &RouteRule, grant: &str) -> String {
    let id = match row.path {
        path if path.contains("/users/") => "ada",
        path if path.contains("/roles/") => "viewer",
        path if path.contains("/groups/") => "ops",
        path if path.contains("/objects/") => "eu",
        path if path.contains("/grants/") => grant,
        _ => "00000000-0000-7000-8000-000000000000",
    };
    row.path
        .replace("{id}", id)
        .replace("{user}", "ada")
        .replace("{token}", "00000000-0000-7000-8000-000000000000")
        .replace("{file}", "icon.svg")
        .replace("{tenant}/{app}", "acme/chat")
        .replace("{type}", "folder")
        .replace("{namespace}", "game")
        .replace("{*tile}", "0/000.p/1")
}

async fn call_route(api: &Api, row: &RouteRule, grant: &str, secret: Option<&str>) -> Reply {
    let mut call = api.call(row.method, &filled_path(row, grant)).header("if-match", "*");
    if let Some(secret) = secret {
        call = call.by(secret);
    }
    if row.writes || row.method == "POST" {
        call = call.json(&json!({}));
    }
    call.send().await
}

async fn prepared() -> (Api, String) {
    let api = Api::populated().await;
    api.admin("POST", "/groups", json!({"slug": "ops"})).await.ok(201);
    api.user("carol").await;
    let grant = api.grant("user:carol", &["minecraft.server.restart"], "server:s2").await;
    (api, grant)
}

#[tokio::test]
async fn missing_or_invalid_credential_is_401_on_protected_routes() {
    let (api, grant) = prepared().await;
    let revoked = api.token(api.id_of("carol"), None).await;
    api.admin("POST", "/users/carol/suspend", Value::Null).await.ok(200);
    let unknown = format!("chs_{}", "A".repeat(43));
    let head = api.head();
    for row in access_table() {
        for secret in [None, Some("nonsense"), Some(unknown.as_str()), Some(revoked.as_str())] {
            let reply = call_route(&api, row, &grant, secret).await;
            if row.gate == Gate::Public {
                // No identity provider is configured here.
                let no_provider = reply.status == 404 && reply.code() == "oidc_not_configured";
                let refused = [401, 403, 404, 405].contains(&reply.status);
                assert!(no_provider || !refused, "{row:?}: {}", reply.text);
            } else {
                assert_eq!(reply.status, 401, "{row:?}: {}", reply.text);
                assert!(reply.header("www-authenticate").starts_with("Bearer realm=\"charter\""));
                assert_eq!(reply.header("content-type"), error_content_type(row));
            }
        }
    }
    api.unchanged_since(head);
}

#[tokio::test]
async fn user_without_permissions_is_refused_by_every_gate() {
    let (api, grant) = prepared().await;
    let unprivileged = api.user("nobody").await;
    let head = api.head();
    for row in access_table().iter().filter(|row| row.gate != Gate::SignedIn) {
        let reply = call_route(&api, row, &grant, Some(&unprivileged)).await;
        match row.gate {
            Gate::Key(key) if is_scim(row) => {
                assert_eq!(reply.status, 403, "{row:?}: {}", reply.text);
                assert!(reply.body["detail"].as_str().unwrap().contains(key.as_str()), "{}", reply.text);
            }
            Gate::Key(key) => {
                assert_eq!((reply.status, reply.code()), (403, "forbidden"), "{row:?}: {}", reply.text);
                assert_eq!(reply.body["missing"], json!([key.as_str()]));
            }
            Gate::TypeKey(_) if row.path.contains("{type}") => {
                assert_eq!((reply.status, reply.code()), (404, "not_found"), "{row:?}: {}", reply.text);
            }
            Gate::TypeKey(_) => assert_eq!((reply.status, reply.code()), (403, "forbidden"), "{row:?}"),
            Gate::Public | Gate::SignedIn => {}
        }
    }
    api.unchanged_since(head);
}

#[tokio::test]
async fn token_without_required_permission_is_refused_by_gate() {
    const PERMITTED: Gate = Gate::Key(CorePermission::BackupCreate);
    let (api, grant) = prepared().await;
    let limited = api.token(api.id_of("ada"), Some(&["core.backup.create"])).await;
    let head = api.head();
    // A route without a key could end the token, and the rest would go unchecked.
    let open = [Gate::Public, Gate::SignedIn, PERMITTED];
    for row in access_table().iter().filter(|row| !open.contains(&row.gate)) {
        let reply = call_route(&api, row, &grant, Some(&limited)).await;
        match row.gate {
            Gate::Key(_) if is_scim(row) => assert_eq!(reply.status, 403, "{row:?}: {}", reply.text),
            Gate::Key(_) => assert_eq!((reply.status, reply.code()), (403, "token_too_narrow"), "{row:?}"),
            Gate::TypeKey(_) => assert!([403, 404].contains(&reply.status), "{row:?}"),
            Gate::Public | Gate::SignedIn => {}
        }
    }
    api.unchanged_since(head);
}

#[tokio::test]
async fn administrator_passes_every_gate() {
    let (api, grant) = prepared().await;
    let mut admin = api.token(api.id_of("ada"), None).await;
    for row in access_table() {
        if api.by(&admin, "GET", "/user/me", Value::Null).await.status == 401 {
            // A previous row revoked the token.
            admin = api.token(api.id_of("ada"), None).await;
        }
        let reply = call_route(&api, row, &grant, Some(&admin)).await;
        let refused = [401, 403, 405, 428].contains(&reply.status) || reply.status >= 500;
        let needs_more_than_permission = ["wrong_secret", "session_required"].contains(&reply.code());
        let is_for_integrations =
            ["/api/v1/comparisons", "/api/v1/sync"].iter().any(|it| row.path.starts_with(it))
                && reply.code() == "integration_boundary";
        assert!(!refused || needs_more_than_permission || is_for_integrations, "{row:?}: {}", reply.text);
        assert_ne!(reply.code(), "no_route", "{row:?}");
    }
}

#[tokio::test]
async fn method_without_route_is_405_with_allow_header() {
    let (api, grant) = prepared().await;
    let paths: BTreeSet<&str> = access_table().iter().map(|row| row.path).collect();
    for path in paths {
        let rows: Vec<&RouteRule> = access_table().iter().filter(|row| row.path == path).collect();
        for method in ["GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS", "TRACE", "PURGE"] {
            let has = |method: &str| rows.iter().any(|row| row.method == method);
            if has(method) || (method == "HEAD" && has("GET")) {
                continue;
            }
            let reply = api.call(method, &filled_path(rows[0], &grant)).by(&api.admin).send().await;
            assert_eq!(reply.status, 405, "{method} {path}");
            if method != "HEAD" && !is_scim(rows[0]) {
                assert_eq!(reply.code(), "method_not_allowed", "{method} {path}: {}", reply.text);
            }
            for row in &rows {
                assert!(reply.header("allow").split(',').any(|m| m.trim() == row.method), "{method} {path}");
            }
        }
    }
}

#[tokio::test]
async fn noncanonical_path_is_not_found() {
    let api = Api::new().await;
    for path in [
        "/api/v1/users/",
        "/api/v2/users",
        "/api/V1/users",
        "/api/users",
        "/api//v1/users",
        "/api/v1/./users",
        "/api/v1/roles/../users",
        "/api/v1/users%2F",
        "/api/v1/%75sers/",
        "/api",
        "/metrics/",
    ] {
        let reply = api.call("GET", path).by(&api.admin).send().await;
        assert_eq!((reply.status, reply.code()), (404, "no_route"), "{path}: {}", reply.text);
    }
}

#[test]
fn openapi_document_and_access_table_agree() {
    let document: Value =
        serde_json::from_str(&charter_http::openapi(charter_server::FEATURES).to_json().unwrap()).unwrap();
    let mut documented = BTreeSet::new();
    for (path, item) in document["paths"].as_object().unwrap() {
        for method in item.as_object().unwrap().keys().filter(|key| *key != "parameters") {
            documented.insert((method.to_uppercase(), path.clone()));
        }
    }
    // OpenAPI can't express a path parameter that contains slashes.
    let openapi_path = |row: &RouteRule| row.path.replace("{*", "{");
    let table: BTreeSet<_> =
        access_table().iter().map(|row| (row.method.to_owned(), openapi_path(row))).collect();
    assert_eq!(documented, table);
    assert_eq!(table.len(), access_table().len(), "two rows for one route");
    for row in access_table() {
        let path = openapi_path(row);
        let operation = &document["paths"][&path][row.method.to_lowercase()];
        let parameters = operation["parameters"].as_array().unwrap();
        let names_in = |location: &str| -> BTreeSet<&str> {
            let matching = parameters.iter().filter(|p| p["in"] == location);
            matching.map(|p| p["name"].as_str().unwrap()).collect()
        };
        // `*` means any other parameter; those are ignored and have no name.
        let named = parameter_names(row).into_iter().filter(|name| *name != "*");
        assert_eq!(names_in("query"), named.collect(), "{row:?}");
        assert_eq!(names_in("header").contains("If-Match"), row.if_match, "{row:?}");
        let segments: BTreeSet<&str> =
            path.split('/').filter_map(|s| s.strip_prefix('{')?.strip_suffix('}')).collect();
        assert_eq!(names_in("path"), segments, "{row:?}");
        let public = operation["security"] == json!([{}]);
        assert_eq!(public, row.gate == Gate::Public, "{row:?}");
    }
}

#[test]
fn public_routes_that_write_are_the_expected_ones() {
    let public = |row: &&RouteRule| row.gate == Gate::Public && row.method != "GET";
    let paths: Vec<_> = access_table().iter().filter(public).map(|row| row.path).collect();
    // Each takes a secret, or a sign-in at an identity provider.
    let expected = [
        "setup",
        "session",
        "session/challenge",
        "session/oidc/sign-out",
        "session/device",
        "session/device/token",
        "invitations/oidc",
        "invitations/accept",
        "password/forgotten",
        "password/reset",
        "session/terminal",
        // Only a temporary demo accepts it.
        "demo/session",
    ];
    assert_eq!(paths, expected.map(|path| format!("/api/v1/{path}")));
    assert!(access_table().iter().any(|row| row.gate == Gate::TypeKey(TypeKey::Manage)));
}
