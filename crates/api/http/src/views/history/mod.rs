//! The audit history, as far as the caller may read it.

pub(super) mod audit;
pub(crate) mod audit_rows;
pub(crate) mod inherited_history;
pub(crate) mod undo_offers;
