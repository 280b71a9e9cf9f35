//! Strict JSON: a duplicate key at any level, an array in place of an object, and a number that would lose a digit are
//! refused. Every error has the path of its member.

use super::json::{Json, Members, escaped, parse_limited, parse_unique};
use crate::{
    codes::{self, ErrorCode},
    problem::Problem,
};
use serde::{
    Deserializer,
    de::{self, DeserializeOwned, DeserializeSeed, MapAccess, SeqAccess, Visitor, value::StrDeserializer},
    forward_to_deserialize_any,
};
use serde_json::Value;
use std::{borrow::Cow, fmt, iter::Enumerate, vec};

/// Parses a body.
///
/// # Errors
/// 400, if it is no JSON, nests too deep or has a duplicate key; 422 with the field, if it does not fit `T`.
pub fn parse<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, Problem> {
    T::deserialize(parse_unique(bytes)?).map_err(MemberError::into_problem)
}

/// Parses a body beyond the usual size, with at most this many JSON values.
///
/// # Errors
/// As [`parse`], and 400 for more values.
pub fn parse_large<T: DeserializeOwned>(bytes: &[u8], values_max: usize) -> Result<T, Problem> {
    T::deserialize(parse_limited(bytes, values_max)?).map_err(MemberError::into_problem)
}

/// Converts a part of a body that was already parsed as JSON.
///
/// # Errors
/// 422 with the field, if it does not fit `T`.
pub fn from_json_value<T: DeserializeOwned>(value: Value) -> Result<T, Problem> {
    T::deserialize(Json::from(value)).map_err(MemberError::into_problem)
}

fn join(path: &str, member: Option<&str>) -> String {
    match member {
        None => path.to_owned(),
        Some(member) if path == member || path.ends_with(&format!(".{member}")) => path.to_owned(),
        Some(member) if path.is_empty() => member.to_owned(),
        Some(member) => format!("{path}.{member}"),
    }
}

/// An error at one member of a body. It is boxed because every value of a body passes through results with it.
#[derive(Debug)]
pub(super) struct MemberError(Box<MemberErrorData>);

#[derive(Debug)]
struct MemberErrorData {
    code: ErrorCode,
    message: String,
    member: Option<String>,
    /// The steps to the value, each `.key` or `[index]`. They are added while the error is passed up.
    path: String,
}

impl fmt::Display for MemberError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0.message)
    }
}

impl std::error::Error for MemberError {}

impl MemberError {
    fn new(code: ErrorCode, message: String, member: Option<&str>) -> Self {
        let member = member.map(str::to_owned);
        Self(Box::new(MemberErrorData { code, message, member, path: String::new() }))
    }

    fn below_key(mut self, key: &str) -> Self {
        self.0.path = format!(".{key}{}", self.0.path);
        self
    }

    fn below_index(mut self, index: usize) -> Self {
        self.0.path = format!("[{index}]{}", self.0.path);
        self
    }

    fn into_problem(self) -> Problem {
        let MemberErrorData { code, message, member, path } = *self.0;
        let at = join(path.strip_prefix('.').unwrap_or(&path), member.as_deref());
        Problem::invalid_member(code, &escaped(&at), message)
    }
}

impl de::Error for MemberError {
    fn custom<T: fmt::Display>(message: T) -> Self {
        Self::new(codes::INVALID_VALUE, message.to_string(), None)
    }

    fn invalid_type(found: de::Unexpected<'_>, expected: &dyn de::Expected) -> Self {
        let found = match found {
            de::Unexpected::Str(_) => "text".to_owned(),
            de::Unexpected::Unit => "null".to_owned(),
            other => other.to_string(),
        };
        Self::new(codes::INVALID_TYPE, format!("must be {expected}, not {found}"), None)
    }

