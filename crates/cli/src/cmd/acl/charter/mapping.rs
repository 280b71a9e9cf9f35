//! The mapping file: what each right stands for on each type of object.

use crate::{
    cmd::common::read_text,
    exit::{Failure, Outcome},
};
use charter_acl::Right;
use serde::Deserialize;
use std::{collections::BTreeMap, path::Path};

const DEFAULT: &str = include_str!("default_mapping.yaml");
const MAPPING_BYTES_MAX: u64 = 1024 * 1024;
/// The entry for the types that have none.
pub(super) const ANY_TYPE: &str = "any";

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

/// A user's mapping above the default one.
#[derive(Debug, Clone)]
pub(super) struct Mapping {
    /// The name of the user's file.
    pub(super) file: String,
    own: BTreeMap<String, Rights>,
    default: BTreeMap<String, Rights>,
}

impl Mapping {
    pub(super) fn read(path: Option<&Path>) -> Outcome<Self> {
        let file = path.map(|path| path.display().to_string()).unwrap_or_default();
        let parse = |text: &str| {
            if text.trim().is_empty() {
                return Err(Failure::usage(format!("`{file}` is empty")));
            }
            // A map of the library's own type refuses a key that is used twice.
            let parsed = serde_norway::from_str::<serde_norway::Value>(text)
                .and_then(|_| serde_norway::from_str(text));
            parsed.map_err(|error| Failure::usage(format!("`{file}` is not a mapping of rights: {error}")))
        };
        let own =
            path.map(|path| parse(&read_text(path, MAPPING_BYTES_MAX)?)).transpose()?.unwrap_or_default();
        Ok(Self { own, default: parse(DEFAULT)?, file })
    }

    /// Returns the mapping without the user's file.
    pub(super) fn only_default(&self) -> Self {
        Self { file: String::new(), own: BTreeMap::new(), default: self.default.clone() }
    }

    /// Returns what a right adds to the rights that it includes.
    pub(super) fn items(&self, object_type: &str, right: &Right) -> &[String] {
        let entries = [&self.own, &self.default].into_iter();
        let mut entries = entries.flat_map(|types| [types.get(object_type), types.get(ANY_TYPE)]).flatten();
        entries.find_map(|rights| rights.get(right)).unwrap_or_default()
    }

    /// Returns each type of the user's file with all its items.
    pub(super) fn own_items(&self) -> impl Iterator<Item = (&str, Vec<&String>)> {
        self.own.iter().map(|(object_type, rights)| {
            let items = Right::NAMED.into_iter().filter_map(|right| rights.get(&right)).flatten();
            (object_type.as_str(), items.collect())
        })
    }
}
