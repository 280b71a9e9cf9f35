//! Keeps Charter equal to an application's own tables: `charter application sync`.
//!
//! Owns the reading of the tables, the table of marks with its triggers, and the order of repairs. Must not compare
//! anything itself, or know a policy: the server's comparison finds every difference. README.md explains why no commit
//! is missed.
mod api;
mod comments;
mod compare;
mod context;
mod counter;
mod database;
mod error;
mod file;
mod follow;
mod health;
mod item;
mod listed_table;
mod marks;
mod metrics;
mod names;
mod once;
mod part;
mod report;
mod schedule;
mod suspended;
mod tables;
mod triggers;
mod workers;

pub use context::Settings;
pub use counter::accept_database;
pub use database::Address;
pub use error::Error;
pub use file::{CheckedFile, SyncFile};
pub use follow::follow;
pub use metrics::serve_metrics;
pub use once::{preview, repair};
pub use report::{Difference, Fault, Outcome, Report, unconfirmed_notice};
pub use triggers::{install_triggers, trigger_statements};

/// The variable with the address of the database. The address has no flag, because it can hold a password.
pub const DATABASE_VARIABLE: &str = "CHARTER_SYNC_DATABASE";
