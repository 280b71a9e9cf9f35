//! The decision log: what was asked and answered, beside the event log and never in it.
//!
//! Each server counts its decisions in memory (`recording`), and writes them as blocks of a period (`stored`). Every
//! report reads those blocks, and says for which time they are complete (`coverage`). Must not know HTTP, or who may
//! read what.

mod check_series;
mod config;
mod coverage;
mod error;
mod findings;
mod flush;
mod folder_lists;
mod log;
mod question;
mod reading;
mod recording;
mod refusals;
mod reports;
mod retention;
mod row;
mod search;
mod stored;
mod usage;

pub use check_series::CheckSeries;
pub use config::{DecisionLogConfig, DecisionSink};
pub use coverage::{Coverage, Gap, GapCause};
pub use error::DecisionLogError;
pub use findings::{Finding, Findings, makes_last_administrators};
pub use log::DecisionLog;
pub use question::{Asked, Asker, Question, Source};
pub use refusals::{Refusals, RefusedQuestion, Trial};
pub use reports::{FindingsReport, Report};
pub use row::{Answer, Row, Tally};
pub use search::{RowFilter, RowPage};
pub use usage::{Usage, Use, UseReport};

/// The length of a day.
pub const DAY_MICROS: i64 = 24 * 3_600 * 1_000_000;
