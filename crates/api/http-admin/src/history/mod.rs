//! The audit history, the undo of a change, and the proofs of the log.

pub(crate) mod audit;
mod audit_entries;
mod audit_rows;
pub(crate) mod home_history;
mod inherited_history;
pub(crate) mod transparency_log;
pub(crate) mod undo;
mod undo_offers;
