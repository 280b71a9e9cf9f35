//! The verbs under "Ask about access" in `charter --help`.

pub(crate) mod decisions;
mod review;
pub(crate) mod why;
