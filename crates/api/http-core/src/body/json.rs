//! The syntax of a body: JSON of limited depth, in which no object has a key twice. Texts are borrowed from the body
//! unless they contain escapes, and objects are plain lists, so that reading allocates little and hashes nothing.

use crate::problem::Problem;
use charter_input::{RESERVED_KEY, has_reserved_key};
use serde::{
    Deserializer,
    de::{self, DeserializeSeed, MapAccess, SeqAccess, Visitor},
};
use serde_json::{Number, Value};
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

/// A JSON value.
#[derive(Debug, PartialEq)]
pub(super) enum Json<'a> {
    Null,
    Bool(bool),
    Number(Number),
    Text(Cow<'a, str>),
    Array(Vec<Json<'a>>),
    Object(Members<'a>),
}

/// The members of an object, in the order of the body.
pub(super) type Members<'a> = Vec<(Cow<'a, str>, Json<'a>)>;

impl From<Value> for Json<'_> {
    fn from(value: Value) -> Self {
        match value {
            Value::Null => Self::Null,
            Value::Bool(value) => Self::Bool(value),
            Value::Number(number) => Self::Number(number),
            Value::String(text) => Self::Text(text.into()),
            Value::Array(items) => Self::Array(items.into_iter().map(Self::from).collect()),
            Value::Object(members) => Self::Object(
                members.into_iter().map(|(key, value)| (Cow::Owned(key), Self::from(value))).collect(),
            ),
        }
    }
}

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

/// Parses a body and refuses an object that has a key twice.
pub(super) fn parse_unique(bytes: &[u8]) -> Result<Json<'_>, Problem> {
    parse_limited(bytes, usize::MAX)
}

/// Also limits the number of values, each of which takes far more memory than text.
pub(super) fn parse_limited(bytes: &[u8], values_max: usize) -> Result<Json<'_>, Problem> {
    refuse_reserved_key(bytes)?;
    let syntax_error = RefCell::new(None);
    let values_left = Cell::new(values_max);
    let mut reader = serde_json::Deserializer::from_slice(bytes);
    let unique = UniqueKeys { syntax_error: &syntax_error, values_left: &values_left, depth: 0 };
    let value = unique.deserialize(&mut reader).and_then(|value| reader.end().map(|()| value));
    value.map_err(|error| match syntax_error.into_inner() {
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
    type Value = Json<'de>;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<Json<'de>, D::Error> {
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
    type Value = Json<'de>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("JSON")
    }

    fn visit_unit<E>(self) -> Result<Json<'de>, E> {
        Ok(Json::Null)
    }

    fn visit_bool<E>(self, value: bool) -> Result<Json<'de>, E> {
        Ok(Json::Bool(value))
    }

    fn visit_i64<E>(self, value: i64) -> Result<Json<'de>, E> {
        Ok(Json::Number(value.into()))
    }

    fn visit_u64<E>(self, value: u64) -> Result<Json<'de>, E> {
        Ok(Json::Number(value.into()))
    }

    fn visit_f64<E>(self, value: f64) -> Result<Json<'de>, E> {
        Ok(Number::from_f64(value).map_or(Json::Null, Json::Number))
    }

    fn visit_str<E>(self, value: &str) -> Result<Json<'de>, E> {
        Ok(Json::Text(Cow::Owned(value.to_owned())))
    }

    fn visit_borrowed_str<E>(self, value: &'de str) -> Result<Json<'de>, E> {
        Ok(Json::Text(Cow::Borrowed(value)))
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut items: A) -> Result<Json<'de>, A::Error> {
        let below = self.below()?;
        let mut array = Vec::new();
        while let Some(item) = items.next_element_seed(below)? {
            array.push(item);
        }
        Ok(Json::Array(array))
    }

    fn visit_map<A: MapAccess<'de>>(self, mut members: A) -> Result<Json<'de>, A::Error> {
        let below = self.below()?;
        let mut object = Members::new();
        let mut keys = BTreeSet::new();
        while let Some(key) = members.next_key_seed(Key)? {
            let value = members.next_value_seed(below)?;
            let is_duplicate = object.iter().take(COMPARED_KEYS_MAX).any(|(known, _)| *known == key)
                || (object.len() >= COMPARED_KEYS_MAX && !keys.insert(key.clone()));
            if is_duplicate {
                *self.syntax_error.borrow_mut() = Some(SyntaxError::DuplicateKey(key.into_owned()));
                return Err(de::Error::custom("a key twice"));
            }
            object.push((key, value));
        }
        Ok(Json::Object(object))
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
