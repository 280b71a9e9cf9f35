//! Writes the JSON Schemas of the OpenAPI document as Markdown.

use crate::addresses::slug;
use serde_json::Value;

/// The keywords that limit a value, and the words for each.
const LIMITS: [(&str, &str); 6] = [
    ("minimum", "at least {}"),
    ("maximum", "at most {}"),
    ("minLength", "length at least {}"),
    ("maxLength", "length at most {}"),
    ("minItems", "length at least {}"),
    ("maxItems", "at most {} items"),
];

pub(crate) fn describe(schema: &Value) -> String {
    if schema.get("properties").is_some() {
        return members(schema) + &example(schema);
    }
    if schema.get("oneOf").is_none() {
        return format!("Type: {}\n\n", type_of(schema));
    }
    let mut markdown = "It has one of these forms.\n\n".to_owned();
    for (number, form) in (1..).zip(items(schema, "oneOf")) {
        markdown += &format!("**Form {number}:** {}\n\n{}", text(form, "description"), describe(form));
    }
    markdown
}

/// Returns the table of an object's members.
pub(crate) fn members(schema: &Value) -> String {
    let mut markdown = String::new();
    for (name, property) in entries(schema, "properties") {
        if markdown.is_empty() {
            markdown += "| member | type | meaning |\n|---|---|---|\n";
        }
        let required = if items(schema, "required").any(|it| it == name) { "<br>*required*" } else { "" };
        let deprecated = if member(property, "deprecated") == true { "<br>*deprecated*" } else { "" };
        // A reference that may be null has its description inside.
        let mut described = [property].into_iter().chain(forms(property));
        let mut meaning = described.find_map(|it| it.get("description")?.as_str()).unwrap_or("").to_owned();
        if let Some(example) = property.get("example") {
            meaning += &format!(" Example: `{example}`");
        }
        markdown += &format!(
            "| `{name}`{required}{deprecated} | {} | {} |\n",
            cell(&type_of(property)),
            cell(&meaning)
        );
    }
    markdown + "\n"
}

pub(crate) fn example(value: &Value) -> String {
    value.get("example").map(|it| format!("Example:\n\n```json\n{it:#}\n```\n\n")).unwrap_or_default()
}

pub(crate) fn type_of(schema: &Value) -> String {
    if let Some((_, name)) = text(schema, "$ref").rsplit_once('/') {
        return format!("[{name}](types.md#{})", slug(name));
    }
    let mut choices: Vec<_> = forms(schema).map(type_of).collect();
    choices.extend(items(schema, "enum").map(|value| format!("`{value}`")));
    if choices.is_empty() {
        let names = items(schema, "type").chain(schema.get("type")).filter_map(Value::as_str);
        choices.extend(names.map(|name| named_type(name, schema)));
    }
    let mut words = if choices.is_empty() { "any value".to_owned() } else { choices.join(" or ") };
    for (keyword, phrase) in LIMITS {
        // Nearly every number is at least 0, and nearly no text may be empty.
        let obvious = u8::from(keyword == "minLength");
        if let Some(limit) = schema.get(keyword).filter(|limit| **limit != obvious) {
            words += &format!(", {}", phrase.replace("{}", &limit.to_string()));
        }
    }
    words
}

fn named_type(name: &str, schema: &Value) -> String {
    let values = member(schema, "additionalProperties");
    match name {
        "array" => format!("list of {}", type_of(member(schema, "items"))),
        "object" if values.is_object() => format!("map of {}", type_of(values)),
        "string" if schema.get("format").is_some() => format!("string ({})", text(schema, "format")),
        _ => name.to_owned(),
    }
}

/// The document uses `allOf` only around a single reference.
fn forms(schema: &Value) -> impl Iterator<Item = &Value> {
    items(schema, "oneOf").chain(items(schema, "allOf"))
}

pub(crate) fn cell(markdown: &str) -> String {
    markdown.replace('\n', " ").replace('|', "\\|")
}

pub(crate) fn member<'a>(value: &'a Value, name: &str) -> &'a Value {
    value.get(name).unwrap_or(&Value::Null)
}

pub(crate) fn text<'a>(value: &'a Value, name: &str) -> &'a str {
    member(value, name).as_str().unwrap_or_default()
}

pub(crate) fn items<'a>(value: &'a Value, name: &str) -> impl Iterator<Item = &'a Value> {
    member(value, name).as_array().into_iter().flatten()
}

pub(crate) fn entries<'a>(value: &'a Value, name: &str) -> impl Iterator<Item = (&'a String, &'a Value)> {
    member(value, name).as_object().into_iter().flatten()
}

/// Returns what a reference points to, or the value itself if it is no reference.
pub(crate) fn resolved<'a>(document: &'a Value, value: &'a Value) -> &'a Value {
    let target = text(value, "$ref").strip_prefix('#').and_then(|pointer| document.pointer(pointer));
    target.unwrap_or(value)
}
