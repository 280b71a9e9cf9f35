//! Selects the attributes of a response by `attributes` and `excludedAttributes` (RFC 7644, 3.9).

use crate::error::{ErrorType, bad_request};
use charter_http_core::problem::Problem;
use serde_json::{Map, Value};

/// The longest list of attributes, in bytes.
const LIST_BYTES_MAX: usize = 4_096;
/// The most attributes in a list.
const LIST_MAX: usize = 64;
/// Attributes that are returned whatever the request selects.
const ALWAYS: [&str; 2] = ["id", "schemas"];

/// The attributes that a request includes or excludes.
#[derive(Debug, Clone, Default)]
pub(crate) struct AttributeSelection {
    included: Option<Vec<String>>,
    excluded: Vec<String>,
}

impl AttributeSelection {
    /// # Errors
    /// `invalidValue` if both parameters are given, or one is too long.
    pub(crate) fn new(included: Option<&str>, excluded: Option<&str>) -> Result<Self, Problem> {
        match (included, excluded) {
            (Some(_), Some(_)) => {
                let detail = "`attributes` and `excludedAttributes` can't be combined";
                Err(bad_request(ErrorType::Value, detail))
            }
            (Some(included), None) => {
                Ok(Self { included: Some(attribute_names(included)?), excluded: Vec::new() })
            }
            (None, excluded) => {
                Ok(Self { included: None, excluded: attribute_names(excluded.unwrap_or_default())? })
            }
        }
    }

    /// Returns whether the attribute, or one of its sub-attributes, is selected.
    pub(crate) fn includes(&self, name: &str) -> bool {
        let name = name.to_ascii_lowercase();
        match &self.included {
            None => !self.excluded.contains(&name),
            Some(included) => included.iter().any(|path| attribute_of(path) == name),
        }
    }

    /// Removes the attributes that are not selected from a resource.
    pub(crate) fn apply(&self, resource: Value) -> Value {
        let Value::Object(members) = resource else { return resource };
        let selected = members.into_iter().filter_map(|(name, value)| {
            if ALWAYS.contains(&name.as_str()) {
                return Some((name, value));
            }
            let value = self.select(&name.to_ascii_lowercase(), value)?;
            Some((name, value))
        });
        Value::Object(selected.collect())
    }

    fn select(&self, name: &str, value: Value) -> Option<Value> {
        let sub = |paths: &[String]| -> Vec<String> {
            let of = |path: &String| path.strip_prefix(name)?.strip_prefix('.').map(str::to_owned);
            paths.iter().filter_map(of).collect()
        };
        match &self.included {
            None if self.excluded.iter().any(|path| path == name) => None,
            None => Some(filter_members(value, &|part| !sub(&self.excluded).contains(part))),
            Some(included) if included.iter().any(|path| path == name) => Some(value),
            Some(included) => {
                let wanted = sub(included);
                (!wanted.is_empty()).then(|| filter_members(value, &|part| wanted.contains(part)))
            }
        }
    }
}

/// Removes members from an object, or from each object in a list.
fn filter_members(value: Value, keep: &dyn Fn(&String) -> bool) -> Value {
    match value {
        Value::Object(members) => {
            let selected = members.into_iter().filter(|(name, _)| keep(&name.to_ascii_lowercase()));
            Value::Object(selected.collect::<Map<_, _>>())
        }
        Value::Array(values) => {
            Value::Array(values.into_iter().map(|value| filter_members(value, keep)).collect())
        }
        other => other,
    }
}

fn attribute_of(path: &str) -> &str {
    path.split_once('.').map_or(path, |(attribute, _)| attribute)
}

/// Parses a comma-separated list of attributes. Names become lower case, and a schema prefix is removed.
fn attribute_names(list: &str) -> Result<Vec<String>, Problem> {
    let named: Vec<String> = list
        .split(',')
        .map(str::trim)
        .filter(|name| !name.is_empty())
        .map(|name| {
            let name = name.to_ascii_lowercase();
            // A schema URN contains a dot in its version, so the attribute begins after the last colon.
            name.rsplit_once(':').map_or(name.clone(), |(_, attribute)| attribute.to_owned())
        })
        .collect();
    if list.len() > LIST_BYTES_MAX || named.len() > LIST_MAX {
        return Err(bad_request(ErrorType::Value, format!("at most {LIST_MAX} attributes can be listed")));
    }
    Ok(named)
}
