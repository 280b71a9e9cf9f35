//! The client with the server's real API, and with servers that respond as Charter never does.
#![expect(clippy::unwrap_used, reason = "tests")]

mod application;
mod conditions;
mod connections;
mod containers;
mod customers;
mod other_servers;
mod requests;
mod server;
