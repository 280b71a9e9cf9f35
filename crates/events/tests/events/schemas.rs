//! Tests that every event type has a committed schema and an example, and that these match the registry.
//!
//! Examples are kept for ever: an example of an older version stays, and must still be read as the current version.

#![expect(clippy::panic, reason = "a test's helpers fail it")]

use charter_events::{AREAS, EVENT_TYPES, Event, schemas};
use serde_json::Value;
use std::{collections::BTreeSet, path::PathBuf};

fn folder() -> PathBuf {
    PathBuf::from(concat!(env!("CARGO_MANIFEST_DIR"), "/../../event-schemas"))
}

fn read(file: &str) -> String {
    std::fs::read_to_string(folder().join(file))
        .unwrap_or_else(|error| panic!("event-schemas/{file}: {error}"))
}

fn json(file: &str) -> Value {
    serde_json::from_str(&read(file)).unwrap_or_else(|error| panic!("event-schemas/{file}: {error}"))
}

/// Returns every current and older version, with the name of its files.
fn versions() -> impl Iterator<Item = (&'static str, u16, String)> {
    schemas().into_iter().map(|(name, version, _)| (name, version, format!("{name}.v{version}.json")))
}

/// Removes the space between the tokens of a JSON text, and keeps the order of its members.
fn compact(text: &str) -> String {
    let mut in_string = false;
    let mut escaped = false;
    text.chars()
        .filter(|&c| {
            let kept = in_string || !c.is_whitespace();
            if c == '"' && !escaped {
                in_string = !in_string;
            }
            escaped = in_string && c == '\\' && !escaped;
            kept
        })
        .collect()
}

#[test]
fn committed_schemas_match_the_types() {
    for (name, version, schema) in schemas() {
        assert_eq!(json(&format!("{name}.v{version}.json")), schema.to_value(), "run `cargo xtask schemas`");
    }
}

#[test]
fn schema_and_example_files_match_the_registered_versions() {
    let expected: BTreeSet<String> = versions().map(|(_, _, file)| file).collect();
    let files = |sub: &str| -> BTreeSet<String> {
        let entries = std::fs::read_dir(folder().join(sub)).unwrap().map(Result::unwrap);
        let names = entries.filter(|e| e.file_type().unwrap().is_file()).map(|e| e.file_name());
        let names = names.map(|name| name.into_string().unwrap());
        names.filter(|name| !["index.json", "README.md", "asyncapi.yaml"].contains(&name.as_str())).collect()
    };
    assert_eq!(files(""), expected);
    assert_eq!(files("examples"), expected);
}

#[test]
fn example_is_valid_and_is_re_encoded_byte_for_byte() {
    for (name, version, file) in versions() {
        let text = read(&format!("examples/{file}"));
        let value: Value = serde_json::from_str(&text).unwrap();
        let validator = jsonschema::validator_for(&json(&file)).unwrap();
        let errors: Vec<_> = validator.iter_errors(&value).map(|error| error.to_string()).collect();
        assert_eq!(errors, Vec::<String>::new(), "{file}");

        let event = Event::decode(name, version, text.as_bytes()).unwrap_or_else(|e| panic!("{file}: {e:?}"));
        assert_eq!(event.type_name(), name);
        if event.schema() == version {
            let written = String::from_utf8(event.encode().unwrap()).unwrap();
            assert_eq!(written, compact(&text), "{file}");
        }
    }
}

#[test]
fn example_has_every_member_of_its_schema() {
    for (_, _, file) in versions() {
        let example = json(&format!("examples/{file}"));
        let schema = json(&file);
        for member in schema["properties"].as_object().into_iter().flat_map(|members| members.keys()) {
            assert!(example.get(member).is_some(), "examples/{file} lacks `{member}`");
        }
    }
}

#[test]
fn payload_with_an_unknown_member_is_rejected() {
    for (name, version, file) in versions() {
        let mut value = json(&format!("examples/{file}"));
        value.as_object_mut().unwrap().insert("unheard_of".to_owned(), Value::Null);

        let validator = jsonschema::validator_for(&json(&file)).unwrap();
        assert!(!validator.is_valid(&value), "{file}");
        assert!(Event::decode(name, version, value.to_string().as_bytes()).is_err(), "{file}");
    }
}

