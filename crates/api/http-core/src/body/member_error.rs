//! The error of a body that does not fit its type, with the path of the member.

use super::json::escaped;
use crate::{
    codes::{self, ErrorCode},
    problem::Problem,
};
use charter_commands::Code;
use serde::de;
use std::fmt;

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

    pub(super) fn too_many_items() -> Self {
        let message = "the body has too many items: send them in several requests".to_owned();
        Self::new(Code::LimitExceeded.into(), message, None)
    }

    pub(super) fn below_key(mut self, key: &str) -> Self {
        self.0.path = format!(".{key}{}", self.0.path);
        self
    }

    pub(super) fn below_index(mut self, index: usize) -> Self {
        self.0.path = format!("[{index}]{}", self.0.path);
        self
    }

    pub(super) fn into_problem(self) -> Problem {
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

    fn invalid_length(_: usize, expected: &dyn de::Expected) -> Self {
        Self::new(Code::LimitExceeded.into(), format!("must have {expected}"), None)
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
