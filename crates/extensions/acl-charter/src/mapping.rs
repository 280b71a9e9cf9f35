//! The mapping file: what each right stands for on each type of object.

use charter_acl::Right;
use charter_api_types::ObjectTypeInfo;
use charter_events::names::FOLDER;
use serde::Deserialize;
use std::collections::BTreeMap;

const DEFAULT: &str = include_str!("default_mapping.yaml");
/// The entry for the types that have none.
pub(crate) const ANY_TYPE: &str = "any";

#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields)]
struct Rights {
    full: Option<Vec<String>>,
    modify: Option<Vec<String>>,
    write: Option<Vec<String>>,
    read: Option<Vec<String>>,
    execute: Option<Vec<String>>,
    list: Option<Vec<String>>,
}

impl Rights {
    fn get(&self, right: &Right) -> Option<&[String]> {
        match right {
            Right::Full => self.full.as_deref(),
            Right::Modify => self.modify.as_deref(),
            Right::Write => self.write.as_deref(),
            Right::Read => self.read.as_deref(),
            Right::Execute => self.execute.as_deref(),
            Right::List => self.list.as_deref(),
            Right::Mask(_) | Right::Role(_) | Right::Key(_) => None,
        }
    }
}

/// Why a mapping file can't be used.
#[derive(Debug, thiserror::Error)]
pub enum MappingError {
    #[error("`{file}` is empty")]
    Empty { file: String },
    #[error("`{file}` is not a mapping of rights: {cause}")]
    Invalid { file: String, cause: String },
}

fn parse_types(file: &str, text: &str) -> Result<BTreeMap<String, Rights>, MappingError> {
    if text.trim().is_empty() {
        return Err(MappingError::Empty { file: file.to_owned() });
    }
    charter_yaml::read(text, charter_yaml::no_member)
        .map_err(|error| MappingError::Invalid { file: file.to_owned(), cause: error.to_string() })
}

/// A user's mapping above the default one.
#[derive(Debug, Clone)]
pub struct Mapping {
    /// The name of the user's file.
    pub(crate) file: String,
    own: BTreeMap<String, Rights>,
    default: BTreeMap<String, Rights>,
}

impl Mapping {
    /// Returns the mapping in which each right has its documented meaning.
    pub fn built_in() -> Result<Self, MappingError> {
        let default = parse_types("default_mapping.yaml", DEFAULT)?;
        Ok(Self { file: String::new(), own: BTreeMap::new(), default })
    }

    /// Reads the text of a user's file. Errors name it as `file`.
    pub fn parse(file: &str, text: &str) -> Result<Self, MappingError> {
        Ok(Self { file: file.to_owned(), own: parse_types(file, text)?, ..Self::built_in()? })
    }

    /// Returns the mapping without the user's file.
    pub(crate) fn only_default(&self) -> Self {
        Self { file: String::new(), own: BTreeMap::new(), default: self.default.clone() }
    }

    /// Returns what a right adds to the rights that it includes. The entry `folder` also serves container types.
    pub(crate) fn items(&self, object_type: &ObjectTypeInfo, right: &Right) -> &[String] {
        let names =
            [Some(object_type.name.as_str()), object_type.container.then_some(FOLDER), Some(ANY_TYPE)];
        let entries = [&self.own, &self.default].into_iter();
        let mut entries = entries.flat_map(|types| names.map(|name| types.get(name?))).flatten();
        entries.find_map(|rights| rights.get(right)).unwrap_or_default()
    }

    /// Returns each type of the user's file with all its items.
    pub(crate) fn own_items(&self) -> impl Iterator<Item = (&str, Vec<&String>)> {
        self.own.iter().map(|(object_type, rights)| {
            let items = Right::NAMED.into_iter().filter_map(|right| rights.get(&right)).flatten();
            (object_type.as_str(), items.collect())
        })
    }
}
