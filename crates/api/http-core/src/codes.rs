//! The error codes that routes share, together with those of the control plane. A code that only one file of routes
//! uses is declared in that file.

pub use charter_control::codes::*;

/// The tables of this module and of the control plane.
pub const SHARED_TABLES: &[CodeTable] = &[
    REQUEST_CODES,
    SIGN_IN_CODES,
    PROVIDER_CODES,
    LOAD_CODES,
    REPETITION_CODES,
    OUTAGE_CODES,
    READINESS_CODES,
    OPERATION_CODES,
    VALUE_CODES,
    ACCOUNT_CODES,
    PROJECTION_CODES,
    HISTORY_CODES,
    BACKUP_CODES,
];

error_codes! {
    pub REQUEST_CODES under "Requests";

    /// The request can't be parsed.
    MALFORMED 400 "malformed";
    /// An object in the body has a member twice.
    DUPLICATE_MEMBER 400 "duplicate_member";
    /// A header has a wrong value.
    INVALID_HEADER 400 "invalid_header";
    /// A query parameter has a wrong value.
    INVALID_PARAMETER 400 "invalid_parameter";
    /// The route has no such query parameter.
    UNSUPPORTED_PARAMETER 400 "unsupported_parameter";
    /// The cursor belongs to another list. Start without a cursor.
    INVALID_CURSOR 400 "invalid_cursor";
    /// A secret is in the URL. Send it in `Authorization`.
    CREDENTIAL_IN_QUERY 400 "credential_in_query";
    /// The API has no such path.
    NO_ROUTE 404 "no_route";
    /// The path does not support this method.
    METHOD_NOT_ALLOWED 405 "method_not_allowed";
    /// The body arrived too slowly.
    REQUEST_TIMEOUT 408 "request_timeout";
    /// The body exceeds the route's limit.
    BODY_TOO_LARGE 413 "body_too_large";
    /// The route does not accept the media type of the body.
    UNSUPPORTED_MEDIA_TYPE 415 "unsupported_media_type";
    /// The body is compressed.
    UNSUPPORTED_ENCODING 415 "unsupported_encoding";
    /// The body lacks a required member.
    MISSING_MEMBER 422 "missing_member";
    /// The body has a member that the route does not know.
    UNKNOWN_MEMBER 422 "unknown_member";
    /// A member has the wrong JSON type.
    INVALID_TYPE 422 "invalid_type";
    /// An object or a subject is not written as `type:id`.
    INVALID_REFERENCE 422 "invalid_reference";
    /// Only a change can be previewed.
    NOT_A_COMMAND 422 "not_a_command";
    /// There are too many users to search.
    TOO_MANY_USERS_TO_SEARCH 422 "too_many_users_to_search";
    /// There are too many objects to search. Choose a `type`.
    TOO_MANY_OBJECTS_TO_SEARCH 422 "too_many_objects_to_search";
    /// The [filter](../integrate/lists-in-sql.md#the-request-and-the-response) would have more than 100,000 ids.
    FILTER_TOO_LARGE 422 "filter_too_large";
    /// The filter depends on an application's own containers, and the request has no `parent_types` or `containers`.
    CONTAINERS_NOT_UNDERSTOOD 422 "containers_not_understood";
    /// Send the header `If-Match`.
    PRECONDITION_REQUIRED 428 "precondition_required";
}

error_codes! {
    pub SIGN_IN_CODES under "Sign-in and credentials";

    /// The request has no credential.
    UNAUTHENTICATED 401 "unauthenticated";
    /// The session or token is unknown, or has ended.
    INVALID_TOKEN 401 "invalid_token";
    /// The name or the password is wrong, or the account can't sign in.
    SIGN_IN_REFUSED 401 "sign_in_refused";
    /// Another user set the password for a single sign-in, and it was already used.
    PASSWORD_USED_UP 401 "password_used_up";
    /// The password is right. Send it again with a [second factor](../administer/second-factor.md).
    SECOND_FACTOR_REQUIRED 401 "second_factor_required";
    /// The code or passkey of a sign-in is wrong, has expired or was used before.
    WRONG_PROOF_AT_SIGN_IN 401 "wrong_proof";
    /// The operator requires a second factor. The session can only add a factor.
    FACTOR_REQUIRED 403 "factor_required";
    /// Another site may have caused this request with the session's cookie.
    CROSS_SITE 403 "cross_site";
}

error_codes! {
    pub PROVIDER_CODES under "Sign-in at an identity provider";

    /// The [sign-in](../administer/sign-in.md) has expired, or began in another browser.
    NOT_THIS_SIGN_IN 400 "not_this_sign_in";
    /// The provider did not confirm the sign-in.
    OIDC_REFUSED 400 "oidc_refused";
    /// The user declined the sign-in at the provider.
    DENIED 403 "denied";
    /// The sign-in lacks [what the operator requires](../administer/sign-in.md#requiring-a-second-factor).
    SIGN_IN_TOO_WEAK 403 "sign_in_too_weak";
    /// No active account is linked to the identity.
    IDENTITY_UNKNOWN 403 "identity_unknown";
    /// The installation has no identity provider.
    OIDC_NOT_CONFIGURED 404 "oidc_not_configured";
    /// The provider has no sign-in with a code.
    NO_DEVICE_FLOW 409 "no_device_flow";
    /// The user has not entered the code at the provider yet.
    AUTHORIZATION_PENDING 409 "authorization_pending";
    /// The sign-in with a code has expired.
    EXPIRED 410 "expired";
    /// The client polls more often than the provider allows.
    SLOW_DOWN 429 "slow_down";
    /// The provider is unreachable, or rejects Charter's client.
    OIDC_UNAVAILABLE 503 "oidc_unavailable";
}

error_codes! {
    pub LOAD_CODES under "Load and outages";

    /// The caller exceeds a [rate limit](../operate/request-limits.md).
    RATE_LIMITED 429 "rate_limited";
    /// The request took too long. A change may still take effect.
    TIMEOUT 503 "timeout";
}
