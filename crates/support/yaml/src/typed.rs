//! Turns a tree into the caller's type. Each error gets the path and the position of its value.
//!
//! A member without a value is a mistake, unless the kind of file allows it. Such a member is what remains when a
//! person comments out the last item of a list, or when a template's variable is not set.

use crate::{Error, Member, Node, Value, error::shown, path::Path, scalar};
use serde::de::{
    self, DeserializeOwned, DeserializeSeed, Deserializer, Error as _, IntoDeserializer, MapAccess,
    SeqAccess, Visitor, value::MapAccessDeserializer,
};
use std::{collections::BTreeSet, iter::Enumerate, slice::Iter};

/// Says whether a member may lack its value, which is right only where that empties nothing. The argument has the names
/// on the member's path, such as `["roles", "name"]`.
pub type MayLackValue = fn(&[&str]) -> bool;

/// The rule for files in which every member needs a value.
pub const fn no_member(_: &[&str]) -> bool {
    false
}

impl Node {
    /// Converts the tree to a type.
    ///
    /// # Errors
    /// If the tree does not fit the type, repeats a member, or has a member without a value that needs a value.
    pub fn to<T: DeserializeOwned>(&self, may_lack_value: MayLackValue) -> Result<T, Error> {
        Reader { node: self, path: Path::Root, may_lack_value }.read(std::marker::PhantomData)
    }
}

#[derive(Clone, Copy)]
struct Reader<'de, 'path> {
    node: &'de Node,
    path: Path<'path>,
    may_lack_value: MayLackValue,
}

impl<'de> Reader<'de, '_> {
    fn read<S: DeserializeSeed<'de>>(self, seed: S) -> Result<S::Value, Error> {
        seed.deserialize(self).map_err(|error| error.located(self.node.at, &self.path))
    }

    /// Returns whether the value is lacking, and fails if it is a member's and must not be.
    fn may_be_lacking(self, remedy: &str) -> Result<bool, Error> {
        if !self.node.lacks_value() {
            return Ok(false);
        }
        match self.path {
            Path::Member { name, parent } if !(self.may_lack_value)(&self.path.names()) => {
                let cause = format!("`{}` is empty: {remedy}", shown(name));
                Err(Error::custom(cause).located(self.node.at, parent))
            }
            _ => Ok(true),
        }
    }

    fn visit_items<V: Visitor<'de>>(self, items: &'de [Node], visitor: V) -> Result<V::Value, Error> {
        let mut access = Items { list: self, rest: items.iter().enumerate() };
        let value = visitor.visit_seq(&mut access)?;
        match access.rest.len() {
            0 => Ok(value),
            _ => Err(Error::custom("the list has too many items")),
        }
    }
}

const GIVE_A_VALUE: &str = "give it a value, or leave it out";

