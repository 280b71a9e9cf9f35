//! Judges the events that a restore leaves out, as a whole. The events are folded, and the resulting state is compared
//! with the restored state. No event is copied into the log, because any publisher on the stream can forge events.
//!
//! What the restored state allows in addition is taken away by ordinary commands, which pass the guards. A command is
//! used only if it gives no user anything, and takes nothing that both states allow. Pure, except for
//! [`Judgement::append`].

mod candidates;
mod commands;
mod comparison;
mod describe;
mod differences;
mod grant_times;
mod judgement;
mod region;
mod repetition;
mod states;
mod taking;
mod words;

pub use commands::LeftOutCommand;
pub(crate) use commands::commands_after;
pub use comparison::Comparison;
pub use describe::DifferenceRow;
pub use judgement::{Fate, Judgement, LeftOut};
pub use repetition::Repetition;
pub use words::{Usernames, Words};
