//! The verbs under "Ask about access" in `charter --help`.

pub(crate) mod decisions;
pub(crate) mod filter;
mod review;
pub(crate) mod why;