    fn unknown_variant(_: &str, expected: &'static [&'static str]) -> Self {
        let message = format!("must be one of `{}`", expected.join("`, `"));
        Self::new(codes::INVALID_VALUE, message, None)
    }

    fn unknown_field(field: &str, expected: &'static [&'static str]) -> Self {
        let message = if expected.is_empty() {
            "unknown member: there are none here".to_owned()
        } else {
            format!("unknown member: there are `{}`", expected.join("`, `"))
        };
        Self::new(codes::UNKNOWN_MEMBER, message, Some(field))
    }

    fn missing_field(field: &'static str) -> Self {
        Self::new(codes::MISSING_MEMBER, "this member is required".to_owned(), Some(field))
    }
}

/// Hands out the items of an array.
struct ItemReader<'a>(Enumerate<vec::IntoIter<Json<'a>>>);

impl<'de> SeqAccess<'de> for ItemReader<'de> {
    type Error = MemberError;

    fn next_element_seed<T: DeserializeSeed<'de>>(
        &mut self,
        seed: T,
    ) -> Result<Option<T::Value>, MemberError> {
        let Some((index, item)) = self.0.next() else { return Ok(None) };
        seed.deserialize(item).map(Some).map_err(|error| error.below_index(index))
    }

    fn size_hint(&self) -> Option<usize> {
        Some(self.0.len())
    }
}

/// Hands out the members of an object.
struct MemberReader<'a> {
    rest: vec::IntoIter<(Cow<'a, str>, Json<'a>)>,
    /// The member whose key was read, and whose value was not.
    current: Option<(Cow<'a, str>, Json<'a>)>,
}

impl<'a> MemberReader<'a> {
    fn new(members: Members<'a>) -> Self {
        Self { rest: members.into_iter(), current: None }
    }
}

impl<'de> MapAccess<'de> for MemberReader<'de> {
    type Error = MemberError;

    fn next_key_seed<K: DeserializeSeed<'de>>(&mut self, seed: K) -> Result<Option<K::Value>, MemberError> {
        self.current = self.rest.next();
        let Some((key, _)) = &self.current else { return Ok(None) };
        seed.deserialize(StrDeserializer::<MemberError>::new(key))
            .map(Some)
            .map_err(|error| error.below_key(key))
    }

    fn next_value_seed<V: DeserializeSeed<'de>>(&mut self, seed: V) -> Result<V::Value, MemberError> {
        let Some((key, value)) = self.current.take() else {
            return Err(de::Error::custom("a value has no key"));
        };
        seed.deserialize(value).map_err(|error| error.below_key(&key))
    }
}

