//! Finds inputs in the files of the checkout. Paths begin at its root.

use anyhow::{Context, ensure};
use std::{fs, path::Path};

/// The inputs that a fuzzer begins with.
pub(crate) type Seeds = anyhow::Result<Vec<Vec<u8>>>;

const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../..");

pub(crate) fn text(path: &str) -> anyhow::Result<String> {
    fs::read_to_string(Path::new(ROOT).join(path)).with_context(|| format!("read `{path}`"))
}

/// Returns the names of the files in a folder that end in a certain way, in order.
pub(crate) fn names(folder: &str, ending: &str) -> anyhow::Result<Vec<String>> {
    let mut names = Vec::new();
    for entry in fs::read_dir(Path::new(ROOT).join(folder)).with_context(|| format!("list `{folder}`"))? {
        names.push(entry?.file_name().to_string_lossy().into_owned());
    }
    names.retain(|name| name.ends_with(ending));
    names.sort();
    ensure!(!names.is_empty(), "no file in `{folder}` ends with `{ending}`");
    Ok(names)
}

/// Returns the texts of the files that [`names`] finds.
pub(crate) fn texts(folder: &str, ending: &str) -> anyhow::Result<Vec<String>> {
    names(folder, ending)?.iter().map(|name| text(&format!("{folder}/{name}"))).collect()
}

/// Returns the code blocks of one language in a page of the manual.
pub(crate) fn code_blocks(page: &str, language: &str) -> anyhow::Result<Vec<String>> {
    let text = text(page)?;
    let blocks = text.split("```").filter_map(|block| block.strip_prefix(language)?.strip_prefix('\n'));
    Ok(blocks.map(str::to_owned).collect())
}

/// Returns the string literals of a Rust file: the raw ones, and those of one line with the escapes of JSON.
pub(crate) fn literals(source: &str) -> anyhow::Result<Vec<String>> {
    let text = text(source)?;
    let raw = text.split("r#\"").skip(1).filter_map(|rest| rest.split_once("\"#"));
    let mut literals: Vec<String> = raw.map(|(literal, _)| literal.to_owned()).collect();
    for mut rest in text.lines() {
        while let Some(quoted) = rest.find('"').and_then(|start| rest.get(start..)) {
            let mut strings = serde_json::Deserializer::from_str(quoted).into_iter();
            let Some(Ok(literal)) = strings.next() else { break };
            literals.push(literal);
            rest = quoted.get(strings.byte_offset()..).unwrap_or_default();
        }
    }
    literals.sort();
    literals.dedup();
    Ok(literals)
}

pub(crate) fn as_bytes(texts: impl IntoIterator<Item = String>) -> Vec<Vec<u8>> {
    texts.into_iter().map(String::into_bytes).collect()
}
