//! The error codes of SCIM, together with those that all routes share.

pub(crate) use charter_http_core::codes::*;

error_codes! {
    pub CODES under "SCIM";

    /// The filter can't be parsed, or is not supported.
    INVALID_FILTER 400 "invalid_filter";
    /// The path of a patch is invalid.
    INVALID_PATH 400 "invalid_path";
    /// The body does not have the structure that SCIM defines.
    INVALID_SYNTAX 400 "invalid_syntax";
    /// The attribute can't be changed.
    MUTABILITY 400 "mutability";
    /// An operation in the patch matches nothing that it could change.
    NO_TARGET 400 "no_target";
    /// The routes for discovery take no filter.
    NOT_FILTERED 403 "not_filtered";
}
