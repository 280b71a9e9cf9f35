//! Container types in scenarios. The reference scenarios keep their answers when their folders get random types.
#![expect(clippy::unwrap_used, clippy::indexing_slicing, reason = "a test")]

use crate::vectors::{ExpectedAnswers, outside_files, own_files, scenarios};
use charter_scenarios::{Format, Outcome, parse, run};
use charter_testkit::Rng;
use serde_json::{Value, json};
use std::{collections::BTreeMap, path::PathBuf};

const TYPES: [&str; 3] = ["folder", "division", "workspace"];

/// The new type of each folder, by the folder's name.
type NewTypes = BTreeMap<String, &'static str>;

fn items<'a>(scenario: &'a mut Value, list: &str) -> impl Iterator<Item = &'a mut Value> + use<'a> {
    scenario.get_mut(list).and_then(Value::as_array_mut).into_iter().flatten()
}

/// Returns how many folders got another type.
fn retype(scenario: &mut Value, rng: &mut Rng) -> usize {
    let mut types = NewTypes::new();
    for object in items(scenario, "objects") {
        if object["type"] == "folder" {
            let new_type = *rng.pick(&TYPES);
            types.insert(object["name"].as_str().unwrap().to_owned(), new_type);
            object["type"] = json!(new_type);
        }
        if let Some(parent) = object["parent"].as_str() {
            object["parent"] = json!(format!("folder:{parent}"));
        }
    }
    // Each reference to a folder ends a string, also in the name of an owner's grant.
    let text = types.iter().fold(scenario.to_string(), |text, (name, new_type)| {
        text.replace(&format!("folder:{name}\""), &format!("{new_type}:{name}\""))
    });
    *scenario = serde_json::from_str(&text).unwrap();
    scenario["allowed_objects"] =
        items(scenario, "allowed_objects").flat_map(|list| split(list, &types)).collect();
    scenario["container_types"] = json!(TYPES[1..]);
    types.values().filter(|new_type| **new_type != "folder").count()
}

/// Replaces a list of folders by a list for each type.
fn split(question: &Value, types: &NewTypes) -> Vec<Value> {
    if question["type"] != "folder" {
        return vec![question.clone()];
    }
    let for_type = |new_type: &str| {
        let names = question["expect"].as_array().unwrap().iter();
        let mut part = question.clone();
        part["type"] = json!(new_type);
        part["expect"] = names.filter(|name| types[name.as_str().unwrap()] == new_type).cloned().collect();
        part
    };
    TYPES.map(for_type).into()
}

fn assert_same_answers(files: &[PathBuf]) {
    let mut rng = Rng::new(1);
    let mut container_count = 0;
    for mut raw in files.iter().flat_map(|path| scenarios(path).1) {
        container_count += retype(&mut raw, &mut rng);
        let scenario = parse("retyped.json", raw.to_string().as_bytes(), Format::Json).unwrap().remove(0);
        let report = run(&scenario);
        assert_eq!(report.outcome, Outcome::Passed, "{report}");
        ExpectedAnswers::of(&scenario, &raw).all();
    }
    assert!(container_count > 0);
}

#[test]
fn answers_stay_the_same_with_random_container_types() {
    assert_same_answers(&own_files());
}

#[test]
#[ignore = "needs the files that CHARTER_VECTORS names: make test"]
fn answers_from_outside_stay_the_same_with_random_container_types() {
    assert_same_answers(&outside_files());
}

#[test]
fn parent_must_exist_and_have_a_container_type() {
    for (listed, parent, reason) in [
        ("", "team:2", "`team:2` can't hold objects: list `team` in `container_types`"),
        ("team", "team:3", "there is no team `3`"),
        ("team", "2", "there is no folder `2`"),
        ("any", "team:2", "`any` is not an object type"),
    ] {
        let objects = format!("[{{type: team, name: 2}}, {{type: task, name: 2, parent: {parent}}}]");
        let text = format!("name: Teams\ncontainer_types: [{listed}]\nobjects: {objects}\n");
        let scenario = parse("t.yaml", text.as_bytes(), Format::Yaml).unwrap().remove(0);
        assert_eq!(scenario.facts().unwrap_err().reason, reason);
    }
}
