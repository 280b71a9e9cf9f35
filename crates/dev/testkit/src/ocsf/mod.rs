//! Checks an exported event against the facts of the OCSF schema, which `facts.jq` derives from the schema itself.
#![expect(clippy::unwrap_used, reason = "the facts are a file of the tests")]

use serde_json::Value;
use std::sync::LazyLock;

/// With this id, the member beside it names a value that the schema does not have.
const OTHER: u64 = 99;

static FACTS: LazyLock<Vec<Value>> = LazyLock::new(|| {
    include_str!("facts.jsonl").lines().map(|line| serde_json::from_str(line).unwrap()).collect()
});

/// Returns the rules of the schema that an event breaks.
pub fn faults(event: &Value) -> Vec<String> {
    match FACTS.iter().find(|class| class["uid"].is_number() && class["uid"] == event["class_uid"]) {
        Some(class) => faults_of_object(event, class),
        None => vec!["the class is not known".to_owned()],
    }
}

fn faults_of_object(object: &Value, facts: &Value) -> Vec<String> {
    let Some(given) = object.as_object() else { return vec![format!("{object} is no object")] };
    let known = facts["members"].as_object().unwrap();
    let unknown = given.keys().filter(|name| !known.contains_key(*name));
    let mut faults: Vec<_> = unknown.map(|name| format!("{name}: is not in the schema")).collect();
    if let Some(names) = facts["at_least_one"].as_array()
        && !names.iter().any(|name| given.contains_key(name.as_str().unwrap()))
    {
        faults.push(format!("one of {names:?} is required"));
    }
    for (name, member) in known {
        let caption = member["sibling"].as_str().and_then(|sibling| given.get(sibling));
        let of_member = match given.get(name) {
            Some(value) => faults_of_member(value, caption, member),
            None if member["required"] == true || caption.is_some() => vec!["is missing".to_owned()],
            None => Vec::new(),
        };
        faults.extend(of_member.iter().map(|fault| format!("{name}: {fault}")));
    }
    faults
}

fn faults_of_member(value: &Value, caption: Option<&Value>, member: &Value) -> Vec<String> {
    if let Some(captions) = member.get("captions") {
        let Some(expected) = captions.get(value.to_string()) else {
            return vec![format!("{value} is not defined")];
        };
        if *value != OTHER && caption.is_some_and(|caption| caption != expected) {
            return vec![format!("{value} is called {expected}")];
        }
    }
    let kind = member["type"].as_str().unwrap();
    match (member["is_array"] == true, value.as_array()) {
        (true, Some(items)) => items.iter().flat_map(|item| faults_of_type(item, kind)).collect(),
        (true, None) => vec!["is no list".to_owned()],
        (false, _) => faults_of_type(value, kind),
    }
}

fn faults_of_type(value: &Value, kind: &str) -> Vec<String> {
    if let Some(facts) = FACTS.iter().find(|facts| facts["name"] == kind) {
        return faults_of_object(value, facts);
    }
    let fits = match kind {
        "string_t" => value.is_string(),
        "integer_t" | "long_t" => value.is_i64(),
        "boolean_t" => value.is_boolean(),
        "object" => value.is_object(),
        other => other == "json_t",
    };
    if fits { Vec::new() } else { vec![format!("{value} is no {kind}")] }
}
