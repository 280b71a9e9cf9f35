//! Checks that a released event schema does not change. Only its titles and descriptions may.

use serde_json::Value;
use std::collections::BTreeSet;

/// Members of a schema that don't affect validation.
const ANNOTATIONS: &[&str] = &["title", "description", "$schema", "$id", "examples", "default", "$comment"];

/// Returns each difference that decides whether a payload is valid.
pub(crate) fn incompatible_changes(frozen: &Value, now: &Value) -> Vec<String> {
    let mut found = Vec::new();
    compare("", frozen, now, &mut found);
    found
}

fn compare(path: &str, frozen: &Value, now: &Value, found: &mut Vec<String>) {
    match (frozen, now) {
        (Value::Object(frozen), Value::Object(now)) => {
            // A payload may have a member that is named like an annotation.
            let counts =
                |name: &&String| path.ends_with("/properties") || !ANNOTATIONS.contains(&name.as_str());
            for name in frozen.keys().chain(now.keys()).filter(counts).collect::<BTreeSet<_>>() {
                let path = format!("{path}/{name}");
                match (frozen.get(name), now.get(name)) {
                    (Some(old), Some(new)) => compare(&path, old, new, found),
                    (None, _) => found.push(format!("`{path}` is new")),
                    (_, None) => found.push(format!("`{path}` is gone")),
                }
            }
        }
        (Value::Array(old), Value::Array(new)) if old.len() == new.len() => {
            for (n, (old, new)) in old.iter().zip(new).enumerate() {
                compare(&format!("{path}/{n}"), old, new, found);
            }
        }
        (old, new) if old == new => {}
        (old, new) => found.push(format!("`{path}` was {old} and is {new}")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn frozen() -> Value {
        json!({
            "title": "A", "type": "object", "additionalProperties": false,
            "properties": {
                "id": {"type": "string", "format": "uuid"},
                "name": {"$ref": "#/$defs/Name"},
                "effect": {"type": "string", "enum": ["allow", "deny"]},
                "note": {"type": ["string", "null"]},
            },
            "required": ["id", "name", "effect"],
            "$defs": {"Name": {"type": "string", "pattern": "^.{1,128}$"}},
        })
    }

    fn changed(change: impl FnOnce(&mut Value)) -> Vec<String> {
        let mut now = frozen();
        change(&mut now);
        incompatible_changes(&frozen(), &now)
    }

    #[test]
    fn new_descriptions_are_allowed() {
        assert_eq!(changed(|_| ()), Vec::<String>::new());
        assert_eq!(changed(|s| s["title"] = json!("B")), Vec::<String>::new());
        assert_eq!(changed(|s| s["properties"]["id"]["description"] = json!("an id")), Vec::<String>::new());
    }

    #[test]
    fn other_changes_are_reported_with_their_path() {
        type Change = fn(&mut Value);
        let table: &[(Change, &str)] = &[
            (|s| drop(s["properties"].as_object_mut().unwrap().remove("note")), "`/properties/note` is gone"),
            (|s| s["properties"]["id"]["type"] = json!("integer"), "`/properties/id/type` was"),
            (|s| s["properties"]["id"]["format"] = json!("date"), "`/properties/id/format` was"),
            (|s| s["properties"]["effect"]["enum"] = json!(["allow"]), "`/properties/effect/enum` was"),
            (
                |s| s["properties"]["effect"]["enum"] = json!(["allow", "deny", "ask"]),
                "`/properties/effect/enum` was",
            ),
            (|s| s["properties"]["note"]["type"] = json!("string"), "`/properties/note/type` was"),
            (|s| s["properties"]["note"]["maxLength"] = json!(3), "`/properties/note/maxLength` is new"),
            (|s| s["$defs"]["Name"]["pattern"] = json!("^a$"), "`/$defs/Name/pattern` was"),
            (|s| s["required"] = json!(["id", "name", "effect", "note"]), "`/required` was"),
            (|s| s["required"] = json!(["id", "name"]), "`/required` was"),
            (|s| s["properties"]["title"] = json!({"type": "string"}), "`/properties/title` is new"),
            (|s| s["additionalProperties"] = json!(true), "`/additionalProperties` was"),
            (
                |s| drop(s.as_object_mut().unwrap().remove("additionalProperties")),
                "`/additionalProperties` is gone",
            ),
        ];
        for (change, expected) in table {
            let found = changed(change);
            assert!(found.len() == 1 && found[0].contains(expected), "{expected}: {found:?}");
        }
    }
}
