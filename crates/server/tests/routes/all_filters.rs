//! Filters of lists. A filter with a name that does not exist is an error: an empty list would read as an answer.

use crate::support::{Api, access_table, parameter_names};
use serde_json::{Value, json};

/// Filters that name something, each with a misspelt name and the status of the error.
const MISSPELT: &[(&str, &str, &str, u16)] = &[
    ("/access-changes", "permission", "minecraft.server.restrat", 422),
    ("/access-changes", "type", "servr", 404),
    ("/access-changes", "folder", "ue", 404),
    ("/access-changes", "start", "today", 400),
    ("/access-changes", "wait", "26", 400),
    ("/access-requests", "state", "pendng", 400),
    ("/access-requests", "view", "mine", 400),
    ("/access-reviews", "state", "opn", 400),
    ("/access-reviews/{id}/items", "view", "own", 400),
    ("/access-reviews/{id}/items", "state", "keep", 400),
    ("/access-reviews/{id}/items", "kind", "member", 400),
    ("/objects/{type}/{id}/request-options", "permission", "minecraft.server.restrat", 422),
    ("/ceilings", "scope", "folder:europa", 404),
    ("/eligibilities", "user", "alicia", 404),
    ("/escalations", "user", "alicia", 404),
    ("/escalations", "state", "activ", 400),
    ("/import-listings", "memberships", "yes", 400),
    ("/grants", "subject", "user:alicia", 404),
    ("/grants", "subject", "group:opps", 404),
    ("/grants", "scope", "server:s11", 404),
    ("/grants", "role", "vewer", 404),
    ("/grants", "expires_before", "soon", 400),
    ("/objects/{type}/{id}/access", "subject", "user:alicia", 404),
    ("/objects", "type", "servr", 404),
    ("/objects", "parent", "folder:ue", 404),
    ("/objects", "owner", "alicia", 404),
    ("/permissions", "namespace", "minecarft", 200),
    ("/permissions", "object_type", "servr", 404),
    ("/permissions", "scope", "objekt", 400),
    ("/ceilings", "scope", "folder:ue", 404),
    ("/customers", "integration", "dcos", 404),
    ("/groups/{id}/memberships", "user", "alicia", 404),
    ("/groups", "home", "folder:ue", 404),
    ("/roles", "home", "folder:ue", 404),
    ("/roles", "scope", "globl", 400),
    ("/users", "group", "opps", 404),
    ("/users", "administrator", "yes", 400),
    ("/users", "kind", "robot", 400),
    ("/users", "status", "asleep", 400),
    ("/audit", "actor", "alicia", 404),
    ("/audit", "actor", "module:minecarft", 404),
    ("/audit", "subject", "user:alicia", 404),
    ("/audit", "subject", "group:opps", 404),
    ("/audit", "object", "server:s11", 404),
    ("/audit", "type", "grnt", 400),
    ("/audit", "inherited", "yes", 400),
    ("/audit/commands", "actor", "alicia", 404),
    ("/audit/commands", "actor", "module:minecarft", 404),
    ("/audit/commands", "subject", "user:alicia", 404),
    ("/audit/commands", "subject", "group:opps", 404),
    ("/audit/commands", "object", "server:s11", 404),
    ("/audit/commands", "type", "grnt", 400),
    ("/audit/commands", "inherited", "yes", 400),
    ("/decisions", "user", "alicia", 404),
    ("/decisions", "caller", "alicia", 404),
    ("/decisions", "object", "server:s11", 404),
    ("/decisions", "permission", "minecraft.server.restrat", 422),
    ("/decisions", "grant", "7", 400),
    ("/decisions", "verdict", "denied", 400),
    ("/findings", "days", "0", 400),
    ("/findings", "kind", "unused", 400),
    ("/findings", "id", "unused_grant:7", 400),
    ("/findings", "approvers", "opps", 404),
    ("/sign-ins", "user", "alicia", 404),
    ("/sign-ins", "outcome", "failed", 400),
    ("/user/me/sign-ins", "outcome", "failed", 400),
    ("/history/diff", "user", "alicia", 404),
    ("/history/diff", "object", "server:s11", 404),
    ("/history/diff", "permission", "minecraft.server.restrat", 422),
    ("/history/diff", "every_place", "yes", 400),
    ("/history/periods", "user", "alicia", 404),
    ("/history/periods", "object", "server:s11", 404),
    ("/history/periods", "permission", "minecraft.server.restrat", 422),
    ("/history/periods", "with", "minecraft.server.restrat", 422),
    ("/history/periods", "eligible", "yes", 400),
    ("/users", "details", "yes", 400),
    ("/history/periods", "contents", "yes", 400),
    ("/history/periods", "every_place", "yes", 400),
    ("/history/periods", "commands", "yes", 400),
];

