//! Tests of the crate with a real NATS server: connecting, publishing, reading, and their errors.

#![expect(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::indexing_slicing,
    clippy::panic,
    reason = "a test"
)]

mod accounts;
mod cluster;
mod connecting;
mod faults;
mod metrics;
mod permissions;
mod publishing;
mod reading;
mod support;
mod tampered_stream;
