//! The verbs that read and undo the history.

pub(crate) mod audit;
pub(crate) mod audit_sentences;
pub(crate) mod decisions;
pub(crate) mod diff;
pub(crate) mod events;
pub(crate) mod feed;
pub(crate) mod findings;
pub(crate) mod follow;
pub(crate) mod sign_ins;
pub(crate) mod undo;
