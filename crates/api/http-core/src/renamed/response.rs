//! Serializes renamed members under both names.

use super::{RenamedMember, members_of};
use serde::{
    Serialize,
    ser::{self, Serializer},
};

/// A value whose renamed members are serialized under the old and the new name.
pub struct WithBothNames<'a, T: ?Sized>(pub &'a T);

impl<T: Serialize + ?Sized> Serialize for WithBothNames<'_, T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.0.serialize(BothNames(serializer))
    }
}

/// Passes everything to another serializer, and adds the new names of members.
struct BothNames<S>(S);

/// The content of a list, map or struct. Only a struct has renamed members.
struct Content<C> {
    inner: C,
    renamed: &'static [RenamedMember],
}

const fn unnamed<C>(inner: C) -> Content<C> {
    Content { inner, renamed: &[] }
}

macro_rules! pass_on {
    ($($method:ident($($name:ident: $type:ty),*);)+) => {
        $(fn $method(self, $($name: $type),*) -> Result<S::Ok, S::Error> {
            self.0.$method($($name),*)
        })+
    };
}

impl<S: Serializer> Serializer for BothNames<S> {
    type Ok = S::Ok;
    type Error = S::Error;
    type SerializeSeq = Content<S::SerializeSeq>;
    type SerializeTuple = Content<S::SerializeTuple>;
    type SerializeTupleStruct = Content<S::SerializeTupleStruct>;
    type SerializeTupleVariant = Content<S::SerializeTupleVariant>;
    type SerializeMap = Content<S::SerializeMap>;
    type SerializeStruct = Content<S::SerializeStruct>;
    type SerializeStructVariant = Content<S::SerializeStructVariant>;

    pass_on! {
        serialize_bool(value: bool);
        serialize_i8(value: i8);
        serialize_i16(value: i16);
        serialize_i32(value: i32);
        serialize_i64(value: i64);
        serialize_u8(value: u8);
        serialize_u16(value: u16);
        serialize_u32(value: u32);
        serialize_u64(value: u64);
        serialize_f32(value: f32);
        serialize_f64(value: f64);
        serialize_char(value: char);
        serialize_str(value: &str);
        serialize_bytes(value: &[u8]);
        serialize_none();
        serialize_unit();
        serialize_unit_struct(name: &'static str);
        serialize_unit_variant(name: &'static str, index: u32, variant: &'static str);
    }

    fn serialize_some<T: Serialize + ?Sized>(self, value: &T) -> Result<S::Ok, S::Error> {
        self.0.serialize_some(&WithBothNames(value))
    }

    fn serialize_newtype_struct<T: Serialize + ?Sized>(
        self,
        name: &'static str,
        value: &T,
    ) -> Result<S::Ok, S::Error> {
        self.0.serialize_newtype_struct(name, &WithBothNames(value))
    }

    fn serialize_newtype_variant<T: Serialize + ?Sized>(
        self,
        name: &'static str,
        index: u32,
        variant: &'static str,
        value: &T,
    ) -> Result<S::Ok, S::Error> {
        self.0.serialize_newtype_variant(name, index, variant, &WithBothNames(value))
    }

    fn serialize_seq(self, len: Option<usize>) -> Result<Self::SerializeSeq, S::Error> {
        self.0.serialize_seq(len).map(unnamed)
    }

    fn serialize_tuple(self, len: usize) -> Result<Self::SerializeTuple, S::Error> {
        self.0.serialize_tuple(len).map(unnamed)
    }

    fn serialize_tuple_struct(
        self,
        name: &'static str,
        len: usize,
    ) -> Result<Self::SerializeTupleStruct, S::Error> {
        self.0.serialize_tuple_struct(name, len).map(unnamed)
    }

    fn serialize_tuple_variant(
        self,
        name: &'static str,
        index: u32,
        variant: &'static str,
        len: usize,
    ) -> Result<Self::SerializeTupleVariant, S::Error> {
        self.0.serialize_tuple_variant(name, index, variant, len).map(unnamed)
    }

    fn serialize_map(self, len: Option<usize>) -> Result<Self::SerializeMap, S::Error> {
        self.0.serialize_map(len).map(unnamed)
    }

    #[inline]
    fn serialize_struct(self, name: &'static str, len: usize) -> Result<Self::SerializeStruct, S::Error> {
        // JSON needs no exact length, only whether there are any members.
        self.0.serialize_struct(name, len).map(|inner| Content { inner, renamed: members_of(name) })
    }

    fn serialize_struct_variant(
        self,
        name: &'static str,
        index: u32,
        variant: &'static str,
        len: usize,
    ) -> Result<Self::SerializeStructVariant, S::Error> {
        self.0.serialize_struct_variant(name, index, variant, len).map(unnamed)
    }

    fn collect_str<T: std::fmt::Display + ?Sized>(self, value: &T) -> Result<S::Ok, S::Error> {
        self.0.collect_str(value)
    }

    fn is_human_readable(&self) -> bool {
        self.0.is_human_readable()
    }
}

macro_rules! pass_on_elements {
    ($($of:ident::$method:ident;)+) => {
        $(impl<C: ser::$of> ser::$of for Content<C> {
            type Ok = C::Ok;
            type Error = C::Error;

            fn $method<T: Serialize + ?Sized>(&mut self, value: &T) -> Result<(), C::Error> {
                self.inner.$method(&WithBothNames(value))
            }

            fn end(self) -> Result<C::Ok, C::Error> {
                self.inner.end()
            }
        })+
    };
}

pass_on_elements! {
    SerializeSeq::serialize_element;
    SerializeTuple::serialize_element;
    SerializeTupleStruct::serialize_field;
    SerializeTupleVariant::serialize_field;
}

impl<C: ser::SerializeMap> ser::SerializeMap for Content<C> {
    type Ok = C::Ok;
    type Error = C::Error;

