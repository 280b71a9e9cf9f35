//! The interface in the API's document: routes, their requests and their responses. Must not know how routes are
//! defined.
//!
//! Schema names are not part of the interface, so every schema is resolved to the members of a request or a response.
//! Limits, such as a maximum length, are not part of it either: they can reject a request, but never change its
//! meaning.

use super::surface::{Break, Change, Surface};
use crate::tree::Tree;
use anyhow::Context;
use charter_test_services::UpgradeStep;
use serde_json::{Map, Value};
use std::collections::BTreeSet;

const DOCUMENT: &str = "crates/server/openapi.json";
/// The beginning of most routes. The manual leaves it out, and a step that names it concerns every route.
const PREFIX: &str = "/api/v1";

/// Collects the interface from a document.
struct Reader<'a> {
    document: &'a Value,
    surface: Surface,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Sender {
    Client,
    Server,
}

pub(super) fn surface(tree: &Tree) -> anyhow::Result<Surface> {
    let document = serde_json::from_str(tree.text_of(DOCUMENT)?).context("parse the API's document")?;
    Ok(surface_of(&document))
}

/// Whether a step names the route. For a part of a route, the step also has to name the member, parameter or value.
pub(super) fn is_named(broken: &Break, step: &UpgradeStep) -> bool {
    let mut words = broken.entry.splitn(3, ' ');
    let route = words.by_ref().take(2).collect::<Vec<_>>().join(" ");
    let is_this_route = |name: &String| without_names(name).replace(PREFIX, "") == route.replace(PREFIX, "");
    let names_route = step.changed.iter().any(is_this_route);
    if words.next().is_none() && broken.change == Change::Gone {
        return names_route;
    }
    let names_part = |text: &str| {
        let mut parts = text.rsplit([' ', '.']).map(|part| part.trim_end_matches("[]"));
        parts.find(|part| *part != "*").is_some_and(|part| step.changes(part))
    };
    let names_trait =
        matches!(&broken.change, Change::Lacks(what) | Change::Demands(what) if names_part(what));
    (names_route || step.changes(PREFIX)) && (names_part(&broken.entry) || names_trait)
}

fn surface_of(document: &Value) -> Surface {
    let mut reader = Reader { document, surface: Surface::default() };
    for (path, item) in members(document, "paths") {
        for (method, operation) in item.as_object().into_iter().flatten() {
            let path = without_names(path);
            reader.operation(&format!("{} {path}", method.to_uppercase()), operation);
        }
    }
    reader.surface
}

/// Removes the names of path parameters, which are identified by their position.
fn without_names(path: &str) -> String {
    let parts = path.split('/').map(|part| if part.starts_with('{') { "{}" } else { part });
    parts.collect::<Vec<_>>().join("/")
}

fn members<'a>(value: &'a Value, name: &str) -> impl Iterator<Item = (&'a String, &'a Value)> {
    value.get(name).and_then(Value::as_object).into_iter().flatten()
}

fn items<'a>(value: &'a Value, name: &str) -> impl Iterator<Item = &'a Value> {
    value.get(name).and_then(Value::as_array).into_iter().flatten()
}

fn text<'a>(value: &'a Value, name: &str) -> &'a str {
    value.get(name).and_then(Value::as_str).unwrap_or_default()
}

