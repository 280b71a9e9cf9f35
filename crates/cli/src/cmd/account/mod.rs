//! The verbs that concern the caller's own account.

pub(crate) mod context;
pub(crate) mod factor;
pub(crate) mod login;
pub(crate) mod password_reset;
pub(crate) mod session;
pub(crate) mod token;
mod tokens_in_bulk;
