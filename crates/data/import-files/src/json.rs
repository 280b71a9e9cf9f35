//! Reads a JSON list of objects, in which no member is repeated.

use crate::{InvalidFile, RawLine};
use serde::{
    Deserialize, Deserializer,
    de::{MapAccess, Visitor},
};
use serde_json::{Map, Value};
use std::fmt;

/// Returns the objects of a list with their positions, from 1.
pub fn read_json(text: &str) -> Result<Vec<RawLine>, InvalidFile> {
    let all: Vec<UniqueMembers> = serde_json::from_str(text)
        .map_err(|error| InvalidFile::new(format!("not a list of objects: {error}")))?;
    Ok((1..).zip(all.into_iter().map(|members| members.0)).collect())
}

/// The members of one object, or an error if a member is repeated.
struct UniqueMembers(Result<Map<String, Value>, String>);

impl<'de> Deserialize<'de> for UniqueMembers {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_map(UniqueMembersVisitor)
    }
}

struct UniqueMembersVisitor;

impl<'de> Visitor<'de> for UniqueMembersVisitor {
    type Value = UniqueMembers;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<UniqueMembers, A::Error> {
        let mut members = Map::new();
        let mut twice = None;
        while let Some((name, value)) = map.next_entry::<String, Value>()? {
            if members.insert(name.clone(), value).is_some() {
                twice = Some(format!("`{name}` is given twice"));
            }
        }
        Ok(UniqueMembers(twice.map_or(Ok(members), Err)))
    }
}
