//! The committed OpenAPI document equals the one that the server generates.

use serde_json::Value;
use std::{collections::BTreeSet, path::Path};

/// Asserts that a committed file of this package has this text; `BLESS=1` rewrites the file.
#[track_caller]
pub(crate) fn assert_matches_committed(path: &str, text: &str) {
    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join(path);
    if std::env::var_os("BLESS").is_some() {
        std::fs::write(&file, text).unwrap();
    }
    let committed = std::fs::read_to_string(&file).unwrap_or_default();
    // JSON is compared by value, because the order of members has no meaning.
    let value = |text: &str| serde_json::from_str::<Value>(text).unwrap_or(Value::String(text.to_owned()));
    assert!(
        value(&committed) == value(text),
        "{path} differs from the generated text; `BLESS=1` rewrites it"
    );
}

pub(crate) fn document() -> Value {
    serde_json::from_str(&charter_http::openapi(charter_server::FEATURES).to_json().unwrap()).unwrap()
}

#[test]
fn openapi_document_matches_committed_file() {
    let mut text = charter_http::openapi(charter_server::FEATURES).to_pretty_json().unwrap();
    text.push('\n');
    assert_matches_committed("openapi.json", &text);
}

#[test]
fn openapi_document_is_3_1_with_resolvable_references() {
    let document = document();
    assert_eq!(document["openapi"], "3.1.0");
    let mut references = BTreeSet::new();
    collect_references(&document, &mut references);
    assert!(references.len() > 30);
    for reference in references {
        let pointer = reference.strip_prefix('#').unwrap();
        assert!(document.pointer(pointer).is_some(), "{reference}");
    }
}

pub(crate) fn collect_references(value: &Value, found: &mut BTreeSet<String>) {
    match value {
        Value::Object(members) => {
            if let Some(Value::String(reference)) = members.get("$ref") {
                found.insert(reference.clone());
            }
            members.values().for_each(|member| collect_references(member, found));
        }
        Value::Array(items) => items.iter().for_each(|item| collect_references(item, found)),
        _ => {}
    }
}

#[test]
fn every_operation_has_unique_id_summary_and_error_response() {
    let document = document();
    let mut names = BTreeSet::new();
    for item in document["paths"].as_object().unwrap().values() {
        for operation in item.as_object().unwrap().values() {
            let name = operation["operationId"].as_str().unwrap();
            assert!(names.insert(name.to_owned()), "{name} is used twice");
            assert!(operation["summary"].as_str().is_some_and(|text| !text.is_empty()), "{name}");
            assert!(operation["tags"].as_array().is_some_and(|tags| tags.len() == 1), "{name}");
            let responses = operation["responses"].as_object().unwrap();
            assert!(responses.contains_key("default"), "{name}");
            assert!(responses.keys().any(|status| status.starts_with(['2', '3'])), "{name}");
        }
    }
}
