//! The configuration of the API.

use crate::{oidc::IdentityProvider, public_url::PublicUrl};
use axum::http::{Extensions, HeaderName};
use ipnet::IpNet;
use metrics_exporter_prometheus::PrometheusHandle;
use std::{num::NonZeroU32, str::FromStr, time::Duration};

/// The configuration of the API.
#[derive(Clone)]
pub struct HttpConfig {
    /// How long a response may take. A command may still be carried out after a timeout.
    pub request_timeout: Duration,
    /// How long one request reads the log for a report. The report then continues with its cursor.
    pub reading_time_max: Duration,
    /// The most requests that are answered at once; further ones get 503 `overloaded`. Requests to public routes and
    /// requests that change something have limits of their own, each a quarter of this one. Probes are not counted.
    /// Once more than half of the places are taken, a caller may hold no more places than are free.
    pub requests_at_once_max: usize,
    /// The most event streams that are open at once, over all readers; further ones get 503 `overloaded`. Streams do
    /// not count as requests and have no time limit.
    pub streams_at_once_max: usize,
    /// How often an idle event stream sends a heartbeat. The reader's access is checked again at least as often.
    pub heartbeat_every: Duration,
    /// Renders `/metrics`, which is empty without it.
    pub metrics: Option<PrometheusHandle>,
    /// Whether the server's own listener accepts TLS alone.
    pub encrypted: bool,
    /// The server's public address, which its links begin with. Without it, links begin with the host of the request. A
    /// browser's session can change something only from a page at this address. If the address begins with `https`,
    /// browsers send the session only over TLS.
    pub public_url: Option<PublicUrl>,
    /// Further names that AuthZEN clients may use for the subject type `user`.
    pub subject_types: Vec<SubjectType>,
    /// The identity provider that users may sign in at.
    pub oidc: Option<IdentityProvider>,
    /// The proxies whose headers are trusted to name the client's address.
    pub trusted_proxies: Vec<IpNet>,
    /// The header in which proxies name that address. Without one, `X-Forwarded-For` or `Forwarded` counts, whichever
    /// of them a request has.
    pub proxy_header: Option<HeaderName>,
    /// How many requests each signed-in user may send.
    pub caller_rate: Option<RateLimit>,
    /// How many requests may come with one session or one API token.
    pub credential_rate: Option<RateLimit>,
    /// How many requests without a valid credential may come from one address.
    pub address_rate: Option<RateLimit>,
    /// What the features keep while they run, by its type.
    pub feature_states: Extensions,
    /// Whether visitors on this machine can sign in as any person. No option of a server sets it.
    pub is_demo: bool,
}

/// A limit on how many requests a client may send.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RateLimit {
    /// The number of requests a second, on average.
    pub per_second: NonZeroU32,
    /// The number of requests that may come at once.
    pub burst: NonZeroU32,
    /// Whether the operator has not set the limit. A default limit counts no checks, and no request of an application.
    pub is_default: bool,
}

impl RateLimit {
    /// Creates a limit. Returns `None`, which means no limit, if a number is 0.
    pub fn new(per_second: u32, burst: u32) -> Option<Self> {
        let per_second = NonZeroU32::new(per_second)?;
        let burst = NonZeroU32::new(burst)?;
        Some(Self { per_second, burst, is_default: false })
    }

    /// Returns the same limit as a default.
    #[must_use]
    pub const fn as_default(self) -> Self {
        Self { is_default: true, ..self }
    }
}

impl Default for HttpConfig {
    fn default() -> Self {
        Self {
            request_timeout: Duration::from_secs(30),
            reading_time_max: Duration::from_secs(5),
            requests_at_once_max: 1_024,
            streams_at_once_max: 256,
            heartbeat_every: Duration::from_secs(15),
            metrics: None,
            encrypted: false,
            public_url: None,
            subject_types: Vec::new(),
            oidc: None,
            trusted_proxies: Vec::new(),
            proxy_header: None,
            caller_rate: None,
            credential_rate: None,
            address_rate: None,
            feature_states: Extensions::new(),
            is_demo: false,
        }
    }
}

impl std::fmt::Debug for HttpConfig {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("HttpConfig")
            .field("request_timeout", &self.request_timeout)
            .field("requests_at_once_max", &self.requests_at_once_max)
            .field("streams_at_once_max", &self.streams_at_once_max)
            .field("heartbeat_every", &self.heartbeat_every)
            .field("encrypted", &self.encrypted)
            .field("public_url", &self.public_url)
            .field("subject_types", &self.subject_types)
            .field("oidc", &self.oidc.as_ref().map(|provider| &provider.name))
            .field("trusted_proxies", &self.trusted_proxies)
            .field("caller_rate", &self.caller_rate)
            .field("credential_rate", &self.credential_rate)
            .field("address_rate", &self.address_rate)
            .finish_non_exhaustive()
    }
}

/// The longest name of a subject type, in bytes.
const SUBJECT_TYPE_BYTES_MAX: usize = 128;

/// Another name for the subject type `user`, such as `identity`, for gateways that use a different name.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SubjectType(String);

/// The text is not a valid name of a subject type.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("must have 1 to {SUBJECT_TYPE_BYTES_MAX} printable ASCII characters, without spaces")]
pub struct InvalidSubjectType;

impl FromStr for SubjectType {
    type Err = InvalidSubjectType;

    fn from_str(text: &str) -> Result<Self, InvalidSubjectType> {
        let fits = (1..=SUBJECT_TYPE_BYTES_MAX).contains(&text.len());
        if fits && text.bytes().all(|b| b.is_ascii_graphic()) {
            Ok(Self(text.to_owned()))
        } else {
            Err(InvalidSubjectType)
        }
    }
}

impl SubjectType {
    /// Returns the name.
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

/// The time until an account is erased if the request does not set one: 30 days, in microseconds. Until then the
/// deletion can be cancelled.
pub const DELETION_GRACE_MICROSECONDS: i64 = 30 * 24 * 3_600 * 1_000_000;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn subject_type_with_space_or_non_ascii_is_rejected() {
        for text in ["identity", "urn:example:user", "User"] {
            assert_eq!(text.parse::<SubjectType>().unwrap().0, text);
        }
        for text in ["", "two words", "n\u{e4}me", "a\n", &"x".repeat(129)] {
            assert_eq!(text.parse::<SubjectType>(), Err(InvalidSubjectType), "{text}");
        }
    }

    #[test]
    fn subject_type_length_is_limited() {
        for size in std::iter::successors(Some(1_usize), |size| Some(size * 2)).take(21) {
            let read = "x".repeat(size).parse::<SubjectType>();
            assert_eq!(read.is_ok(), size <= SUBJECT_TYPE_BYTES_MAX, "{size}");
        }
    }
}