impl<'de> Deserializer<'de> for Reader<'de, '_> {
    type Error = Error;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        if self.may_be_lacking(GIVE_A_VALUE)? {
            return visitor.visit_unit();
        }
        match &self.node.value {
            Value::Text(text, _) if self.node.as_plain().is_some() => scalar::visit_plain(text, visitor),
            Value::Text(text, _) => visitor.visit_borrowed_str(text),
            Value::List(items) => self.visit_items(items, visitor),
            Value::Map(members) => visitor.visit_map(Members::new(self, members)),
        }
    }

    fn deserialize_bool<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        match self.node.as_plain().and_then(scalar::truth) {
            Some(truth) => visitor.visit_bool(truth),
            None => self.deserialize_any(visitor),
        }
    }

    /// Every scalar is a text here, so that `no`, `007` and `null` can be names.
    fn deserialize_str<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        if self.node.as_plain() == Some("") {
            self.may_be_lacking(GIVE_A_VALUE)?;
        }
        match self.node.as_text() {
            Some(text) => visitor.visit_borrowed_str(text),
            None => self.deserialize_any(visitor),
        }
    }

    fn deserialize_string<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        self.deserialize_str(visitor)
    }

    fn deserialize_identifier<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        self.deserialize_str(visitor)
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        if self.may_be_lacking(GIVE_A_VALUE)? { visitor.visit_none() } else { visitor.visit_some(self) }
    }

    fn deserialize_seq<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        if self.may_be_lacking("list its items, or write `[]` if you mean an empty list")? {
            return self.visit_items(&[], visitor);
        }
        self.deserialize_any(visitor)
    }

    fn deserialize_map<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        if self.may_be_lacking("list its members, or write `{}` if you mean an empty map")? {
            return visitor.visit_map(Members::new(self, &[]));
        }
        // Serde would otherwise take the items of a list for the members of a struct, by their order.
        if matches!(self.node.value, Value::List(_)) {
            return Err(Error::invalid_type(de::Unexpected::Seq, &visitor));
        }
        self.deserialize_any(visitor)
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        _: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        self.deserialize_map(visitor)
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        visitor: V,
    ) -> Result<V::Value, Error> {
        visitor.visit_newtype_struct(self)
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        _: &'static str,
        _: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        self.may_be_lacking(GIVE_A_VALUE)?;
        match &self.node.value {
            Value::Text(text, _) => visitor.visit_enum(text.as_str().into_deserializer()),
            Value::Map(members) if members.len() == 1 => {
                visitor.visit_enum(MapAccessDeserializer::new(Members::new(self, members)))
            }
            Value::Map(_) | Value::List(_) => self.deserialize_any(visitor),
        }
    }

    fn deserialize_ignored_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_unit()
    }

    serde::forward_to_deserialize_any! {
        i8 i16 i32 i64 i128 u8 u16 u32 u64 u128 f32 f64 char bytes byte_buf unit unit_struct tuple tuple_struct
    }
}

struct Items<'de, 'path> {
    list: Reader<'de, 'path>,
    rest: Enumerate<Iter<'de, Node>>,
}

impl<'de> SeqAccess<'de> for Items<'de, '_> {
    type Error = Error;

    fn next_element_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>, Error> {
        let Some((index, node)) = self.rest.next() else { return Ok(None) };
        let path = Path::Item { parent: &self.list.path, index };
        if node.as_plain() == Some("") {
            return Err(Error::custom("the item is empty: give it a value, or remove its `-`")
                .located(node.at, &path));
        }
        Reader { node, path, may_lack_value: self.list.may_lack_value }.read(seed).map(Some)
    }
}

struct Members<'de, 'path> {
    map: Reader<'de, 'path>,
    rest: Iter<'de, Member>,
    /// The member whose name was read last.
    present: Option<&'de Member>,
    names: BTreeSet<&'de str>,
}

impl<'de, 'path> Members<'de, 'path> {
    fn new(map: Reader<'de, 'path>, members: &'de [Member]) -> Self {
        Self { map, rest: members.iter(), present: None, names: BTreeSet::new() }
    }
}

impl<'de> MapAccess<'de> for Members<'de, '_> {
    type Error = Error;

    fn next_key_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>, Error> {
        self.present = self.rest.next();
        let Some(Member { name, .. }) = self.present else { return Ok(None) };
        let key = match name.as_text() {
            None => Err(Error::custom("the name of a member must be a text")),
            // A map would silently keep only the last of two entries.
            Some(text) if !self.names.insert(text) => {
                Err(Error::custom(format!("`{}` is listed twice", shown(text))))
            }
            Some(text) => seed.deserialize(de::value::BorrowedStrDeserializer::new(text)),
        };
        key.map(Some).map_err(|error| error.located(name.at, &self.map.path))
    }

    fn next_value_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<S::Value, Error> {
        let member = self.present.ok_or_else(|| Error::custom("a value was read before its name"))?;
        let path = Path::Member { parent: &self.map.path, name: member.name.as_text().unwrap_or_default() };
        Reader { node: &member.value, path, may_lack_value: self.map.may_lack_value }.read(seed)
    }
}