impl<'a> Reader<'a> {
    /// Resolves a reference. Any other value is returned unchanged.
    fn resolved(&self, value: &'a Value) -> &'a Value {
        let within = text(value, "$ref").strip_prefix('#');
        within.and_then(|pointer| self.document.pointer(pointer)).unwrap_or(value)
    }

    fn operation(&mut self, name: &str, operation: &'a Value) {
        self.surface.offer(name);
        for parameter in items(operation, "parameters") {
            let parameter = self.resolved(parameter);
            let location = text(parameter, "in");
            let key = text(parameter, "name");
            if location == "path" {
                continue;
            }
            if parameter.get("required") == Some(&Value::Bool(true)) {
                self.surface.demand(name, &format!("{location} {key}"));
            }
            if let Some(schema) = parameter.get("schema") {
                self.schema(&format!("{name} {location} {key}"), schema, Sender::Client, &mut Vec::new());
            }
        }
        if let Some(body) = operation.get("requestBody") {
            if body.get("required") == Some(&Value::Bool(true)) {
                self.surface.demand(name, "body");
            }
            self.content(&format!("{name} body"), body, Sender::Client);
        }
        for (status, answer) in members(operation, "responses") {
            self.answer(name, status, answer);
        }
    }

    fn answer(&mut self, name: &str, status: &str, answer: &'a Value) {
        let answer = self.resolved(answer);
        // Problems are the same for all routes, so they are described once.
        if status == "default" {
            for (media, _) in members(answer, "content") {
                self.surface.offer_with(name, &format!("problems as {media}"));
                self.content(media, answer, Sender::Server);
            }
            return;
        }
        let name = format!("{name} {status}");
        self.surface.offer(&name);
        for (header, _) in members(answer, "headers") {
            self.surface.offer_with(&name, &format!("header {header}"));
        }
        self.content(&name, answer, Sender::Server);
    }

    fn content(&mut self, name: &str, described: &'a Value, sender: Sender) {
        for (media, content) in members(described, "content") {
            self.surface.offer_with(name, media);
            if let Some(schema) = content.get("schema") {
                self.schema(name, schema, sender, &mut Vec::new());
            }
        }
    }

    /// Returns a schema with its referenced schemas and its alternatives. `within` holds the references that led here,
    /// so that recursion ends.
    fn parts(&self, schema: &'a Value, within: &mut Vec<&'a str>) -> Vec<&'a Map<String, Value>> {
        let mut parts: Vec<_> = schema.as_object().into_iter().collect();
        let reference = text(schema, "$ref");
        if !reference.is_empty() && !within.contains(&reference) {
            within.push(reference);
            parts.extend(self.parts(self.resolved(schema), within));
        }
        for kind in ["allOf", "oneOf", "anyOf"] {
            for part in items(schema, kind) {
                parts.extend(self.parts(part, within));
            }
        }
        parts
    }

    fn schema(&mut self, name: &str, schema: &'a Value, sender: Sender, within: &mut Vec<&'a str>) {
        let depth = within.len();
        let parts = self.parts(schema, within);
        self.surface.offer(name);
        for kind in types(&parts, sender) {
            match sender {
                Sender::Client => self.surface.offer_with(name, &kind),
                Sender::Server => self.surface.demand(name, &kind),
            }
        }
        let values = parts.iter().filter_map(|part| part.get("enum")?.as_array()).flatten();
        values.for_each(|value| self.surface.offer_with(name, &format!("= {}", display(value))));
        let required = self.required(schema, &mut Vec::new());
        for member in &required {
            match sender {
                Sender::Client => self.surface.demand(name, member),
                Sender::Server => self.surface.offer_with(name, &format!("always {member}")),
            }
        }
        for part in &parts {
            for (member, schema) in part.get("properties").and_then(Value::as_object).into_iter().flatten() {
                self.schema(&format!("{name}.{member}"), schema, sender, within);
            }
            if let Some(each) = part.get("items") {
                self.schema(&format!("{name}[]"), each, sender, within);
            }
            // An object that the server may fill with anything promises nothing, so naming its members is no break.
            if let Some(each) = part.get("additionalProperties")
                && let Some(keywords) = each.as_object()
                && (matches!(sender, Sender::Client) || !keywords.is_empty())
            {
                self.schema(&format!("{name}.*"), each, sender, within);
            }
        }
        within.truncate(depth);
    }

    /// Returns the members that every alternative has.
    fn required(&self, schema: &'a Value, within: &mut Vec<&'a str>) -> BTreeSet<&'a str> {
        let mut required: BTreeSet<_> = items(schema, "required").filter_map(Value::as_str).collect();
        let reference = text(schema, "$ref");
        if !reference.is_empty() && !within.contains(&reference) {
            within.push(reference);
            required.extend(self.required(self.resolved(schema), within));
        }
        for part in items(schema, "allOf") {
            required.extend(self.required(part, within));
        }
        for kind in ["oneOf", "anyOf"] {
            let alternatives = items(schema, kind).filter(|part| text(part, "type") != "null");
            let in_each = alternatives.map(|part| self.required(part, &mut within.clone()));
            required.extend(in_each.reduce(|all, some| &all & &some).unwrap_or_default());
        }
        required
    }
}

/// Returns the possible types of a value. A format only matters in responses, because clients may parse a string as a
/// timestamp or an id.
fn types(parts: &[&Map<String, Value>], sender: Sender) -> BTreeSet<String> {
    let mut types = BTreeSet::new();
    for part in parts {
        let format = part.get("format").and_then(Value::as_str);
        let kinds: Vec<_> = match part.get("type") {
            Some(Value::Array(kinds)) => kinds.iter().filter_map(Value::as_str).collect(),
            Some(Value::String(kind)) => vec![kind],
            _ => Vec::new(),
        };
        types.extend(kinds.into_iter().map(|kind| match format {
            Some(format) if kind == "string" && sender == Sender::Server => format!("{kind} ({format})"),
            _ => kind.to_owned(),
        }));
    }
    if types.is_empty() {
        types.insert("anything".to_owned());
    }
    types
}

