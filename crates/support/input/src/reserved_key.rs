//! Finds the one key that `serde_json` reserves. Must not know where a document comes from.
//!
//! With the feature `raw_value`, a `Value` reads the text under that key as a further document, and counts its depth
//! from zero. Documents within texts within documents overflow the stack, which ends the process. So JSON from outside
//! is checked here before any part of it is read as a `Value`, also by a library.

/// The key under which `serde_json` reads a further document.
pub const RESERVED_KEY: &str = "$serde_json::private::RawValue";

/// Returns whether an object has the [`RESERVED_KEY`], in any spelling. It goes on after invalid JSON, because a reader
/// does not check all that it skips.
pub fn has_reserved_key(json: &[u8]) -> bool {
    if !json.contains(&b'$') && !json.contains(&b'\\') {
        return false;
    }
    let mut text_start = None;
    let mut bytes = json.iter().enumerate();
    while let Some((position, byte)) = bytes.next() {
        match (text_start, byte) {
            (None, b'"') => text_start = Some(position),
            (Some(_), b'\\') => _ = bytes.next(),
            (Some(start), b'"') => {
                text_start = None;
                let rest = json.get(position + 1..).unwrap_or_default();
                let is_key = rest.trim_ascii_start().starts_with(b":");
                if is_key && json.get(start..=position).is_some_and(is_reserved) {
                    return true;
                }
            }
            _ => {}
        }
    }
    false
}

fn is_reserved(quoted: &[u8]) -> bool {
    quoted.len() > RESERVED_KEY.len()
        && serde_json::from_slice::<String>(quoted).is_ok_and(|key| key == RESERVED_KEY)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    /// If this fails after an update, the key has another name, or this module is not needed any more.
    #[test]
    fn serde_json_reads_a_document_under_the_reserved_key() {
        let text = json!({RESERVED_KEY: "[1]"}).to_string();
        assert_eq!(serde_json::from_str::<Value>(&text).unwrap(), json!([1]));
    }

    #[test]
    fn reserved_key_is_found_in_any_spelling_and_only_as_a_key() {
        for (json, is_found) in [
            (r#"{"a":[{"\u0024serde_json::private::RawValue" : "1"}]}"#, true),
            (r#"{"skipped":"\ud800\\","a":{"$serde_json::private::RawValue":"1"}}"#, true),
            (r#"{"reason":"$serde_json::private::RawValue"}"#, false),
            (r#"{"reason":"{\"$serde_json::private::RawValue\":1}"}"#, false),
        ] {
            assert_eq!(has_reserved_key(json.as_bytes()), is_found, "{json}");
        }
    }
}
