//! Policy test files: parse them, build their state, evaluate the questions and compare the answers.
//!
//! A file describes an initial state (users, permissions, objects, grants) and expects answers. The description becomes
//! the same events that an import would write. The policy of the server applies them and answers the questions. Guards
//! on *who may grant* do not apply here; every other rule of the model does. A file that breaks a rule is refused with
//! the position of the error.
//!
//! Pure: the input is bytes, the output reports. Must not know where files come from or how a report is displayed.

#![warn(missing_docs)]

mod accounts;
mod build;
mod catalog_roles;
mod ceilings;
mod error;
mod event_writer;
mod file;
mod format;
mod locate;
mod names;
mod parse;
mod questions;
mod references;
mod report;
mod run;
mod types;

pub use build::BuiltScenario;
pub use error::ScenarioError;
pub use file::{LIST_ITEMS_MAX, Scenario};
pub use format::Format;
pub use names::Names;
pub use parse::{FILE_BYTES_MAX, FILE_SCENARIOS_MAX, parse};
pub use references::{GrantName, ObjectRef, ScopeRef, Status, SubjectRef};
pub use report::{Difference, Outcome, Report};
pub use run::run;
