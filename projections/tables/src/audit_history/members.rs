//! The members of a JSON object in an audit entry.

use crate::rows::Value;
use serde_json::Value as Json;
use std::borrow::Cow;

/// Most objects fit into this many bytes.
const JSON_BYTES_TYPICAL: usize = 192;

/// The members of a JSON object, in the order of their names.
#[derive(Default)]
pub(super) struct Members(Vec<(Cow<'static, str>, Json)>);

impl Members {
    /// Adds a member, or replaces the one with that name. The name must not need escaping.
    pub(super) fn insert(&mut self, name: impl Into<Cow<'static, str>>, value: Json) {
        let name = name.into();
        self.0.retain(|(other, _)| *other != name);
        let at = self.0.partition_point(|(other, _)| *other < name);
        self.0.insert(at, (name, value));
    }

    /// Returns the object as text; `NULL` if it has no members.
    pub(super) fn to_value(&self) -> Value {
        if self.0.is_empty() {
            return Value::Null;
        }
        let mut json = Vec::with_capacity(JSON_BYTES_TYPICAL);
        for (name, value) in &self.0 {
            json.extend_from_slice(if json.is_empty() { b"{\"" } else { b",\"" });
            json.extend_from_slice(name.as_bytes());
            json.extend_from_slice(b"\":");
            // Writing a value to memory can't fail, and its result is UTF-8 with NUL escaped.
            let _ = serde_json::to_writer(&mut json, value);
        }
        json.push(b'}');
        Value::Text(String::from_utf8(json).unwrap_or_default())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn members_are_sorted_replaced_and_escaped() {
        let mut members = Members::default();
        assert_eq!(members.to_value(), Value::Null);
        members.insert("name", "first".into());
        members.insert("added_count", 101.into());
        members.insert("added", vec!["a", "b"].into());
        members.insert("name", "\"\0".into());
        let expected = r#"{"added":["a","b"],"added_count":101,"name":"\"\u0000"}"#;
        assert_eq!(members.to_value(), Value::text(expected));
    }
}
