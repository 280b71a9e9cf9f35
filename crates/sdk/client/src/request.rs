//! A request before it is sent, and the encoding of its path.

use crate::error::Error;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use reqwest::{
    Method,
    header::{CONTENT_TYPE, HeaderName, IF_MATCH},
};
use serde::Serialize;
use std::{fmt, time::Duration};

/// A request to a route below `/api/v1`, for [`Client::send`](crate::Client::send).
#[derive(Clone)]
#[must_use]
pub struct Request {
    pub(crate) method: Method,
    /// The path, with its query.
    pub(crate) path: String,
    pub(crate) headers: Vec<(HeaderName, String)>,
    pub(crate) body: Option<Vec<u8>>,
    pub(crate) timeout: Option<Duration>,
    pub(crate) is_change: bool,
    /// Whether the route is unknown. A `POST` may then be a question, whose answer must not be stale.
    pub(crate) may_be_question: bool,
    /// Only a request of the feed has this: how long the server may wait for a change, in addition to the timeout.
    pub(crate) feed_wait: Option<Duration>,
}

impl Request {
    /// Begins a request. [`route`] builds a path from names.
    pub fn new(method: Method, path: &str) -> Self {
        let is_change = method != Method::GET;
        Self {
            method,
            path: path.to_owned(),
            headers: Vec::new(),
            body: None,
            timeout: None,
            is_change,
            may_be_question: false,
            feed_wait: None,
        }
    }

    /// Begins a `POST` request that changes nothing, such as a check. It gets no idempotency key.
    pub fn question(path: &str) -> Self {
        Self { is_change: false, ..Self::new(Method::POST, path) }
    }

    /// Adds query parameters, and encodes their values.
    pub fn query(mut self, parameters: &[(&str, String)]) -> Self {
        for (name, value) in parameters {
            let separator = if self.path.contains('?') { '&' } else { '?' };
            self.path.push_str(&format!("{separator}{name}={}", encode(value)));
        }
        self
    }

    /// Adds a header.
    pub fn header(mut self, name: HeaderName, value: impl Into<String>) -> Self {
        self.headers.push((name, value.into()));
        self
    }

    /// Has the server refuse the change unless the resource still has this [`etag`](crate::Metadata::etag).
    pub fn if_match(self, etag: &str) -> Self {
        self.header(IF_MATCH, etag)
    }

    /// Sets a body that is sent as it is.
    pub fn body(self, body: impl Into<Vec<u8>>) -> Self {
        Self { body: Some(body.into()), ..self }
    }

    /// Sets a JSON body.
    ///
    /// # Errors
    /// [`Error::InvalidBody`].
    pub fn json(self, body: &impl Serialize) -> Result<Self, Error> {
        let json = serde_json::to_vec(body).map_err(Error::InvalidBody)?;
        Ok(self.header(CONTENT_TYPE, "application/json").body(json))
    }

    /// Replaces the client's time limit for this request.
    pub fn timeout(self, timeout: Duration) -> Self {
        Self { timeout: Some(timeout), ..self }
    }
}

impl fmt::Debug for Request {
    /// A body may hold a password.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Request")
            .field("method", &self.method)
            .field("path", &self.path)
            .finish_non_exhaustive()
    }
}

/// Builds a path. Every segment is percent-encoded, so that it can't change the path.
///
/// # Errors
/// [`Error::InvalidName`] for an empty segment, `.` and `..`, which no encoding protects.
pub fn route(segments: &[&str]) -> Result<String, Error> {
    let mut path = String::new();
    for segment in segments {
        if matches!(*segment, "" | "." | "..") {
            return Err(Error::InvalidName((*segment).to_owned()));
        }
        path.push('/');
        path.push_str(&encode(segment));
    }
    Ok(path)
}

/// Percent-encodes everything but the unreserved characters of RFC 3986.
fn encode(text: &str) -> String {
    const RESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'~').remove(b'.');
    utf8_percent_encode(text, RESERVED).to_string()
}
