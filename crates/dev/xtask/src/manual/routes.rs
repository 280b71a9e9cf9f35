//! The tables of routes, from the API's document.

use anyhow::Context;
use serde_json::Value;
use std::collections::BTreeMap;

const METHODS: [&str; 5] = ["get", "post", "put", "patch", "delete"];

/// Returns a section for each group of routes.
pub(super) fn sections(document: &str) -> anyhow::Result<String> {
    let document: Value = serde_json::from_str(document)?;
    let paths = document.get("paths").and_then(Value::as_object).context("the API has no paths")?;
    let mut groups: BTreeMap<&str, String> = BTreeMap::new();
    for (path, operations) in paths.iter().collect::<BTreeMap<_, _>>() {
        for method in METHODS {
            let Some(operation) = operations.get(method) else { continue };
            let group = operation.pointer("/tags/0").and_then(Value::as_str).unwrap_or("other");
            let summary = operation.get("summary").and_then(Value::as_str).unwrap_or_default();
            let row = format!("| `{} {path}` | {} |\n", method.to_uppercase(), summary.replace('\n', " "));
            groups.entry(group).or_default().push_str(&row);
        }
    }
    let sections = groups
        .iter()
        .map(|(group, rows)| format!("## {group}\n\n| route | what it does |\n|---|---|\n{rows}"));
    Ok(sections.collect::<Vec<_>>().join("\n"))
}
