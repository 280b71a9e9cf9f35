//! Access requests: a user asks for a grant, and a user who may issue that grant answers.

pub(crate) mod notices;
pub(crate) mod routes;
mod views;
