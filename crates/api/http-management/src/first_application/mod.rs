//! The way from the name of an application to its first check. The dashboard and `charter init` both follow it.

pub(crate) mod connection;
pub(crate) mod draft;
mod recent_checks;
mod snippets;
