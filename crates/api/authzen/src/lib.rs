//! The AuthZEN Authorization API 1.0: a standard interface to permission checks, for gateways that don't know Charter's
//! permission keys. Owns the standard's names and formats: subject types, short action names, responses. Must not
//! contain permission rules: every decision and every list is the one of `/check`, `/who-can`, `/allowed-objects` and
//! `/effective`.
//!
//! An invalid request is 400. A resource or user that does not exist, or that the caller may not know, results in
//! `false` or an empty list and never in an error, because a gateway checks resources that are created and deleted all
//! the time.

mod access_requests;
mod access_table;
mod body;
pub mod codes;
mod discovery;
pub mod dto;
mod evaluate;
mod fail_closed;
mod names;
pub mod request_dto;
pub mod routes;
mod search;

pub use access_table::ROUTES;
pub use fail_closed::deny_all;

/// The path for a single evaluation.
const EVALUATION: &str = "/access/v1/evaluation";
/// The path for several evaluations.
const EVALUATIONS: &str = "/access/v1/evaluations";
const REQUESTS: &str = "/access/v1/requests";
/// The path that all AuthZEN routes except discovery begin with.
const ROOT: &str = "/access/v1/";

/// Returns whether a path is an AuthZEN route. Their responses repeat the client's request id unchanged.
pub fn is_route(path: &str) -> bool {
    path.starts_with(ROOT)
}
