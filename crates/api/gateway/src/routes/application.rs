//! The applications that browsers sign in to. A sign-in returns to these addresses alone.

use super::route::is_host;
use std::num::NonZeroU16;

/// The path on an application's host to which a browser returns with its code. The application never gets it.
pub(crate) const CALLBACK_PATH: &str = "/_charter/callback";

/// An application with a cookie of its own. Browsers keep cookies by host, whatever the port, so a host has one.
#[derive(Debug)]
pub(crate) struct Application {
    /// Its scheme, host and port, as browsers reach it.
    pub(crate) origin: String,
    /// In lower case, and without the port.
    pub(crate) host: String,
    /// Whether browsers reach it by TLS.
    pub(crate) is_secure: bool,
}

impl Application {
    pub(super) fn parse(text: &str) -> Option<Self> {
        let origin = text.strip_suffix('/').unwrap_or(text).to_ascii_lowercase();
        let (scheme, authority) = origin.split_once("://")?;
        let (host, port) = authority.split_once(':').unwrap_or((authority, "443"));
        let is_port = !port.starts_with('+') && port.parse::<NonZeroU16>().is_ok();
        if !["http", "https"].contains(&scheme) || !is_host(host) || !is_port {
            return None;
        }
        Some(Self { host: host.to_owned(), is_secure: scheme == "https", origin })
    }
}
