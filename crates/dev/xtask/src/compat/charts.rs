//! The values of the Helm charts: what their schemas accept, and their defaults.

use super::surface::{Break, Surface};
use crate::tree::Tree;
use anyhow::Context;
use charter_test_services::UpgradeStep;
use serde_json::Value;

/// The keywords of a schema that refuse values. Their limit is part of the demand, so even a wider limit is reported.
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

/// Returns the values of all charts. Each entry begins with the name of its chart, wherever the chart's folder is.
pub(super) fn surface(tree: &Tree) -> anyhow::Result<Surface> {
    let mut surface = Surface::default();
    for folder in tree.files.iter().filter_map(|file| file.path.strip_suffix("/values.schema.json")) {
        let read_yaml = |name: &str| -> anyhow::Result<Value> {
            let path = format!("{folder}/{name}");
            charter_yaml::read(tree.text_of(&path)?, |_| true).with_context(|| format!("parse `{path}`"))
        };
        let chart = read_yaml("Chart.yaml")?;
        let name = chart.get("name").and_then(Value::as_str).context("a chart has no name")?;
        let schema = serde_json::from_str(tree.text_of(&format!("{folder}/values.schema.json"))?)
            .with_context(|| format!("parse the schema of `{folder}`"))?;
        add_chart(&mut surface, name, &schema, &read_yaml("values.yaml")?)?;
    }
    Ok(surface)
}

/// Whether a step names the value, in the form `backups.place`.
pub(super) fn is_named(broken: &Break, step: &UpgradeStep) -> bool {
    broken.entry.split_once('.').is_some_and(|(_, value)| step.changes(value))
}

fn add_chart(surface: &mut Surface, name: &str, schema: &Value, defaults: &Value) -> anyhow::Result<()> {
    add_defaults(surface, name, defaults);
    add_schema(surface, schema, name, schema)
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
            let mut surface = Surface::default();
            add_chart(&mut surface, "values", &schema, defaults).unwrap();
            surface
        };
        let earlier = chart(&json!({"replicas": {"$ref": "#/definitions/count"}}), &json!({"replicas": 2}));
        earlier.sentences_about(&chart(members, defaults))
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
            ["`values.replicas` is gone"]
        );
        assert_eq!(
            breaks(&json!({"replicas": {"type": "integer", "minimum": 1}}), &json!({"replicas": 2})),
            ["`values.replicas` newly demands `minimum 1`"]
        );
        assert_eq!(
            breaks(&json!({"replicas": {"type": "integer"}}), &json!({"replicas": 3})),
            ["`values.replicas` no longer has `default 2`"]
        );
    }
}
