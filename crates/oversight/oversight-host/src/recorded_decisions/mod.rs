//! The decision log, as auditors read it.

pub(crate) mod break_glass;
pub(crate) mod routes;
pub(crate) mod views;
