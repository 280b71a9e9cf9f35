//! Deploys as commands: the server writes the bucket, and records each switch in the log.
//!
//! The bucket says what runs, and the log says who made it so. A switch lies between two commands: the first permits it
//! at the head of the log, and the second records it. Any server can send the second, so a crash loses nothing.
//! Must not know how a component runs.

mod apps;
mod closed_classes;
mod codes;
mod components;
mod error;
mod history;
mod housekeeping;
mod record;
mod rollback;
mod routes;
mod summary;
mod switch;

pub use apps::Apps;
pub use error::AppError;
pub use history::RecordedSwitch;
pub use routes::FEATURE;
pub use switch::{Change, SwitchRequest, Switched};
