//! Finds the line of a position in a parsed scenario. JSON is parsed again for that, and stops at the position with
//! an error, which contains the line. This happens only for errors.

use crate::{
    error::{PathSegment, Problem, ScenarioError, format_path},
    format::Format,
};
use serde::de::{self, DeserializeSeed, Deserializer, IgnoredAny, MapAccess, SeqAccess, Visitor};
use std::{fmt, sync::Arc};

/// The source of a scenario.
#[derive(Debug, Clone)]
pub(crate) struct Origin {
    pub(crate) file: String,
    pub(crate) format: Format,
    /// For JSON: the whole file.
    pub(crate) text: Arc<str>,
    /// For YAML: the scenario's document.
    pub(crate) tree: Option<Arc<charter_yaml::Node>>,
    /// The line of the file at which the text starts, counted from 1.
    pub(crate) first_line: usize,
    /// The number of the scenario in its file, counted from 1.
    pub(crate) number: usize,
}

impl Default for Origin {
    fn default() -> Self {
        Self {
            file: String::new(),
            format: Format::Yaml,
            text: Arc::from(""),
            tree: None,
            first_line: 1,
            number: 1,
        }
    }
}

impl Origin {
    /// Converts a problem of this scenario to an error with its position.
    pub(crate) fn refused(&self, name: &str, problem: Problem) -> ScenarioError {
        ScenarioError {
            file: self.file.clone(),
            line: self.line(&problem.place),
            scenario: Some((self.number, name.to_owned())),
            place: Some(format_path(&problem.place)),
            reason: problem.reason,
        }
    }

    /// Returns the line of a path. For JSON Lines this is the line of the scenario.
    pub(crate) fn line(&self, place: &[PathSegment]) -> Option<usize> {
        match self.format {
            Format::JsonLines => Some(self.first_line),
            Format::Json => {
                let mut reader = serde_json::Deserializer::from_str(&self.text);
                LineFinder(place).deserialize(&mut reader).err().map(|error| error.line())
            }
            Format::Yaml => {
                let node = place.iter().try_fold(self.tree.as_deref()?, |node, segment| match segment {
                    PathSegment::Member(name) => node.member(name),
                    PathSegment::Item(index) => node.item(*index),
                })?;
                Some(node.at.line)
            }
        }
    }
}

struct LineFinder<'a>(&'a [PathSegment]);

impl<'de> DeserializeSeed<'de> for LineFinder<'_> {
    type Value = ();

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<(), D::Error> {
        deserializer.deserialize_any(self)
    }
}

impl<'de> Visitor<'de> for LineFinder<'_> {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("the place")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<(), A::Error> {
        let Some((PathSegment::Member(wanted), rest)) = self.0.split_first() else {
            return Err(de::Error::custom("here"));
        };
        while let Some(name) = map.next_key::<String>()? {
            if name == *wanted {
                map.next_value_seed(LineFinder(rest))?;
            } else {
                map.next_value::<IgnoredAny>()?;
            }
        }
        Ok(())
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut items: A) -> Result<(), A::Error> {
        let Some((PathSegment::Item(wanted), rest)) = self.0.split_first() else {
            return Err(de::Error::custom("here"));
        };
        for _ in 0..*wanted {
            items.next_element::<IgnoredAny>()?;
        }
        items.next_element_seed(LineFinder(rest))?;
        while items.next_element::<IgnoredAny>()?.is_some() {}
        Ok(())
    }
}
