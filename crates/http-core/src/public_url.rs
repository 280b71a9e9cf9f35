//! The address at which users reach an installation.

use axum::http::uri::Authority;
use std::{fmt, net::IpAddr, str::FromStr};

/// The public URL of the server: scheme and host, such as `https://charter.example.com`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PublicUrl(String);

/// The text is not a valid public URL.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error(
    "must be `https://`, a host and optionally a port, without a path; `http://` works for this machine only"
)]
pub struct InvalidUrl;

impl PublicUrl {
    /// Returns whether clients connect with TLS.
    pub fn is_secure(&self) -> bool {
        self.0.starts_with("https://")
    }

    /// Returns the URL without a trailing slash.
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl FromStr for PublicUrl {
    type Err = InvalidUrl;

    fn from_str(text: &str) -> Result<Self, InvalidUrl> {
        let (scheme, rest) = text.split_once("://").ok_or(InvalidUrl)?;
        let host = authority(rest.strip_suffix('/').unwrap_or(rest)).ok_or(InvalidUrl)?;
        match scheme {
            "https" => Ok(Self(format!("https://{host}"))),
            "http" if is_loopback_host(&host) => Ok(Self(format!("http://{host}"))),
            _ => Err(InvalidUrl),
        }
    }
}

impl fmt::Display for PublicUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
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
    fn public_url_accepts_only_scheme_and_host() {
        for (text, read) in [
            ("https://charter.example.com", "https://charter.example.com"),
            ("https://charter.example.com/", "https://charter.example.com"),
            ("https://charter.example.com:8443", "https://charter.example.com:8443"),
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
            "https://charter.example.com/charter",
            "https://charter.example.com?x",
            "https://charter.example.com#x",
            "https://a b",
        ] {
            assert_eq!(text.parse::<PublicUrl>(), Err(InvalidUrl), "{text}");
        }
    }
}
