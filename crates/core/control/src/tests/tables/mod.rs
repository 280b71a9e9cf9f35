//! The runner of the projections' tables, with small projections that can misbehave.

mod backpressure;
mod concurrent_rebuild;
mod history;
mod lost_events;
mod operations;
mod poison;
mod rebuild;
mod retry;
mod test_projections;
