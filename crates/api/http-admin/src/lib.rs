//! The routes of the core that people call now and then, and applications don't: those for the upkeep of accounts, of
//! the history and of the server.
//!
//! They are apart from `charter_http`, so that `make run` need not optimise them. Must not decide anything: a handler
//! parses, calls a use case, and responds.

mod access_table;
mod accounts;
mod first_application;
mod history;
mod upkeep;

pub use access_table::FEATURE;
