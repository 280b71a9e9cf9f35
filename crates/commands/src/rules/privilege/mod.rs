//! Keeps privilege closed: only trusted users open a privileged account, and only a confirmed account gains or prolongs
//! a privileged permission. So a help desk can be any ordinary account that it has opened, but no privileged account.
//!
//! The policy says who is a keeper, trusted, confirmed and privileged. These guards end no credential.

mod gains;
mod opening;
mod presence;
mod unvouched;

pub(crate) use gains::{require_confirmed_gainers, subjects_given_privileges};
pub use opening::is_link_usable;
pub(crate) use opening::{
    has_untrusted_address, is_trusted_caller, not_trusted, opened_accounts, require_trusted_opener,
    require_usable_link,
};
pub(crate) use presence::require_presence;
pub(crate) use unvouched::mark_unvouched_openings;
