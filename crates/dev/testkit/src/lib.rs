//! Tools for tests: builders, fixed times and ids, the naive model and workload generators.
//!
//! For tests and benchmarks. Knows the events and the rules of `docs/concepts/decisions.md`. Must not know the real
//! policy: the model has to compute its answers independently.
#![expect(
    clippy::expect_used,
    clippy::indexing_slicing,
    reason = "a mistake in a test's own data should stop the test at once"
)]

pub mod captured;
pub mod grant;
pub mod history;
pub mod maze;
pub mod model;
pub mod ocsf;
pub mod random;
mod run_length;
pub mod timeline;
#[cfg(test)]
mod workload_tests;

pub use captured::CapturedOutput;
pub use charter_workloads::{self as workload, clock, ids, rng};
pub use clock::at;
pub use grant::{GrantSpec, to_group, to_user};
pub use history::History;
pub use ids::SequentialIds;
pub use rng::Rng;
pub use run_length::short_or_full;