    fn serialize_key<T: Serialize + ?Sized>(&mut self, key: &T) -> Result<(), C::Error> {
        self.inner.serialize_key(key)
    }

    fn serialize_value<T: Serialize + ?Sized>(&mut self, value: &T) -> Result<(), C::Error> {
        self.inner.serialize_value(&WithBothNames(value))
    }

    fn end(self) -> Result<C::Ok, C::Error> {
        self.inner.end()
    }
}

impl<C: ser::SerializeStruct> ser::SerializeStruct for Content<C> {
    type Ok = C::Ok;
    type Error = C::Error;

    fn serialize_field<T: Serialize + ?Sized>(
        &mut self,
        name: &'static str,
        value: &T,
    ) -> Result<(), C::Error> {
        if let Some(member) = self.renamed.iter().find(|member| member.old == name) {
            self.inner.serialize_field(member.new, &WithBothNames(value))?;
        }
        self.inner.serialize_field(name, &WithBothNames(value))
    }

    fn end(self) -> Result<C::Ok, C::Error> {
        self.inner.end()
    }
}

impl<C: ser::SerializeStructVariant> ser::SerializeStructVariant for Content<C> {
    type Ok = C::Ok;
    type Error = C::Error;

    fn serialize_field<T: Serialize + ?Sized>(
        &mut self,
        name: &'static str,
        value: &T,
    ) -> Result<(), C::Error> {
        self.inner.serialize_field(name, &WithBothNames(value))
    }

    fn end(self) -> Result<C::Ok, C::Error> {
        self.inner.end()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{json, value::RawValue};

    #[derive(Serialize)]
    struct Decision {
        because: &'static str,
        #[serde(skip_serializing_if = "Option::is_none")]
        scope: Option<&'static str>,
    }

    #[derive(Serialize)]
    struct Explanation {
        #[serde(skip_serializing_if = "Option::is_none")]
        without_token: Option<Decision>,
        other: Vec<(u8, Decision)>,
        raw: Box<RawValue>,
        free: serde_json::Value,
    }

    #[test]
    fn renamed_members_have_both_names_at_every_depth() {
        let decision = |because| Decision { because, scope: None };
        let free = json!({"because": 1, "live": null});
        let mut value = Explanation {
            without_token: Some(decision("grant")),
            other: vec![(7, decision("not_set"))],
            raw: RawValue::from_string("{\"because\":1.50}".to_owned()).unwrap(),
            free: free.clone(),
        };
        let both = |because: &str| json!({"because": because, "reason_code": because});
        let text = serde_json::to_string(&WithBothNames(&value)).unwrap();
        assert!(text.contains("{\"because\":1.50}"), "{text}");
        let expected = json!({"without_token": both("grant"), "decision_without_token": both("grant"),
                              "other": [[7, both("not_set")]], "raw": {"because": 1.5}, "free": free});
        assert_eq!(serde_json::from_str::<serde_json::Value>(&text).unwrap(), expected);
        value.without_token = None;
        let text = serde_json::to_string(&WithBothNames(&value)).unwrap();
        assert!(!text.contains("without_token"), "{text}");
    }
}
