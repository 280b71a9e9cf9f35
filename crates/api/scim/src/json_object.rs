//! JSON objects whose member names ignore case (RFC 7643, 2.1), and conversions of their values.

use crate::error::{ErrorType, bad_request};
use charter_http_core::problem::Problem;
use serde_json::{Map, Value};
use std::collections::BTreeMap;

/// The members of a JSON object by their names in lower case. It is a map, because a body can have very many members
/// and a linear search for each would be slow.
pub(crate) struct JsonObject(BTreeMap<String, Value>);

impl JsonObject {
    /// # Errors
    /// `invalidSyntax` if two names differ only in case.
    pub(crate) fn new(of: Map<String, Value>) -> Result<Self, Problem> {
        let mut members = BTreeMap::new();
        for (name, value) in of {
            if members.insert(name.to_ascii_lowercase(), value).is_some() {
                return Err(bad_request(ErrorType::Syntax, format!("`{}` is given twice", printable(&name))));
            }
        }
        Ok(Self(members))
    }

    /// Removes a member and returns it. The name must be in lower case.
    pub(crate) fn take(&mut self, name: &str) -> Option<Value> {
        self.0.remove(name)
    }

    /// Returns the members that were not taken.
    pub(crate) fn into_rest(self) -> Vec<(String, Value)> {
        self.0.into_iter().collect()
    }
}

/// Returns a name from a request in a form that is safe to repeat in a response: shortened and escaped.
pub(crate) fn printable(name: &str) -> String {
    name.chars().take(64).flat_map(char::escape_debug).collect()
}

/// Requires that `schemas` contains the schema.
pub(crate) fn require_schema(members: &mut JsonObject, schema: &str) -> Result<(), Problem> {
    let named = members.take("schemas");
    let of = |value: &Value| value.as_str().is_some_and(|text| text.eq_ignore_ascii_case(schema));
    match &named {
        Some(Value::Array(all)) if all.iter().any(of) => Ok(()),
        _ => Err(bad_request(ErrorType::Syntax, format!("`schemas` must contain `{schema}`"))),
    }
}

/// Reads a string. Null becomes `None`.
pub(crate) fn string(name: &str, value: Value) -> Result<Option<String>, Problem> {
    match value {
        Value::String(text) => Ok(Some(text)),
        Value::Null => Ok(None),
        _ => Err(bad_request(ErrorType::Value, format!("`{name}` must be text"))),
    }
}

/// Reads the value of an attribute without the white space at its ends. Null and blank text become `None`, because
/// providers send an empty string for a value that their directory lacks.
pub(crate) fn text(name: &str, value: Value) -> Result<Option<String>, Problem> {
    let sent = string(name, blank_as_null(value))?;
    Ok(sent.map(|text| text.trim().to_owned()))
}

/// Like [`text`], for an attribute that must have a value.
pub(crate) fn required_text(name: &str, value: Value) -> Result<String, Problem> {
    if value.is_null() {
        return Err(bad_request(ErrorType::Mutability, format!("`{name}` can't be removed")));
    }
    text(name, value)?.ok_or_else(|| bad_request(ErrorType::Value, format!("`{name}` must not be empty")))
}

/// Whether a value is a string that is empty or has only white space.
pub(crate) fn is_blank(value: &Value) -> bool {
    value.as_str().is_some_and(|text| text.trim().is_empty())
}

pub(crate) fn blank_as_null(value: Value) -> Value {
    if is_blank(&value) { Value::Null } else { value }
}

/// Reads a boolean. Some providers send it as a string.
pub(crate) fn boolean(name: &str, value: &Value) -> Result<bool, Problem> {
    match value {
        Value::Bool(value) => Ok(*value),
        // Directories on SQL databases have no other value for false.
        _ if *value == 0 || *value == "0" => Ok(false),
        Value::String(text) if text.trim().eq_ignore_ascii_case("true") => Ok(true),
        Value::String(text) if text.trim().eq_ignore_ascii_case("false") => Ok(false),
        _ => Err(bad_request(ErrorType::Value, format!("`{name}` must be `true` or `false`"))),
    }
}

pub(crate) fn object(name: &str, value: Value) -> Result<JsonObject, Problem> {
    match value {
        Value::Object(members) => JsonObject::new(members),
        _ => Err(bad_request(ErrorType::Value, format!("`{name}` must be an object"))),
    }
}

/// Returns the values of a list. A single value counts as a list of one, and null as an empty list.
pub(crate) fn into_list(value: Value) -> Vec<Value> {
    match value {
        Value::Array(values) => values,
        Value::Null => Vec::new(),
        one => vec![one],
    }
}

/// Parses a string as the type it is stored as.
pub(crate) fn parse<T: std::str::FromStr>(name: &str, text: Option<&str>) -> Result<Option<T>, Problem>
where
    T::Err: std::fmt::Display,
{
    let parse =
        |text: &str| text.parse().map_err(|why| bad_request(ErrorType::Value, format!("`{name}`: {why}")));
    text.map(parse).transpose()
}

#[cfg(test)]
mod tests {
    use super::*;
    use charter_http_core::body::BODY_BYTES_MAX;
    use std::time::{Duration, Instant};

    #[test]
    fn member_names_are_case_insensitive_and_unique() {
        let of = |text: &str| JsonObject::new(serde_json::from_str(text).unwrap());
        let mut members = of(r#"{"userName": 1, "Active": 2}"#).unwrap();
        assert_eq!((members.take("username"), members.take("userName")), (Some(Value::from(1)), None));
        assert_eq!(members.into_rest(), [("active".to_owned(), Value::from(2))]);
        assert!(of(r#"{"userName": 1, "USERNAME": 2}"#).is_err());
    }

    #[test]
    fn member_lookup_in_largest_message_is_fast() {
        // As many members as fit into the largest body.
        let count = BODY_BYTES_MAX / "\"12345\":0,".len();
        let all: Map<String, Value> =
            (0..count).map(|number| (format!("{number:x}"), Value::from(0))).collect();
        let start = Instant::now();
        let mut members = JsonObject::new(all).unwrap();
        assert!((0..count).all(|number| members.take(&format!("{number:x}")).is_some()));
        assert!(members.into_rest().is_empty());
        // Linear searches would take about five billion comparisons.
        assert!(start.elapsed() < Duration::from_secs(5), "{:?}", start.elapsed());
    }
}
