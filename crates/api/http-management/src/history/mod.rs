//! The audit history, the preview, comparison and undo of changes, and the proofs of the log.

pub(crate) mod audit;
pub(crate) mod audit_commands;
mod audit_entries;
mod audit_rows;
pub(crate) mod break_glass_history;
mod command_action;
mod command_causes;
pub(crate) mod diff;
pub(crate) mod home_history;
mod inherited_history;
pub(crate) mod period_views;
pub(crate) mod periods;
pub(crate) mod preview;
pub(crate) mod transparency_log;
pub(crate) mod undo;
mod undo_offers;
