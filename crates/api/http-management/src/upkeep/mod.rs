//! What operators do with a running server: projections, backups, keys and the clock.

pub(crate) mod backups;
pub(crate) mod clock;
pub(crate) mod keys;
pub(crate) mod operations;
pub(crate) mod projections;
mod views;
