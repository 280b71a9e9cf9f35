//! Compares the policy with a simple model of the same rules, and checks how many entries the policy visits.
#![expect(
    clippy::unwrap_used,
    clippy::panic,
    clippy::disallowed_methods,
    reason = "tests and what they share"
)]

mod ceilings;
mod ceilings_in_small_worlds;
mod compare;
mod cost;
mod diff;
mod fixture;
mod list_filter;
mod list_filter_readers;
mod model;
mod summary;