/// Derived code alone would also accept an array in place of an object.
impl<'de> Deserializer<'de> for Json<'de> {
    type Error = MemberError;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, MemberError> {
        #[cfg(test)]
        super::json::count_visit();
        match self {
            Json::Null => visitor.visit_unit(),
            Json::Bool(value) => visitor.visit_bool(value),
            Json::Number(number) => match (number.as_u64(), number.as_i64(), number.as_f64()) {
                (Some(number), _, _) => visitor.visit_u64(number),
                (_, Some(number), _) => visitor.visit_i64(number),
                (_, _, Some(number)) => visitor.visit_f64(number),
                (None, None, None) => Err(de::Error::custom("the number is out of range")),
            },
            Json::Text(Cow::Borrowed(text)) => visitor.visit_borrowed_str(text),
            Json::Text(Cow::Owned(text)) => visitor.visit_string(text),
            Json::Array(items) => visitor.visit_seq(ItemReader(items.into_iter().enumerate())),
            Json::Object(members) => visitor.visit_map(MemberReader::new(members)),
        }
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, MemberError> {
        if matches!(self, Json::Null) { visitor.visit_none() } else { visitor.visit_some(self) }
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
        match self {
            Json::Array(_) => Err(de::Error::invalid_type(de::Unexpected::Seq, &"an object")),
            Json::Object(_) => self.deserialize_any(visitor),
            other => Err(de::Error::invalid_type(unexpected(&other), &"an object")),
        }
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        _: &'static str,
        _: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, MemberError> {
        match &self {
            Json::Text(text) => visitor.visit_enum(StrDeserializer::new(text)),
            other => Err(de::Error::invalid_type(unexpected(other), &"text")),
        }
    }

    forward_to_deserialize_any! {
        bool i8 i16 i32 i64 i128 u8 u16 u32 u64 u128 f32 f64 char str string bytes byte_buf
        unit unit_struct seq tuple tuple_struct map identifier ignored_any
    }
}

fn unexpected<'a>(value: &'a Json<'_>) -> de::Unexpected<'a> {
    match value {
        Json::Null => de::Unexpected::Unit,
        Json::Bool(value) => de::Unexpected::Bool(*value),
        Json::Number(_) => de::Unexpected::Other("number"),
        Json::Text(text) => de::Unexpected::Str(text),
        Json::Array(_) => de::Unexpected::Seq,
        Json::Object(_) => de::Unexpected::Map,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::body::json::{DEPTH_LEVELS_MAX, VISITS};
    use charter_events::PermissionKey;
    use std::collections::BTreeMap;

    #[derive(Debug, PartialEq, serde::Deserialize)]
    #[serde(deny_unknown_fields)]
    struct Sample {
        name: String,
        #[serde(default)]
        count: Option<u16>,
        #[serde(default)]
        below: Vec<Sample>,
        #[serde(default)]
        keys: BTreeMap<String, PermissionKey>,
    }

    fn error_of(body: &str) -> (u16, String, Option<String>) {
        let problem = parse::<Sample>(body.as_bytes()).unwrap_err();
        (problem.status().as_u16(), problem.code().to_owned(), problem.field().map(str::to_owned))
    }

    #[test]
    fn valid_body_is_parsed_exactly() {
        let sample: Sample =
            parse(br#"{"name":"a\u00e9","count":65535,"below":[{"name":"b"}],"keys":{"x":"a.b.c"}}"#)
                .unwrap();
        assert_eq!((sample.name.as_str(), sample.count, sample.below.len()), ("a\u{e9}", Some(65535), 1));
    }

    #[test]
    fn malformed_body_is_400() {
        let deep = format!("{}{}", "[".repeat(100_000), "]".repeat(100_000));
        let bom = "\u{feff}{\"name\":\"a\"}";
        for body in [
            "",
            "{",
            "nul",
            "{\"name\":\"a\"}x",
            "{\"name\":\"\\ud800\"}",
            "{\"name\":NaN}",
            "{'name':1}",
            bom,
            &deep,
        ] {
            let (status, code, _) = error_of(body);
            assert_eq!((status, code.as_str()), (400, "malformed"), "{}", &body[..body.len().min(40)]);
        }
        for body in [
            r#"{"name":"a","name":"b"}"#,
            r#"{"name":"a","below":[{"name":"a","name":"a"}]}"#,
            r#"{"name":"a","keys":{"x":"a.b.c","x":"a.b.d"}}"#,
            r#"{"name":"a","\u006eame":"b"}"#,
        ] {
            assert_eq!(error_of(body).1, "duplicate_member", "{body}");
        }
    }

    #[test]
    fn duplicate_key_is_found_at_every_place_of_a_large_object() {
        let members: Vec<String> = (0..40).map(|number| format!("\"k{number}\":0")).collect();
        for size in 1..=members.len() {
            let unique = members[..size].join(",");
            assert!(parse::<Value>(format!("{{{unique}}}").as_bytes()).is_ok(), "{size}");
            for repeated in &members[..size] {
                let problem = parse::<Value>(format!("{{{unique},{repeated}}}").as_bytes()).unwrap_err();
                assert_eq!(problem.code(), "duplicate_member", "{repeated} after {size}");
            }
        }
    }

    #[test]
    fn mismatched_body_is_422_with_its_member() {
        for (body, code, field) in [
            ("[]", "invalid_type", ""),
            (r#"["a",1]"#, "invalid_type", ""),
            ("\"a\"", "invalid_type", ""),
            ("{}", "missing_member", "name"),
            (r#"{"name":1}"#, "invalid_type", "name"),
            (r#"{"name":"a","nome":1}"#, "unknown_member", "nome"),
            (r#"{"name":"a","below":[["b"]]}"#, "invalid_type", "below[0]"),
            (r#"{"name":"a","below":[{}]}"#, "missing_member", "below[0].name"),
            (r#"{"name":"a","below":[{"name":"b"},{"nome":1}]}"#, "unknown_member", "below[1].nome"),
            (r#"{"name":"a","keys":{"x":"A.b.c"}}"#, "invalid_value", "keys.x"),
            (r#"{"name":"a","count":"1"}"#, "invalid_type", "count"),
            (r#"{"name":"a","count":1.0}"#, "invalid_type", "count"),
            (r#"{"name":"a","count":1e2}"#, "invalid_type", "count"),
            (r#"{"name":"a","count":-0}"#, "invalid_type", "count"),
            (r#"{"name":"a","count":65536}"#, "invalid_value", "count"),
            (r#"{"name":"a","count":18446744073709551616}"#, "invalid_type", "count"),
        ] {
            let (status, found, at) = error_of(body);
            assert_eq!(
                (status, found.as_str(), at.as_deref().unwrap_or_default()),
                (422, code, field),
                "{body}"
            );
        }
    }

    /// Returns bodies of one shape, each twice as large as the one before, up to the largest that is accepted.
    fn doubling_bodies(of: impl Fn(usize) -> String) -> Vec<String> {
        let sizes = std::iter::successors(Some(1_usize), |size| Some(size * 2));
        sizes.map(of).take_while(|body| body.len() <= crate::body::BODY_BYTES_MAX).collect()
    }

    #[test]
    fn parsing_visits_each_value_once_per_pass() {
        let list = |item: &'static str| move |size: usize| format!("[{}]", vec![item; size].join(","));
        let members = |size: usize| {
            let all: Vec<String> = (0..size).map(|number| format!("\"{number:x}\":0")).collect();
            format!("{{{}}}", all.join(","))
        };
        // The name of a shape, its body of a given size, and the number of values in that body.
        type Shape = (&'static str, Box<dyn Fn(usize) -> String>, fn(usize) -> usize);
        let shapes: [Shape; 6] = [
            ("numbers", Box::new(list("1")), |size| size + 1),
            ("objects", Box::new(list("{\"a\":{\"b\":1}}")), |size| 3 * size + 1),
            ("members", Box::new(members), |size| size + 1),
            ("escapes", Box::new(|size| format!("\"{}\"", "\\u0041".repeat(size))), |_| 1),
            ("one name", Box::new(|size| format!("{{\"{}\":0}}", "a".repeat(size))), |_| 2),
            ("one number", Box::new(|size| format!("0.{}", "1".repeat(size))), |_| 1),
        ];
        for (name, of, values) in shapes {
            for (power, body) in doubling_bodies(of).into_iter().enumerate() {
                VISITS.set(0);
                parse::<Value>(body.as_bytes()).unwrap();
                assert_eq!(VISITS.get(), 2 * values(1 << power), "{name}: {} bytes", body.len());
            }
        }
        let duplicate = move |size: usize| members(size).replace('}', ",\"0\":1}");
        let unclosed = move |size: usize| list("1")(size).replace(']', "");
        for body in doubling_bodies(duplicate).into_iter().chain(doubling_bodies(unclosed)) {
            VISITS.set(0);
            assert!(parse::<Value>(body.as_bytes()).is_err());
            assert!(VISITS.get() <= body.len(), "a refused body is not visited again");
        }
    }

    #[test]
    fn large_body_is_refused_at_its_first_value_too_many() {
        assert!(parse_large::<Value>(b"[[0],{\"a\":0}]", 5).is_ok());
        VISITS.set(0);
        assert!(parse_large::<Value>(format!("[{}0]", "0,".repeat(1_000)).as_bytes(), 5).is_err());
        assert_eq!(VISITS.get(), 6);
    }

    #[test]
    fn too_deep_body_is_refused() {
        for (open, close) in [("[", "]"), ("{\"a\":", "}")] {
            for body in doubling_bodies(|size| format!("{}0{}", open.repeat(size), close.repeat(size))) {
                let levels = body.matches(open).count();
                assert_eq!(parse::<Value>(body.as_bytes()).is_ok(), levels <= DEPTH_LEVELS_MAX, "{levels}");
            }
        }
    }
}
