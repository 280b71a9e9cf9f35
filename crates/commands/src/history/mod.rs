//! Undoes commands. Nothing is removed from the log: the commands that restore the earlier state are decided like any
//! others.
//!
//! [`inverse`] reads the state before a command and its events to find what they changed. [`later_changes`] reads the
//! events after the command to find which of these changes were decided again. [`plan`] compares both with the current
//! state and selects the commands to run. [`undo`] decides these commands in order, with all their guards. Either all
//! are accepted or none, so an undo allows nothing that its commands would not allow one by one.
//!
//! [`offer`] tells the history which undos are worth offering. It shares [`never_undoable`] and [`plan`] with the undo.

mod inverse;
mod later_changes;
mod never_undoable;
mod not_undoable;
mod offer;
mod plan;
mod undo;

pub use not_undoable::{NotUndoable, NotUndoableReason, REASONS_LISTED_MAX, UndoBlocker};
pub use offer::{EarlierState, ListedCommand, ListedEvent};
pub use undo::Undo;

/// The largest number of events of a command that can be undone.
pub const UNDO_EVENTS_MAX: usize = 100_000;
