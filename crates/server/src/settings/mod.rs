//! The configuration of a server: flags override `CHARTER_*` variables, which override one configuration file. The
//! file's keys are taken from the definition of [`Options`](crate::Options), so that a new option is also a new key.

#[cfg(test)]
mod docs_table;
mod file;
mod options;

pub use file::{Fault, ReadError, SettingsFile};
pub use options::{ServerOption, Source, options, serve_command};
