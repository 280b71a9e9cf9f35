//! Turns a body into the type that a route expects, and counts the memory that its lists and objects take meanwhile.
//!
//! An item of three bytes can become a struct of a kilobyte. The size of each item's type is known here, so one limit
//! covers every list of every route, and the route's own limit on the list applies afterwards.

use super::{
    member_error::MemberError,
    tokens::{Token, Tokens},
};
use serde::{
    Deserializer,
    de::{self, DeserializeSeed, MapAccess, SeqAccess, Unexpected, Visitor, value::StrDeserializer},
    forward_to_deserialize_any,
};
use std::borrow::Cow;

/// A `Vec` begins with room for this many items, and then doubles its room.
const FIRST_LIST_ITEMS: usize = 4;
/// A node of a `BTreeMap` has room for 11 entries, and may be only half full.
const MAP_NODE_ENTRIES: usize = 11;
const MAP_NODE_ENTRIES_MIN: usize = 6;
const ALLOCATION_BYTES_MIN: usize = 8;

pub(super) struct Reader<'de> {
    tokens: Tokens<'de>,
    bytes_left: usize,
}

impl<'de> Reader<'de> {
    /// The syntax of the body must have been checked.
    pub(super) const fn new(body: &'de [u8], memory_bytes_max: usize) -> Self {
        Self { tokens: Tokens(body), bytes_left: memory_bytes_max }
    }

    fn take_memory(&mut self, bytes: usize) -> Result<(), MemberError> {
        self.bytes_left = self.bytes_left.checked_sub(bytes).ok_or_else(MemberError::too_many_items)?;
        Ok(())
    }

    fn next(&mut self) -> Result<Token<'de>, MemberError> {
        self.tokens.next().map_err(de::Error::custom)
    }

    fn next_value(&mut self) -> Result<Token<'de>, MemberError> {
        #[cfg(test)]
        super::json::count_visit();
        let token = self.next()?;
        if let Token::Text(text) = &token {
            self.take_memory(text.len().next_multiple_of(ALLOCATION_BYTES_MIN))?;
        }
        Ok(token)
    }

    fn visit_parts<V: Visitor<'de>>(&mut self, kind: Kind, visitor: V) -> Result<V::Value, MemberError> {
        let mut parts = Parts { reader: self, kind, count: 0, key: Cow::Borrowed(""), has_ended: false };
        let value =
            if kind == Kind::List { visitor.visit_seq(&mut parts) } else { visitor.visit_map(&mut parts) }?;
        if parts.is_at_end() { Ok(value) } else { Err(MemberError::too_many_items()) }
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Kind {
    List,
    Map,
    /// Its members are within the struct itself, and take no further memory.
    Struct,
}

/// Hands out the items of a list, or the members of an object.
struct Parts<'a, 'de> {
    reader: &'a mut Reader<'de>,
    kind: Kind,
    count: usize,
    /// The key whose value is read next.
    key: Cow<'de, str>,
    has_ended: bool,
}

impl Parts<'_, '_> {
    fn is_at_end(&mut self) -> bool {
        self.has_ended = self.has_ended || self.reader.tokens.skip_end();
        self.has_ended
    }

    /// Counts a further part, whose value has this size.
    fn count_part(&mut self, value_bytes: usize) -> Result<(), MemberError> {
        let bytes = match self.kind {
            Kind::List if self.count == 0 => FIRST_LIST_ITEMS * value_bytes,
            // The allocator may not have reused the list's earlier room yet, so that room still counts.
            Kind::List if self.count >= FIRST_LIST_ITEMS && self.count.is_power_of_two() => {
                2 * self.count * value_bytes
            }
            // A value of no size is being skipped.
            Kind::Map if value_bytes > 0 => {
                let has_new_node = self.count == 0
                    || (self.count >= MAP_NODE_ENTRIES && self.count.is_multiple_of(MAP_NODE_ENTRIES_MIN));
                let node_bytes = MAP_NODE_ENTRIES * (size_of::<String>() + value_bytes);
                self.key.len().next_multiple_of(ALLOCATION_BYTES_MIN)
                    + if has_new_node { node_bytes } else { 0 }
            }
            Kind::List | Kind::Map | Kind::Struct => 0,
        };
        self.count += 1;
        self.reader.take_memory(bytes)
    }
}