fn display(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn document() -> Value {
        json!({
            "paths": {"/things/{id}": {"post": {
                "parameters": [
                    {"name": "id", "in": "path", "required": true, "schema": {"type": "string"}},
                    {"name": "limit", "in": "query", "schema": {"type": "integer"}},
                ],
                "requestBody": {"required": true, "content": {"application/json": {
                    "schema": {"$ref": "#/components/schemas/New"}}}},
                "responses": {
                    "201": {"content": {"application/json": {"schema": {"$ref": "#/components/schemas/Thing"}}}},
                    "default": {"$ref": "#/components/responses/Problem"},
                },
            }}},
            "components": {
                "responses": {"Problem": {"content": {"application/problem+json": {
                    "schema": {"type": "object", "required": ["code"], "properties": {"code": {"type": "string"}}}}}}},
                "schemas": {
                    "New": {"type": "object", "required": ["name"], "properties": {
                        "name": {"type": "string", "maxLength": 9}, "kind": {"type": "string", "enum": ["a", "b"]}}},
                    "Thing": {"type": "object", "required": ["id"], "properties": {
                        "id": {"type": "string", "format": "uuid"},
                        "within": {"oneOf": [{"type": "null"}, {"$ref": "#/components/schemas/Thing"}]},
                    }},
                },
            },
        })
    }

    #[test]
    fn document_is_resolved_to_its_members() {
        let expected = "\
POST /things/{}: !body, problems as application/problem+json
POST /things/{} 201: !object, always id, application/json
POST /things/{} 201.id: !string (uuid)
POST /things/{} 201.within: !null, always id
POST /things/{} body: !name, application/json, object
POST /things/{} body.kind: = a, = b, string
POST /things/{} body.name: string
POST /things/{} query limit: integer
application/problem+json: !object, always code, application/problem+json
application/problem+json.code: !string
";
        assert_eq!(surface_of(&document()).to_string(), expected);
    }

    #[test]
    fn only_incompatible_changes_are_reported() {
        type Change = fn(&mut Value);
        fn schemas(document: &mut Value) -> &mut Value {
            document.pointer_mut("/components/schemas").unwrap()
        }
        let compatible: &[Change] = &[
            |d| schemas(d)["New"]["properties"]["more"] = json!({"type": "string"}),
            |d| schemas(d)["New"]["properties"]["kind"]["enum"] = json!(["a", "b", "c"]),
            |d| schemas(d)["New"]["properties"]["name"]["type"] = json!(["string", "null"]),
            |d| schemas(d)["Thing"]["properties"]["more"] = json!({"type": "string"}),
            |d| schemas(d)["Thing"]["required"] = json!(["id", "more"]),
            |d| d["paths"]["/others"] = json!({"get": {"requestBody": {"required": true}}}),
        ];
        let incompatible: &[(Change, &str)] = &[
            (
                |d| drop(d["paths"]["/things/{id}"].as_object_mut().unwrap().remove("post")),
                "`POST /things/{}` is gone",
            ),
            (|d| schemas(d)["New"]["required"] = json!(["name", "kind"]), "body` newly demands `kind`"),
            (|d| schemas(d)["New"]["properties"]["kind"]["enum"] = json!(["a"]), "no longer has `= b`"),
            (
                |d| schemas(d)["New"]["properties"]["name"]["type"] = json!("integer"),
                "no longer has `string`",
            ),
            (
                |d| drop(schemas(d)["Thing"]["properties"].as_object_mut().unwrap().remove("id")),
                "201.id` is gone",
            ),
            (|d| schemas(d)["Thing"]["required"] = json!([]), "no longer has `always id`"),
            (
                |d| schemas(d)["Thing"]["properties"]["id"] = json!({"type": "integer"}),
                "newly demands `integer`",
            ),
            (
                |d| schemas(d)["Thing"]["properties"]["id"]["type"] = json!(["string", "null"]),
                "newly demands `null`",
            ),
        ];
        let broken = |change: Change| {
            let mut later = document();
            change(&mut later);
            surface_of(&document()).sentences_about(&surface_of(&later))
        };
        compatible.iter().for_each(|change| assert_eq!(broken(*change), Vec::<String>::new()));
        for (change, expected) in incompatible {
            let found = broken(*change);
            assert!(found.iter().any(|line| line.contains(expected)), "{expected}: {found:?}");
        }
    }
}
