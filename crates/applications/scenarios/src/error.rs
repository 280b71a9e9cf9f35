//! The reason why a file was refused, and its position.

use std::fmt;

/// A file can't be parsed, or breaks a rule of the model.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub struct ScenarioError {
    /// The file, as the caller named it.
    pub file: String,
    /// The line in the file, counted from 1, if known.
    pub line: Option<usize>,
    /// The number of the scenario in the file, counted from 1, and its name, if known.
    pub scenario: Option<(usize, String)>,
    /// The position in the scenario, such as `grants[2]`, if known.
    pub place: Option<String>,
    /// The description of the error.
    pub reason: String,
}

impl fmt::Display for ScenarioError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.file)?;
        if let Some(line) = self.line {
            write!(f, ":{line}")?;
        }
        f.write_str(": ")?;
        if let Some((number, name)) = &self.scenario {
            if name.is_empty() {
                write!(f, "scenario {number}: ")?;
            } else {
                write!(f, "scenario {number} `{name}`: ")?;
            }
        }
        if let Some(place) = &self.place {
            write!(f, "{place}: ")?;
        }
        f.write_str(&self.reason)
    }
}

/// An error in a scenario, before its position in the file is known.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Problem {
    pub(crate) place: Vec<PathSegment>,
    pub(crate) reason: String,
}

/// One segment of a path into a document.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum PathSegment {
    Member(String),
    Item(usize),
}

impl Problem {
    /// Creates a problem of a list item.
    pub(crate) fn item(list: &str, index: usize, reason: impl Into<String>) -> Self {
        Self {
            place: vec![PathSegment::Member(list.to_owned()), PathSegment::Item(index)],
            reason: reason.into(),
        }
    }

    /// Creates a problem of a map entry.
    pub(crate) fn member(map: &str, name: &str, reason: impl Into<String>) -> Self {
        Self {
            place: vec![PathSegment::Member(map.to_owned()), PathSegment::Member(name.to_owned())],
            reason: reason.into(),
        }
    }
}

/// Formats a path, such as `grants[2]` or `roles.operator`.
pub(crate) fn format_path(place: &[PathSegment]) -> String {
    place.iter().enumerate().fold(String::new(), |text, (index, step)| match step {
        PathSegment::Item(number) => format!("{text}[{number}]"),
        PathSegment::Member(name) if index == 0 => name.clone(),
        PathSegment::Member(name) => format!("{text}.{name}"),
    })
}
