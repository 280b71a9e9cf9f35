//! The syntax of a body: JSON of limited depth, in which no object has a key twice. The check keeps no value, so that
//! a long list costs no memory here.

use crate::problem::Problem;
use charter_input::{RESERVED_KEY, has_reserved_key};
use serde::{
    Deserializer,
    de::{self, DeserializeSeed, MapAccess, SeqAccess, Visitor},
};
use std::{
    borrow::Cow,
    cell::{Cell, RefCell},
    collections::BTreeSet,
    fmt,
};

/// How deep a body may nest, in levels.
pub(super) const DEPTH_LEVELS_MAX: usize = 32;
/// The most characters that an error shows of a key or a path.
const SHOWN_CHARS_MAX: usize = 256;
/// A key is compared with at most this many others. The further keys of an object are kept in a set.
const COMPARED_KEYS_MAX: usize = 16;

/// Returns a key or a path as an error shows it.
pub(super) fn escaped(text: &str) -> String {
    text.chars().take(SHOWN_CHARS_MAX).flat_map(char::escape_debug).collect()
}

/// Refuses a body that `serde_json` would read beyond its limit of depth.
pub(super) fn refuse_reserved_key(bytes: &[u8]) -> Result<(), Problem> {
    if has_reserved_key(bytes) {
        return Err(Problem::malformed(format!("no member can have the name `{RESERVED_KEY}`")));
    }
    Ok(())
}

/// Checks the syntax of a body, and the number of its values.
pub(super) fn check_syntax(bytes: &[u8], values_max: usize) -> Result<(), Problem> {
    refuse_reserved_key(bytes)?;
    let syntax_error = RefCell::new(None);
    let values_left = Cell::new(values_max);
    let mut reader = serde_json::Deserializer::from_slice(bytes);
    let unique = UniqueKeys { syntax_error: &syntax_error, values_left: &values_left, depth: 0 };
    let checked = unique.deserialize(&mut reader).and_then(|()| reader.end());
    checked.map_err(|error| match syntax_error.into_inner() {
        Some(SyntaxError::DuplicateKey(key)) => Problem::duplicate_member(&escaped(&key)),
        Some(SyntaxError::TooDeep) => {
            Problem::malformed(format!("the body is nested deeper than {DEPTH_LEVELS_MAX} levels"))
        }
        Some(SyntaxError::TooManyValues) => {
            Problem::malformed(format!("the body has more than {values_max} values"))
        }
        None => Problem::malformed(format!(
            "the body is not valid JSON: see line {}, column {}",
            error.line(),
            error.column()
        )),
    })
}

enum SyntaxError {
    DuplicateKey(String),
    TooDeep,
    TooManyValues,
}

#[derive(Clone, Copy)]
struct UniqueKeys<'a> {
    syntax_error: &'a RefCell<Option<SyntaxError>>,
    values_left: &'a Cell<usize>,
    depth: usize,
}

impl UniqueKeys<'_> {
    fn below<E: de::Error>(self) -> Result<Self, E> {
        if self.depth >= DEPTH_LEVELS_MAX {
            *self.syntax_error.borrow_mut() = Some(SyntaxError::TooDeep);
            return Err(E::custom("too deep"));
        }
        Ok(Self { depth: self.depth + 1, ..self })
    }
}

impl<'de> DeserializeSeed<'de> for UniqueKeys<'_> {
    type Value = ();

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<(), D::Error> {
        #[cfg(test)]
        count_visit();
        let Some(left) = self.values_left.get().checked_sub(1) else {
            *self.syntax_error.borrow_mut() = Some(SyntaxError::TooManyValues);
            return Err(de::Error::custom("too many values"));
        };
        self.values_left.set(left);
        deserializer.deserialize_any(self)
    }
}

impl<'de> Visitor<'de> for UniqueKeys<'_> {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("JSON")
    }

    fn visit_unit<E>(self) -> Result<(), E> {
        Ok(())
    }

    fn visit_bool<E>(self, _: bool) -> Result<(), E> {
        Ok(())
    }

    fn visit_i64<E>(self, _: i64) -> Result<(), E> {
        Ok(())
    }

    fn visit_u64<E>(self, _: u64) -> Result<(), E> {
        Ok(())
    }

    fn visit_f64<E>(self, _: f64) -> Result<(), E> {
        Ok(())
    }

    fn visit_str<E>(self, _: &str) -> Result<(), E> {
        Ok(())
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut items: A) -> Result<(), A::Error> {
        let below = self.below()?;
        while items.next_element_seed(below)?.is_some() {}
        Ok(())
    }

    fn visit_map<A: MapAccess<'de>>(self, mut members: A) -> Result<(), A::Error> {
        let below = self.below()?;
        let mut first_keys = Vec::new();
        let mut further_keys = BTreeSet::new();
        while let Some(key) = members.next_key_seed(Key)? {
            members.next_value_seed(below)?;
            if first_keys.contains(&key) || further_keys.contains(&key) {
                *self.syntax_error.borrow_mut() = Some(SyntaxError::DuplicateKey(key.into_owned()));
                return Err(de::Error::custom("a key twice"));
            }
            if first_keys.len() < COMPARED_KEYS_MAX {
                first_keys.push(key);
            } else {
                further_keys.insert(key);
            }
        }
        Ok(())
    }
}

/// Reads the key of a member.
struct Key;

impl<'de> DeserializeSeed<'de> for Key {
    type Value = Cow<'de, str>;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<Cow<'de, str>, D::Error> {
        deserializer.deserialize_str(self)
    }
}

impl<'de> Visitor<'de> for Key {
    type Value = Cow<'de, str>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a key")
    }

    fn visit_str<E>(self, key: &str) -> Result<Cow<'de, str>, E> {
        Ok(Cow::Owned(key.to_owned()))
    }

    fn visit_borrowed_str<E>(self, key: &'de str) -> Result<Cow<'de, str>, E> {
        Ok(Cow::Borrowed(key))
    }
}

#[cfg(test)]
thread_local! {
    /// Counts how many values were visited, in either pass.
    pub(super) static VISITS: std::cell::Cell<usize> = const { std::cell::Cell::new(0) };
}

#[cfg(test)]
pub(super) fn count_visit() {
    VISITS.set(VISITS.get() + 1);
}
