//! Findings: access that an administrator should look at.

pub(crate) mod routes;
mod views;
