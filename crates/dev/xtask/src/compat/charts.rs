//! The values of the Helm charts: what their schemas accept, and their defaults.

use crate::tree::Tree;
use anyhow::Context;
use charter_testkit::Surface;
use serde_json::Value;

/// The keywords of a schema that refuse values. Their limit is part of the demand, so even a wider limit is reported:
/// if it accepts all that the earlier one did, correct the line in the list.
const LIMITS: &[&str] = &[
    "minimum",
    "maximum",
    "minLength",
    "maxLength",
    "pattern",
    "minItems",
    "maxItems",
    "uniqueItems",
    "minProperties",
];

/// Returns the values of the chart in a folder.
pub(super) fn surface(tree: &Tree, folder: &str) -> anyhow::Result<Surface> {
    let read = |name: &str| {
        let path = format!("{folder}/{name}");
        let file = tree.files.iter().find(|file| file.path == path);
        file.map(|file| file.text.as_str()).with_context(|| format!("`{path}` is missing"))
    };
    let schema = serde_json::from_str(read("values.schema.json")?)
        .with_context(|| format!("parse the schema of `{folder}`"))?;
    let defaults = charter_yaml::read(read("values.yaml")?, |_| true)
        .with_context(|| format!("parse the values of `{folder}`"))?;
    describe(&schema, &defaults)
}

fn describe(schema: &Value, defaults: &Value) -> anyhow::Result<Surface> {
    let mut surface = Surface::default();
    add_schema(&mut surface, schema, "values", schema)?;
    add_defaults(&mut surface, "values", defaults);
    Ok(surface)
}

fn add_schema(surface: &mut Surface, root: &Value, path: &str, schema: &Value) -> anyhow::Result<()> {
    surface.offer(path);
    for (keyword, value) in schema.as_object().into_iter().flatten() {
        match keyword.as_str() {
            "$ref" => {
                let pointer = value.as_str().and_then(|reference| reference.strip_prefix('#'));
                let definition = pointer.and_then(|pointer| root.pointer(pointer));
                add_schema(surface, root, path, definition.with_context(|| format!("{value} is missing"))?)?;
            }
            "allOf" => {
                for part in value.as_array().into_iter().flatten() {
                    add_schema(surface, root, path, part)?;
                }
            }
            "properties" => {
                for (name, member) in value.as_object().into_iter().flatten() {
                    add_schema(surface, root, &format!("{path}.{name}"), member)?;
                }
            }
            "items" => add_schema(surface, root, &format!("{path}[]"), value)?,
            "propertyNames" => add_schema(surface, root, &format!("{path} keys"), value)?,
            "additionalProperties" if value == false => surface.demand(path, "no other members"),
            "additionalProperties" => add_schema(surface, root, &format!("{path}.*"), value)?,
            "type" => words(value).for_each(|kind| surface.offer_with(path, kind)),
            "required" => words(value).for_each(|member| surface.demand(path, member)),
            "enum" => {
                surface.demand(path, "a listed word");
                words(value).for_each(|word| surface.offer_with(path, &format!("= {word}")));
            }
            limit if LIMITS.contains(&limit) => surface.demand(path, &format!("{limit} {value}")),
            _ => {}
        }
    }
    Ok(())
}

/// Returns a text, or the texts of a list.
fn words(value: &Value) -> impl Iterator<Item = &str> {
    let listed = value.as_array().into_iter().flatten();
    listed.chain([value]).filter_map(Value::as_str)
}

fn add_defaults(surface: &mut Surface, path: &str, default: &Value) {
    match default {
        Value::Object(members) => {
            for (name, member) in members {
                add_defaults(surface, &format!("{path}.{name}"), member);
            }
        }
        _ => surface.offer_with(path, &format!("default {default}")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn breaks(members: &Value, defaults: &Value) -> Vec<String> {
        let chart = |members: &Value, defaults: &Value| {
            let schema = json!({"properties": members, "definitions": {"count": {"type": "integer"}}});
            describe(&schema, defaults).unwrap()
        };
        let earlier = chart(&json!({"replicas": {"$ref": "#/definitions/count"}}), &json!({"replicas": 2}));
        earlier.broken_by(&chart(members, defaults), "releases set it")
    }

    #[test]
    fn new_value_is_allowed() {
        let members = json!({"replicas": {"type": ["integer", "null"]}, "more": {"minimum": 1}});
        assert_eq!(breaks(&members, &json!({"replicas": 2, "more": 1})), Vec::<String>::new());
    }

    #[test]
    fn renamed_or_narrowed_value_and_changed_default_are_reported() {
        assert_eq!(
            breaks(&json!({"servers": {"type": "integer"}}), &json!({"servers": 2})),
            ["`values.replicas` is gone: releases set it"]
        );
        assert_eq!(
            breaks(&json!({"replicas": {"type": "integer", "minimum": 1}}), &json!({"replicas": 2})),
            ["`values.replicas` newly demands `minimum 1`: releases set it"]
        );
        assert_eq!(
            breaks(&json!({"replicas": {"type": "integer"}}), &json!({"replicas": 3})),
            ["`values.replicas` no longer has `default 2`: releases set it"]
        );
    }
}
