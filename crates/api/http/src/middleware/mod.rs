//! What happens to every request before its handler, and to every response after it.

mod authenticate;
mod authorize;
mod integrations;
mod repeated_deletion;
mod request;
mod request_metrics;
mod restart;
mod route;
mod trace;
mod visits;

pub(crate) use integrations::ACTING_FOR;
pub(crate) use request::{RequestIds, Revalidated};
pub(crate) use route::{
    previewed, serve_directly_if_possible, served, with_previewed_fallbacks, with_served_fallbacks,
};
