//! The verbs that ask about access.

pub(crate) mod decisions;
pub(crate) mod filter;
mod periods;
mod review;
pub(crate) mod why;
