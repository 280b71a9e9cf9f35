//! Keeps the tables of projections up to date: follows the published versions, rebuilds generations beside the active
//! one, and activates those that are valid. One of several servers does it for all.
//!
//! The store makes this safe: rows and checkpoint change together by compare-and-set, and one row says which generation
//! is active. Two runners would be waste, never wrong. No decision needs the tables: if they stop, questions are still
//! answered and commands accepted.
//!
//! - [`events_to_rows`]: from events to rows. [`batch_group`]: generations at the same event advance together.
//! - [`runner`]: decides what to do, from the generations and operations in the store. [`scheduler`]: advances the
//!   groups. [`history`]: the state at a generation's checkpoint, and whether that is of this log.
//!   [`second_attempt`]: stopped generations are tried again at a start.
//! - [`build`]: the steps of an operation. [`finish`]: its last steps. [`retry`]: what happens if it can't continue.
//!   [`targets`]: which generation an operation is about. [`progress`]: the time that is left.
//! - [`releases`]: which servers have older tables during an upgrade. [`readiness`]: when a new server takes traffic.
//! - [`admin`]: what administrators request. [`status`] and [`report`]: what is reported to them, to readiness and as
//!   metrics.

mod admin;
mod batch_group;
mod build;
pub mod codes;
mod config;
mod events_to_rows;
mod finish;
mod history;
mod progress;
mod projector;
mod queries;
mod readiness;
mod releases;
mod report;
mod retry;
mod runner;
mod scheduler;
mod second_attempt;
mod status;
mod targets;
mod task;
mod work_in_progress;

pub use admin::{OnBuilt, ProjectionError};
pub use config::ProjectorConfig;
pub use progress::BuildProgress;
pub use projector::Projector;
pub use queries::TablesError;
pub use status::{GenerationState, ProjectionState, ProjectionStatus};
