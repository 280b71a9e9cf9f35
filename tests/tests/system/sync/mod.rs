//! `charter application sync`, with real databases and real processes.
#![expect(clippy::unwrap_used, clippy::indexing_slicing, clippy::panic, reason = "a test fails by it")]

mod absence;
mod database;
mod delays;
mod guide;
mod mistakes;
mod model;
mod random;
mod refusals;
mod restores;
mod rules;
mod staleness;
mod times;
mod tracker;
mod triggers;
