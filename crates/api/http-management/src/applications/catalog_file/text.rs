//! Reads the text of a catalog file.

use charter_api_types::CatalogDocument;
use charter_input::with_invisible_character;
use saphyr_parser::{Event, Parser};
use std::collections::BTreeMap;

const DEPTH_MAX: usize = 16;
/// The largest size of a YAML file after its aliases are replaced by what they stand for.
const EXPANDED_BYTES_MAX: usize = 2 * 1024 * 1024;

/// Parses YAML or JSON. The error is a text for the file's author.
pub(super) fn parse(text: &str) -> Result<CatalogDocument, String> {
    let text = text.trim_start_matches('\u{feff}');
    // Try JSON first, because the YAML parser refuses its escapes of emoji.
    if let Ok(document) = serde_json::from_str(text) {
        return Ok(document);
    }
    require_within_limits(text)?;
    serde_norway::from_str(text).map_err(|error| {
        let line = error.location().map(|location| location.line());
        with_invisible_character(error, text, line)
    })
}

/// A list or a mapping whose end has not been read.
struct OpenNode {
    anchor: usize,
    bytes_before: usize,
}

/// Measures the file without building it. Deep nesting or repeated aliases would otherwise let a small file use up the
/// server's time or memory.
fn require_within_limits(text: &str) -> Result<(), String> {
    let mut bytes = 0;
    let mut open = Vec::new();
    let mut bytes_of_anchors = BTreeMap::new();
    for parsed in Parser::new_from_str(text) {
        let (event, _) =
            parsed.map_err(|error| with_invisible_character(&error, text, Some(error.marker().line())))?;
        match event {
            Event::Scalar(value, _, anchor, _) => {
                bytes_of_anchors.insert(anchor, value.len());
                bytes += value.len();
            }
            Event::SequenceStart(anchor, _) | Event::MappingStart(anchor, _) => {
                open.push(OpenNode { anchor, bytes_before: bytes });
            }
            Event::SequenceEnd | Event::MappingEnd => {
                bytes_of_anchors.extend(open.pop().map(|node| (node.anchor, bytes - node.bytes_before)));
            }
            // An anchor without a size contains its own alias, and so expands without end.
            Event::Alias(anchor) => {
                bytes += bytes_of_anchors.get(&anchor).copied().unwrap_or(EXPANDED_BYTES_MAX)
            }
            _ => {}
        }
        bytes += 1;
        if open.len() > DEPTH_MAX {
            return Err(format!("the file is nested more than {DEPTH_MAX} levels deep"));
        }
        if bytes > EXPANDED_BYTES_MAX {
            return Err(format!(
                "the file has more than {EXPANDED_BYTES_MAX} bytes with its aliases written out"
            ));
        }
    }
    Ok(())
}
