//! An optional member of the file. Leaving it out gives the default, which is often the widest choice. An empty value
//! must not do the same: it is what a template writes for a variable that is not set.

use serde::{Deserialize, Deserializer};

#[derive(Default)]
pub(super) enum Member<T> {
    #[default]
    Absent,
    Empty,
    Given(T),
}

impl<T> Member<T> {
    /// Returns the value, or `None` if the member is left out.
    pub(super) fn value(self, name: &str) -> Result<Option<T>, String> {
        match self {
            Self::Absent => Ok(None),
            Self::Empty => Err(empty(name)),
            Self::Given(value) => Ok(Some(value)),
        }
    }
}

impl Member<String> {
    /// Like [`Self::value`], and a text of nothing but spaces is empty too.
    pub(super) fn text(self, name: &str) -> Result<Option<String>, String> {
        match self.value(name)? {
            Some(text) if text.trim().is_empty() => Err(empty(name)),
            text => Ok(text),
        }
    }
}

fn empty(name: &str) -> String {
    format!("`{name}` is empty: give it a value, or leave it out")
}

impl<'de, T: Deserialize<'de>> Deserialize<'de> for Member<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Ok(Option::deserialize(deserializer)?.map_or(Self::Empty, Self::Given))
    }
}
