//! The provider's issuer identifier, and the check of its addresses.

use reqwest::Url;
use std::{fmt, net::IpAddr, str::FromStr};

/// The longest address, in bytes.
const URL_BYTES_MAX: usize = 2_048;

/// A provider's issuer identifier: a URL that is compared character by character.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Issuer(String);

/// The text is not an issuer identifier.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error(
    "must be `https://`, a host and an optional path, without `?`, `#` or user; `http://` for this machine only"
)]
pub struct InvalidIssuer;

impl Issuer {
    /// Returns the text as it was given.
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Returns the address of the provider's metadata.
    pub(crate) fn metadata_url(&self) -> Option<Url> {
        let base = self.0.strip_suffix('/').unwrap_or(&self.0);
        Url::parse(&format!("{base}/.well-known/openid-configuration")).ok()
    }

    /// Returns an address from the metadata if it is allowed. It needs TLS, unless both the issuer and the address are
    /// on this machine and use none.
    pub(crate) fn endpoint(&self, text: &str) -> Option<Url> {
        let url = address(text)?;
        let is_local = self.0.starts_with("http://");
        (url.scheme() == "https" || is_local).then_some(url)
    }
}

impl FromStr for Issuer {
    type Err = InvalidIssuer;

    fn from_str(text: &str) -> Result<Self, InvalidIssuer> {
        let url = address(text).ok_or(InvalidIssuer)?;
        let plain = url.query().is_none() && url.fragment().is_none();
        // An identifier that URL parsing changes could never equal the provider's own text.
        let same = url.as_str() == text || url.as_str().strip_suffix('/') == Some(text);
        if plain && same { Ok(Self(text.to_owned())) } else { Err(InvalidIssuer) }
    }
}

impl fmt::Display for Issuer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// Parses an address that uses TLS or is on this machine, and has no user information or fragment.
fn address(text: &str) -> Option<Url> {
    let url = Url::parse(text).ok().filter(|_| text.len() <= URL_BYTES_MAX)?;
    let no_user = url.username().is_empty() && url.password().is_none() && !text.contains('@');
    let is_allowed = match url.scheme() {
        "https" => url.host_str().is_some_and(|host| !host.is_empty()),
        "http" => url.host_str().is_some_and(is_loopback),
        _ => false,
    };
    (no_user && is_allowed && url.fragment().is_none()).then_some(url)
}

fn is_loopback(host: &str) -> bool {
    let address = host.trim_matches(['[', ']']).parse::<IpAddr>();
    host == "localhost" || address.is_ok_and(|address| address.is_loopback())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn issuer_needs_tls_or_a_loopback_address() {
        for text in [
            "https://login.example",
            "https://login.example/",
            "https://login.example/realms/main",
            "https://login.example:8443/a/",
            "http://127.0.0.1:4000",
            "http://localhost:4000/x",
            "http://[::1]:4000",
        ] {
            assert_eq!(text.parse::<Issuer>().map(|issuer| issuer.to_string()), Ok(text.to_owned()));
        }
        for text in [
            "",
            "login.example",
            "http://login.example",
            "http://127.0.0.1.example",
            "http://localhost.example",
            "ftp://login.example",
            "https://",
            "https://login.example?a=b",
            "https://login.example/#a",
            "https://ada:secret@login.example",
            "https://login.example@evil.example",
            "HTTPS://login.example",
            "https://LOGIN.example",
            "https://login.example:443",
            "https://login.example/a/../b",
            " https://login.example",
            "https://login.example/ä",
        ] {
            assert_eq!(text.parse::<Issuer>(), Err(InvalidIssuer), "{text}");
        }
    }

    #[test]
    fn metadata_url_ignores_a_trailing_slash() {
        for (issuer, at) in [
            ("https://login.example", "https://login.example/.well-known/openid-configuration"),
            ("https://login.example/", "https://login.example/.well-known/openid-configuration"),
            ("https://login.example/a/b", "https://login.example/a/b/.well-known/openid-configuration"),
            ("https://login.example/a/", "https://login.example/a/.well-known/openid-configuration"),
        ] {
            assert_eq!(issuer.parse::<Issuer>().unwrap().metadata_url().unwrap().as_str(), at);
        }
    }

    #[test]
    fn remote_issuer_has_no_local_or_plain_endpoints() {
        let far: Issuer = "https://login.example".parse().unwrap();
        let near: Issuer = "http://127.0.0.1:4000".parse().unwrap();
        for text in ["https://login.example/token", "https://other.example/token?a=b"] {
            assert!(far.endpoint(text).is_some() && near.endpoint(text).is_some(), "{text}");
        }
        for text in ["http://127.0.0.1:4000/token", "http://localhost/token"] {
            assert!(far.endpoint(text).is_none() && near.endpoint(text).is_some(), "{text}");
        }
        let long = format!("https://login.example/{}", "a".repeat(URL_BYTES_MAX));
        for text in
            ["http://login.example/token", "file:///etc/passwd", "javascript:alert(1)", "/token", &long]
        {
            assert!(far.endpoint(text).is_none() && near.endpoint(text).is_none(), "{text}");
        }
    }
}