impl<'de> SeqAccess<'de> for Parts<'_, 'de> {
    type Error = MemberError;

    fn next_element_seed<T: DeserializeSeed<'de>>(
        &mut self,
        seed: T,
    ) -> Result<Option<T::Value>, MemberError> {
        if self.is_at_end() {
            return Ok(None);
        }
        let index = self.count;
        self.count_part(size_of::<T::Value>())?;
        seed.deserialize(&mut *self.reader).map(Some).map_err(|error| error.below_index(index))
    }
}

impl<'de> MapAccess<'de> for Parts<'_, 'de> {
    type Error = MemberError;

    fn next_key_seed<K: DeserializeSeed<'de>>(&mut self, seed: K) -> Result<Option<K::Value>, MemberError> {
        if self.is_at_end() {
            return Ok(None);
        }
        let Token::Text(key) = self.reader.next()? else { return Err(de::Error::custom("a key is missing")) };
        self.key = key;
        let key = seed.deserialize(StrDeserializer::<MemberError>::new(&self.key));
        key.map(Some).map_err(|error| error.below_key(&self.key))
    }

    fn next_value_seed<V: DeserializeSeed<'de>>(&mut self, seed: V) -> Result<V::Value, MemberError> {
        self.count_part(size_of::<V::Value>())?;
        seed.deserialize(&mut *self.reader).map_err(|error| error.below_key(&self.key))
    }
}

/// Derived code alone would also accept an array in place of an object.
impl<'de> Deserializer<'de> for &mut Reader<'de> {
    type Error = MemberError;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, MemberError> {
        match self.next_value()? {
            Token::Null => visitor.visit_unit(),
            Token::Bool(value) => visitor.visit_bool(value),
            Token::Unsigned(number) => visitor.visit_u64(number),
            Token::Signed(number) => visitor.visit_i64(number),
            Token::Float(number) => visitor.visit_f64(number),
            Token::Text(Cow::Borrowed(text)) => visitor.visit_borrowed_str(text),
            Token::Text(Cow::Owned(text)) => visitor.visit_string(text),
            token @ (Token::List | Token::Object) => {
                self.visit_parts(if matches!(token, Token::List) { Kind::List } else { Kind::Map }, visitor)
            }
        }
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, MemberError> {
        if self.tokens.skip_null() { visitor.visit_none() } else { visitor.visit_some(self) }
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        visitor: V,
    ) -> Result<V::Value, MemberError> {
        visitor.visit_newtype_struct(self)
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        _: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, MemberError> {
        match self.next_value()? {
            Token::Object => self.visit_parts(Kind::Struct, visitor),
            other => Err(de::Error::invalid_type(unexpected(&other), &"an object")),
        }
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        _: &'static str,
        _: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, MemberError> {
        match self.next_value()? {
            Token::Text(text) => visitor.visit_enum(StrDeserializer::new(&text)),
            other => Err(de::Error::invalid_type(unexpected(&other), &"text")),
        }
    }

    forward_to_deserialize_any! {
        bool i8 i16 i32 i64 i128 u8 u16 u32 u64 u128 f32 f64 char str string bytes byte_buf
        unit unit_struct seq tuple tuple_struct map identifier ignored_any
    }
}

fn unexpected<'a>(token: &'a Token<'_>) -> Unexpected<'a> {
    match token {
        Token::Null => Unexpected::Unit,
        Token::Bool(value) => Unexpected::Bool(*value),
        Token::Unsigned(_) | Token::Signed(_) | Token::Float(_) => Unexpected::Other("number"),
        Token::Text(text) => Unexpected::Str(text),
        Token::List => Unexpected::Seq,
        Token::Object => Unexpected::Map,
    }
}
