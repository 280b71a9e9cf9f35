//! The address at which users reach an installation.

use axum::http::uri::Authority;
use std::{fmt, net::IpAddr, str::FromStr};

/// The public URL of the server: scheme, host, and the path that a proxy removes from requests, if any. An example is
/// `https://example.com/charter`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PublicUrl {
    url: String,
    origin_bytes: usize,
}

/// The text is not a valid public URL.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error(
    "must be `https://`, a host, and optionally a port and a path of letters, digits and `-._~`; \
     `http://` works for this machine only"
)]
pub struct InvalidUrl;

impl PublicUrl {
    /// Returns whether clients connect with TLS.
    pub fn is_secure(&self) -> bool {
        self.url.starts_with("https://")
    }

    /// Returns the URL without a trailing slash.
    pub fn as_str(&self) -> &str {
        &self.url
    }

    /// Returns the URL without its path, as browsers send it in `Origin`.
    pub fn origin(&self) -> &str {
        self.url.split_at(self.origin_bytes).0
    }
}

impl FromStr for PublicUrl {
    type Err = InvalidUrl;

    fn from_str(text: &str) -> Result<Self, InvalidUrl> {
        let (scheme, rest) = text.split_once("://").ok_or(InvalidUrl)?;
        let rest = rest.strip_suffix('/').unwrap_or(rest);
        let (host, path) = rest.split_at(rest.find('/').unwrap_or(rest.len()));
        let host = authority(host).ok_or(InvalidUrl)?;
        let is_safe = scheme == "https" || (scheme == "http" && is_loopback_host(&host));
        if !is_safe || !path.split('/').skip(1).all(is_plain_segment) {
            return Err(InvalidUrl);
        }
        let origin = format!("{scheme}://{host}");
        Ok(Self { origin_bytes: origin.len(), url: origin + path })
    }
}

fn is_plain_segment(segment: &str) -> bool {
    !["", ".", ".."].contains(&segment)
        && segment.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-._~".contains(&byte))
}

impl fmt::Display for PublicUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.url)
    }
}

/// Parses a host with an optional port. User information is not allowed.
pub fn authority(text: &str) -> Option<Authority> {
    text.parse::<Authority>().ok().filter(|host| !text.contains('@') && !host.host().is_empty())
}

pub(crate) fn is_loopback_host(authority: &Authority) -> bool {
    let host = authority.host();
    let address = host.trim_start_matches('[').trim_end_matches(']').parse::<IpAddr>();
    host == "localhost" || address.is_ok_and(|address| address.is_loopback())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn origin_is_the_url_without_its_path() {
        for text in ["https://example.com:8443", "https://example.com:8443/tools/charter"] {
            assert_eq!(text.parse::<PublicUrl>().unwrap().origin(), "https://example.com:8443");
        }
    }

    #[test]
    fn public_url_accepts_only_scheme_host_and_path() {
        for (text, read) in [
            ("https://charter.example.com", "https://charter.example.com"),
            ("https://charter.example.com/", "https://charter.example.com"),
            ("https://charter.example.com:8443", "https://charter.example.com:8443"),
            ("https://example.com/tools/charter/", "https://example.com/tools/charter"),
            ("http://localhost:7400", "http://localhost:7400"),
            ("http://127.0.0.1:7400", "http://127.0.0.1:7400"),
            ("http://[::1]:7400", "http://[::1]:7400"),
        ] {
            assert_eq!(text.parse::<PublicUrl>().map(|url| url.to_string()).as_deref(), Ok(read));
        }
        for text in [
            "",
            "charter.example.com",
            "https://",
            "https:///",
            "http://charter.example.com",
            "ftp://charter.example.com",
            "https://ada:secret@charter.example.com",
            "https://charter.example.com//charter",
            "https://charter.example.com/a/../b",
            "https://charter.example.com/a?x",
            "https://charter.example.com?x",
            "https://charter.example.com#x",
            "https://a b",
        ] {
            assert_eq!(text.parse::<PublicUrl>(), Err(InvalidUrl), "{text}");
        }
    }
}
