//! The error codes of gateways, together with those that all routes share.

pub(crate) use charter_http_core::codes::*;

error_codes! {
    pub(crate) CODES under "Gateways";

    /// A [gateway](../integrate/gateways.md#responses-to-refused-requests) sent a request that is not safe to decide
    /// about.
    REQUEST_REFUSED 403 "request_refused";
    /// The sign-in through a gateway was already used, or has expired.
    INVALID_CODE 403 "invalid_code";
    /// The sign-in is for an application that the gateway's routes don't list.
    UNKNOWN_APPLICATION 404 "unknown_application";
}
