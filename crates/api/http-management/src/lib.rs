//! The routes for signing in and for managing an installation: accounts, roles and groups, applications, the history,
//! and the upkeep of the server.
//!
//! They are apart from `charter_http`, so that `make run` need not optimise them. Must not decide anything: a handler
//! parses, calls a use case, and responds.

mod access;
mod access_table;
mod accounts;
mod applications;
mod first_application;
mod history;
mod own_resources;
mod sign_in;
mod upkeep;
mod views;

pub use access_table::FEATURE;
pub use applications::catalog_file::read_catalog_file;
pub use history::period_views::{periods_response, users_in_periods};
pub use views::summary_of_change;
