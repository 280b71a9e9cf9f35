//! The request that a gateway asks about, and the answer, whatever the protocol.

use axum::http::{HeaderMap, HeaderName, HeaderValue};
use charter_events::Offset;
use charter_http_core::problem::Problem;
use std::net::IpAddr;

/// The username of the verified user.
pub(crate) const USER: HeaderName = HeaderName::from_static("charter-user");
/// Their id, which stays when they are renamed.
pub(crate) const USER_ID: HeaderName = HeaderName::from_static("charter-user-id");

/// The request that a client sent to the gateway.
pub(crate) struct OriginalRequest {
    pub(crate) method: String,
    pub(crate) host: Option<String>,
    /// The path and the query, not decoded.
    pub(crate) target: String,
    pub(crate) headers: HeaderMap,
    pub(crate) client_ip: Option<IpAddr>,
}

/// What the gateway is to do.
pub(crate) struct Answer {
    /// The version of the policy that decided.
    pub(crate) version: Offset,
    pub(crate) result: Result<Allowed, Problem>,
}

/// What the application gets with an allowed request. Each value is empty if there is none.
pub(crate) struct Allowed {
    pub(crate) username: String,
    pub(crate) user_id: String,
    /// The cookies without Charter's session, with which the application could act as the user.
    pub(crate) cookies: HeaderValue,
}