#[test]
fn payload_without_a_required_member_is_rejected() {
    for (name, version, file) in versions() {
        let schema = json(&file);
        let validator = jsonschema::validator_for(&schema).unwrap();
        for member in schema["required"].as_array().into_iter().flatten() {
            let mut value = json(&format!("examples/{file}"));
            value.as_object_mut().unwrap().remove(member.as_str().unwrap()).unwrap();
            assert!(!validator.is_valid(&value), "{file} without {member}");
            assert!(
                Event::decode(name, version, value.to_string().as_bytes()).is_err(),
                "{file} without {member}"
            );
        }
    }
}

#[test]
fn unknown_type_or_version_is_named_in_the_error() {
    for (name, schema, message) in [
        ("grant.forgotten", 1, "this version of Charter does not know the event type `grant.forgotten`"),
        ("", 1, "this version of Charter does not know the event type ``"),
        ("Grant.issued", 1, "this version of Charter does not know the event type `Grant.issued`"),
        (
            "grant.issued",
            0,
            "this version of Charter does not know version 0 of the event type `grant.issued`",
        ),
        (
            "grant.issued",
            999,
            "this version of Charter does not know version 999 of the event type `grant.issued`",
        ),
    ] {
        assert_eq!(Event::decode(name, schema, b"{}").unwrap_err().to_string(), message);
    }
}

#[test]
fn payload_that_is_not_a_json_object_is_rejected() {
    for payload in [&b""[..], b"null", b"[]", b"{", b"\xff\xfe", b"{}", b"{\"grant\":1}"] {
        assert!(Event::decode("grant.revoked", 1, payload).is_err(), "{payload:?}");
    }
}

#[test]
fn type_names_are_unique_and_have_area_and_past_tense() {
    let irregular = [
        "ended",
        "projection_rebuilt",
        "backup_taken",
        "eligibility_given",
        "eligibility_withdrawn",
        "rolled_back",
        "rule_set",
        "set",
        "terms_set",
        "ceilings_listed",
        "token_kept",
        "access_withheld",
        "handed_over",
        "link_made",
        "suspended_again",
        "undone",
        "withdrawn",
    ];
    let names: BTreeSet<_> = EVENT_TYPES.iter().map(|t| t.name).collect();
    assert_eq!(names.len(), EVENT_TYPES.len(), "each name is unique");
    for name in names {
        let (area, verb) = name.split_once('.').unwrap();
        assert!(AREAS.contains(&area), "{name}");
        assert!(verb.bytes().all(|b| b.is_ascii_lowercase() || b == b'_'), "{name}");
        assert!(verb.ends_with("ed") || irregular.contains(&verb), "{name}");
    }
}

#[test]
fn schema_index_lists_every_type_and_version() {
    let index = json("index.json");
    let types = index["types"].as_object().unwrap();
    assert_eq!(types.len(), EVENT_TYPES.len());
    for event_type in EVENT_TYPES {
        let entry = &types[event_type.name];
        assert_eq!(entry["area"], event_type.name.split('.').next().unwrap(), "{}", event_type.name);
        assert_eq!(entry["current"], event_type.schema, "{}", event_type.name);
        let listed: Vec<u64> =
            entry["versions"].as_array().unwrap().iter().map(|v| v["version"].as_u64().unwrap()).collect();
        let known: Vec<u64> =
            event_type.upcast.iter().copied().chain([event_type.schema]).map(u64::from).collect();
        assert_eq!(listed, known, "{}", event_type.name);
    }
}

#[test]
fn examples_contain_no_personal_data() {
    for (_, _, file) in versions() {
        let text = read(&format!("examples/{file}"));
        assert!(!text.contains('@'), "{file}: an address");
        for member in ["email", "display_name", "password"] {
            assert!(!text.contains(&format!("\"{member}\":")), "{file}: {member}");
        }
    }
}
