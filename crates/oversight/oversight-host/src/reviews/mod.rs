//! Access reviews: owners confirm or revoke each grant by a date.

pub(crate) mod notices;
pub(crate) mod routes;
mod views;
