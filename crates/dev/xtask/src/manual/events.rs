//! The table of event types, from the descriptions of their schemas.

use anyhow::Context;
use charter_events::schemas;
use serde_json::Value;

pub(super) fn table() -> anyhow::Result<String> {
    let mut events = schemas();
    events.sort_by_key(|(name, version, _)| (*name, *version));
    let mut text = "| type | meaning | payload |\n|---|---|---|\n".to_owned();
    for (name, version, schema) in events {
        let description = schema.get("description").and_then(Value::as_str);
        let description = description.with_context(|| format!("`{name}` has no description"))?;
        let first_paragraph = description.split("\n\n").next().unwrap_or_default();
        let meaning = first_paragraph.split_whitespace().collect::<Vec<_>>().join(" ");
        let schema_file = format!("../../event-schemas/{name}.v{version}.json");
        let example_file = format!("../../event-schemas/examples/{name}.v{version}.json");
        text +=
            &format!("| `{name}` | {meaning} | [v{version}]({schema_file}), [example]({example_file}) |\n");
    }
    Ok(text)
}