/// Parameters that name nothing.
const OTHER_PARAMETERS: &[&str] = &[
    // A source that has listed nothing yet is no error.
    "source",
    "lines",
    "lines_from",
    "names",
    "words",
    "limit",
    "cursor",
    "q",
    "sort",
    "as_of",
    "shape",
    "from",
    "to",
    "rows",
    "after",
    "digest",
    "offset",
    "request",
    "details",
];

#[tokio::test]
async fn misspelt_name_in_filter_is_an_error() {
    let api = Api::populated().await;
    api.admin("POST", "/groups", serde_json::json!({"slug": "ops"})).await.ok(201);
    let review = crate::access_reviews::start(&api, "global").await;
    let from = format!("from={}&", api.head());
    for &(path, parameter, name, status) in MISSPELT {
        let required = match path {
            "/history/diff" => from.as_str(),
            "/access-changes" if parameter != "permission" => "permission=core.user.read&",
            "/history/periods" if parameter == "user" => "from=0&",
            "/history/periods" => "from=0&user=ada&",
            _ => "",
        };
        let path = path.replace("{type}/{id}", "server/s1").replace("/groups/{id}", "/groups/ops");
        let path = path.replace("{id}", &review);
        let reply = api.admin("GET", &format!("{path}?{required}{parameter}={name}"), Value::Null).await;
        assert_eq!(reply.status, status, "{path} {parameter}={name}: {}", reply.text);
        // An earlier client looks this way whether a namespace is registered.
        if parameter == "namespace" {
            continue;
        }
        assert_eq!(reply.body["field"], parameter, "{path} {parameter}={name}: {}", reply.text);
        if status == 404 {
            let name =
                name.trim_start_matches("user:").trim_start_matches("group:").trim_start_matches("module:");
            assert_eq!(reply.code(), "not_found", "{}", reply.text);
            assert!(reply.text.contains(&format!("`{name}`")), "the error repeats the name: {}", reply.text);
        }
    }
}

#[test]
fn every_filter_is_tested() {
    for row in access_table().iter().filter(|row| row.method == "GET") {
        let Some(path) = row.path.strip_prefix("/api/v1") else { continue };
        for parameter in
            parameter_names(row).iter().filter(|name| **name != "*" && !OTHER_PARAMETERS.contains(name))
        {
            let is_tested = MISSPELT.iter().any(|(known, name, ..)| *known == path && name == parameter);
            // The sign-in with an identity provider has parameters, but no list.
            assert!(is_tested || path.starts_with("/session/"), "{path}?{parameter}=…");
        }
    }
}

#[tokio::test]
async fn filter_does_not_reveal_users_groups_and_roles() {
    let api = Api::populated().await;
    let carol = api.user("carol").await;
    api.user_without_token("dave").await;
    api.admin("POST", "/groups", json!({"slug": "ops"})).await.ok(201);
    api.grant("user:carol", &["core.grant.read", "minecraft.server.read"], "server:s1").await;
    for (path, existing, misspelt) in [
        ("/grants?subject=", "user:dave", "user:dvae"),
        ("/grants?subject=", "group:ops", "group:opps"),
        ("/grants?role=", "viewer", "vewer"),
        ("/objects?owner=", "dave", "dvae"),
    ] {
        for name in [existing, misspelt] {
            let reply = api.by(&carol, "GET", &format!("{path}{name}"), Value::Null).await.ok(200);
            assert_eq!(reply.body["items"], json!([]), "{path}{name}");
        }
    }
    api.grant("user:carol", &["core.user.read", "core.group.read", "core.role.read"], "global").await;
    for path in [
        "/grants?subject=user:dvae",
        "/grants?subject=group:opps",
        "/grants?role=vewer",
        "/objects?owner=dvae",
    ] {
        api.by(&carol, "GET", path, Value::Null).await.refused(404, "not_found");
    }
}
