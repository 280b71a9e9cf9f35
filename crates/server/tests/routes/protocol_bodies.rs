//! Valid bodies for the routes of AuthZEN and SCIM, and for those that document one.

use crate::scim::{GROUP, PATCH, SEARCH, USER};
use charter_http::RouteRule;
use serde_json::{Value, json};
use std::sync::LazyLock;

static DOCUMENT: LazyLock<Value> = LazyLock::new(|| json!(charter_http::openapi(charter_server::FEATURES)));

pub(crate) fn authzen_body(path: &str, n: usize) -> Value {
    let subject = json!({"type": "user", "id": "nobody"});
    let action = json!({"name": "minecraft.server.read"});
    let resource = json!({"type": "server", "id": format!("t{n}")});
    let question = json!({"subject": subject, "action": action, "resource": resource});
    match path {
        "/access/v1/evaluation" => question,
        "/access/v1/evaluations" => json!({"evaluations": [question]}),
        "/access/v1/search/subject" => {
            json!({"subject": {"type": "user"}, "action": action, "resource": resource})
        }
        "/access/v1/search/resource" => {
            json!({"subject": subject, "action": action, "resource": {"type": "server"}})
        }
        "/access/v1/search/action" => json!({"subject": subject, "resource": resource}),
        _ => panic!("no body is known for {path}"),
    }
}

pub(crate) fn scim_body(method: &str, path: &str, n: usize) -> Value {
    let of_users = path.contains("/Users");
    let new = format!("new{n}");
    let name = if of_users { "displayName" } else { "externalId" };
    match (method, path.rsplit('/').next().unwrap()) {
        (_, ".search") => json!({"schemas": [SEARCH]}),
        ("PATCH", _) => {
            json!({"schemas": [PATCH], "Operations": [{"op": "replace", "path": name, "value": "Other"}]})
        }
        _ if of_users => {
            json!({"schemas": [USER], "userName": new, "emails": [{"value": "new@example.org"}]})
        }
        _ => json!({"schemas": [GROUP], "displayName": new}),
    }
}

/// Returns the example that a route gives of its body in the API document. A route with one needs no body here.
pub(crate) fn documented_body(row: &RouteRule) -> Option<Value> {
    let operation = &DOCUMENT["paths"][row.path][row.method.to_lowercase()];
    operation["requestBody"]["content"]["application/json"].get("example").cloned()
}

/// Returns the members of a route's body that are lists.
pub(crate) fn list_members(row: &RouteRule) -> Vec<&'static str> {
    let content = &DOCUMENT["paths"][row.path][row.method.to_lowercase()]["requestBody"]["content"];
    let Some(media) = content.as_object().and_then(|all| all.values().next()) else { return Vec::new() };
    let named = media["schema"]["$ref"].as_str().and_then(|path| DOCUMENT.pointer(&path[1..]));
    let members = named.unwrap_or(&media["schema"])["properties"].as_object().into_iter().flatten();
    members
        .filter(|(_, it)| it["type"].to_string().contains("array"))
        .map(|(name, _)| name.as_str())
        .collect()
}
