//! The part of the API's document that an application can call, from which any language can generate a small client.

use charter_http_core::rule::{Mark, RouteRule};
use serde_json::Value;
use std::collections::BTreeSet;

/// Generated clients compare error codes with this schema, although no member refers to it.
const PROBLEM_CODES: &str = "#/components/schemas/ProblemCode";

/// Returns the document with only the routes that admit an application, and with only the components that they use.
pub(crate) fn narrow(mut document: Value, routes: &[RouteRule]) -> Value {
    let admitted: BTreeSet<String> = (routes.iter().filter(|route| is_for_applications(route)))
        .map(|route| format!("{} {}", route.method.to_ascii_lowercase(), super::openapi_path(route.path)))
        .collect();
    let mut tags = Vec::new();
    if let Some(paths) = document.get_mut("paths").and_then(Value::as_object_mut) {
        paths.retain(|path, item| {
            let Some(operations) = item.as_object_mut() else { return false };
            operations.retain(|method, _| admitted.contains(&format!("{method} {path}")));
            for operation in operations.values_mut() {
                remove_cookie(operation);
                tags.extend(operation.get("tags").and_then(Value::as_array).into_iter().flatten().cloned());
            }
            !operations.is_empty()
        });
    }
    if let Some(declared) = document.get_mut("tags").and_then(Value::as_array_mut) {
        declared.retain(|tag| tag.get("name").is_some_and(|name| tags.contains(name)));
    }
    let used = used_components(&document);
    for (kind, components) in
        document.get_mut("components").and_then(Value::as_object_mut).into_iter().flatten()
    {
        if let Some(components) = components.as_object_mut() {
            components.retain(|name, _| {
                name == super::BEARER || used.contains(&format!("#/components/{kind}/{name}"))
            });
        }
    }
    document
}

/// An application has a token, and never a browser's cookie.
fn remove_cookie(operation: &mut Value) {
    if let Some(schemes) = operation.get_mut("security").and_then(Value::as_array_mut) {
        schemes.retain(|scheme| scheme.get(super::COOKIE).is_none());
    }
}

/// Paths outside `/api/v1` belong to other protocols, which have clients of their own.
fn is_for_applications(route: &RouteRule) -> bool {
    route.path.starts_with("/api/v1/") && (route.has(Mark::ForUsers) || route.has(Mark::ForIntegrations))
}

/// Returns the references that lead from the paths, directly or through other components.
fn used_components(document: &Value) -> BTreeSet<String> {
    let mut used = BTreeSet::from([PROBLEM_CODES.to_owned()]);
    let mut pending = Vec::from_iter(document.get("paths"));
    while let Some(value) = pending.pop() {
        match value {
            Value::Object(members) => pending.extend(members.values()),
            Value::Array(items) => pending.extend(items),
            Value::String(text) if text.starts_with("#/components/") && used.insert(text.clone()) => {
                pending.extend(text.strip_prefix('#').and_then(|pointer| document.pointer(pointer)));
            }
            _ => {}
        }
    }
    used
}
