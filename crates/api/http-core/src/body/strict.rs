//! Strict JSON: a duplicate key at any level, an array in place of an object, and a number that would lose a digit are
//! refused. Every error has the path of its member.

use super::{json::check_syntax, member_error::MemberError, reader::Reader};
use crate::problem::Problem;
use serde::de::DeserializeOwned;
use serde_json::Value;

/// How much memory a parsed body may take for each of its bytes. With the body itself, that stays below 16.
const MEMORY_PER_BYTE: usize = 13;
/// SCIM keeps each member of a group in a map of its own, and its largest valid messages need this much.
pub(super) const SCIM_MEMORY_PER_BYTE: usize = 20;
/// A shorter body may take as much memory as a body of this size, because a valid list of short items needs that.
const COUNTED_BYTES_MIN: usize = 512 * 1024;

/// Parses a body.
///
/// # Errors
/// 400, if it is no JSON, nests too deep or has a duplicate key; 422 with the field, if it does not fit `T`, or has so
/// many items that they would take too much memory.
pub fn parse<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, Problem> {
    parse_large(bytes, usize::MAX)
}

/// Parses a body beyond the usual size, with at most this many JSON values.
///
/// # Errors
/// As [`parse`], and 400 for more values.
pub fn parse_large<T: DeserializeOwned>(bytes: &[u8], values_max: usize) -> Result<T, Problem> {
    parse_within(bytes, values_max, MEMORY_PER_BYTE)
}

pub(super) fn parse_within<T: DeserializeOwned>(
    bytes: &[u8],
    values_max: usize,
    memory_per_byte: usize,
) -> Result<T, Problem> {
    check_syntax(bytes, values_max)?;
    let mut reader = Reader::new(bytes, bytes.len().max(COUNTED_BYTES_MIN).saturating_mul(memory_per_byte));
    T::deserialize(&mut reader).map_err(MemberError::into_problem)
}

/// Converts a part of a body that was already parsed as JSON.
///
/// # Errors
/// 422 with the field, if it does not fit `T`.
pub fn from_json_value<T: DeserializeOwned>(value: &Value) -> Result<T, Problem> {
    let text = value.to_string();
    T::deserialize(&mut Reader::new(text.as_bytes(), usize::MAX)).map_err(MemberError::into_problem)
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
                parse::<serde::de::IgnoredAny>(body.as_bytes()).unwrap();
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
    fn body_is_read_as_serde_json_reads_it() {
        let body = r#" { "a" : [ null , true,false,-1,1.5e3,18446744073709551615 , "]\",:\u00e9" ,[ ],{ },[[{"":{}}]] ] ,"null":null}
"#;
        assert_eq!(parse::<Value>(body.as_bytes()).unwrap(), serde_json::from_str::<Value>(body).unwrap());
    }

    #[test]
    fn list_is_refused_once_its_items_take_too_much_memory() {
        let body =
            |count| format!(r#"{{"name":"a","below":[{}{{"name":""}}]}}"#, r#"{"name":""},"#.repeat(count));
        assert!(parse::<Sample>(body(10_000).as_bytes()).is_ok());
        assert_eq!(error_of(&body(80_000)), (422, "limit_exceeded".to_owned(), Some("below".to_owned())));
        let short_names = format!("[{}\"\"]", "\"12\",".repeat(50_000));
        assert_eq!(parse::<Vec<String>>(short_names.as_bytes()).unwrap().len(), 50_001);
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
