//! Findings: access that an administrator should look at.

mod leavers;
pub(crate) mod routes;
mod views;
