//! The verbs use the API's types. The columns of tables name members as text, where the compiler does not look, so
//! these tests read the source.

use regex_lite::Regex;
use serde_json::Value;
use std::{fs, path::Path};

const API: &str = include_str!("../../../server/openapi.json");

/// Returns the path and the text of each source file, without its tests.
fn sources(folder: &Path) -> Vec<(String, String)> {
    let mut all = Vec::new();
    for path in fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()) {
        if path.is_dir() {
            all.extend(sources(&path));
        } else {
            let text = fs::read_to_string(&path).unwrap();
            all.push((path.display().to_string(), text.split("#[cfg(test)]").next().unwrap().to_owned()));
        }
    }
    all
}

fn verbs() -> Vec<(String, String)> {
    sources(&Path::new(env!("CARGO_MANIFEST_DIR")).join("src/cmd"))
}

fn has_path(api: &Value, schema: &Value, path: &[&str]) -> bool {
    let Some((member, rest)) = path.split_first() else { return true };
    let referred = schema["$ref"].as_str().and_then(|it| api.pointer(it.trim_start_matches('#')));
    let parts = ["allOf", "oneOf", "anyOf"].into_iter().filter_map(|it| schema[it].as_array()).flatten();
    schema["properties"].get(member).is_some_and(|inner| has_path(api, inner, rest))
        || referred.into_iter().chain(parts).any(|part| has_path(api, part, path))
}

/// Returns the paths of a layout that neither its schema has nor its view makes, and the number of all paths.
fn unknown_paths(api: &Value, layout: &str, schema: &str, worded: &str) -> (Vec<String>, usize) {
    let schema =
        api["components"]["schemas"].get(schema).unwrap_or_else(|| panic!("the API has no `{schema}`"));
    let pointers = Regex::new(r#"(?:column\("[^"]*",|name:)\s*"([^"]*)""#).unwrap();
    let paths: Vec<&str> =
        pointers.captures_iter(layout).flat_map(|it| it.get(1).unwrap().as_str().split([' ', '+'])).collect();
    let is_known = |path: &&&str| {
        let members: Vec<&str> = path.split('/').skip(1).collect();
        let is_worded = Regex::new(&format!(r#""{0}":|\("{0}"[,.]"#, members[0])).unwrap().is_match(worded);
        has_path(api, schema, &members) || (members.len() == 1 && is_worded)
    };
    (paths.iter().filter(|path| !is_known(path)).map(ToString::to_string).collect(), paths.len())
}

#[test]
fn every_column_is_a_member_of_the_api() {
    let api: Value = serde_json::from_str(API).unwrap();
    let files = verbs();
    let shared_words = &files.iter().find(|(path, _)| path.ends_with("row_words.rs")).unwrap().1;
    let layouts = Regex::new(r"(?s)const (\w+): TableLayout =\s*TableLayout \{(.*?)\};").unwrap();
    let rows = Regex::new(r#"of: (?:"(\w+)"|OWN_ROWS)|\.\.(\w+)"#).unwrap();
    let mut unknown = Vec::new();
    let mut checked = 0;
    for (path, text) in &files {
        let body_of =
            |name: &str| layouts.captures_iter(text).find(|it| it[1] == *name).unwrap()[2].to_owned();
        for layout in layouts.captures_iter(text) {
            let base = rows.captures(&layout[2]).unwrap().get(2).map_or(&layout[1], |base| base.as_str());
            let base = body_of(base);
            let Some(schema) = rows.captures(&base).unwrap().get(1) else { continue };
            let worded =
                if base.contains("view: None") { text.clone() } else { format!("{text}{shared_words}") };
            let (paths, count) = unknown_paths(&api, &layout[2], schema.as_str(), &worded);
            unknown.extend(paths.into_iter().map(|it| format!("{path}: {}: {it}", &layout[1])));
            checked += count;
        }
    }
    assert!(unknown.is_empty() && checked > 300, "of {checked} paths: {unknown:#?}");
}

#[test]
fn renamed_member_is_found() {
    let api: Value = serde_json::from_str(API).unwrap();
    let layout = r#"column("A", "/owner/username /owner/login"), column("B", "/made"), name: "/type+/key""#;

    assert_eq!(unknown_paths(&api, layout, "Object", r#""made": 1"#).0, ["/owner/login", "/key"]);
}

#[test]
fn no_verb_builds_a_body_or_reads_a_response_by_hand() {
    let by_hand =
        Regex::new(r#"\.(post|put|patch|post_query|inspect|preview\w*)\([^;]*json!|body\s*\.(get|pointer)"#);
    let by_hand = by_hand.unwrap();
    let found: Vec<String> =
        verbs().into_iter().filter(|(_, text)| by_hand.is_match(text)).map(|it| it.0).collect();

    assert!(found.is_empty(), "use a type of `charter-api-types` in {found:#?}");
}
