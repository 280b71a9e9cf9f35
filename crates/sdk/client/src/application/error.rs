//! Why a call of an application failed.

use reqwest::StatusCode;
use serde::Deserialize;
use std::{fmt, time::Duration};

/// What an application does about an error.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ErrorKind {
    /// The user or the application may not do it: a no of `require`, 403, or a demand for a fresh proof.
    Denied,
    /// Something that the call names does not exist, or is hidden: 404.
    NotFound,
    /// The present state does not allow it: 409 or 412.
    Conflict,
    /// The application's token is wrong or has ended: 401.
    Unauthenticated,
    /// The call is wrong: any other 4xx but 408 and 429, or the code `invalid_argument`.
    Invalid,
    /// There is no answer, and a change may have been made: 408, 429, 5xx, or one of the codes `unreachable`,
    /// `bad_response` and `stale_answer`.
    Unavailable,
}

impl ErrorKind {
    fn of(status: StatusCode, code: &str) -> Self {
        match status.as_u16() {
            401 if code == crate::error::FRESH_PROOF_NEEDED => Self::Denied,
            401 => Self::Unauthenticated,
            403 => Self::Denied,
            404 => Self::NotFound,
            409 | 412 => Self::Conflict,
            408 | 429 => Self::Unavailable,
            400..500 => Self::Invalid,
            _ => Self::Unavailable,
        }
    }
}

/// The members of a problem document that an application needs.
#[derive(Debug, Clone, Default, Deserialize)]
struct Problem {
    code: String,
    detail: Option<String>,
    field: Option<String>,
    resource: Option<String>,
    #[serde(default)]
    missing: Vec<String>,
}

/// Why a call failed. Decide by its kind or its code, and never by its text.
#[derive(Debug, Clone)]
pub struct Error {
    kind: ErrorKind,
    status: Option<StatusCode>,
    retry_after: Option<Duration>,
    problem: Box<Problem>,
}

impl Error {
    /// Returns what kind of error it is.
    pub const fn kind(&self) -> ErrorKind {
        self.kind
    }

    /// Returns the stable code, such as `outlives_holder`.
    pub fn code(&self) -> &str {
        &self.problem.code
    }

    /// Returns the HTTP status, if the error is a response.
    pub const fn status(&self) -> Option<StatusCode> {
        self.status
    }

    /// Returns what went wrong, as text for people. It may change.
    pub fn detail(&self) -> Option<&str> {
        self.problem.detail.as_deref()
    }

    /// Returns the member that the error is about, such as `changes[3].object.parent`.
    pub fn field(&self) -> Option<&str> {
        self.problem.field.as_deref()
    }

    /// Returns the kind of resource that was not found, such as `object` or `user`.
    pub fn resource(&self) -> Option<&str> {
        self.problem.resource.as_deref()
    }

    /// Returns the permissions that the user lacks: at most 20.
    pub fn missing(&self) -> &[String] {
        &self.problem.missing
    }

    /// Returns the pause that the server asked for.
    pub const fn retry_after(&self) -> Option<Duration> {
        self.retry_after
    }

    fn own(kind: ErrorKind, code: &str, detail: String) -> Self {
        let problem = Problem { code: code.to_owned(), detail: Some(detail), ..Problem::default() };
        Self { kind, status: None, retry_after: None, problem: Box::new(problem) }
    }

    pub(super) fn invalid_argument(detail: impl fmt::Display) -> Self {
        Self::own(ErrorKind::Invalid, "invalid_argument", detail.to_string())
    }

    pub(super) fn invalid_value(member: &str, detail: impl fmt::Display) -> Self {
        let mut error = Self::own(ErrorKind::Invalid, "invalid_value", detail.to_string());
        error.problem.field = Some(member.to_owned());
        error
    }

    pub(super) fn unreachable(detail: impl fmt::Display) -> Self {
        Self::own(ErrorKind::Unavailable, "unreachable", detail.to_string())
    }

    pub(super) fn bad_response(detail: impl fmt::Display) -> Self {
        Self::own(ErrorKind::Unavailable, "bad_response", format!("the response is not Charter's: {detail}"))
    }

    pub(super) fn response_to_another_request(status: StatusCode, retry_after: Option<Duration>) -> Self {
        let detail = format!(
            "the response has the status {}, but not the request's Charter-Echo: \
             a proxy has responded in Charter's place, or does not pass that header unchanged",
            status.as_u16()
        );
        let error = Self::own(ErrorKind::Unavailable, "bad_response", detail);
        if status.is_success() { error } else { Self { status: Some(status), retry_after, ..error } }
    }

    pub(super) fn stale_answer() -> Self {
        let detail = "the server is without its database, and may not know the latest revocations";
        Self::own(ErrorKind::Unavailable, "stale_answer", detail.to_owned())
    }

    pub(super) fn denied(permission: &str) -> Self {
        let mut error = Self::own(ErrorKind::Denied, "denied", format!("the user lacks `{permission}`"));
        error.problem.missing.push(permission.to_owned());
        error
    }

    /// Reads a response that is no success. Without a problem document it is a proxy's, whose 403 or 404 says nothing
    /// about access.
    pub(super) fn of_response(status: StatusCode, body: &[u8], retry_after: Option<Duration>) -> Self {
        let is_error = status.is_client_error() || status.is_server_error();
        match serde_json::from_slice::<Problem>(body)
            .ok()
            .filter(|problem| is_error && !problem.code.is_empty())
        {
            Some(problem) => Self {
                kind: ErrorKind::of(status, &problem.code),
                status: Some(status),
                retry_after,
                problem: Box::new(problem),
            },
            None => Self { status: Some(status), retry_after, ..Self::bad_response(status) },
        }
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let detail = self.detail().unwrap_or("Charter refused the request");
        match self.field().filter(|field| !detail.contains(field)) {
            Some(field) => write!(f, "{field}: {detail} ({})", self.code()),
            None => write!(f, "{detail} ({})", self.code()),
        }
    }
}

impl std::error::Error for Error {}
