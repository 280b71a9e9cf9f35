//! The request that a gateway asks about, and the answer, whatever the protocol.

use axum::{
    http::{HeaderMap, HeaderName, HeaderValue, StatusCode, header},
    response::{IntoResponse, Response},
};
use charter_events::Offset;
use charter_http_core::problem::Problem;
use std::net::IpAddr;

/// The username of the verified user.
pub(crate) const USER: HeaderName = HeaderName::from_static("charter-user");
/// Their id, which stays when they are renamed.
pub(crate) const USER_ID: HeaderName = HeaderName::from_static("charter-user-id");
/// `yes` if `Authorization` is the application's own. Not every version of Caddy removes a header that an answer lacks.
pub(crate) const KEEP_AUTHORIZATION: HeaderName = HeaderName::from_static("charter-keep-authorization");

/// The request that a client sent to the gateway.
pub(crate) struct OriginalRequest {
    pub(crate) method: String,
    pub(crate) host: Option<String>,
    /// The path and the query, not decoded.
    pub(crate) target: String,
    pub(crate) headers: HeaderMap,
    pub(crate) client_ip: Option<IpAddr>,
}

impl OriginalRequest {
    /// Returns the method that a browser's CORS preflight announces, if this is one.
    pub(crate) fn announced_method(&self) -> Option<&str> {
        let announced = self.headers.get(header::ACCESS_CONTROL_REQUEST_METHOD)?.to_str().ok()?;
        (self.method == "OPTIONS" && self.headers.contains_key(header::ORIGIN)).then_some(announced)
    }
}

/// What the gateway is to do.
pub(crate) struct Answer {
    /// The version of the policy that decided.
    pub(crate) version: Offset,
    pub(crate) result: Result<Outcome, Problem>,
}

impl Answer {
    /// Returns its label in the metric and in the log.
    pub(crate) fn code(&self) -> &'static str {
        match &self.result {
            Ok(Outcome::Allowed(_)) => "allowed",
            Ok(Outcome::Redirect(_)) => "redirected",
            Err(problem) => problem.code(),
        }
    }
}

/// What becomes of a request that is not refused.
pub(crate) enum Outcome {
    /// The application gets it.
    Allowed(Allowed),
    /// The application does not get it, and the browser continues elsewhere.
    Redirect(Redirect),
}

/// Sends a browser to the sign-in, or back to the page that it asked for.
pub(crate) struct Redirect {
    pub(crate) location: HeaderValue,
    /// There is at most one, because nginx passes on no more.
    pub(crate) set_cookie: Option<HeaderValue>,
}

impl IntoResponse for Redirect {
    fn into_response(self) -> Response {
        let mut headers = HeaderMap::new();
        headers.insert(header::LOCATION, self.location);
        headers.insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
        if let Some(cookie) = self.set_cookie {
            headers.insert(header::SET_COOKIE, cookie);
        }
        (StatusCode::SEE_OTHER, headers).into_response()
    }
}

/// What the application gets with an allowed request. Each value is empty if there is none.
pub(crate) struct Allowed {
    pub(crate) username: String,
    pub(crate) user_id: String,
    /// The cookies without Charter's, with which the application could act as the user.
    pub(crate) cookies: HeaderValue,
    /// Whether the request has a cookie of Charter, which the gateway must remove.
    pub(crate) has_own_cookie: bool,
    /// The header `Authorization`, if it is the application's own.
    pub(crate) authorization: Option<HeaderValue>,
}
