//! The part of the API's document that an application can call, from which any language can generate a small client.

use charter_http_core::rule::{Mark, RouteRule};
use serde_json::{Map, Value};
use std::collections::BTreeSet;

/// Generated clients compare error codes with this schema, although no member refers to it.
const PROBLEM_CODES: &str = "#/components/schemas/ProblemCode";

/// Returns the document with only the routes that admit an application, and with only the components that they use.
pub(crate) fn narrow(mut document: Value, routes: &[RouteRule]) -> Value {
    let mut paths = Map::new();
    let mut tags = BTreeSet::new();
    for route in routes.iter().filter(|route| is_for_applications(route)) {
        let path = super::openapi_path(route.path);
        let method = route.method.to_ascii_lowercase();
        let mut operation = document["paths"][&path][&method].take();
        // An application has a token, and never a browser's cookie.
        if let Some(schemes) = operation.get_mut("security").and_then(Value::as_array_mut) {
            schemes.retain(|scheme| scheme.get(super::COOKIE).is_none());
        }
        tags.extend(
            operation["tags"].as_array().into_iter().flatten().filter_map(Value::as_str).map(String::from),
        );
        paths.entry(path).or_insert(Value::Null)[method] = operation;
    }
    document["paths"] = paths.into();
    if let Some(declared) = document["tags"].as_array_mut() {
        declared.retain(|tag| tag["name"].as_str().is_some_and(|name| tags.contains(name)));
    }
    let used = used_components(&document);
    for (kind, components) in document["components"].as_object_mut().into_iter().flatten() {
        if let Some(components) = components.as_object_mut() {
            components.retain(|name, _| {
                name == super::BEARER || used.contains(&format!("#/components/{kind}/{name}"))
            });
        }
    }
    document
}

/// Paths outside `/api/v1` belong to other protocols, which have clients of their own.
fn is_for_applications(route: &RouteRule) -> bool {
    route.path.starts_with("/api/v1/") && (route.has(Mark::ForUsers) || route.has(Mark::ForIntegrations))
}

/// Returns the references that lead from the paths, directly or through other components.
fn used_components(document: &Value) -> BTreeSet<String> {
    let mut used = BTreeSet::from([PROBLEM_CODES.to_owned()]);
    let mut pending = vec![&document["paths"]];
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
