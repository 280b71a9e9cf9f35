//! Keeps privilege closed: only trusted users open a privileged account, and only a confirmed account gains or prolongs
//! a privileged permission. So a help desk can be any ordinary account that it has opened, but no privileged account.
//!
//! The policy says who is a keeper, trusted, confirmed and privileged. These guards only refuse, and end no credential.

mod gains;
mod opening;

pub(crate) use gains::{require_confirmed_gainers, subjects_given_privileges};
pub use opening::is_link_usable;
pub(crate) use opening::{is_trusted_caller, opened_accounts, require_trusted_opener, require_usable_link};
