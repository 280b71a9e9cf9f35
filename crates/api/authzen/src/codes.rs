//! The error codes of AuthZEN, together with those that all routes share.

pub(crate) use charter_http_core::codes::*;

error_codes! {
    pub CODES under "AuthZEN";

    /// An [access request](../integrate/authzen.md) refers to a denial of other access.
    INVALID_DENIAL_BINDING 400 "invalid_denial_binding";
    /// The user is no longer eligible.
    NOT_REQUESTABLE 400 "not_requestable";
    /// There is no such access request, or the caller may not see it.
    UNKNOWN_TASK 404 "unknown_task";
    /// An access request refers to a denial that has expired.
    EXPIRED_DENIAL 410 "expired_denial";
}
