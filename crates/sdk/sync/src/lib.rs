//! Keeps Charter equal to an application's own tables: `charter application sync`.
//!
//! Owns the reading of the tables, the table of marks, and the order of repairs. Must not compare anything itself, or
//! know a policy: the server's comparison finds every difference. README.md explains why no commit is missed.

mod api;
mod compare;
mod context;
mod database;
mod error;
mod file;
mod follow;
mod item;
mod marks;
mod metrics;
mod once;
mod part;
mod report;
mod schedule;
mod tables;
mod workers;

pub use context::Settings;
pub use database::Address;
pub use error::Error;
pub use file::SyncFile;
pub use follow::follow;
pub use metrics::serve_metrics;
pub use once::{preview, repair};
pub use report::{Difference, Fault, Outcome, Report};

/// The variable with the address of the database. The address has no flag, because it can hold a password.
pub const DATABASE_VARIABLE: &str = "CHARTER_SYNC_DATABASE";
