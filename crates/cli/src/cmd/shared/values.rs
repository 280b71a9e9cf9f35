//! Reads and words single values.

use serde_json::Value;
use std::fmt::Display;

/// Formats a number with its noun.
pub(crate) fn counted<N: Display + PartialEq + From<u8>>(count: N, noun: &str) -> String {
    if count == N::from(1) { format!("1 {noun}") } else { format!("{count} {noun}s") }
}

/// Whether a member of a response is present and true.
pub(crate) fn is_true(value: &Value, member: &str) -> bool {
    value.get(member) == Some(&Value::Bool(true))
}
