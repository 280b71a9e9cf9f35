//! SCIM 2.0 (RFC 7643, RFC 7644): an identity provider provisions users and groups through these routes.
//!
//! Owns the SCIM formats only: resources, filters, patches and errors. Reads use the same policy, and changes use the
//! same use cases, commands and guards as the native routes. The provider acts as the user whose API token it has. SCIM
//! shows only persons: services, and accounts that await deletion, are hidden.

mod access_table;
mod attribute_selection;
pub mod codes;
pub mod discovery;
mod error;
// Public only for the fuzz target, as is `check_patch`.
#[doc(hidden)]
pub mod filter;
mod filter_eval;
mod group;
pub mod groups;
mod json_object;
mod leavers;
pub mod list;
mod list_request;
mod location;
mod patch;
mod refusals;
mod response;
mod user;
mod user_update;
pub mod users;

pub use access_table::ROUTES;
pub use error::into_scim_error;
#[doc(hidden)]
pub use patch::check_patch;
pub use refusals::note_outcome;

/// The path that all SCIM routes begin with.
const ROOT: &str = "/scim/v2";

/// Returns whether a path is below the SCIM root, even if no such route exists.
pub fn is_path(path: &str) -> bool {
    path.strip_prefix(ROOT).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
}

/// Converts an entity tag of a SCIM resource to the native form, which contains only the version of the user or group.
/// Any other text is returned unchanged.
pub fn comparable_etag(tag: &str) -> String {
    response::comparable_etag(tag)
}
