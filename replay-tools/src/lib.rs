//! Tools for whole logs: historical versions, comparison, verification, rebuilds, export, import and backups.
//!
//! Owns the operations on a whole log through the store's traits: [`verify`] it, [`export`](export::export) it
//! as lines of JSON, [`import`](import::import) such lines, and move the [`secrets`] that belong to it. Must not know
//! any database, nor how results are shown.

pub mod as_of;
pub mod backup;
mod checkpoint_check;
pub mod commands;
pub mod diff;
pub mod export;
mod export_cloudevents;
pub mod export_ocsf;
pub mod import;
pub mod inventory;
pub mod left_out;
mod line_format;
pub mod ndjson;
pub mod periods;
pub mod prove;
pub mod rebuild;
mod replay;
pub mod review_evidence;
pub mod roll_forward;
pub mod secrets;
pub mod verify;
pub mod verify_file;

use charter_events::Offset;
pub use charter_store::verify::Progress;
use charter_store::{Fault, StoreError};
pub use checkpoint_check::VerifyError;

/// Why a tool could not finish.
#[derive(Debug, thiserror::Error)]
pub enum ToolError {
    /// An error of the store. For a damaged log it names the first invalid offset.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// The log has no such version.
    #[error(transparent)]
    Version(#[from] charter_store::as_of::ResolveVersionError),
    /// This build can't apply an event.
    #[error("the event at offset {offset} can't be replayed: {why}")]
    Fold { offset: Offset, why: String },
    /// The file can't be read or written.
    #[error("the file can't be read or written")]
    File(#[from] std::io::Error),
    /// A line is invalid.
    #[error("line {line}: {why}")]
    Line {
        /// The line's number, from 1.
        line: u64,
        why: String,
    },
    /// The chain of the events in the file is broken.
    #[error("line {line}: {fault}")]
    Chain {
        /// The line's number, from 1.
        line: u64,
        /// The first invalid offset, and the reason.
        fault: Fault,
    },
    /// The file and the store belong to different logs or histories.
    #[error("{0}")]
    OtherLog(String),
}
