//! `event-schemas/`: one JSON Schema for each version of each event type, and `index.json`.
//!
//! The schemas come from the registry. The schema of a frozen version is kept under `frozen/`, as last released.
//! The registry's current schema may differ from it only in descriptions.

use crate::{frozen_schemas, tree::root};
use anyhow::{Context, anyhow};
use charter_events::schemas;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use sha2::{Digest, Sha256};
use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
};

/// What to do in addition to writing.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Task {
    /// No additional work.
    Write,
    /// Freezes every version.
    Freeze,
}

#[derive(Serialize, Deserialize)]
struct Index {
    types: BTreeMap<String, IndexEntry>,
}

#[derive(Serialize, Deserialize)]
struct IndexEntry {
    area: String,
    /// The version that is written at present.
    current: u16,
    versions: Vec<IndexVersion>,
}

#[derive(Serialize, Deserialize)]
struct IndexVersion {
    version: u16,
    /// The schema's file.
    schema: String,
    /// A payload of this version.
    example: String,
    /// SHA-256 of the schema's file.
    sha256: String,
    /// Whether it is released, and so never changes.
    frozen: bool,
}

fn folder() -> PathBuf {
    root().join("event-schemas")
}

fn frozen_path(file: &str) -> PathBuf {
    folder().join("frozen").join(file)
}

fn pretty(value: &impl Serialize) -> anyhow::Result<String> {
    let sorted = sorted(serde_json::to_value(value)?);
    Ok(serde_json::to_string_pretty(&sorted)? + "\n")
}

/// Sorts the members of every object by name, so that the output does not depend on the type of map.
fn sorted(value: Value) -> Value {
    match value {
        Value::Object(members) => {
            let members: BTreeMap<String, Value> = members.into_iter().collect();
            Value::Object(members.into_iter().map(|(name, value)| (name, sorted(value))).collect())
        }
        Value::Array(items) => Value::Array(items.into_iter().map(sorted).collect()),
        other => other,
    }
}

/// Returns the names and texts of all files that the folder must contain, the index last.
fn files() -> anyhow::Result<Vec<(String, String)>> {
    let mut files = Vec::new();
    let mut types = BTreeMap::<String, IndexEntry>::new();
    for (name, version, schema) in schemas() {
        let file = format!("{name}.v{version}.json");
        let text = pretty(&schema)?;
        let area = name.split_once('.').map(|(area, _)| area.to_owned()).unwrap_or_default();
        let entry = types.entry(name.to_owned()).or_insert(IndexEntry {
            area,
            current: version,
            versions: Vec::new(),
        });
        entry.current = entry.current.max(version);
        entry.versions.push(IndexVersion {
            version,
            schema: file.clone(),
            example: format!("examples/{file}"),
            sha256: hex::encode(Sha256::digest(text.as_bytes())),
            frozen: frozen_path(&file).exists(),
        });
        entry.versions.sort_by_key(|v| v.version);
        files.push((file, text));
    }
    files.push(("index.json".to_owned(), pretty(&Index { types })?));
    Ok(files)
}

/// Writes the folder. If a frozen version has changed incompatibly, that is a fault and nothing is written.
pub(crate) fn write(task: Task) -> anyhow::Result<Vec<String>> {
    let faults = frozen_faults()?;
    if !faults.is_empty() {
        return Ok(faults);
    }
    if task == Task::Freeze {
        for (file, text) in files()?.into_iter().filter(|(file, _)| file != "index.json") {
            put(&frozen_path(&file), &text)?;
        }
    }
    let files = files()?;
    for (file, text) in &files {
        put(&folder().join(file), text)?;
    }
    for file in unexpected_files(&files)? {
        std::fs::remove_file(folder().join(&file)).with_context(|| format!("remove `{file}`"))?;
    }
    Ok(Vec::new())
}

/// Returns a fault for each file that is outdated or unexpected.
pub(crate) fn check() -> anyhow::Result<Vec<String>> {
    let files = files()?;
    let mut faults = frozen_faults()?;
    for (file, text) in &files {
        if std::fs::read_to_string(folder().join(file)).ok().as_deref() != Some(text) {
            faults.push(format!(
                "`event-schemas/{file}` is not what the registry says: run `cargo xtask schemas`"
            ));
        }
    }
    faults.extend(
        unexpected_files(&files)?
            .into_iter()
            .map(|file| format!("`event-schemas/{file}` belongs to no event type")),
    );
    Ok(faults)
}

fn put(path: &Path, text: &str) -> anyhow::Result<()> {
    let parent = path.parent().ok_or_else(|| anyhow!("`{}` has no folder", path.display()))?;
    std::fs::create_dir_all(parent)?;
    std::fs::write(path, text).with_context(|| format!("write `{}`", path.display()))
}

/// Returns the unexpected files in the folder.
fn unexpected_files(files: &[(String, String)]) -> anyhow::Result<Vec<String>> {
    let mut found = Vec::new();
    for entry in std::fs::read_dir(folder())? {
        let entry = entry?;
        let name = entry.file_name().to_string_lossy().into_owned();
        let is_schema = entry.file_type()?.is_file() && name.ends_with(".json");
        if is_schema && !files.iter().any(|(file, _)| *file == name) {
            found.push(name);
        }
    }
    found.sort();
    Ok(found)
}

/// Returns a fault for each frozen version that is missing in the registry or has changed incompatibly.
fn frozen_faults() -> anyhow::Result<Vec<String>> {
    let mut faults = Vec::new();
    let Ok(entries) = std::fs::read_dir(folder().join("frozen")) else { return Ok(faults) };
    let now: BTreeMap<String, Value> = schemas()
        .into_iter()
        .map(|(name, version, schema)| (format!("{name}.v{version}.json"), schema.to_value()))
        .collect();
    for entry in entries {
        let entry = entry?;
        let file = entry.file_name().to_string_lossy().into_owned();
        let frozen: Value = serde_json::from_slice(&std::fs::read(entry.path())?)
            .with_context(|| format!("read `event-schemas/frozen/{file}`"))?;
        match now.get(&file) {
            None => faults.push(format!("`{file}` is frozen and no longer in the registry")),
            Some(now) => {
                let changes = frozen_schemas::incompatible_changes(&frozen, now).into_iter();
                faults.extend(changes.map(|b| format!("`{file}` is frozen: {b}; make it the next version")));
            }
        }
    }
    faults.sort();
    Ok(faults)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn committed_schemas_match_the_registry() {
        assert_eq!(check().unwrap(), Vec::<String>::new());
    }
}
