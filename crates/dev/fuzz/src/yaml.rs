//! The reader of YAML: no text passes its limits, and what it reads is read alike after it is written out as JSON.

use crate::seeds::{self, Seeds};
use charter_yaml::{DEPTH_LEVELS_MAX, Node, Value};

pub(crate) fn run(input: &[u8]) -> bool {
    let Ok(text) = str::from_utf8(input) else { return false };
    let documents = match charter_yaml::documents(text) {
        Ok(documents) => documents,
        Err(error) => {
            let line_count = text.matches(['\n', '\r']).count() + 2;
            assert!(error.line().is_some_and(|line| (1..=line_count).contains(&line)), "{error}");
            return false;
        }
    };
    for root in &documents {
        assert!(levels_of(root) <= DEPTH_LEVELS_MAX);
        let Ok(value) = root.to::<serde_json::Value>(|_| true) else { continue };
        // JSON may have characters that YAML must escape.
        let json = value.to_string();
        if json.bytes().all(|byte| (b' '..=b'~').contains(&byte)) && !json.contains("e-") {
            assert_eq!(charter_yaml::read(&json, |_| true), Ok(value), "{json}");
        }
    }
    !documents.is_empty()
}

fn levels_of(node: &Node) -> usize {
    match &node.value {
        Value::Text(..) => 0,
        Value::List(items) => 1 + items.iter().map(levels_of).max().unwrap_or(0),
        Value::Map(members) => 1 + members.iter().map(|member| levels_of(&member.value)).max().unwrap_or(0),
    }
}

pub(crate) fn seeds() -> Seeds {
    let mut texts = seeds::literals("crates/support/yaml/src/tests.rs")?;
    for page in ["docs/integrate/catalog.md", "docs/integrate/testing.md", "docs/integrate/sync.md"] {
        texts.extend(seeds::code_blocks(page, "yaml")?);
    }
    Ok(seeds::as_bytes(texts))
}
