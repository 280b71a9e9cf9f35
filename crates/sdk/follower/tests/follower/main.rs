//! A follower with the server's real API, and with a server that has faults.
#![expect(clippy::unwrap_used, clippy::panic, clippy::indexing_slicing, reason = "tests")]

mod fake_server;
mod faults;
mod following;
mod freshness;
mod nats;
mod nats_faults;
mod server;
mod start_errors;
mod wait;
