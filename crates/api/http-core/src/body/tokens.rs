//! Goes through a body whose syntax was checked. Only brackets and separators are recognised here, and `serde_json`
//! reads each text and number.

use serde::{Deserialize, Deserializer, de::Visitor};
use std::{borrow::Cow, fmt};

/// A value without parts, or the beginning of a list or an object.
pub(super) enum Token<'a> {
    Null,
    Bool(bool),
    Unsigned(u64),
    Signed(i64),
    Float(f64),
    Text(Cow<'a, str>),
    List,
    Object,
}

/// The part of a body that is not read yet.
pub(super) struct Tokens<'a>(pub(super) &'a [u8]);

impl<'a> Tokens<'a> {
    pub(super) fn next(&mut self) -> serde_json::Result<Token<'a>> {
        if self.skip(b"[") {
            return Ok(Token::List);
        }
        if self.skip(b"{") {
            return Ok(Token::Object);
        }
        let mut values = serde_json::Deserializer::from_slice(self.0).into_iter();
        let token = values.next().unwrap_or_else(|| Err(serde::de::Error::custom("the body has ended")));
        self.0 = self.0.get(values.byte_offset()..).unwrap_or_default();
        token
    }

    /// Passes over the next value if it is null.
    pub(super) fn skip_null(&mut self) -> bool {
        self.skip(b"null")
    }

    /// Passes over the end of the current list or object, if that comes next.
    pub(super) fn skip_end(&mut self) -> bool {
        self.skip(b"]") || self.skip(b"}")
    }

    fn skip(&mut self, expected: &[u8]) -> bool {
        while let [b' ' | b'\t' | b'\r' | b'\n' | b',' | b':', rest @ ..] = self.0 {
            self.0 = rest;
        }
        self.0.strip_prefix(expected).map(|rest| self.0 = rest).is_some()
    }
}

impl<'de> Deserialize<'de> for Token<'de> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(Scalar)
    }
}

struct Scalar;

impl<'de> Visitor<'de> for Scalar {
    type Value = Token<'de>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a value without parts")
    }

    fn visit_unit<E>(self) -> Result<Token<'de>, E> {
        Ok(Token::Null)
    }

    fn visit_bool<E>(self, value: bool) -> Result<Token<'de>, E> {
        Ok(Token::Bool(value))
    }

    fn visit_i64<E>(self, value: i64) -> Result<Token<'de>, E> {
        Ok(Token::Signed(value))
    }

    fn visit_u64<E>(self, value: u64) -> Result<Token<'de>, E> {
        Ok(Token::Unsigned(value))
    }

    fn visit_f64<E>(self, value: f64) -> Result<Token<'de>, E> {
        Ok(Token::Float(value))
    }

    fn visit_str<E>(self, value: &str) -> Result<Token<'de>, E> {
        Ok(Token::Text(Cow::Owned(value.to_owned())))
    }

    fn visit_borrowed_str<E>(self, value: &'de str) -> Result<Token<'de>, E> {
        Ok(Token::Text(Cow::Borrowed(value)))
    }
}
