//! Macros for newtypes over text. They are serialised as their text, and reading validates it.

use serde::{Deserializer, de};
use std::{
    fmt::{self, Display},
    marker::PhantomData,
    str::FromStr,
};

/// Deserialises a value from its text, with the value's own error.
pub(crate) fn from_text<'de, T, D>(deserializer: D) -> Result<T, D::Error>
where
    T: FromStr,
    T::Err: Display,
    D: Deserializer<'de>,
{
    deserializer.deserialize_str(Parser::<T>(PhantomData))?.map_err(de::Error::custom)
}

/// Parses a text where the deserialiser has it, without a copy.
struct Parser<T>(PhantomData<T>);

impl<T: FromStr> de::Visitor<'_> for Parser<T> {
    type Value = Result<T, T::Err>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a string")
    }

    fn visit_str<E: de::Error>(self, text: &str) -> Result<Self::Value, E> {
        Ok(text.parse())
    }
}

/// Implements `Serialize` by `Display` and `Deserialize` by `FromStr`.
macro_rules! as_text {
    ($name:ty) => {
        impl serde::Serialize for $name {
            fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                serializer.collect_str(self)
            }
        }

        impl<'de> serde::Deserialize<'de> for $name {
            fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
                crate::text::from_text(deserializer)
            }
        }
    };
}

/// Implements the JSON Schema of a newtype over text: a string with a format and a pattern.
macro_rules! string_schema {
    ($name:ty, $format:expr, $pattern:expr) => {
        #[cfg(feature = "schema")]
        impl schemars::JsonSchema for $name {
            fn schema_name() -> std::borrow::Cow<'static, str> {
                stringify!($name).into()
            }

            fn json_schema(_: &mut schemars::SchemaGenerator) -> schemars::Schema {
                let mut schema = schemars::json_schema!({"type": "string", "pattern": $pattern});
                if !$format.is_empty() {
                    schema.insert("format".into(), serde_json::Value::from($format));
                }
                schema
            }
        }
    };
}

pub(crate) use {as_text, string_schema};
