//! Why a client can't be created, and why a request failed.

use crate::response::RESPONSE_MEBIBYTES_MAX;
use reqwest::StatusCode;
use serde_json::Value;
use std::fmt;

/// The code of a refusal by RFC 9470.
pub(crate) const FRESH_PROOF_NEEDED: &str = "insufficient_user_authentication";

/// Why a client can't be created.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum BuildError {
    /// The address begins with neither `http://` nor `https://`.
    #[error("`{0}` is not the URL of a server")]
    InvalidUrl(String),
    /// The token is empty, or has a character that no token has.
    #[error("the token is empty, or has a space, a line break or a character outside ASCII")]
    InvalidToken,
    /// The text of the authorities has no certificate.
    #[error("the authorities contain no PEM certificate")]
    NoAuthority,
    /// TLS can't be set up, for instance because a certificate is damaged.
    #[error(transparent)]
    Tls(#[from] reqwest::Error),
}

/// Why a request failed.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// The server has responded with a status other than 2xx.
    #[error("{0}")]
    Refused(Refusal),
    /// No complete response arrived in time. A change may have been made all the same.
    #[error("can't reach {server}: {cause}")]
    Unreachable {
        /// The URL of the server.
        server: String,
        /// The innermost cause. The outer ones only repeat the address.
        cause: String,
    },
    /// The server may not know the latest revocations, and the client does not allow that.
    #[error("{server} has been without its database for {seconds} seconds")]
    Stale {
        /// The URL of the server.
        server: String,
        /// The value of `Policy-Stale`.
        seconds: u64,
    },
    /// The body of the response exceeds the limit.
    #[error("the response of {server} is larger than {RESPONSE_MEBIBYTES_MAX} MiB, and was not read")]
    TooLarge {
        /// The URL of the server.
        server: String,
    },
    /// The body of the response is not JSON.
    #[error("{server} does not respond like a Charter server")]
    NotJson {
        /// The URL of the server.
        server: String,
    },
    /// The body of the response is JSON of another type than the one that was asked for.
    #[error("can't understand the server's response: {0}")]
    UnexpectedJson(serde_json::Error),
    /// The body of the request can't be written as JSON. Nothing was sent.
    #[error("can't write JSON: {0}")]
    InvalidBody(serde_json::Error),
    /// This name would change the path of the request. Nothing was sent.
    #[error("`{0}` can't be used as a name here")]
    InvalidName(String),
    /// Several objects in a folder have the same display name.
    #[error("several objects are called `{name}`")]
    AmbiguousName {
        /// The name as it was given.
        name: String,
        /// A reference to each of the objects.
        references: Vec<String>,
    },
}

impl Error {
    /// Returns the HTTP status, if the server refused the request.
    pub const fn status(&self) -> Option<StatusCode> {
        match self {
            Self::Refused(refusal) => Some(refusal.status),
            _ => None,
        }
    }

    /// Returns the stable code of a refusal, such as `not_found`. A proxy's refusal has none.
    pub fn code(&self) -> Option<&str> {
        match self {
            Self::Refused(refusal) => refusal.code(),
            _ => None,
        }
    }

    /// Whether the server demands a fresh proof of who the caller is. See [`Refusal::needs_fresh_proof`].
    pub fn needs_fresh_proof(&self) -> bool {
        matches!(self, Self::Refused(refusal) if refusal.needs_fresh_proof())
    }
}

/// A response with a status other than 2xx. It is displayed as one line that ends with its code.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Refusal {
    /// The HTTP status.
    pub status: StatusCode,
    /// The body, or null if that is not JSON. Charter sends a [`ProblemBody`](charter_api_types::ProblemBody), but a
    /// proxy or a module may send anything.
    pub problem: Value,
}

impl Refusal {
    /// Returns the stable code, on which programs can rely.
    pub fn code(&self) -> Option<&str> {
        self.text("code")
    }

    /// Whether the server demands a fresh proof of who the caller is. The status is 401, but the session or token has
    /// not ended.
    pub fn needs_fresh_proof(&self) -> bool {
        self.status == StatusCode::UNAUTHORIZED && self.code() == Some(FRESH_PROOF_NEEDED)
    }

    /// Returns what went wrong, as text for people. It may change.
    pub fn detail(&self) -> Option<&str> {
        self.text("detail")
    }

    /// Returns the kind of resource that was not found, such as `object` or `user`.
    pub fn resource(&self) -> Option<&str> {
        self.text("resource")
    }

    /// The member of the request that the refusal is about, such as `changes[3].object.parent`.
    pub fn field(&self) -> Option<&str> {
        self.text("field")
    }

    fn text(&self, member: &str) -> Option<&str> {
        self.problem.get(member).and_then(Value::as_str)
    }

    /// Returns the detail. A text about an invalid value may leave out which one it is, so this adds that.
    fn detail_with_field(&self) -> String {
        let detail = match self.detail().or_else(|| self.text("title")) {
            Some(detail) => detail.trim_end_matches('.').to_owned(),
            None => format!("the server responded with {}", self.status),
        };
        let is_invalid = matches!(self.status, StatusCode::BAD_REQUEST | StatusCode::UNPROCESSABLE_ENTITY);
        let names = |field: &str| detail.starts_with('`') || detail.contains(field);
        match self.text("field") {
            Some(field) if is_invalid && (detail.starts_with("must ") || !names(field)) => {
                format!("{field}: {detail}")
            }
            _ => detail,
        }
    }
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let detail = self.detail_with_field();
        f.write_str(&detail)?;
        let missing = self.problem.get("missing").and_then(Value::as_array).into_iter().flatten();
        let unnamed: Vec<&str> =
            missing.filter_map(Value::as_str).filter(|key| !detail.contains(key)).collect();
        if !unnamed.is_empty() {
            let more = if self.problem.get("more") == Some(&Value::Bool(true)) { " and more" } else { "" };
            write!(f, "; missing: {}{more}", unnamed.join(", "))?;
        }
        match self.code() {
            Some(code) => write!(f, " ({code})"),
            None => Ok(()),
        }
    }
}
