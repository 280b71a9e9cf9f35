//! What a successful request returns.

use reqwest::header::{ETAG, HeaderMap};

/// A longer response body is an error.
pub const RESPONSE_MEBIBYTES_MAX: usize = 64;

/// A successful response.
#[derive(Debug, Clone)]
pub struct Response<T> {
    /// A response without a body is read as the JSON value `null`.
    pub body: T,
    /// What its headers say.
    pub metadata: Metadata,
}

/// The headers that the API adds to a response.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Metadata {
    /// The version that the response is of. For a change, this is the offset of its last event.
    pub policy_version: Option<u64>,
    /// The version of the resource, for [`Request::if_match`](crate::Request::if_match).
    pub etag: Option<String>,
    /// For how long the server has been without its database. It may not know the latest revocations.
    pub stale_seconds: Option<u64>,
    /// The applications whose stale data the response may rest on, separated by commas.
    pub stale_applications: Option<String>,
    /// The time that a historical response was evaluated for.
    pub as_of_time: Option<String>,
    /// The number of tokens and passwords that a change ended.
    pub credentials_ended: Option<u64>,
}

impl Metadata {
    pub(crate) fn of(headers: &HeaderMap) -> Self {
        let text = |name: &str| headers.get(name).and_then(|value| value.to_str().ok());
        let number = |name: &str| text(name).and_then(|text| text.parse::<u64>().ok());
        let is_stale = headers.contains_key("policy-stale");
        Self {
            policy_version: number("policy-version"),
            etag: text(ETAG.as_str()).map(str::to_owned),
            // An age that can't be read must not make the response look current.
            stale_seconds: is_stale.then(|| number("policy-stale").unwrap_or(u64::MAX)),
            stale_applications: text("sync-stale").map(str::to_owned),
            as_of_time: text("as-of-time").map(str::to_owned),
            credentials_ended: number("credentials-ended"),
        }
    }
}

/// The rows of a list, possibly cut off at a limit.
#[derive(Debug, Clone)]
pub struct Rows<T> {
    /// The rows, in the server's order.
    pub rows: Vec<T>,
    /// Whether the list has more rows.
    pub has_more: bool,
}
