//! Second factors and step-up, with one server on SQLite and two on PostgreSQL.

mod app;
pub(crate) mod authenticator;
mod browser_elsewhere;
mod codes;
mod command_line;
mod help_desk;
mod passkeys;
pub(crate) mod requests;
mod site;
mod step_up;
mod terminal;
