//! The strict reader of request bodies agrees with `serde_json`, apart from what it is meant to refuse.

use crate::seeds::{self, Seeds};
use charter_http_core::body::{parse, parse_large};
use charter_input::has_reserved_key;
use serde::Deserialize;
use serde_json::Value;
use std::collections::BTreeMap;

const DEPTH_LEVELS_MAX: usize = 32;

/// A body with each kind of member.
#[derive(Debug, Default, PartialEq, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct Sample {
    name: String,
    count: Option<u16>,
    offset: i64,
    active: bool,
    effect: Option<charter_events::Effect>,
    expires_at: Option<charter_events::Timestamp>,
    below: Vec<Sample>,
    keys: BTreeMap<String, charter_events::PermissionKey>,
}

/// What shows that a member was lost or added.
#[derive(Debug, Default, PartialEq)]
struct Shape {
    members: usize,
    depth: usize,
}

pub(crate) fn run(input: &[u8]) -> bool {
    if let Ok(sample) = parse::<Sample>(input) {
        assert_eq!(serde_json::from_slice(input).ok(), Some(sample));
    }
    let strict = parse::<Value>(input).ok();
    assert_eq!(parse_large(input, input.len()).ok(), strict);
    if has_reserved_key(input) {
        assert_eq!(strict, None);
        return false;
    }
    let written = shape(input);
    let expected = serde_json::from_slice::<Value>(input)
        .ok()
        .filter(|value| written.depth <= DEPTH_LEVELS_MAX && shape(value.to_string().as_bytes()) == written);
    assert_eq!(strict, expected);
    strict.is_some()
}

/// Measures a valid document without a parser.
fn shape(json: &[u8]) -> Shape {
    let mut shape = Shape::default();
    let mut depth = 0_usize;
    let mut is_in_text = false;
    let mut bytes = json.iter();
    while let Some(byte) = bytes.next() {
        match (is_in_text, byte) {
            (_, b'"') => is_in_text = !is_in_text,
            (true, b'\\') => _ = bytes.next(),
            (false, b':') => shape.members += 1,
            (false, b'[' | b'{') => depth += 1,
            (false, b']' | b'}') => depth = depth.saturating_sub(1),
            _ => {}
        }
        shape.depth = shape.depth.max(depth);
    }
    shape
}

pub(crate) fn seeds() -> Seeds {
    let mut texts = seeds::literals("crates/api/http-core/src/body/strict.rs")?;
    texts.extend(seeds::literals("crates/support/input/src/lib.rs")?);
    texts.extend(seeds::code_blocks("docs/integrate/authzen.md", "json")?);
    texts.extend(seeds::texts("event-schemas/examples", ".json")?);
    Ok(seeds::as_bytes(texts))
}
