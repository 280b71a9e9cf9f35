//! What the decision log tells about the use of access.

pub(crate) mod findings;
pub(crate) mod last_use;
pub mod recorded_decisions;
