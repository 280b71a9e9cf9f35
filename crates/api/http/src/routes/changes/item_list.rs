//! The list of a request's changes, which is counted while it is read, because each item takes a kilobyte.

use charter_commands::goals::CHANGES_MAX;
use serde::{
    Deserialize, Deserializer,
    de::{Error, SeqAccess, Visitor},
};
use std::{fmt, ops::Deref};

/// At most [`CHANGES_MAX`] items.
#[derive(Debug)]
pub(crate) struct ItemList<T>(Vec<T>);

impl<T> Deref for ItemList<T> {
    type Target = [T];

    fn deref(&self) -> &[T] {
        &self.0
    }
}

impl<'de, T: Deserialize<'de>> Deserialize<'de> for ItemList<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_seq(Self(Vec::new()))
    }
}

impl<'de, T: Deserialize<'de>> Visitor<'de> for ItemList<T> {
    type Value = Self;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a sequence")
    }

    fn visit_seq<A: SeqAccess<'de>>(mut self, mut items: A) -> Result<Self, A::Error> {
        while let Some(item) = items.next_element()? {
            if self.0.len() == CHANGES_MAX {
                return Err(Error::invalid_length(
                    CHANGES_MAX + 1,
                    &format!("at most {CHANGES_MAX} items").as_str(),
                ));
            }
            self.0.push(item);
        }
        Ok(self)
    }
}
